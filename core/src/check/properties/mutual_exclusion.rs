//! `mutual-exclusion`: conflicting critical sections never overlap.

use std::hash::{Hash, Hasher};

use crate::check::evidence::Evidence;
use crate::check::monitor::{PropertyMonitor, Status, status};
use crate::check::state::{CriticalSection, RunState};
use crate::check::{Property, Violation};
use crate::history::{ClientEvent, Event, EventKind, Header, LockEvent};
use crate::time::{Span, Time};
use crate::wire::{ClientId, LockId};

/// Violated if two clients are in the critical section of the same lock for a nonzero time, unless both are readers.
/// A semaphore admits as many clients as it has permits.
///
/// A critical section starts when the acquire succeeds. It ends when the client starts to release, crashes, or stops
/// after learning that it lost the lock. A pause does not end it. Adjacent sections do not overlap.
///
/// Exercised once two clients have tried a lock that guarantees exclusion, and one has entered.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Monitor {
    locks: Vec<Contention>,
    overlap: Span,
    evidence: Evidence,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct Contention {
    first: Option<ClientId>,
    contended: bool,
    entered: bool,
}

impl Monitor {
    pub fn new(header: &Header) -> Monitor {
        Monitor {
            locks: vec![Contention::default(); header.locks.len()],
            overlap: Span::ZERO,
            evidence: Evidence::default(),
        }
    }

    /// Returns the overlap, summed over all pairs of clients.
    pub fn overlap(&self) -> Span {
        self.overlap
    }

    fn on_attempt(&mut self, client: ClientId, lock: LockId, entered: bool) {
        let Some(contention) = self.locks.get_mut(usize::from(lock.0)) else { return };
        contention.contended |= *contention.first.get_or_insert(client) != client;
        contention.entered |= entered;
    }
}

impl PropertyMonitor for Monitor {
    fn elapse(&mut self, state: &RunState, until: Time) {
        for (first, left) in state.iter_clients() {
            for (second, right) in state.iter_clients().skip(usize::from(first.0) + 1) {
                let Some(section) = left.sections.iter().find(|section| conflicts(state, section, &right.sections))
                else {
                    continue;
                };
                self.overlap += until.since(state.now);
                self.evidence.extend(Violation {
                    until,
                    ..Violation::at(Property::MutualExclusion, state.now, state.event_count - 1, vec![first, second])
                        .with_lock(section.lock)
                });
            }
        }
    }

    fn step(&mut self, _: &RunState, event: &Event) {
        match &event.kind {
            EventKind::Client { client, event: ClientEvent::Entered { lock, .. } } => {
                self.on_attempt(*client, *lock, true)
            }
            EventKind::Client { client, event: ClientEvent::Lock { lock, event: LockEvent::Acquiring } } => {
                self.on_attempt(*client, *lock, false);
            }
            _ => {}
        }
    }

    fn status(&self) -> Status {
        let exercised = self.locks.iter().any(|contention| contention.contended && contention.entered);
        status(self.overlap > Span::ZERO, exercised)
    }

    fn violations(&self) -> Vec<Violation> {
        self.evidence.sorted()
    }

    fn hash_state<H: Hasher>(&self, _: &RunState, hasher: &mut H) {
        (self.overlap > Span::ZERO).hash(hasher);
        for lock in &self.locks {
            // Once the lock is contended, the first client no longer matters.
            (lock.contended, lock.entered, lock.first.filter(|_| !lock.contended)).hash(hasher);
        }
    }
}

/// Returns whether `section` conflicts with any of `others`.
fn conflicts(state: &RunState, section: &CriticalSection, others: &[CriticalSection]) -> bool {
    others
        .iter()
        .any(|other| other.lock == section.lock && state.sections_conflict(section.lock, [section.mode, other.mode]))
}
