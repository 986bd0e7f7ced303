//! `continuity`: a lease never lapses and resumes within one critical section.

use std::hash::{Hash, Hasher};

use crate::check::evidence::Evidence;
use crate::check::monitor::{PropertyMonitor, Status, status};
use crate::check::state::RunState;
use crate::check::{Property, Violation};
use crate::history::{ClientEvent, Event, GrantEvent, GrantId, Header, What};
use crate::time::Time;
use crate::wire::{ClientId, LockId};

/// Violated if a client in the critical section loses its lease and gets a new one after the lock was free or held by
/// another client.
///
/// The client appears to have held the lock throughout, but another may have used it in the gap. A lease that ends for
/// good is covered by `no-overrun`. Replacing a lease at the same instant, with no grant in between, is allowed.
///
/// Exercised once a lease ends during a critical section.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Monitor {
    applies: bool,
    lapses: Vec<Lapse>,
    tested: bool,
    resurrections: u32,
    evidence: Evidence,
}

/// A lease that ended while its holder was in the critical section.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Lapse {
    client: ClientId,
    lock: LockId,
    grant: GrantId,
    at: Time,
    another: bool,
}

impl Monitor {
    pub fn new(header: &Header) -> Monitor {
        Monitor {
            applies: header.promises.exclusion,
            lapses: Vec::new(),
            tested: false,
            resurrections: 0,
            evidence: Evidence::default(),
        }
    }

    /// Returns the number of leases that resumed after a gap.
    pub fn resurrections(&self) -> u32 {
        self.resurrections
    }

    fn lapse(&mut self, state: &RunState, at: Time, lock: LockId, grant: GrantId) {
        let ended = state.lock(lock).and_then(|lock| lock.leases.iter().find(|lease| lease.grant == grant));
        let Some(client) = ended.map(|lease| lease.holder) else { return };
        if state.section(client, lock).is_some() {
            self.tested = true;
            self.lapses.push(Lapse { client, lock, grant, at, another: false });
        }
    }

    fn granted(&mut self, state: &RunState, at: Time, lock: LockId, holder: ClientId) {
        let again = self.lapses.iter().position(|lapse| lapse.client == holder && lapse.lock == lock);
        let again = again.map(|place| self.lapses.remove(place));
        if let Some(lapse) = again.filter(|lapse| lapse.another || at > lapse.at) {
            self.resurrections += 1;
            let violation = Violation::at(Property::Continuity, lapse.at, state.seen, vec![holder]);
            self.evidence.add(Violation { until: at, ..violation.of_lock(lock).of_grant(Some(lapse.grant)) });
        }
        for lapse in self.lapses.iter_mut().filter(|lapse| lapse.lock == lock) {
            lapse.another = true;
        }
    }
}

impl PropertyMonitor for Monitor {
    fn step(&mut self, before: &RunState, event: &Event) {
        match &event.what {
            What::Grant { lock, event: GrantEvent::Ended { grant, .. } } => self.lapse(before, event.at, *lock, *grant),
            What::Grant { lock, event: GrantEvent::Granted { holder, .. } } => {
                self.granted(before, event.at, *lock, *holder);
            }
            What::Client { client, event: ClientEvent::Left { lock, .. } } => {
                self.lapses.retain(|lapse| lapse.client != *client || lapse.lock != *lock);
            }
            What::Client { client, event: ClientEvent::Finished { .. } } => {
                self.lapses.retain(|lapse| lapse.client != *client);
            }
            _ => {}
        }
    }

    fn status(&self) -> Status {
        status(self.applies && self.resurrections > 0, self.applies && self.tested)
    }

    fn violations(&self) -> Vec<Violation> {
        self.evidence.sorted()
    }

    fn hash_state<H: Hasher>(&self, state: &RunState, hasher: &mut H) {
        (self.resurrections > 0, self.tested).hash(hasher);
        for lapse in &self.lapses {
            (lapse.client, lapse.lock, lapse.another || state.now > lapse.at).hash(hasher);
        }
    }
}
//@ another granted_to_other, Monitor.lapse on_lease_end, granted on_grant, again resumed, place index
