//! `no-overrun`: a client is in the critical section only while its lease is valid.

use std::hash::{Hash, Hasher};

use locklab_history::time::{Span, Time};
use locklab_history::{ActiveLease, ClientEvent, Event, EventKind};

use crate::evidence::ViolationLog;
use crate::monitor::{MonitorStatus, PropertyMonitor, status};
use crate::state::RunState;
use crate::{Property, Violation};

/// Violated if a client spends a nonzero time in the critical section without a lease, whether or not it notices.
///
/// The lock service determines when a lease ends (by expiry, release, deletion or failover), regardless of the validity
/// reported to the client.
///
/// Exercised once a client enters a lock that guarantees exclusion.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct OverrunMonitor {
    entered: bool,
    overrun: Span,
    evidence: ViolationLog,
}

impl OverrunMonitor {
    /// Returns the overrun, summed over all clients and locks.
    pub fn overrun(&self) -> Span {
        self.overrun
    }
}

impl PropertyMonitor for OverrunMonitor {
    fn elapse(&mut self, state: &RunState, until: Time) {
        for (client, section) in
            state.iter_clients().flat_map(|(id, client)| client.sections.iter().map(move |section| (id, section)))
        {
            let from = state.valid_lease(client, section.lock).map_or(state.now, ActiveLease::expiry);
            if from < until {
                self.overrun += until.since(from);
                self.evidence.extend(Violation {
                    until,
                    ..Violation::at(Property::NoOverrun, from, state.event_count - 1, vec![client])
                        .with_lock(section.lock)
                        .with_grant(section.grant)
                });
            }
        }
    }

    fn step(&mut self, _: &RunState, event: &Event) {
        self.entered |= matches!(event.kind, EventKind::Client { event: ClientEvent::Entered { .. }, .. });
    }

    fn status(&self) -> MonitorStatus {
        status(self.overrun > Span::ZERO, self.entered)
    }

    fn violations(&self) -> Vec<Violation> {
        self.evidence.sorted()
    }

    fn hash_state<H: Hasher>(&self, _: &RunState, hasher: &mut H) {
        (self.overrun > Span::ZERO, self.entered).hash(hasher);
    }
}
