//! The lease that one acquisition asks for, and the start of its validity.

use std::sync::Arc;

use locklab_history::time::Span;
use locklab_history::wire::NodeId;

use crate::dsl::interpreter::program::Variables;
use crate::machine::{Instant, WallTime};

/// The values that determine the commands of one acquisition.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Lease {
    /// The sequence number, which determines the owner token.
    pub number: u32,
    pub ttl: Span,
    /// The caller's wait limit, if a lock definition uses it.
    pub wait: Option<Span>,
    /// Another thread's owner token, which replaces this acquisition's.
    pub shared_token: Option<Arc<str>>,
    /// The value of `{until_ms}`, or 0 unless a lock definition reads the clock.
    pub until_ms: i64,
    /// The replies that a lock definition saved on each node.
    pub variables: Vec<(NodeId, Variables)>,
}

impl Lease {
    pub fn new(number: u32, ttl: Span) -> Lease {
        Lease { number, ttl, wait: None, shared_token: None, until_ms: 0, variables: Vec::new() }
    }
}

/// The start of a validity period, on the clock that the parameter `clock` selects.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum ValidityStart {
    Monotonic(Instant),
    Wall(WallTime),
}
