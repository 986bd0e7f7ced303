//! Leases tracked by a cluster leader: etcd leases and ZooKeeper sessions.
//!
//! All times are microseconds on the leader's monotonic clock.

use std::hash::{Hash, Hasher};

use litemap::LiteMap;
use locklab_history::time::{Span, add_span};

/// A lease id, starting at 1.
pub type LeaseId = u64;

/// The active leases of a cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Leases {
    last_id: LeaseId,
    active: LiteMap<LeaseId, Lease>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Lease {
    ttl: Span,
    /// `None` while the cluster has no leader.
    expiry: Option<i64>,
}

impl Leases {
    /// Grants a new lease.
    pub fn grant(&mut self, now: i64, ttl: Span) -> LeaseId {
        self.last_id += 1;
        self.active.insert(self.last_id, Lease { ttl, expiry: Some(add_span(now, ttl)) });
        self.last_id
    }

    /// Resets a lease to its full TTL and returns that TTL, or `None` if the lease has ended.
    pub fn renew(&mut self, now: i64, lease: LeaseId) -> Option<Span> {
        let lease = self.active.get_mut(&lease)?;
        lease.expiry = Some(add_span(now, lease.ttl));
        Some(lease.ttl)
    }

    /// Revokes a lease, if it still exists.
    pub fn revoke(&mut self, lease: LeaseId) {
        self.active.remove(&lease);
    }

    /// Removes and returns the expired leases.
    pub fn remove_expired(&mut self, now: i64) -> Vec<LeaseId> {
        let is_expired = |lease: &Lease| lease.expiry.is_some_and(|expiry| expiry <= now);
        let expired = self.active.iter().filter(|(_, lease)| is_expired(lease)).map(|(id, _)| *id).collect();
        self.active.retain(|_, lease| !is_expired(lease));
        expired
    }

    /// Returns whether the lease still exists.
    pub fn is_active(&self, lease: LeaseId) -> bool {
        self.active.contains_key(&lease)
    }

    /// Returns the expiry of a lease, or `None` if it has ended or there is no leader.
    pub fn expiry(&self, lease: LeaseId) -> Option<i64> {
        self.active.get(&lease)?.expiry
    }

    /// Returns the expiries of all leases. Empty while there is no leader.
    pub fn expiries(&self) -> impl Iterator<Item = i64> {
        self.active.values().filter_map(|lease| lease.expiry)
    }

    /// Suspends expiry. The remaining times are lost with the leader.
    pub fn suspend_expiry(&mut self) {
        for (_, lease) in &mut self.active {
            lease.expiry = None;
        }
    }

    /// Resets every lease to its full TTL, as a new leader does.
    pub fn renew_all(&mut self, now: i64) {
        for (_, lease) in &mut self.active {
            lease.expiry = Some(add_span(now, lease.ttl));
        }
    }

    /// Hashes the leases with expiries relative to `now`. Ids are hashed unchanged, because clients refer to them.
    pub fn hash_state<H: Hasher>(&self, now: i64, hasher: &mut H) {
        let Leases { last_id, active } = self;
        last_id.hash(hasher);
        for (id, Lease { ttl, expiry }) in active.iter() {
            // An expired lease without keys stays until the next command, which removes it however old it is.
            (id, ttl, expiry.map(|expiry| (expiry - now).max(0))).hash(hasher);
        }
        // Marks the end of the list.
        hasher.write_u8(0xff);
    }
}
