//! What a test assumes of the user's system.

use locklab_history::{CellId, Rejects, ResourceKind};
use locklab_scenario::{Placeholder, Scenario};

use super::rival::{Pairing, Rival, has_one_operation, names_client};

/// A *premise* is something that a test assumes can happen, although the file's own clients suggest otherwise.
///
/// A failure in such a test is real only if it can, so it gives a proviso ("Safe if"), and no verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Premise {
    /// An operation for which the file has one request comes twice.
    Repeat,
    /// Two requests for the same data have different idempotency keys, although the file's all have one.
    OtherKey,
    /// Two requests use two rows in opposite roles.
    OtherOrder,
    /// A request changes this status with other rows, although in the file only copies of one operation change it.
    OtherRows(CellId),
}

impl Premise {
    /// Returns the premise of the `test` that a pairing has made of the `file`.
    pub(super) fn of(pairing: Pairing, test: &Scenario, file: &Scenario) -> Option<Premise> {
        let [holder, rival] = &test.clients[..] else { return None };
        let name = holder.operation_name(&test.resources);
        let requests =
            file.clients.iter().filter(|it| name.is_some() && it.operation_name(&file.resources) == name).count();
        let is_job = test.job_of(holder).is_some();
        let shared = match &pairing.rival {
            Rival::Neighbor { shared, .. } => std::slice::from_ref(shared),
            Rival::Crossing { shared, .. } => shared,
            _ => &[],
        };
        if let Some(status) =
            shared.iter().find(|it| it.cell == it.known_as && is_status_of_one_operation(file, it.cell))
        {
            return Some(Premise::OtherRows(status.cell));
        }
        match pairing.rival {
            Rival::Peer(_) | Rival::Nobody => None,
            Rival::Crossing { shared: [one, other], .. } if one.known_as > other.known_as => Some(Premise::OtherOrder),
            _ if has_one_operation(test) => {
                let is_implied = is_job
                    || requests > 1
                    || holder.redelivery.is_some()
                    || uses_keys(file)
                    || holder.names_operation_after_data(&test.resources);
                (!is_implied).then_some(Premise::Repeat)
            }
            _ => {
                let has_other_job = is_job && test.job_of(holder) != test.job_of(rival);
                let has_one_key = requests == file.clients.len()
                    && !names_client(holder, test)
                    && !holder.names_operation_after_data(&test.resources);
                (has_one_key && !has_other_job && uses_keys(file)).then_some(Premise::OtherKey)
            }
        }
    }
}

/// Returns whether `cell` is a status that several clients change, all as copies of one operation.
///
/// The name must be literal. With `buy:{wallet}`, the file says that another wallet makes another operation.
fn is_status_of_one_operation(file: &Scenario, cell: CellId) -> bool {
    let writers = file.clients.iter().filter(|client| file.updates(client, cell));
    let names = Vec::from_iter(writers.map(|client| client.operation_template(&file.resources)));
    let [Some(first), others @ ..] = &names[..] else { return false };
    file.resources[file.resource_index(cell)].kind == ResourceKind::Status
        && first.is_literal()
        && !others.is_empty()
        && others.iter().all(|name| name.as_ref() == Some(first))
}

/// Returns whether the lock, a store or the third party looks at the name of an operation.
fn uses_keys(file: &Scenario) -> bool {
    file.third_party.idempotency_key
        || file.lock.keys.iter().any(|key| key.has(&Placeholder::Operation))
        || file
            .resources
            .iter()
            .any(|it| it.idempotency_key || it.guard.is_some_and(|guard| guard.rejects() == Rejects::RepeatedKeys))
}
