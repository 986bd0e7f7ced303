//! What all runs of one workload under one failure mode have in common.
//!
//! Client A starts first and is the target of client faults. Client B competes with it for the lock.

use locklab_history::time::Span;
use locklab_locks::{LockSpec, ServerRequirement};
use locklab_scenario::{Scenario, Topology};
use locklab_simulator::NotApplicable;
use locklab_simulator::planner::Fraction;

use super::outcome::Goal;
use super::{FailureMode, Inapplicable, Timing, Unmodelled, Untested};

/// The time, in TTLs, by which B starts after A, so that A gets the lock first.
const STAGGER: Fraction = Fraction::new(1, 30);

/// A workload with its lock, under one failure mode.
#[derive(Clone, Copy)]
pub struct Setup<'a> {
    /// The clients and servers.
    pub workload: &'a dyn SweptWorkload,
    /// Their lock.
    pub lock: &'a LockSpec,
    /// What to inject.
    pub failure_mode: FailureMode,
}

/// Clients and servers. The first client suffers the faults, and the second competes with it.
pub trait SweptWorkload {
    /// Returns the TTL and the work time to which the faults are scaled.
    fn timing(&self) -> Timing;

    /// Returns when the work of a run counts as completed.
    fn goal(&self) -> Goal;

    /// Returns the time at which the first client begins to use the lock.
    fn first_start(&self, failure_mode: FailureMode) -> Span;

    /// Returns the variants that decide a cell, simplest first. There must be at least one.
    fn variants(&self, lock: &LockSpec, failure_mode: FailureMode) -> Vec<Variant>;

    /// Returns the fault-free scenario of a variant.
    fn scenario(&self, lock: &LockSpec, failure_mode: FailureMode, variant: Variant) -> Scenario;

    /// Returns the lock's request timeout and renewal interval, as far as it has them, if this is a comparison. That
    /// tries more durations than a review, and also asks what a pass has cost.
    fn compared_timers(&self) -> Option<&[Span]>;
}

/// One choice of the times in a workload. A cell is run with several.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Variant {
    /// The time from A's start to B's.
    pub stagger: Span,
    /// A request timeout for clients that have none.
    pub timeout: Option<Span>,
    /// Whether A first waits behind an earlier request of B. A session that began with that wait has less time left.
    pub is_queued: bool,
}

impl Variant {
    /// Returns the simplest variant, in which B starts soon after A.
    pub fn soon(ttl: Span, work: Span) -> Variant {
        Variant { stagger: STAGGER.of(ttl).min(Span(work.0 / 2)), timeout: None, is_queued: false }
    }
}

/// The reason that a cell has no runs to report.
#[derive(Clone, Debug)]
pub enum Rejection {
    /// The failure mode cannot affect the mechanism.
    Inapplicable(Inapplicable),
    /// It can, but the model of the mechanism's servers lacks it.
    Unmodelled(Unmodelled),
    /// It can be injected, but no run exercised it.
    Untested(Untested),
    /// A run used a command that is not modelled.
    Unsupported(NotApplicable),
}

impl Setup<'_> {
    /// Returns the variants that decide the cell, simplest first. There is at least one.
    pub fn variants(&self) -> Vec<Variant> {
        self.workload.variants(self.lock, self.failure_mode)
    }

    pub(super) fn ttl(&self) -> Span {
        self.workload.timing().ttl
    }

    pub(super) fn is_compared(&self) -> bool {
        self.workload.compared_timers().is_some()
    }

    /// Returns the time at which A begins to use the lock.
    pub(super) fn first_start(&self) -> Span {
        self.workload.first_start(self.failure_mode)
    }

    /// Returns whether the lock service is a replicated cluster that is modelled as one server.
    pub(super) fn uses_consensus(&self) -> bool {
        Topology::default_for(self.lock).is_consensus()
    }

    /// Returns whether the lock is in a SQL database.
    pub(super) fn uses_database(&self) -> bool {
        self.lock.requires == ServerRequirement::Database
    }
}
