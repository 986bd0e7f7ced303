//! `available`: while servers are unreachable, some client still acquires the lock in time.

use std::hash::Hasher;

use crate::check::monitor::{PropertyMonitor, Status};
use crate::check::state::RunState;
use crate::check::wait_bound::Patience;
use crate::check::{Property, Violation};
use crate::history::{ClientEvent, Event, Header, LockEvent, What};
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
    patience: Patience,
}

impl Monitor {
    pub fn new(header: &Header) -> Monitor {
        Monitor { patience: Patience::new(Property::Available, header) }
    }

    fn want(&mut self, state: &RunState, lock: LockId) {
        if state.troubles.unreachable_since.is_some() && !state.anyone_inside(lock) {
            self.patience.test();
            self.patience.begin(lock, state.now);
        }
    }
}

impl PropertyMonitor for Monitor {
    fn elapse(&mut self, state: &RunState, until: Time) {
        for (lock, _) in state.each_lock() {
            if state.troubles.unreachable_since.is_none() || state.anyone_inside(lock) {
                self.patience.end(lock);
            } else if state.waiters(lock).next().is_some() {
                self.want(state, lock);
            }
        }
        let stretches = self.patience.stretches().collect();
        self.patience.elapse(state, stretches, until);
    }

    fn step(&mut self, before: &RunState, event: &Event) {
        match &event.what {
            What::Client { event: ClientEvent::Lock { lock, event: LockEvent::Acquiring }, .. } => {
                self.want(before, *lock);
            }
            What::Client { event: ClientEvent::Entered { lock, .. }, .. } => self.patience.end(*lock),
            What::End(why) if before.troubles.unreachable_since.is_some() => {
                let stretches = self.patience.stretches().collect();
                self.patience.conclude(before, stretches, *why);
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
        self.patience.hash_state(state, self.patience.stretches(), hasher);
    }
}
//@ patience bound, want on_attempt, stretches stalls, why reason
