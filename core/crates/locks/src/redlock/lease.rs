//! The lease that one acquisition asks for, and the start of its validity.

use std::sync::Arc;

use locklab_history::time::Span;
use locklab_history::wire::NodeId;

use crate::dsl::interpreter::program::Variables;
use crate::machine::{Instant, WallTime};

/// The values that determine the commands of one acquisition.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Lease {
    /// The client's count of acquisitions, which determines the owner token: 2 in `A-2`.
    pub number: u32,
    pub ttl: Span,
    /// The caller's wait limit. Kept only if a lock definition puts it into a command.
    pub wait: Option<Span>,
    /// The token to send instead of this client's own, after a thread that shares the lock object has overwritten it.
    pub shared_token: Option<Arc<str>>,
    /// The lease's end on the wall clock, for a lock definition's placeholder `{until_ms}`. 0 if no clock is read.
    pub until_ms: i64,
    /// For each node, the replies that a lock definition saved in variables, such as a fencing token.
    pub variables: Vec<(NodeId, Variables)>,
}

impl Lease {
    pub fn new(number: u32, ttl: Span) -> Lease {
        Lease { number, ttl, wait: None, shared_token: None, until_ms: 0, variables: Vec::new() }
    }
}

/// The time from which the client counts down a lease's TTL, on the clock that the parameter `clock` selects.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum ValidityStart {
    Monotonic(Instant),
    Wall(WallTime),
}
