//! Wait time limits, shared by the `progress` and `available` monitors.

use std::hash::{Hash, Hasher};

use super::evidence::Evidence;
use super::monitor::Status;
use super::state::RunState;
use super::{Property, Violation};
use crate::history::{EndReason, Header};
use crate::time::Time;
use crate::wire::LockId;

/// A lock that clients are failing to acquire, and the time at which that began.
pub type Stretch = (LockId, Time);

/// Tracks stalls and checks them against the time limit in the history header.
///
/// A stall is a violation if it reaches the limit, or if the run becomes quiescent (no further event is possible). If
/// the run is cut short during a stall, the result is undecided.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Patience {
    property: Property,
    applies: bool,
    tested: bool,
    since: Vec<Option<Time>>,
    broken: bool,
    cut: bool,
    evidence: Evidence,
}

impl Patience {
    pub fn new(property: Property, header: &Header) -> Patience {
        Patience {
            property,
            applies: header.promises.exclusion,
            tested: false,
            since: vec![None; header.locks.len()],
            broken: false,
            cut: false,
            evidence: Evidence::default(),
        }
    }

    /// Records that the property was exercised.
    pub fn test(&mut self) {
        self.tested = true;
    }

    /// Starts a stall on `lock`, unless one is in progress.
    pub fn begin(&mut self, lock: LockId, now: Time) {
        if let Some(since) = self.since.get_mut(usize::from(lock.0)) {
            since.get_or_insert(now);
        }
    }

    /// Ends the stall on `lock`.
    pub fn end(&mut self, lock: LockId) {
        if let Some(since) = self.since.get_mut(usize::from(lock.0)) {
            *since = None;
        }
    }

    /// Returns the stalls in progress.
    pub fn stretches(&self) -> impl Iterator<Item = Stretch> {
        (0..).map(LockId).zip(&self.since).filter_map(|(lock, since)| Some((lock, (*since)?)))
    }

    /// Advances time to `until` and records each of `stalls` that reaches the limit.
    pub fn elapse(&mut self, state: &RunState, stretches: Vec<Stretch>, until: Time) {
        for (lock, from) in stretches {
            if until >= from + state.within {
                self.found(state, lock, from, until);
            }
        }
    }

    /// Handles the end of the run, with `stalls` still in progress.
    pub fn conclude(&mut self, state: &RunState, stretches: Vec<Stretch>, why: EndReason) {
        self.cut = !stretches.is_empty();
        if why == EndReason::Quiet {
            for (lock, from) in stretches {
                self.found(state, lock, from, Time::NEVER);
            }
        }
    }

    fn found(&mut self, state: &RunState, lock: LockId, from: Time, until: Time) {
        self.broken = true;
        let waiters = state.waiters(lock).map(|(client, _)| client).collect();
        let violation = Violation::at(self.property, from, state.seen.saturating_sub(1), waiters).of_lock(lock);
        self.evidence.extend(Violation { until, ..violation });
    }

    pub fn status(&self) -> Status {
        match (self.applies && self.tested, self.broken, self.cut) {
            (false, ..) => Status::Untested,
            (true, true, _) => Status::Broken,
            (true, false, true) => Status::Open,
            (true, false, false) => Status::Kept,
        }
    }

    pub fn violations(&self) -> Vec<Violation> {
        self.evidence.sorted()
    }

    /// Hashes the status and the duration of each stall.
    pub fn hash_state<H: Hasher>(&self, state: &RunState, stretches: impl Iterator<Item = Stretch>, hasher: &mut H) {
        (self.tested, self.broken, self.cut).hash(hasher);
        for (lock, from) in stretches {
            (lock, state.now.since(from).min(state.within)).hash(hasher);
        }
    }
}
//@ Stretch Stall, stretches stalls, Patience WaitBound, broken violated, cut truncated, test mark_tested, conclude finish, found record_violation, why reason
