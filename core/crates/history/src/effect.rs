//! Requests to the resources and the third party, and their outcomes.

use std::sync::Arc;

use locklab_guards::Value;
use serde::{Deserialize, Serialize};

use crate::wire::{ClientId, RequestId};
use crate::{EffectId, Machine};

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

impl Token {
    /// Returns the token as a store holds it. A number beyond SQL's `bigint` becomes the largest one.
    pub fn value(&self) -> Value {
        match self {
            Token::Fencing(number) => Value::Integer(i64::try_from(*number).unwrap_or(i64::MAX)),
            Token::Opaque(text) => Value::Text(text.clone()),
        }
    }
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
    /// The kind of request.
    #[serde(alias = "operation")]
    pub access: Access,
    /// The effect that an update or a call asks for. If an imported history omits it, each request is its own effect.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<EffectId>,
    /// The token sent with the request, if any.
    pub token: Option<Token>,
    /// The result.
    pub outcome: Outcome,
}

/// The kind of a request to a resource or to the third party.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Access {
    /// Reads the value.
    Read,
    /// Stores a value computed from the one that the client last knew (read-modify-write).
    Write,
    /// Checks and updates the value atomically, without an earlier read.
    Atomic,
    /// Stores a value that does not depend on the old one, as with a file. This is a `write` step without a `read`.
    Replace,
    /// Adds to the value atomically, whatever its limit.
    Increment,
    /// Adds a row, which only a unique index can refuse.
    Insert,
    /// Adds a row if the rows that the statement sees are below their limit.
    CheckedInsert,
    /// Records that an operation has been taken up, unless that is recorded already. The value does not change.
    Claim,
    /// Calls the third party. The stored value does not change.
    Call,
    /// Does a part of the work in the database, as one long statement.
    Work,
    /// Starts a database transaction.
    Begin,
    /// Commits the transaction.
    Commit,
    /// Rolls back the transaction of a client that gives up.
    Rollback,
}

impl Access {
    /// Returns the machine that gets such a request, unless its data is on one of the lock's servers.
    pub fn dependency(self) -> Machine {
        if self == Access::Call { Machine::ThirdParty } else { Machine::Resource }
    }

    /// Returns whether the request changes a cell.
    pub fn is_update(self) -> bool {
        matches!(self, Access::Write | Access::Replace | Access::Claim) || self.is_atomic() || self.is_insert()
    }

    /// Returns whether the store computes the new value from the old one.
    pub fn is_atomic(self) -> bool {
        matches!(self, Access::Atomic | Access::Increment)
    }

    /// Returns whether the request adds a row.
    pub fn is_insert(self) -> bool {
        matches!(self, Access::Insert | Access::CheckedInsert)
    }

    /// Returns whether the store checks the cell's [`Limit`](crate::Limit) as part of the update.
    pub fn checks_limit(self) -> bool {
        matches!(self, Access::Atomic | Access::CheckedInsert)
    }

    /// Returns whether the request is an update or a call.
    pub fn is_effect(self) -> bool {
        self.is_update() || self == Access::Call
    }

    /// Returns whether the request begins or ends a transaction, and so concerns no particular cell.
    pub fn is_transaction_control(self) -> bool {
        matches!(self, Access::Begin | Access::Commit | Access::Rollback)
    }
}

/// The result of a request.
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
    /// The update would go beyond the cell's [`Limit`](crate::Limit), or the claim is taken. Nothing changed.
    #[serde(alias = "sold-out")]
    Refused,
    /// The request's idempotency key was already recorded. Nothing changed, and the request counts as a success.
    Repeated(VersionedValue),
    /// An update succeeded inside a transaction. When that ends, a second [`Effect`] of the same request is
    /// [`Outcome::Accepted`] or [`Outcome::RolledBack`].
    Uncommitted(VersionedValue),
    /// The transaction of an earlier update ended without a commit.
    RolledBack,
    /// The server answered with an error, such as a deadlock or a lack of memory.
    Failed {
        /// The server's message.
        error: Arc<str>,
    },
}

impl Outcome {
    /// Returns the cell as the client then knows it, if the request succeeded.
    pub fn result(&self) -> Option<&VersionedValue> {
        match self {
            Outcome::Accepted(result) | Outcome::Repeated(result) | Outcome::Uncommitted(result) => Some(result),
            Outcome::Rejected { .. } | Outcome::Refused | Outcome::RolledBack | Outcome::Failed { .. } => None,
        }
    }
}

/// What a store holds for a cell.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct StoredValue {
    /// See [`VersionedValue::version`]. A value that no client wrote, as after a loss of data, gets a new number.
    pub version: u32,
    /// The value. A missing key or row reads as zero, or as an empty register.
    pub value: Arc<str>,
}

/// The state of a cell after an accepted request. An [`Access::Call`] reaches no cell, so it has the default value.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct VersionedValue {
    /// The version that a write was based on. For an atomic operation, the preceding version.
    pub base: u32,
    /// Identifies the value. The initial one is version 0, and each update of the cell takes the next number.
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
