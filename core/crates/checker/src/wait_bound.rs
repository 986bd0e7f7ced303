//! Wait time limits, shared by the `progress` and `available` monitors.

use std::hash::{Hash, Hasher};

use locklab_history::time::Time;
use locklab_history::wire::{ClientId, LockId};
use locklab_history::{EndReason, Header};

use super::evidence::ViolationLog;
use super::monitor::MonitorStatus;
use super::state::RunState;
use super::{Property, Violation};

/// A lock that clients are failing to acquire, and the time at which that began.
pub type Stall = (LockId, Time);

/// Tracks stalls and checks them against the time limit in the history header.
///
/// A stall is a violation if it reaches the limit, or if the run becomes quiescent (no further event is possible). If
/// the run is cut short during a stall, the result is undecided.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct WaitBound {
    property: Property,
    /// Whether the run has given the property something to check.
    exercised: bool,
    /// The start of each lock's current stall, by lock id.
    since: Vec<Option<Time>>,
    violated: bool,
    ended_in_stall: bool,
    evidence: ViolationLog,
}

impl WaitBound {
    pub fn new(property: Property, header: &Header) -> WaitBound {
        WaitBound {
            property,
            exercised: false,
            since: vec![None; header.locks.len()],
            violated: false,
            ended_in_stall: false,
            evidence: ViolationLog::default(),
        }
    }

    /// Records that the property was exercised.
    pub fn mark_exercised(&mut self) {
        self.exercised = true;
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
    pub fn stalls(&self) -> impl Iterator<Item = Stall> {
        (0..).map(LockId).zip(&self.since).filter_map(|(lock, since)| Some((lock, (*since)?)))
    }

    /// Advances time to `until` and records each of `stalls` that reaches the limit.
    pub fn elapse(&mut self, state: &RunState, stalls: Vec<Stall>, until: Time) {
        for (lock, from) in stalls {
            if until >= from + state.wait_limit {
                self.record_violation(state, lock, from, until);
            }
        }
    }

    /// Handles the end of the run, with `stalls` still in progress.
    pub fn finish(&mut self, state: &RunState, stalls: Vec<Stall>, reason: EndReason) {
        self.ended_in_stall = !stalls.is_empty();
        if reason == EndReason::Idle {
            for (lock, from) in stalls {
                self.record_violation(state, lock, from, Time::NEVER);
            }
        }
    }

    /// Records that `client` has just been refused, in a stall that has reached the limit.
    pub fn record_refusal(&mut self, state: &RunState, (lock, from): Stall, client: ClientId) {
        self.mark_exercised();
        self.violated = true;
        let violation = Violation::at(self.property, from, state.event_count, vec![client]).with_lock(lock);
        self.evidence.extend(Violation { until: state.now, ..violation });
    }

    fn record_violation(&mut self, state: &RunState, lock: LockId, from: Time, until: Time) {
        self.violated = true;
        let waiters = state.waiters(lock).map(|(client, _)| client).collect();
        let violation =
            Violation::at(self.property, from, state.event_count.saturating_sub(1), waiters).with_lock(lock);
        self.evidence.extend(Violation { until, ..violation });
    }

    pub fn status(&self) -> MonitorStatus {
        match (self.exercised, self.violated, self.ended_in_stall) {
            (false, ..) => MonitorStatus::NotExercised,
            (true, true, _) => MonitorStatus::Violated,
            (true, false, true) => MonitorStatus::Undecided,
            (true, false, false) => MonitorStatus::Holds,
        }
    }

    pub fn violations(&self) -> Vec<Violation> {
        self.evidence.sorted()
    }

    /// Hashes the status and the duration of each stall.
    pub fn hash_state<H: Hasher>(&self, state: &RunState, stalls: impl Iterator<Item = Stall>, hasher: &mut H) {
        (self.exercised, self.violated, self.ended_in_stall).hash(hasher);
        for (lock, from) in stalls {
            (lock, state.now.since(from).min(state.wait_limit)).hash(hasher);
        }
    }
}
