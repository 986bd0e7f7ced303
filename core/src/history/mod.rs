//! The record of a run. Checkers, timelines and exports take a [`History`] as their only input.

mod digest;
mod effect;
mod environment;
mod event;
mod fault;
mod grant;
mod header;
mod jsonl;
mod lock;
mod messages;
mod validate;

use serde::{Deserialize, Serialize};

pub use digest::Digest;
pub use effect::{CellId, Effect, Effected, Operation, Outcome, Token, Written};
pub use environment::{Place, PlaceClock};
pub use event::{ClientEvent, Code, EndReason, Event, KeyChange, LeaveReason, LossReason, Phase, Section, What};
pub use fault::{FaultEvent, Machine, Trouble};
pub use grant::{GrantEnd, GrantEvent, GrantId};
pub use header::{ClientInfo, Guard, Header, LockInfo, NodeInfo, NodeRole, Promises, ResourceInfo, ResourceKind};
pub use jsonl::{LinesError, Problem};
pub use lock::{LockEvent, Mode, Refusal};

/// The version of the history format that this build writes.
pub const VERSION: u32 = 1;

/// The header and events of one run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct History {
    /// The description of the run.
    pub header: Header,
    /// The events in chronological order. Simultaneous events are in execution order.
    pub events: Vec<Event>,
}
