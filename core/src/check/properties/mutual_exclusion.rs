//! `mutual-exclusion`: conflicting critical sections never overlap.

use std::hash::{Hash, Hasher};

use crate::check::evidence::Evidence;
use crate::check::monitor::{PropertyMonitor, Status, status};
use crate::check::state::{Inside, RunState};
use crate::check::{Property, Violation};
use crate::history::{ClientEvent, Event, Header, LockEvent, Mode, What};
use crate::time::{Span, Time};
use crate::wire::{ClientId, LockId};

/// Violated if two clients are in the critical section of the same lock for a nonzero time, unless both are readers.
///
/// A critical section starts when the acquire succeeds. It ends when the client starts to release, crashes, or stops
/// after learning that it lost the lock. A pause does not end it. Adjacent sections do not overlap.
///
/// Exercised once two clients have tried a lock that guarantees exclusion, and one has entered.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Monitor {
    applies: bool,
    locks: Vec<Contest>,
    overlap: Span,
    evidence: Evidence,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct Contest {
    first: Option<ClientId>,
    contested: bool,
    entered: bool,
}

impl Monitor {
    pub fn new(header: &Header) -> Monitor {
        Monitor {
            applies: header.promises.exclusion,
            locks: vec![Contest::default(); header.locks.len()],
            overlap: Span::ZERO,
            evidence: Evidence::default(),
        }
    }

    /// Returns the overlap, summed over all pairs of clients.
    pub fn overlap(&self) -> Span {
        self.overlap
    }

    fn tried(&mut self, client: ClientId, lock: LockId, entered: bool) {
        let Some(contest) = self.locks.get_mut(usize::from(lock.0)) else { return };
        contest.contested |= *contest.first.get_or_insert(client) != client;
        contest.entered |= entered;
    }
}

impl PropertyMonitor for Monitor {
    fn elapse(&mut self, state: &RunState, until: Time) {
        for (first, left) in state.each_client() {
            for (second, right) in state.each_client().skip(usize::from(first.0) + 1) {
                let Some(inside) = left.inside.iter().find(|inside| excluded(inside, &right.inside)) else { continue };
                self.overlap += until.since(state.now);
                self.evidence.extend(Violation {
                    until,
                    ..Violation::at(Property::MutualExclusion, state.now, state.seen - 1, vec![first, second])
                        .of_lock(inside.lock)
                });
            }
        }
    }

    fn step(&mut self, _: &RunState, event: &Event) {
        match &event.what {
            What::Client { client, event: ClientEvent::Entered { lock, .. } } => self.tried(*client, *lock, true),
            What::Client { client, event: ClientEvent::Lock { lock, event: LockEvent::Acquiring } } => {
                self.tried(*client, *lock, false);
            }
            _ => {}
        }
    }

    fn status(&self) -> Status {
        let tested = self.locks.iter().any(|contest| contest.contested && contest.entered);
        status(self.applies && self.overlap > Span::ZERO, self.applies && tested)
    }

    fn violations(&self) -> Vec<Violation> {
        self.evidence.sorted()
    }

    fn hash_state<H: Hasher>(&self, _: &RunState, hasher: &mut H) {
        (self.overlap > Span::ZERO).hash(hasher);
        for lock in &self.locks {
            // Once the lock is contended, the first client no longer matters.
            (lock.contested, lock.entered, lock.first.filter(|_| !lock.contested)).hash(hasher);
        }
    }
}

/// Returns whether `section` conflicts with any of `others`.
fn excluded(inside: &Inside, others: &[Inside]) -> bool {
    let shared = |other: &Inside| inside.mode == Mode::Shared && other.mode == Mode::Shared;
    others.iter().any(|other| other.lock == inside.lock && !shared(other))
}
//@ Contest Contention, contest contention, contested contended, tried on_attempt, inside section, excluded conflicts
