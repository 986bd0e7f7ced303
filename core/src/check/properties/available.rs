//! `available`: while servers are unreachable, some client still acquires the lock in time.

use std::hash::Hasher;

use crate::check::monitor::{PropertyMonitor, Status};
use crate::check::state::RunState;
use crate::check::wait_bound::WaitBound;
use crate::check::{Property, Violation};
use crate::history::{ClientEvent, Event, EventKind, Header, LockEvent};
use crate::time::Time;
use crate::wire::LockId;

/// Violated if a client tries to acquire while a server is down or partitioned, and the critical section then stays
/// empty for the header's time limit.
///
/// The limit runs from the later of the first attempt and the start of the fault, and restarts whenever a client
/// enters. Giving up does not stop it: a run that becomes quiescent with no client served is a violation, and a run cut
/// short before the limit is unknown. A failover ends the old master's fault.
///
/// Exercised once a client tries to acquire while a server is unreachable.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Monitor {
    bound: WaitBound,
}

impl Monitor {
    pub fn new(header: &Header) -> Monitor {
        Monitor { bound: WaitBound::new(Property::Available, header) }
    }

    fn on_attempt(&mut self, state: &RunState, lock: LockId) {
        if state.faults.unreachable_since.is_some() && !state.is_occupied(lock) {
            self.bound.mark_exercised();
            self.bound.begin(lock, state.now);
        }
    }
}

impl PropertyMonitor for Monitor {
    fn elapse(&mut self, state: &RunState, until: Time) {
        for (lock, _) in state.iter_locks() {
            if state.faults.unreachable_since.is_none() || state.is_occupied(lock) {
                self.bound.end(lock);
            } else if state.waiters(lock).next().is_some() {
                self.on_attempt(state, lock);
            }
        }
        let stalls = self.bound.stalls().collect();
        self.bound.elapse(state, stalls, until);
    }

    fn step(&mut self, before: &RunState, event: &Event) {
        match &event.kind {
            EventKind::Client { event: ClientEvent::Lock { lock, event: LockEvent::Acquiring }, .. } => {
                self.on_attempt(before, *lock);
            }
            EventKind::Client { event: ClientEvent::Entered { lock, .. }, .. } => self.bound.end(*lock),
            EventKind::End(reason) if before.faults.unreachable_since.is_some() => {
                let stalls = self.bound.stalls().collect();
                self.bound.finish(before, stalls, *reason);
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
        self.bound.hash_state(state, self.bound.stalls(), hasher);
    }
}
