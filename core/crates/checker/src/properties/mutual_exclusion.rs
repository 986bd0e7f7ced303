//! `mutual-exclusion`: conflicting critical sections never overlap.

use std::hash::{Hash, Hasher};

use locklab_history::time::{Span, Time};
use locklab_history::wire::{ClientId, LockId};
use locklab_history::{ClientEvent, Event, EventKind, LeaveReason};

use crate::evidence::ViolationLog;
use crate::monitor::{MonitorStatus, PropertyMonitor, status};
use crate::state::{CriticalSection, RunState};
use crate::{Property, Violation};

/// Violated if two clients are in the critical section of the same lock for a nonzero time, unless both are readers.
/// A semaphore admits as many clients as it has permits.
///
/// A critical section starts when the acquire succeeds. It ends when the client starts to release, crashes, or stops
/// after learning that it lost the lock. A pause does not end it. Adjacent sections do not overlap. A section
/// that takes no time overlaps every section that is open when it ends, unless it ends in a crash.
///
/// Tested once clients contend for the lock.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct MutualExclusionMonitor {
    overlap: Span,
    is_violated: bool,
    evidence: ViolationLog,
}

impl MutualExclusionMonitor {
    /// Returns the overlap, summed over all pairs of clients.
    pub fn overlap(&self) -> Span {
        self.overlap
    }

    fn record(&mut self, state: &RunState, lock: LockId, clients: Vec<ClientId>, until: Time) {
        self.overlap += until.since(state.now);
        self.is_violated = true;
        let violation = Violation::at(Property::MutualExclusion, state.now, state.event_count - 1, clients);
        self.evidence.extend(Violation { until, ..violation.with_lock(lock) });
    }
}

impl PropertyMonitor for MutualExclusionMonitor {
    fn elapse(&mut self, state: &RunState, until: Time) {
        for (first, left) in state.iter_clients() {
            for (second, right) in state.iter_clients().skip(usize::from(first.0) + 1) {
                let Some(section) = left.sections.iter().find(|section| conflicts(state, section, &right.sections))
                else {
                    continue;
                };
                self.record(state, section.lock, vec![first, second], until);
            }
        }
    }

    fn step(&mut self, state: &RunState, event: &Event) {
        // `elapse` never sees a critical section that takes no time, so check it when its client leaves.
        if let EventKind::Client { client, event: ClientEvent::Left { lock, reason, .. } } = event.kind
            && reason != LeaveReason::Crashed
            && let Some(section) = state.section(client, lock).filter(|section| section.since == state.now)
        {
            for (id, other) in state.iter_clients() {
                if id != client && conflicts(state, section, &other.sections) {
                    self.record(state, lock, vec![client.min(id), client.max(id)], state.now);
                }
            }
        }
    }

    fn status(&self) -> MonitorStatus {
        status(self.is_violated, true)
    }

    fn violations(&self) -> Vec<Violation> {
        self.evidence.sorted()
    }

    fn hash_state<H: Hasher>(&self, state: &RunState, hasher: &mut H) {
        self.is_violated.hash(hasher);
        // `step` treats a section that began at this instant differently, so that is part of the state.
        let sections = state.iter_clients().flat_map(|(_, client)| &client.sections);
        sections.for_each(|section| (section.since == state.now).hash(hasher));
    }
}

/// Returns whether `section` conflicts with any of `others`.
fn conflicts(state: &RunState, section: &CriticalSection, others: &[CriticalSection]) -> bool {
    others
        .iter()
        .any(|other| other.lock == section.lock && state.sections_conflict(section.lock, [section.mode, other.mode]))
}
