//! `progress`: after the last fault, a client waiting for an unused lock acquires it in time.

use std::hash::Hasher;

use crate::check::monitor::{PropertyMonitor, Status};
use crate::check::state::RunState;
use crate::check::wait_bound::{Patience, Stretch};
use crate::check::{Property, Violation};
use crate::history::{ClientEvent, EndReason, Event, Header, What};
use crate::time::Time;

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
    patience: Patience,
}

impl Monitor {
    pub fn new(header: &Header) -> Monitor {
        Monitor { patience: Patience::new(Property::Progress, header) }
    }

    /// Returns the stalls, measured from no earlier than the last fault event. Empty while a fault is active.
    fn counted(&self, state: &RunState) -> impl Iterator<Item = Stretch> {
        let last_change = state.troubles.last_change.unwrap_or(Time::START);
        let counts = state.troubles.all_lifted();
        self.patience.stretches().filter(move |_| counts).map(move |(lock, since)| (lock, since.max(last_change)))
    }

    /// Starts and ends stalls to match the current state.
    fn look(&mut self, state: &RunState) {
        for (lock, _) in state.each_lock() {
            if state.is_wanted(lock) {
                self.patience.begin(lock, state.now);
            } else {
                self.patience.end(lock);
            }
            if state.troubles.all_lifted() && state.waiters(lock).next().is_some() {
                self.patience.test();
            }
        }
    }
}

impl PropertyMonitor for Monitor {
    fn elapse(&mut self, state: &RunState, until: Time) {
        self.look(state);
        let stretches = self.counted(state).filter(|(lock, _)| state.idle(*lock)).collect();
        self.patience.elapse(state, stretches, until);
    }

    fn step(&mut self, before: &RunState, event: &Event) {
        match &event.what {
            What::Client { event: ClientEvent::Entered { lock, .. }, .. } => self.patience.end(*lock),
            What::End(why) => {
                // The lock may have become free in the last instant, with no waiter left to retry.
                if *why == EndReason::Quiet {
                    self.look(before);
                }
                let idle = self.counted(before).filter(|(lock, _)| before.idle(*lock)).collect();
                self.patience.conclude(before, idle, *why);
            }
            _ => {}
        }
    }

    fn status(&self) -> Status {
        self.patience.status()
    }

    fn violations(&self) -> Vec<Violation> {
        self.patience.violations()
    }

    fn hash_state<H: Hasher>(&self, state: &RunState, hasher: &mut H) {
        self.patience.hash_state(state, self.counted(state), hasher);
    }
}
//@ patience bound, counted fault_free_stalls, counts is_fault_free, look update_stalls, stretches stalls, why reason
