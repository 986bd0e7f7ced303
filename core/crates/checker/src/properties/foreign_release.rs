//! `no-foreign-release`: no client releases or renews another client's lock.

use std::hash::{Hash, Hasher};

use locklab_history::time::Time;
use locklab_history::wire::ClientId;
use locklab_history::{ActiveLease, Event, EventKind, GrantEnd, GrantEvent, Mode, Phase};

use crate::evidence::ViolationLog;
use crate::monitor::{MonitorStatus, PropertyMonitor, status};
use crate::state::RunState;
use crate::{Manner, Property, Violation};

/// Violated if a release or renewal removes or changes another client's grant, or if an operator removes the grant of a
/// client in the critical section.
///
/// - A lease belongs to a client, not to a token, so two clients with the same token can violate this property.
/// - An acquire is a violation only if it extends another client's lease. `mutual-exclusion` covers takeovers.
/// - Clients that hold a lock together, such as readers, may change each other's expiry, even while releasing.
/// - They may also extend a crashed reader's lease, as long as the lock has another valid lease.
///
/// Exercised once a release or renewal is executed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ForeignReleaseMonitor {
    exercised: bool,
    releases: u32,
    renewals: u32,
    /// Extensions by the current acquire command. They become violations unless it also grants its sender a lease.
    pending: Vec<Violation>,
    /// Extensions of a crashed reader's lease. They become violations once the lock has only such leases left.
    prolonged: Vec<Violation>,
    /// The sender's own lease, if the current command has released it.
    given_up: Option<ActiveLease>,
    evidence: ViolationLog,
}

impl ForeignReleaseMonitor {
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

    /// Judges the removal of `lease` or a change of its expiry. `by` is `None` if no client made the change.
    fn on_change(&mut self, state: &RunState, lease: &ActiveLease, by: Option<ClientId>, manner: Manner) {
        if manner != Manner::Extended {
            self.prolonged.retain(|extension| !is_about(extension, lease));
        }
        if by == Some(lease.holder) {
            if manner == Manner::Removed {
                self.given_up.get_or_insert(*lease);
            }
            return;
        }
        let clients = by.into_iter().chain([lease.holder]).collect();
        let violation = Violation::at(Property::NoForeignRelease, state.now, state.event_count, clients);
        let violation = violation.with_lock(lease.lock).with_grant(Some(lease.grant)).with_manner(manner);
        let removed = manner == Manner::Removed;
        let Some(by) = by else {
            if removed && state.section(lease.holder, lease.lock).is_some() {
                self.record(violation);
            }
            return;
        };
        let own = state.valid_lease(by, lease.lock).or(self.given_up.as_ref());
        let is_sharing = own.is_some_and(|own| can_coexist(state, own, lease));
        let is_acquiring = state.client(by).and_then(|client| client.phase) == Some(Phase::Acquire);
        let is_abandoned = lease.holder_crashed_at.is_some();
        match manner {
            _ if !is_acquiring && (removed || !is_sharing) => self.record(violation),
            Manner::Extended if is_abandoned && lease.mode == Mode::Shared => self.prolong(lease, violation),
            Manner::Extended if is_abandoned => self.record(violation),
            Manner::Extended if own.is_none() => self.pending.push(violation),
            _ => {}
        }
    }

    /// Remembers the first extension of a crashed reader's `lease`.
    fn prolong(&mut self, lease: &ActiveLease, extension: Violation) {
        if !self.prolonged.iter().any(|earlier| is_about(earlier, lease)) {
            self.prolonged.push(extension);
        }
    }

    /// Records the `prolonged` extensions of each lock that has no other valid lease. Forgets those of ended leases.
    fn confirm_prolonged(&mut self, state: &RunState) {
        let extensions = std::mem::take(&mut self.prolonged);
        let valid = state.leases.iter().filter(|lease| lease.is_valid(state.now));
        for extension in &extensions {
            let Some(lease) = valid.clone().find(|lease| is_about(extension, lease)) else { continue };
            let mut of_lock = valid.clone().filter(|other| other.lock == lease.lock);
            if of_lock.all(|other| extensions.iter().any(|extension| is_about(extension, other))) {
                self.record(extension.clone());
            } else {
                self.prolonged.push(extension.clone());
            }
        }
    }
}

impl PropertyMonitor for ForeignReleaseMonitor {
    fn elapse(&mut self, state: &RunState, _: Time) {
        self.confirm_prolonged(state);
    }

    fn step(&mut self, before: &RunState, event: &Event) {
        if let EventKind::Executed { client: Some(_), phase: Phase::Release | Phase::Renew, .. } = event.kind {
            self.exercised = true;
        }
        if let EventKind::End(_) = event.kind {
            self.confirm_prolonged(before);
        }
        let EventKind::Grant { lock, event: ref change } = event.kind else {
            // Any other event means that the current command has had all its effects on leases.
            self.given_up = None;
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

    fn status(&self) -> MonitorStatus {
        status(self.releases + self.renewals > 0, self.exercised)
    }

    fn violations(&self) -> Vec<Violation> {
        self.evidence.sorted()
    }

    fn hash_state<H: Hasher>(&self, state: &RunState, hasher: &mut H) {
        (self.releases + self.renewals > 0, self.exercised, self.pending.is_empty()).hash(hasher);
        for lease in state.leases.iter().filter(|lease| self.prolonged.iter().any(|found| is_about(found, lease))) {
            (lease.lock, lease.holder).hash(hasher);
        }
    }
}

fn is_about(violation: &Violation, lease: &ActiveLease) -> bool {
    violation.lock == Some(lease.lock) && violation.grant == Some(lease.grant)
}

/// Returns whether the lock allows both leases at once.
fn can_coexist(state: &RunState, own: &ActiveLease, other: &ActiveLease) -> bool {
    let is_semaphore = state.lock(other.lock).is_some_and(|lock| lock.permits.is_some());
    own.lock == other.lock && (is_semaphore || (own.mode == Mode::Shared && other.mode == Mode::Shared))
}
