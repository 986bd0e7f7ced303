//! A client's requests to the protected data, and the responses.
//!
//! The data is a set of *cells*, such as one per order. Its *guard* is a check that can reject a request, for example
//! because of an old fencing token or modification time.

use std::sync::Arc;

use locklab_history::wire::{ClientId, RequestId};
use locklab_history::{CellId, Effect, Operation, Outcome, Token};
use serde::{Deserialize, Serialize};

/// A request to the resource. If the data is stored in the lock service, the request is translated into a command.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ResourceRequest {
    /// The number of the client's current critical section, or 0 outside of one.
    pub hold: u32,
    /// The target cell.
    pub cell: CellId,
    /// The operation.
    pub operation: Operation,
    /// The fencing token, if the lock issued one.
    pub token: Option<Token>,
    /// For a write, the version that its client last knew and the new value.
    pub write: Option<(u32, Arc<str>)>,
    /// `None` unless the resource has the timestamp guard.
    pub timestamps: Option<Timestamps>,
    /// The amount that an atomic update adds to a ledger.
    pub amount: i64,
    /// The key that the unique-key guard uses to reject duplicates. For a job, it identifies the scheduled run.
    pub idempotency_key: Arc<str>,
}

/// The times in an update under the timestamp guard, in milliseconds on the clients' wall clocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Timestamps {
    /// The new modification time.
    pub now_ms: i64,
    /// The latest modification time that the update may overwrite. An atomic update has no such condition.
    pub unchanged_since_ms: Option<i64>,
}

impl ResourceRequest {
    /// Builds the history entry for this request and its outcome.
    pub fn effect(&self, client: ClientId, request: RequestId, outcome: Outcome) -> Effect {
        let ResourceRequest { hold, cell, operation, ref token, .. } = *self;
        Effect { client, hold, request, cell, operation, token: token.clone(), outcome }
    }
}

/// The values that are substituted into a command for a resource in the lock service.
#[derive(Clone, Copy, Debug)]
pub struct CommandInputs<'a> {
    /// The request that the command stands for.
    pub request: &'a ResourceRequest,
    /// The cell's name.
    pub cell: &'a str,
    /// The client name, which a write appends to a register.
    pub client: &'a str,
    /// The number of the client's current run of its task, from 1. A job records its completed runs by this number.
    pub run: u32,
}

/// What a client learns from the reply to a request.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ResourceResponse {
    /// The result.
    pub outcome: Outcome,
    /// The cell's modification time under the timestamp guard, and otherwise 0.
    pub changed_ms: i64,
    /// Whether a read found that the client's current run of the job has been recorded.
    pub is_run_recorded: bool,
}

impl From<Outcome> for ResourceResponse {
    fn from(outcome: Outcome) -> ResourceResponse {
        ResourceResponse { outcome, changed_ms: 0, is_run_recorded: false }
    }
}

/// A cell as a client knows it. The client computes its next write from this.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct KnownCell {
    /// The value.
    pub value: Arc<str>,
    /// The version. It is meaningless if replies do not include one, as with a resource in Redis.
    pub version: u32,
    /// See [`ResourceResponse::changed_ms`].
    pub changed_ms: i64,
}
