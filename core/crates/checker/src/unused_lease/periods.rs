//! Records for how long each lease was abandoned.

use std::collections::{BTreeMap, BTreeSet};

use litemap::LiteMap;
use locklab_history::time::{Span, Time};
use locklab_history::wire::{ClientId, LockId};
use locklab_history::{
    ActiveFault, ActiveLease, ClientEvent, DeadEntry, EventKind, GrantEvent, GrantId, LeaveReason, LockEvent,
};
use serde::{Deserialize, Serialize};

use super::release::Releases;
use super::{BRIEFLY_UNUSED, UnusedReason};
use crate::RunState;
use crate::metric::{Interval, push_interval};

/// A period in which a lease was valid, but abandoned.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AbandonedLease {
    /// The lock.
    pub lock: LockId,
    /// The grant that created the lease.
    pub grant: GrantId,
    /// The time of that grant.
    pub granted_at: Time,
    /// The holder.
    pub holder: ClientId,
    /// What had become of the holder, which is never that it only hangs.
    #[serde(rename = "absence")]
    pub unused_reason: UnusedReason,
    /// How the holder had left the critical section, unless its acquire had failed.
    pub exit: Option<LeaveReason>,
    /// Whether the holder had crashed before the grant, while it was in a queue or its request was on the way.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_granted_after_crash: bool,
    /// The start of the period.
    pub from: Time,
    /// Its end, or [`Time::NEVER`] if the lease stays for good, or stayed until the run was cut off.
    pub until: Time,
    /// Whether the holder came back, to use the lease or to release it.
    pub is_ended_by_holder: bool,
    /// The lock that was asked for, whose release would end the period.
    pub awaited_release: LockId,
    /// For how long that release stood still, if the period ended while it was under way.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lateness: Option<Span>,
}

impl AbandonedLease {
    /// Returns the length of the period, unless it has no end.
    pub fn length(&self) -> Option<Span> {
        (self.until != Time::NEVER).then(|| self.until.since(self.from))
    }

    /// Returns whether the holder was soon back, or its release was about on time.
    pub(crate) fn is_brief(&self) -> bool {
        let unused_reason = self.length().filter(|_| self.is_ended_by_holder);
        unused_reason.into_iter().chain(self.lateness).any(|delay| delay <= BRIEFLY_UNUSED)
    }
}

/// Collects the [`AbandonedLease`]s of a run.
///
/// Every lease is unused while its release travels to the server. That does not count, unless the release is late.
/// Nor does a brief gap in which no fault occurs: that is the time that a real process takes between two steps.
#[derive(Clone, Debug, Default)]
pub(crate) struct AbandonedLeases {
    open: BTreeMap<(LockId, GrantId), AbandonedLease>,
    closed: Vec<AbandonedLease>,
    releases: Releases,
    /// The time of each fault and each failed request, in order.
    disturbances: Vec<Time>,
    /// How each client last left the critical section of each lock.
    exits: LiteMap<(ClientId, LockId), LeaveReason>,
    granted_after_crash: BTreeSet<(LockId, GrantId)>,
}

impl AbandonedLeases {
    /// Advances time from `state.now` to `until`.
    pub fn elapse(&mut self, state: &RunState, until: Time) {
        self.releases.elapse(state, until);
        for lease in state.leases.iter().filter(|lease| lease.is_valid(state.now)) {
            self.extend(state, lease, until.min(lease.expiry()));
        }
    }

    pub fn step(&mut self, before: &RunState, event: &EventKind) {
        self.releases.step(before, event);
        match *event {
            EventKind::Fault(_) | EventKind::RequestFailed { .. } => self.disturbances.push(before.now),
            EventKind::Client { client, event: ClientEvent::Left { lock, reason, .. } } => {
                self.exits.insert((client, lock), reason);
            }
            EventKind::Client { client, event: ClientEvent::Lock { lock, event: LockEvent::AcquireFailed { .. } } } => {
                self.exits.remove(&(client, lock));
            }
            EventKind::Grant { lock, event: GrantEvent::Granted { grant, holder, dead_entry, .. } }
                if dead_entry == Some(DeadEntry::Crashed) || before.faults.contains(ActiveFault::Crashed(holder)) =>
            {
                self.granted_after_crash.insert((lock, grant));
            }
            EventKind::Grant { lock, event: GrantEvent::Ended { grant, by, .. } } => {
                let Some(period) = self.open.remove(&(lock, grant)) else { return };
                self.closed.push(AbandonedLease { is_ended_by_holder: by == Some(period.holder), ..period });
            }
            _ => {}
        }
    }

    /// Returns the periods in the order of their starts. A lease that is still unused counts until it expires.
    pub fn finish(mut self, state: &RunState) -> Vec<AbandonedLease> {
        for lease in state.leases.iter().filter(|lease| lease.is_valid(state.now)) {
            self.extend(state, lease, if state.is_cut_off() { Time::NEVER } else { lease.expiry() });
        }
        let periods = self.closed.iter().chain(self.open.values());
        let periods = periods.map(|period| AbandonedLease { lateness: self.releases.lateness(period), ..*period });
        let mut periods = Vec::from_iter(periods.filter(|period| !self.is_routine(period)));
        periods.sort_by_key(|period| period.from);
        periods
    }

    fn is_routine(&self, period: &AbandonedLease) -> bool {
        let next_disturbance = self.disturbances.get(self.disturbances.partition_point(|at| *at < period.from));
        let is_disturbed = next_disturbance.is_some_and(|at| *at <= period.until);
        period.lateness == Some(Span::ZERO) || (period.is_brief() && !is_disturbed)
    }

    /// Notes that `lease` stays as it is now up to `until`.
    fn extend(&mut self, state: &RunState, lease: &ActiveLease, until: Time) {
        let ActiveLease { lock, requested, grant, holder, .. } = *lease;
        let unused_reason = state.unused_reason(lease);
        if let Some(period) = self.open.get_mut(&(lock, grant)) {
            // What becomes of a holder that has abandoned its lease already is not why the lease is unused.
            if unused_reason.is_some() {
                period.until = until;
                return;
            }
            period.is_ended_by_holder = true;
            self.closed.extend(self.open.remove(&(lock, grant)));
        }
        let Some(unused_reason) = unused_reason.filter(|unused_reason| *unused_reason != UnusedReason::Hangs) else {
            return;
        };
        let period = AbandonedLease {
            lock,
            grant,
            granted_at: lease.since,
            holder,
            unused_reason,
            exit: self.exits.get(&(holder, requested)).copied(),
            is_granted_after_crash: lease.holder_crashed_at == Some(lease.since)
                && self.granted_after_crash.contains(&(lock, grant)),
            from: state.now,
            until,
            is_ended_by_holder: false,
            awaited_release: requested,
            lateness: None,
        };
        self.open.insert((lock, grant), period);
    }
}

/// Returns the union of the periods in which a lease was abandoned. `periods` must be ordered by their starts.
pub(crate) fn abandoned_intervals(periods: &[AbandonedLease]) -> Vec<Interval> {
    let mut union = Vec::new();
    for period in periods {
        push_interval(&mut union, period.from, period.until);
    }
    union
}
