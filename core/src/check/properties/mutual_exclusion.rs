//! `mutual-exclusion`: conflicting critical sections never overlap.

use std::hash::{Hash, Hasher};

use crate::check::evidence::Evidence;
use crate::check::monitor::{PropertyMonitor, Status, status};
use crate::check::state::{CriticalSection, RunState};
use crate::check::{Property, Violation};
use crate::history::Event;
use crate::time::{Span, Time};

/// Violated if two clients are in the critical section of the same lock for a nonzero time, unless both are readers.
/// A semaphore admits as many clients as it has permits.
///
/// A critical section starts when the acquire succeeds. It ends when the client starts to release, crashes, or stops
/// after learning that it lost the lock. A pause does not end it. Adjacent sections do not overlap.
///
/// Tested once clients contend for the lock.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Monitor {
    overlap: Span,
    evidence: Evidence,
}

impl Monitor {
    /// Returns the overlap, summed over all pairs of clients.
    pub fn overlap(&self) -> Span {
        self.overlap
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

    fn step(&mut self, _: &RunState, _: &Event) {}

    fn status(&self) -> Status {
        status(self.overlap > Span::ZERO, true)
    }

    fn violations(&self) -> Vec<Violation> {
        self.evidence.sorted()
    }

    fn hash_state<H: Hasher>(&self, _: &RunState, hasher: &mut H) {
        (self.overlap > Span::ZERO).hash(hasher);
    }
}

/// Returns whether `section` conflicts with any of `others`.
fn conflicts(state: &RunState, section: &CriticalSection, others: &[CriticalSection]) -> bool {
    others
        .iter()
        .any(|other| other.lock == section.lock && state.sections_conflict(section.lock, [section.mode, other.mode]))
}
