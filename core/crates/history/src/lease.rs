//! The leases that exist at one instant of a run.
//!
//! This is the only code that derives leases from grant events. Incremental readers, such as the checker, keep an
//! [`ActiveLeases`]; readers of a complete history use the [`LeaseIndex`](super::LeaseIndex) that is built from it.

use std::ops::Deref;

use smallvec::SmallVec;

use super::{DeadEntry, EventKind, FaultEvent, GrantEvent, GrantId, Mode};
use crate::time::Time;
use crate::wire::{ClientId, LockId};

/// A lease that the lock service has granted and not yet ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ActiveLease {
    /// The lock.
    pub lock: LockId,
    /// The lock that the holder asked for. That is `lock`, unless one statement has locked several rows.
    pub requested: LockId,
    /// The grant that created the lease.
    pub grant: GrantId,
    /// The holder.
    pub holder: ClientId,
    /// The mode in which the lock is held.
    pub mode: Mode,
    /// The time of the grant.
    pub since: Time,
    /// The first instant at which the lease is expired, or `None` if it has no TTL.
    pub expires_at: Option<Time>,
    /// The time at which the holder crashed, if it did.
    pub holder_crashed_at: Option<Time>,
    /// Set if the lease was granted to a dead entry.
    pub dead_entry: Option<DeadEntry>,
}

impl ActiveLease {
    /// Returns the expiry time, which is [`Time::NEVER`] without a TTL.
    pub fn expiry(&self) -> Time {
        self.expires_at.unwrap_or(Time::NEVER)
    }

    /// Returns whether the lease is unexpired at `now`. A server can report an expiry some time after it is due.
    pub fn is_valid(&self, now: Time) -> bool {
        self.expires_at.is_none_or(|expiry| expiry > now)
    }

    /// Returns whether `expires_at` is later than the current expiry. `None` means no expiry.
    pub fn is_extended_by(&self, expires_at: Option<Time>) -> bool {
        expires_at.unwrap_or(Time::NEVER) > self.expiry()
    }
}

/// The active leases of all locks, as a slice ordered by lock and then by age.
///
/// A search clones this with each state, so it keeps nothing about the past.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ActiveLeases(SmallVec<[ActiveLease; 2]>);

impl ActiveLeases {
    /// Applies an event that happened at `now`.
    pub fn step(&mut self, now: Time, event: &EventKind) {
        match *event {
            EventKind::Grant { lock, event: GrantEvent::Granted { grant, holder, mode, expires_at, dead_entry } } => {
                let holder_crashed_at = (dead_entry == Some(DeadEntry::Crashed)).then_some(now);
                let lease = ActiveLease {
                    lock,
                    requested: lock,
                    grant,
                    holder,
                    mode,
                    since: now,
                    expires_at,
                    holder_crashed_at,
                    dead_entry,
                };
                self.0.insert(self.partition_point(|other| other.lock <= lock), lease);
            }
            EventKind::Grant { lock, event: GrantEvent::ExpiryChanged { grant, expires_at, .. } } => {
                for lease in self.0.iter_mut().filter(|lease| (lease.lock, lease.grant) == (lock, grant)) {
                    lease.expires_at = expires_at;
                }
            }
            EventKind::Grant { lock, event: GrantEvent::Ended { grant, .. } } => {
                self.0.retain(|lease| (lease.lock, lease.grant) != (lock, grant));
            }
            EventKind::Fault(FaultEvent::Crashed { client }) => self.orphan(client, now),
            _ => {}
        }
    }

    /// Notes that the leases of `client` have no living holder from `now` on.
    pub fn orphan(&mut self, client: ClientId, now: Time) {
        for lease in self.0.iter_mut().filter(|lease| lease.holder == client) {
            lease.holder_crashed_at.get_or_insert(now);
        }
    }

    /// Notes that a restarted holder has taken over the lease of its dead process, as it can with a fixed owner token.
    pub fn adopt(&mut self, lock: LockId, grant: GrantId) {
        for lease in self.0.iter_mut().filter(|lease| (lease.lock, lease.grant) == (lock, grant)) {
            (lease.holder_crashed_at, lease.dead_entry) = (None, None);
        }
    }

    /// Notes that a lease has come with its holder's acquire of the lock `requested`.
    pub fn attribute(&mut self, lock: LockId, grant: GrantId, requested: LockId) {
        for lease in self.0.iter_mut().filter(|lease| (lease.lock, lease.grant) == (lock, grant)) {
            lease.requested = requested;
        }
    }

    /// Removes the leases that `keep` rejects.
    pub fn retain(&mut self, keep: impl Fn(&ActiveLease) -> bool) {
        self.0.retain(|lease| keep(lease));
    }

    /// Returns the leases of `lock`, oldest first.
    pub fn of(&self, lock: LockId) -> &[ActiveLease] {
        &self[self.partition_point(|lease| lease.lock < lock)..self.partition_point(|lease| lease.lock <= lock)]
    }

    /// Returns the lease that `grant` created, unless it has ended.
    pub fn find(&self, lock: LockId, grant: GrantId) -> Option<&ActiveLease> {
        self.iter().find(|lease| (lease.lock, lease.grant) == (lock, grant))
    }

    /// Returns the leases of `client`.
    pub fn held_by(&self, client: ClientId) -> impl Iterator<Item = &ActiveLease> {
        self.iter().filter(move |lease| lease.holder == client)
    }
}

impl Deref for ActiveLeases {
    type Target = [ActiveLease];

    fn deref(&self) -> &[ActiveLease] {
        &self.0
    }
}
