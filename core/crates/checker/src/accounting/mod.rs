//! Compares the operations with what the stores hold in the end, and with the calls that the third party accepted.
//!
//! The [`Journal`] notes what happens. [`settlement`] then decides the properties of the data from it:
//!
//! | Property | Violated if |
//! | --- | --- |
//! | `no-lost-update` | An acknowledged update, or the initial value, is missing from a final value. |
//! | `exactly-once` | An effect is there twice, or two clients have both done the same step of a job. |
//! | `no-oversell` | More sales are acknowledged or present than the stock had items. |
//! | `all-or-nothing` | An operation has ended with some of its effects and not the others. |
//! | `no-missed-run` | A scheduled run of a job was started and had no effect. |
//!
//! An effect is *acknowledged* once its client learns that it succeeded or, in a transaction, that the commit did.
//! Any other effect may be present or not.

mod journal;
mod lineage;
mod settlement;
mod wording;

use std::sync::Arc;

use locklab_history::wire::ClientId;
use locklab_history::{CellId, EffectStep, OperationId, OperationOutcome};
use serde::{Deserialize, Serialize};

pub(crate) use journal::Journal;
pub use wording::effect_name;

/// What the operations did, and what is there in the end.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Accounting {
    /// One entry for each cell, by id.
    pub cells: Vec<CellAccount>,
    /// The operations that were started, ordered by id.
    pub operations: Vec<OperationAccount>,
}

/// The sum for one cell.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CellAccount {
    /// The cell.
    pub cell: CellId,
    /// The final value, or `None` if the store could not be read.
    pub stored: Option<Arc<str>>,
    /// The value that something other than a client stored, if the final value builds on it.
    pub outside_value: Option<Arc<str>>,
    /// The number of updates that are acknowledged or present.
    pub updates: u32,
    /// The initial value plus each of those updates, once. `None` if the value is not a sum, as after a replacement.
    pub expected: Option<i64>,
}

/// The result of one operation, over all its clients and deliveries.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OperationAccount {
    /// The operation.
    pub id: OperationId,
    /// The clients that started it.
    pub clients: Vec<ClientId>,
    /// What those clients know.
    pub outcome: OperationOutcome,
    /// How much of it has happened.
    pub completion: Completion,
    /// The effects that it asked for or was meant to have, in the order of its steps.
    pub effects: Vec<EffectAccount>,
}

/// How many of an operation's effects are acknowledged or present.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Completion {
    /// None.
    Nothing,
    /// Some, and the others may still come.
    Unfinished,
    /// Some, and nobody is left to make the others.
    HalfDone,
    /// All.
    Complete,
}

/// The result of one effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EffectAccount {
    /// The step.
    pub step: EffectStep,
    /// Whether a client learned that it had succeeded.
    pub is_acknowledged: bool,
    /// Whether it took effect at any time.
    pub was_applied: bool,
    /// How many times it is there. An update that was rightly replaced counts once.
    pub count: u32,
}

impl EffectAccount {
    /// Returns whether the effect is acknowledged or present.
    pub fn has_happened(&self) -> bool {
        self.is_acknowledged || self.count > 0
    }
}
