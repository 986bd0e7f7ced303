//! The identities of operations and of their effects.

use serde::{Deserialize, Serialize};

use crate::wire::ClientId;
use crate::{Access, CellId};

/// An *operation*: one unit of the application's work, such as an order, a deposit or a scheduled run of a job.
///
/// It keeps its id through delays, duplicates, retries and redeliveries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum OperationId {
    /// One pass through a client's steps.
    Pass {
        /// The client.
        client: ClientId,
        /// Counts the client's operations from 1, across restarts.
        number: u32,
    },
    /// A scheduled run of a job, which all clients of that job share.
    Job {
        /// The job.
        cell: CellId,
        /// The number of the run, from 1.
        run: u32,
    },
}

/// Identifies a `write`, `atomic` or `call` step among the steps of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct EffectStep {
    /// The cell that the step updates, or `None` for a call to the third party.
    pub cell: Option<CellId>,
    /// The number of earlier steps with the same target.
    pub ordinal: u16,
}

/// An *effect*: one change that an operation must make exactly once.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct EffectId {
    /// The operation.
    pub operation: OperationId,
    /// The step that makes the change.
    pub step: EffectStep,
}

/// An effect that each operation of a client is meant to have.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct PlannedEffect {
    /// The step.
    pub step: EffectStep,
    /// The request that the step sends.
    pub access: Access,
    /// The change to a numeric value: a deposit's amount, -1 for a sale and 1 for a job. Otherwise 0.
    pub amount: i64,
}

/// What the application knows about an operation in the end. These are Jepsen's `:ok`, `:fail` and `:info`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum OperationOutcome {
    /// A client completed it.
    Success,
    /// Its client crashed or is still running, or a request got no answer.
    Unknown,
    /// Its client gave up for a known reason, such as an empty stock or a rejected write.
    Failure,
}
