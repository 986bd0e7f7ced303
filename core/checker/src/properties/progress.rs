//! `progress`: after the last fault, a client waiting for an unused lock acquires it in time.

use std::hash::Hasher;

use locklab_history::time::Time;
use locklab_history::{ClientEvent, EndReason, Event, EventKind, Header};

use crate::monitor::{PropertyMonitor, Status};
use crate::state::RunState;
use crate::wait_bound::{Stall, WaitBound};
use crate::{Property, Violation};

/// Violated if, with no fault active, a lock is continuously idle for the header's time limit.
///
/// A lock is idle if its critical section is empty, a running client is waiting, and no waiter has been granted it. A
/// grant that is released without entering does not restart the limit, which runs from the later of the last fault
/// event and the start of the idle period. A run that becomes quiescent with a waiting client is a violation, and a run
/// cut short before the limit is unknown.
///
/// Exercised once a client waits while no fault is active.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Monitor {
    bound: WaitBound,
}

impl Monitor {
    pub fn new(header: &Header) -> Monitor {
        Monitor { bound: WaitBound::new(Property::Progress, header) }
    }

    /// Returns the stalls, measured from no earlier than the last fault event. Empty while a fault is active.
    fn fault_free_stalls(&self, state: &RunState) -> impl Iterator<Item = Stall> {
        let last_change = state.faults.last_change().unwrap_or(Time::START);
        let is_fault_free = state.faults.obstacles().next().is_none();
        self.bound.stalls().filter(move |_| is_fault_free).map(move |(lock, since)| (lock, since.max(last_change)))
    }

    /// Starts and ends stalls to match the current state.
    fn update_stalls(&mut self, state: &RunState) {
        for (lock, _) in state.iter_locks() {
            if state.is_vacant_with_waiters(lock) {
                self.bound.begin(lock, state.now);
            } else {
                self.bound.end(lock);
            }
            if state.faults.obstacles().next().is_none() && state.waiters(lock).next().is_some() {
                self.bound.mark_exercised();
            }
        }
    }
}

impl PropertyMonitor for Monitor {
    fn elapse(&mut self, state: &RunState, until: Time) {
        self.update_stalls(state);
        let stalls = self.fault_free_stalls(state).filter(|(lock, _)| state.is_idle(*lock)).collect();
        self.bound.elapse(state, stalls, until);
    }

    fn step(&mut self, before: &RunState, event: &Event) {
        match &event.kind {
            EventKind::Client { event: ClientEvent::Entered { lock, .. }, .. } => self.bound.end(*lock),
            EventKind::End(reason) => {
                // The lock may have become free in the last instant, with no waiter left to retry.
                if *reason == EndReason::Idle {
                    self.update_stalls(before);
                }
                let idle = self.fault_free_stalls(before).filter(|(lock, _)| before.is_idle(*lock)).collect();
                self.bound.finish(before, idle, *reason);
            }
            _ => {}
        }
    }

    fn status(&self) -> Status {
        self.bound.status()
    }

    fn violations(&self) -> Vec<Violation> {
        self.bound.violations()
    }

    fn hash_state<H: Hasher>(&self, state: &RunState, hasher: &mut H) {
        self.bound.hash_state(state, self.fault_free_stalls(state), hasher);
    }
}
