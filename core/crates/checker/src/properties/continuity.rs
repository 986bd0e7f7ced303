//! `continuity`: a lease never lapses and resumes within one critical section.

use std::hash::{Hash, Hasher};

use locklab_history::time::Time;
use locklab_history::wire::{ClientId, LockId};
use locklab_history::{ClientEvent, Event, EventKind, FaultEvent, GrantEvent, GrantId};

use crate::evidence::ViolationLog;
use crate::monitor::{MonitorStatus, PropertyMonitor, status};
use crate::state::RunState;
use crate::{Property, Violation};

/// Violated if a client in the critical section loses its lease and gets a new one after the lock was free or held by
/// another client.
///
/// The client appears to have held the lock throughout, but another may have used it in the gap. A lease that ends for
/// good is covered by `no-overrun`. Replacing a lease at the same instant, with no grant in between, is allowed.
///
/// Exercised once a lease ends during a critical section.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct ContinuityMonitor {
    lapses: Vec<EndedLease>,
    exercised: bool,
    lease_recreations: u32,
    evidence: ViolationLog,
}

/// A lease that ended while its holder was in the critical section.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct EndedLease {
    client: ClientId,
    lock: LockId,
    grant: GrantId,
    at: Time,
    /// Whether another client has been granted the lock since.
    granted_to_other: bool,
}

impl EndedLease {
    /// Returns whether a new lease at `now` would follow a gap, instead of directly replacing the old lease.
    fn is_gap(&self, now: Time) -> bool {
        self.granted_to_other || now > self.at
    }
}

impl ContinuityMonitor {
    /// Returns the number of leases that resumed after a gap.
    pub fn lease_recreations(&self) -> u32 {
        self.lease_recreations
    }

    fn on_lease_end(&mut self, state: &RunState, at: Time, lock: LockId, grant: GrantId) {
        let Some(client) = state.leases.find(lock, grant).map(|lease| lease.holder) else { return };
        if state.section(client, lock).is_some() {
            self.exercised = true;
            self.lapses.push(EndedLease { client, lock, grant, at, granted_to_other: false });
        }
    }

    fn on_grant(&mut self, state: &RunState, at: Time, lock: LockId, holder: ClientId) {
        let resumed = self.lapses.iter().position(|lapse| lapse.client == holder && lapse.lock == lock);
        let resumed = resumed.map(|index| self.lapses.remove(index));
        if let Some(lapse) = resumed
            && lapse.is_gap(at)
        {
            self.lease_recreations += 1;
            let violation = Violation::at(Property::Continuity, lapse.at, state.event_count, vec![holder]);
            self.evidence.add(Violation { until: at, ..violation.with_lock(lock).with_grant(Some(lapse.grant)) });
        }
        for lapse in self.lapses.iter_mut().filter(|lapse| lapse.lock == lock) {
            lapse.granted_to_other = true;
        }
    }
}

impl PropertyMonitor for ContinuityMonitor {
    fn step(&mut self, before: &RunState, event: &Event) {
        match &event.kind {
            EventKind::Grant { lock, event: GrantEvent::Ended { grant, .. } } => {
                self.on_lease_end(before, event.at, *lock, *grant)
            }
            EventKind::Grant { lock, event: GrantEvent::Granted { holder, .. } } => {
                self.on_grant(before, event.at, *lock, *holder);
            }
            EventKind::Client { client, event: ClientEvent::Left { lock, .. } } => {
                self.lapses.retain(|lapse| lapse.client != *client || lapse.lock != *lock);
            }
            EventKind::Client { client, event: ClientEvent::Finished { .. } }
            | EventKind::Fault(FaultEvent::Crashed { client }) => {
                self.lapses.retain(|lapse| lapse.client != *client);
            }
            _ => {}
        }
    }

    fn status(&self) -> MonitorStatus {
        status(self.lease_recreations > 0, self.exercised)
    }

    fn violations(&self) -> Vec<Violation> {
        self.evidence.sorted()
    }

    fn hash_state<H: Hasher>(&self, state: &RunState, hasher: &mut H) {
        (self.lease_recreations > 0, self.exercised).hash(hasher);
        for lapse in &self.lapses {
            (lapse.client, lapse.lock, lapse.is_gap(state.now)).hash(hasher);
        }
    }
}
