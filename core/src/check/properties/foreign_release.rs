//! `no-foreign-release`: no client releases or renews another client's lock.

use std::hash::{Hash, Hasher};

use crate::check::evidence::Evidence;
use crate::check::monitor::{PropertyMonitor, Status, status};
use crate::check::state::{Lease, RunState};
use crate::check::{Property, Violation};
use crate::history::{Event, EventKind, GrantEnd, GrantEvent, Header, Mode, Phase};
use crate::wire::{ClientId, LockId};

/// Violated if a release or renewal removes or changes another client's grant, or if an operator removes the grant of a
/// client in the critical section.
///
/// Ownership is by client, so comparing a token that two clients share does not help. Acquire commands are exempt
/// (`mutual-exclusion` covers takeovers), as is a reader that changes an expiry shared with another live reader.
///
/// Exercised once a release or renewal is executed.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Monitor {
    applies: bool,
    exercised: bool,
    releases: u32,
    renewals: u32,
    evidence: Evidence,
}

impl Monitor {
    pub fn new(header: &Header) -> Monitor {
        Monitor {
            applies: header.guarantees.exclusion,
            exercised: false,
            releases: 0,
            renewals: 0,
            evidence: Evidence::default(),
        }
    }

    /// Returns the number of grants removed by a non-holder.
    pub fn releases(&self) -> u32 {
        self.releases
    }

    /// Returns the number of grants renewed by a non-holder.
    pub fn renewals(&self) -> u32 {
        self.renewals
    }

    fn record_violation(&mut self, state: &RunState, event: &Event, lock: LockId, lease: &Lease, by: Option<ClientId>) {
        let clients = by.into_iter().chain([lease.holder]).collect();
        let violation = Violation::at(Property::NoForeignRelease, event.at, state.event_count, clients);
        self.evidence.add(violation.with_lock(lock).with_grant(Some(lease.grant)));
    }
}

impl PropertyMonitor for Monitor {
    fn step(&mut self, before: &RunState, event: &Event) {
        if let EventKind::Executed { client: Some(_), phase: Phase::Release | Phase::Renew, .. } = event.kind {
            self.exercised = true;
        }
        let EventKind::Grant { lock, event: change } = &event.kind else { return };
        let (GrantEvent::Ended { grant, reason: GrantEnd::Removed, by } | GrantEvent::ExpiryChanged { grant, by, .. }) =
            change
        else {
            return;
        };
        let leases = before.lock(*lock).map_or(&[][..], |lock| &lock.leases);
        let Some(lease) = leases.iter().find(|lease| lease.grant == *grant) else { return };
        let removed = matches!(change, GrantEvent::Ended { .. });
        let foreign = match *by {
            None => removed && before.section(lease.holder, *lock).is_some(),
            Some(by) => by != lease.holder && is_unauthorized(before, *lock, lease, by, removed),
        };
        if foreign {
            self.exercised = true;
            if removed {
                self.releases += 1;
            } else {
                self.renewals += 1;
            }
            self.record_violation(before, event, *lock, lease, *by);
        }
    }

    fn status(&self) -> Status {
        status(self.applies && self.releases + self.renewals > 0, self.applies && self.exercised)
    }

    fn violations(&self) -> Vec<Violation> {
        self.evidence.sorted()
    }

    fn hash_state<H: Hasher>(&self, _: &RunState, hasher: &mut H) {
        (self.releases + self.renewals > 0, self.exercised).hash(hasher);
    }
}

/// Returns whether client `by`'s change to another client's lease counts as a violation.
fn is_unauthorized(state: &RunState, lock: LockId, lease: &Lease, by: ClientId, removed: bool) -> bool {
    let phase = state.client(by).and_then(|client| client.phase);
    if phase == Some(Phase::Acquire) {
        return false;
    }
    let both_readers = lease.mode == Mode::Shared
        && lease.holder_crashed_at.is_none()
        && state.valid_lease(by, lock).is_some_and(|own| own.mode == Mode::Shared);
    removed || !both_readers
}
