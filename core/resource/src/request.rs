//! Requests to a standalone resource.

use std::sync::Arc;

use locklab_history::wire::{ClientId, RequestId};
use locklab_history::{CellId, Effect, Operation, Outcome, Token};
use serde::{Deserialize, Serialize};

/// A request to the resource.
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
    /// For a write that follows a read, the version that was read and the new value.
    pub write: Option<(u32, Arc<str>)>,
    /// The amount that an atomic step adds to a ledger.
    pub amount: i64,
    /// The key that the unique-key guard uses to reject duplicates.
    pub idempotency_key: Arc<str>,
}

impl ResourceRequest {
    /// Builds the history entry for this request and its outcome.
    pub fn effect(&self, client: ClientId, request: RequestId, outcome: Outcome) -> Effect {
        let ResourceRequest { hold, cell, operation, ref token, .. } = *self;
        Effect { client, hold, request, cell, operation, token: token.clone(), outcome }
    }
}
