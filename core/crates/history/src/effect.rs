//! Operations on the protected resource, and their outcomes.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::wire::{ClientId, RequestId};

/// The index of a cell: an independently updated part of the resource, such as one order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct CellId(pub u8);

/// The token that a client presents to the resource as proof of its grant.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Token {
    /// A fencing token, which increases with every grant.
    Fencing(u64),
    /// An unordered value, such as a UUID.
    Opaque(Arc<str>),
}

/// A request that the resource processed. Effects are recorded in processing order.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Effect {
    /// The sender.
    pub client: ClientId,
    /// The sender's critical section, numbered from 1, or 0 if it was not in one.
    pub hold: u32,
    /// The request id.
    pub request: RequestId,
    /// The target cell.
    pub cell: CellId,
    /// The requested operation.
    pub operation: Operation,
    /// The token sent with the request, if any.
    pub token: Option<Token>,
    /// The result.
    pub outcome: Outcome,
}

/// Identifies a write by its client, critical section number and request id.
pub type WriteId = (ClientId, u32, RequestId);

impl Effect {
    /// Returns an id that is equal for duplicate deliveries of a write.
    ///
    /// Returns `None` for other operations, and for writes outside a critical section, whose request ids a restarted
    /// client may reuse.
    pub fn write_id(&self) -> Option<WriteId> {
        (self.operation == Operation::Write && self.hold > 0).then_some((self.client, self.hold, self.request))
    }
}

/// An operation on the resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Operation {
    /// Reads the value.
    Read,
    /// Stores a value computed from the one that the client last knew (read-modify-write).
    Write,
    /// Checks and updates the value atomically, without an earlier read.
    Atomic,
    /// Calls a third party that performs no checks. The stored value does not change.
    Call,
}

/// The result of an operation.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Outcome {
    /// The resource accepted the request.
    Accepted(VersionedValue),
    /// The resource's [`Guard`](super::Guard) rejected the request.
    Rejected {
        /// The conflicting value: the highest token seen, the current version, or the duplicate key.
        conflict: Arc<str>,
    },
    /// The stock is exhausted.
    SoldOut,
}

/// The state of a cell after an accepted request. An [`Operation::Call`] reaches no cell, so it has the default value.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct VersionedValue {
    /// The version that a write was based on. For an atomic operation, the preceding version.
    pub base: u32,
    /// The current version: the number of writes that the cell has accepted.
    pub version: u32,
    /// The current value, formatted for display.
    pub value: Arc<str>,
}

impl VersionedValue {
    /// Returns whether this is the result of an update that was based on the version just before it.
    pub fn follows_latest(&self) -> bool {
        self.version.checked_sub(1) == Some(self.base)
    }
}
