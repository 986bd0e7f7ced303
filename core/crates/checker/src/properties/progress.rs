//! `progress`: after the last fault, a client waiting for an unused lock acquires it in time.

use std::hash::Hasher;

use locklab_history::time::Time;
use locklab_history::wire::{ClientId, LockId};
use locklab_history::{ActiveLease, ClientEvent, EndReason, Event, EventKind, GrantEvent, Header, LockEvent};

use crate::monitor::{MonitorStatus, PropertyMonitor};
use crate::state::RunState;
use crate::wait_bound::{Stall, WaitBound};
use crate::{Property, Violation};

/// Violated if, with no fault active, a lock is continuously idle for the header's time limit.
///
/// A lock is idle if its critical section is empty, a running client is waiting, and no waiter has been granted it. A
/// grant that is released without entering does not restart the limit, which runs from the later of the last fault
/// event and the start of the idle period. A run that has no more events while a client waits is a violation, and a run
/// cut short before the limit is unknown.
///
/// A try-lock never waits, so it has its own rule. A crashed holder's lease is *overlong* once it is extended, or once
/// an attempt is refused while the lease has at least the limit left. It is a violation if an attempt is still refused
/// when the lease has been overlong for the whole limit.
///
/// Exercised once a client waits while no fault is active.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ProgressMonitor {
    /// Times each *stall*: a period in which a client waits for a lock whose critical section is empty.
    bound: WaitBound,
    /// The lock that has an overlong lease, and the time at which the lease became overlong.
    overlong: Option<Stall>,
}

impl ProgressMonitor {
    pub fn new(header: &Header) -> ProgressMonitor {
        ProgressMonitor { bound: WaitBound::new(Property::Progress, header), overlong: None }
    }

    /// Returns each [`Stall`], measured from no earlier than the last fault event. Empty while a fault is active.
    fn fault_free_stalls(&self, state: &RunState) -> impl Iterator<Item = Stall> {
        let last_change = state.faults.last_change().unwrap_or(Time::START);
        let stalls = is_fault_free(state).then(|| self.bound.stalls());
        stalls.into_iter().flatten().map(move |(lock, since)| (lock, since.max(last_change)))
    }

    /// Applies the rule for try-locks to a refused attempt.
    fn on_refusal(&mut self, state: &RunState, lock: LockId, client: ClientId) {
        let Some(expiry) = crashed_holder_lease(state, lock).and_then(|lease| lease.expires_at) else { return };
        if expiry >= state.now + state.wait_limit {
            self.overlong.get_or_insert((lock, state.now));
        }
        let Some((_, since)) = self.overlong.filter(|(overlong, _)| *overlong == lock) else { return };
        let from = since.max(state.faults.last_change().unwrap_or(Time::START));
        if is_fault_free(state) && state.now >= from + state.wait_limit {
            self.bound.record_refusal(state, (lock, from), client);
        }
    }

    /// Starts and ends stalls to match the current state.
    fn update_stalls(&mut self, state: &RunState) {
        for (lock, _) in state.iter_locks() {
            if state.is_vacant_with_waiters(lock) {
                self.bound.begin(lock, state.now);
            } else {
                self.bound.end(lock);
            }
            if is_fault_free(state) && state.waiters(lock).next().is_some() {
                self.bound.mark_exercised();
            }
        }
    }
}

impl PropertyMonitor for ProgressMonitor {
    fn elapse(&mut self, state: &RunState, until: Time) {
        self.update_stalls(state);
        let stalls = self.fault_free_stalls(state).filter(|(lock, _)| state.is_idle(*lock)).collect();
        self.bound.elapse(state, stalls, until);
    }

    fn step(&mut self, before: &RunState, event: &Event) {
        match &event.kind {
            EventKind::Client { event: ClientEvent::Entered { lock, .. }, .. } => self.bound.end(*lock),
            EventKind::Client {
                client,
                event: ClientEvent::Lock { lock, event: LockEvent::AcquireFailed { reason } },
            } if reason.is_refusal() => {
                self.on_refusal(before, *lock, *client);
            }
            EventKind::Grant { lock, event: GrantEvent::ExpiryChanged { expires_at, .. } } => {
                let expiring = crashed_holder_lease(before, *lock).filter(|lease| lease.expires_at.is_some());
                if expiring.is_some_and(|lease| lease.is_extended_by(*expires_at)) {
                    self.overlong.get_or_insert((*lock, before.now));
                }
            }
            // A grant began or ended, so the lock is no longer stuck behind the overlong lease.
            EventKind::Grant { lock, .. } => self.overlong = self.overlong.filter(|(overlong, _)| overlong != lock),
            EventKind::End(reason) => {
                // A stall may have begun in the last instant, which `elapse` has not seen.
                if *reason == EndReason::Idle {
                    self.update_stalls(before);
                }
                let idle = self.fault_free_stalls(before).filter(|(lock, _)| before.is_idle(*lock)).collect();
                self.bound.finish(before, idle, *reason);
            }
            _ => {}
        }
    }

    fn status(&self) -> MonitorStatus {
        self.bound.status()
    }

    fn violations(&self) -> Vec<Violation> {
        self.bound.violations()
    }

    fn hash_state<H: Hasher>(&self, state: &RunState, hasher: &mut H) {
        self.bound.hash_state(state, self.fault_free_stalls(state).chain(self.overlong), hasher);
    }
}

/// Returns whether no active fault excuses the lock from making progress. A crashed client, for example, does not.
fn is_fault_free(state: &RunState) -> bool {
    state.faults.obstacles().next().is_none()
}

/// Returns the lease of a crashed holder, unless another client is in the critical section.
fn crashed_holder_lease(state: &RunState, lock: LockId) -> Option<&ActiveLease> {
    state.leases.of(lock).iter().find(|lease| lease.holder_crashed_at.is_some() && !state.is_occupied(lock))
}
