//! `no-foreign-release`: no client releases or renews another client's lock.

use std::hash::{Hash, Hasher};

use locklab_history::wire::ClientId;
use locklab_history::{ActiveLease, Event, EventKind, GrantEnd, GrantEvent, Mode, Phase};

use crate::evidence::Evidence;
use crate::monitor::{PropertyMonitor, Status, status};
use crate::state::RunState;
use crate::{Manner, Property, Violation};

/// Violated if a release or renewal removes or changes another client's grant, or if an operator removes the grant of a
/// client in the critical section.
///
/// Ownership is by client, so comparing a token that two clients share does not help. An acquire counts if it
/// extends the lease (`mutual-exclusion` covers takeovers). Live holders may change an expiry that they share.
///
/// Exercised once a release or renewal is executed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Monitor {
    exercised: bool,
    releases: u32,
    renewals: u32,
    /// Extensions by an acquire, which count unless the same command makes its sender a holder too.
    pending: Vec<Violation>,
    evidence: Evidence,
}

impl Monitor {
    /// Returns the number of grants removed by a non-holder.
    pub fn releases(&self) -> u32 {
        self.releases
    }

    /// Returns the number of grants renewed by a non-holder.
    pub fn renewals(&self) -> u32 {
        self.renewals
    }

    fn record(&mut self, violation: Violation) {
        self.exercised = true;
        match violation.manner {
            Some(Manner::Removed) => self.releases += 1,
            _ => self.renewals += 1,
        }
        self.evidence.add(violation);
    }

    fn on_change(&mut self, state: &RunState, lease: &ActiveLease, by: Option<ClientId>, manner: Manner) {
        if by == Some(lease.holder) {
            return;
        }
        let clients = by.into_iter().chain([lease.holder]).collect();
        let violation = Violation::at(Property::NoForeignRelease, state.now, state.event_count, clients);
        let violation = violation.with_lock(lease.lock).with_grant(Some(lease.grant)).with_manner(manner);
        let removed = manner == Manner::Removed;
        match by {
            None if removed && state.section(lease.holder, lease.lock).is_some() => self.record(violation),
            Some(by) if is_unauthorized(state, lease, by, removed) => self.record(violation),
            Some(_) if manner == Manner::Extended && lease.holder_crashed_at.is_some() => self.record(violation),
            Some(by) if manner == Manner::Extended && state.valid_lease(by, lease.lock).is_none() => {
                self.pending.push(violation)
            }
            _ => {}
        }
    }
}

impl PropertyMonitor for Monitor {
    fn step(&mut self, before: &RunState, event: &Event) {
        if let EventKind::Executed { client: Some(_), phase: Phase::Release | Phase::Renew, .. } = event.kind {
            self.exercised = true;
        }
        let EventKind::Grant { lock, event: ref change } = event.kind else {
            return std::mem::take(&mut self.pending).into_iter().for_each(|violation| self.record(violation));
        };
        let (grant, by, expiry) = match *change {
            GrantEvent::Granted { holder, .. } => return self.pending.retain(|pending| pending.clients[0] != holder),
            GrantEvent::Ended { grant, reason: GrantEnd::Removed, by } => (grant, by, None),
            GrantEvent::Ended { .. } => return,
            GrantEvent::ExpiryChanged { grant, by, expires_at } => (grant, by, Some(expires_at)),
        };
        let Some(lease) = before.leases.find(lock, grant) else { return };
        let manner = match expiry {
            None => Manner::Removed,
            Some(expires_at) if lease.is_extended_by(expires_at) => Manner::Extended,
            Some(_) => Manner::Shortened,
        };
        self.on_change(before, lease, by, manner);
    }

    fn status(&self) -> Status {
        status(self.releases + self.renewals > 0, self.exercised)
    }

    fn violations(&self) -> Vec<Violation> {
        self.evidence.sorted()
    }

    fn hash_state<H: Hasher>(&self, _: &RunState, hasher: &mut H) {
        (self.releases + self.renewals > 0, self.exercised, self.pending.is_empty()).hash(hasher);
    }
}

/// Returns whether client `by`'s change to another client's lease counts as a violation.
fn is_unauthorized(state: &RunState, lease: &ActiveLease, by: ClientId, removed: bool) -> bool {
    let phase = state.client(by).and_then(|client| client.phase);
    if phase == Some(Phase::Acquire) {
        return false;
    }
    let is_semaphore = state.lock(lease.lock).is_some_and(|lock| lock.permits.is_some());
    let shares = |own: &ActiveLease| is_semaphore || (lease.mode == Mode::Shared && own.mode == Mode::Shared);
    removed || lease.holder_crashed_at.is_some() || !state.valid_lease(by, lease.lock).is_some_and(shares)
}
