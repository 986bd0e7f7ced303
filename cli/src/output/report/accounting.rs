//! The accounting of a run in the JSON report, with its ids resolved to names.

use locklab_core::api::CheckedRun;
use locklab_core::checker::{CellAccount, Completion, OperationAccount, effect_name};
use locklab_core::explain::names;
use locklab_core::history::{EffectId, Header, OperationOutcome};
use locklab_core::i18n::Text;
use serde::Serialize;

/// The `accounting` field of a run.
#[derive(Debug, Serialize)]
pub struct JsonAccounting {
    sum: Option<Text>,
    cells: Vec<JsonCell>,
    operations: Vec<JsonOperation>,
}

#[derive(Debug, Serialize)]
struct JsonCell {
    name: String,
    stored: Option<String>,
    expected: Option<i64>,
    updates: u32,
}

#[derive(Debug, Serialize)]
struct JsonOperation {
    /// Its own name, or that of its client or job, with a number, such as `A-1`.
    id: String,
    clients: Vec<String>,
    outcome: OperationOutcome,
    completion: Completion,
    effects: Vec<JsonEffect>,
}

#[derive(Debug, Serialize)]
struct JsonEffect {
    name: Text,
    /// `None` for a call.
    cell: Option<String>,
    acknowledged: bool,
    count: u32,
}

impl JsonAccounting {
    /// Converts the accounting of a run.
    pub fn new(run: &CheckedRun) -> JsonAccounting {
        let (header, accounting) = (&run.history.header, &run.report.accounting);
        JsonAccounting {
            sum: run.sum(),
            cells: accounting.cells.iter().map(|account| cell(header, account)).collect(),
            operations: accounting.operations.iter().map(|account| operation(header, account)).collect(),
        }
    }
}

fn cell(header: &Header, account: &CellAccount) -> JsonCell {
    JsonCell {
        name: header.cell_name(account.cell).to_owned(),
        stored: account.stored.as_deref().map(str::to_owned),
        expected: account.expected,
        updates: account.updates,
    }
}

fn operation(header: &Header, account: &OperationAccount) -> JsonOperation {
    let effects = account.effects.iter().map(|effect| JsonEffect {
        name: effect_name(header, EffectId { operation: account.id, step: effect.step }),
        cell: effect.step.cell.map(|cell| header.cell_name(cell).to_owned()),
        acknowledged: effect.is_acknowledged,
        count: effect.count,
    });
    JsonOperation {
        id: format!("{}-{}", header.operation_name(account.id), account.id.number()),
        clients: names::clients(header, &account.clients),
        outcome: account.outcome,
        completion: account.completion,
        effects: effects.collect(),
    }
}
