//! A client's requests to the data, and the answers.

use std::sync::Arc;

use locklab_history::time::Span;
use locklab_history::wire::{ClientId, RequestId};
use locklab_history::{Access, CellId, Effect, EffectId, Outcome, Token, WorkPart};
use serde::{Deserialize, Serialize};

/// A request to a resource or to the third party.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ResourceRequest {
    /// The number of the client's current critical section, or 0 outside of one.
    pub hold: u32,
    /// The target cell. For a call it is the client's own, and for transaction control any cell in the database.
    pub cell: CellId,
    /// The kind of request.
    pub access: Access,
    /// The effect that an update or a call asks for.
    pub id: Option<EffectId>,
    /// That id as text, such as `A-1`, which serves as the idempotency key. A read looks up that of the next update.
    pub key: Arc<str>,
    /// The fencing token, if the lock issued one.
    pub token: Option<Token>,
    /// What an [`Access::Write`] was computed from.
    pub base: Option<KnownCell>,
    /// The new value of a write or a status. For an atomic update of a register, the name to append.
    pub value: Arc<str>,
    /// See [`PlannedEffect::amount`](locklab_history::PlannedEffect::amount).
    pub amount: i64,
    /// The client's wall clock in milliseconds if the guard uses it, and otherwise 0.
    pub now_ms: i64,
    /// Whether a read locks its row.
    pub for_update: bool,
    /// Whether the request belongs to a transaction that the client has open.
    pub in_transaction: bool,
    /// What an [`Access::Work`] does.
    pub work: Option<WorkPart>,
    /// How long the third party takes for an [`Access::Call`].
    pub call_time: Span,
}

impl ResourceRequest {
    /// Builds the history entry for this request and its outcome.
    pub fn effect(&self, client: ClientId, request: RequestId, outcome: Outcome) -> Effect {
        let ResourceRequest { hold, cell, access, id, ref token, .. } = *self;
        Effect { client, hold, request, cell, access, id, token: token.clone(), outcome }
    }
}

/// A store's answer to a request. See [`Outcome`] for the meanings.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Answer {
    /// The request succeeded.
    Accepted(Reading),
    /// Its idempotency key was already recorded.
    Repeated(Reading),
    /// The guard rejected it because of this value.
    Rejected(Arc<str>),
    /// It would go beyond the cell's limit, or the claim is taken.
    Refused,
    /// The server returned this error.
    Failed(Arc<str>),
}

/// A cell after a successful request.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Reading {
    /// The value.
    pub value: Arc<str>,
    /// The guard's [stamp](locklab_guards::Stamp) if the client's next write needs it, and otherwise 0.
    pub stamp: i64,
    /// Whether a read found the request's key recorded.
    pub is_recorded: bool,
}

/// What a client learns from the reply to a request.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ResourceResponse {
    /// The result.
    pub outcome: Outcome,
    /// See [`Reading::stamp`].
    pub stamp: i64,
    /// See [`Reading::is_recorded`].
    pub is_recorded: bool,
}

impl From<Outcome> for ResourceResponse {
    fn from(outcome: Outcome) -> ResourceResponse {
        ResourceResponse { outcome, stamp: 0, is_recorded: false }
    }
}

/// A cell as a client knows it. The client computes its next write from this.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct KnownCell {
    /// The value.
    pub value: Arc<str>,
    /// The value's version in the history. No guard sees it.
    pub version: u32,
    /// See [`Reading::stamp`].
    pub stamp: i64,
    /// See [`Reading::is_recorded`].
    pub is_recorded: bool,
}
