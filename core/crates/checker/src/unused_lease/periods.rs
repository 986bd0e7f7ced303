//! Records for how long each lease was unused.

use std::collections::BTreeMap;

use locklab_history::time::{Span, Time};
use locklab_history::wire::{ClientId, LockId};
use locklab_history::{ActiveLease, ClientEvent, EventKind, GrantEvent, GrantId, LeaveReason, LockEvent, Mode, Phase};
use serde::{Deserialize, Serialize};

use super::{Absence, BRIEF_ABSENCE};
use crate::RunState;
use crate::metric::{Interval, push_interval};

/// A period in which a lease was valid, but unused for one reason.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnusedLease {
    /// The lock.
    pub lock: LockId,
    /// The grant that created the lease.
    pub grant: GrantId,
    /// The time of that grant.
    pub granted_at: Time,
    /// The holder.
    pub holder: ClientId,
    /// What had become of the holder.
    pub absence: Absence,
    /// How the holder had left the critical section, unless its acquire had failed.
    pub exit: Option<LeaveReason>,
    /// The start of the period.
    pub from: Time,
    /// Its end, or [`Time::NEVER`] if the lease stays for good, or stayed until the run was cut off.
    pub until: Time,
    /// Whether the holder came back, to use the lease or to release it.
    pub is_ended_by_holder: bool,
    /// Whether another reader was using the lock at the end of the period, so that it was taken in any case.
    pub is_shared_with_user: bool,
}

impl UnusedLease {
    /// Returns the length of the period, unless it has no end.
    pub fn length(&self) -> Option<Span> {
        (self.until != Time::NEVER).then(|| self.until.since(self.from))
    }

    /// Returns whether the period is no longer than any client is slow at times.
    pub(super) fn is_short(&self) -> bool {
        self.length().is_some_and(|length| length <= BRIEF_ABSENCE)
    }

    /// Returns whether the holder had finished with the lease, and has entered no critical section since.
    fn follows_last_section(&self, state: &RunState) -> bool {
        self.absence == Absence::Finished
            && state.client(self.holder).is_some_and(|holder| holder.last_section_since() <= Some(self.from))
    }
}

/// Collects the [`UnusedLease`]s of a run.
///
/// Every lease is unused while its release travels to the server. That does not count, unless a fault intervenes.
#[derive(Clone, Debug, Default)]
pub(crate) struct UnusedLeases {
    open: BTreeMap<(LockId, GrantId), UnusedLease>,
    closed: Vec<UnusedLease>,
    /// How each client last left the critical section of each lock.
    exits: BTreeMap<(ClientId, LockId), LeaveReason>,
    /// The releases in progress, each with whether a fault that can hinder it has occurred since it began.
    releases: BTreeMap<(ClientId, LockId), bool>,
}

impl UnusedLeases {
    /// Advances time from `state.now` to `until`.
    pub fn elapse(&mut self, state: &RunState, until: Time) {
        for lease in state.leases.iter().filter(|lease| lease.is_valid(state.now)) {
            self.extend(state, lease, until.min(lease.expiry()));
        }
    }

    pub fn step(&mut self, before: &RunState, event: &EventKind) {
        match *event {
            EventKind::Client { client, event: ClientEvent::Left { lock, reason, .. } } => {
                self.exits.insert((client, lock), reason);
                if reason == LeaveReason::Releasing {
                    self.releases.insert((client, lock), false);
                }
            }
            EventKind::Client {
                client,
                event: ClientEvent::Lock { lock, event: LockEvent::Released | LockEvent::ReleaseFailed { .. } },
            } => _ = self.releases.remove(&(client, lock)),
            EventKind::Client { client, event: ClientEvent::Lock { lock, event: LockEvent::AcquireFailed { .. } } } => {
                self.exits.remove(&(client, lock));
            }
            EventKind::RequestFailed { client, .. } => self.hinder_releases(Some(client)),
            EventKind::Fault(ref fault) => self.hinder_releases(fault.machines().0.client()),
            EventKind::Grant { lock, event: GrantEvent::Ended { grant, by, .. } } => {
                let Some(period) = self.open.remove(&(lock, grant)) else { return };
                let is_ended_by_holder = by == Some(period.holder);
                let is_normal_release = is_ended_by_holder
                    && self.releases.get(&(period.holder, lock)) == Some(&false)
                    && period.follows_last_section(before);
                self.closed.extend((!is_normal_release).then_some(UnusedLease { is_ended_by_holder, ..period }));
            }
            EventKind::Executed { client: Some(client), phase: Phase::Release, .. } => {
                self.excuse_expired_leases(before, client)
            }
            _ => {}
        }
    }

    /// Returns the periods in the order of their starts. A lease that is still unused counts until it expires.
    pub fn finish(mut self, state: &RunState) -> Vec<UnusedLease> {
        for lease in state.leases.iter().filter(|lease| lease.is_valid(state.now)) {
            self.extend(state, lease, if state.is_cut_off() { Time::NEVER } else { lease.expiry() });
        }
        self.closed.extend(self.open.into_values());
        self.closed.sort_by_key(|period| period.from);
        self.closed
    }

    /// Notes a fault of `victim` or, with `None`, of a server, which can hinder any client.
    fn hinder_releases(&mut self, victim: Option<ClientId>) {
        for ((client, _), is_hindered) in &mut self.releases {
            *is_hindered |= victim.is_none_or(|victim| victim == *client);
        }
    }

    /// Forgets the leases that have expired on the way of `client`'s release, which arrives now, unless it is late.
    fn excuse_expired_leases(&mut self, state: &RunState, client: ClientId) {
        self.closed.retain(|period| {
            let release = self.releases.get(&(client, period.lock)).filter(|_| period.holder == client);
            let is_prompt = release.is_some_and(|is_hindered| !is_hindered || state.now <= period.from + BRIEF_ABSENCE);
            !(is_prompt && !period.is_ended_by_holder && period.follows_last_section(state))
        });
    }

    /// Notes that `lease` stays as it is now up to `until`.
    fn extend(&mut self, state: &RunState, lease: &ActiveLease, until: Time) {
        let ActiveLease { lock, grant, holder, .. } = *lease;
        let absence = state.absence(lease);
        let is_shared_with_user =
            lease.mode == Mode::Shared && state.leases.of(lock).iter().any(|other| state.absence(other).is_none());
        if let Some(period) = self.open.get_mut(&(lock, grant)) {
            // What becomes of a holder that has abandoned its lease already is not why the lease is unused.
            if absence.is_some_and(|absence| absence == period.absence || period.absence != Absence::Hangs) {
                (period.until, period.is_shared_with_user) = (until, is_shared_with_user);
                return;
            }
            period.is_ended_by_holder = absence != Some(Absence::Died);
            self.closed.extend(self.open.remove(&(lock, grant)));
        }
        let Some(absence) = absence else { return };
        let period = UnusedLease {
            lock,
            grant,
            granted_at: lease.since,
            holder,
            absence,
            exit: self.exits.get(&(holder, lock)).copied(),
            from: state.now,
            until,
            is_ended_by_holder: false,
            is_shared_with_user,
        };
        self.open.insert((lock, grant), period);
    }
}

/// Returns the union of the periods in which a lease was abandoned. `periods` must be ordered by their starts.
pub(crate) fn abandoned_intervals(periods: &[UnusedLease]) -> Vec<Interval> {
    let mut union = Vec::new();
    for period in periods.iter().filter(|period| period.absence != Absence::Hangs) {
        push_interval(&mut union, period.from, period.until);
    }
    union
}
