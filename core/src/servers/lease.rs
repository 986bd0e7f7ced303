//! Leases tracked by a cluster leader: etcd leases, and ZooKeeper and Consul sessions.
//!
//! All times are microseconds on the leader's monotonic clock.

use std::hash::{Hash, Hasher};

use litemap::LiteMap;

use crate::time::{Span, later};

/// A lease id, starting at 1.
pub(super) type LeaseId = u64;

/// The active leases of a cluster. `T` is service-specific data attached to each lease.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Leases<T = ()> {
    granted: LeaseId,
    on: LiteMap<LeaseId, Lease<T>>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Lease<T> {
    length: Span,
    /// `None` while the cluster has no leader.
    ends: Option<i64>,
    terms: T,
}

impl<T> Default for Leases<T> {
    fn default() -> Leases<T> {
        Leases { granted: 0, on: LiteMap::new() }
    }
}

impl<T: Hash> Leases<T> {
    /// Grants a new lease.
    pub fn grant(&mut self, now: i64, length: Span, terms: T) -> LeaseId {
        self.granted += 1;
        self.on.insert(self.granted, Lease { length, ends: Some(later(now, length)), terms });
        self.granted
    }

    /// Resets a lease to its full TTL and returns that TTL, or `None` if the lease has ended.
    pub fn renew(&mut self, now: i64, lease: LeaseId) -> Option<Span> {
        let lease = self.on.get_mut(&lease)?;
        lease.ends = Some(later(now, lease.length));
        Some(lease.length)
    }

    /// Revokes a lease and returns its data, or `None` if it has already ended.
    pub fn end(&mut self, lease: LeaseId) -> Option<T> {
        self.on.remove(&lease).map(|lease| lease.terms)
    }

    /// Removes and returns the expired leases.
    pub fn end_overdue(&mut self, now: i64) -> Vec<(LeaseId, T)> {
        let is_over = |lease: &Lease<T>| lease.ends.is_some_and(|ends| ends <= now);
        let over: Vec<LeaseId> = self.on.iter().filter(|(_, lease)| is_over(lease)).map(|(id, _)| *id).collect();
        over.into_iter().filter_map(|id| Some((id, self.end(id)?))).collect()
    }

    /// Returns whether the lease still exists.
    pub fn is_on(&self, lease: LeaseId) -> bool {
        self.on.contains_key(&lease)
    }

    /// Returns the expiry of a lease, or `None` if it has ended or there is no leader.
    pub fn ends(&self, lease: LeaseId) -> Option<i64> {
        self.on.get(&lease)?.ends
    }

    /// Returns the expiries of all leases. Empty while there is no leader.
    pub fn all_ends(&self) -> impl Iterator<Item = i64> {
        self.on.values().filter_map(|lease| lease.ends)
    }

    /// Iterates over the id, TTL and data of each active lease.
    pub fn iter(&self) -> impl Iterator<Item = (LeaseId, Span, &T)> {
        self.on.iter().map(|(id, lease)| (*id, lease.length, &lease.terms))
    }

    /// Suspends expiry. The remaining times are lost with the leader.
    pub fn stop_counting(&mut self) {
        for (_, lease) in &mut self.on {
            lease.ends = None;
        }
    }

    /// Resets every lease to its full TTL, as a new leader does.
    pub fn start_anew(&mut self, now: i64) {
        for (_, lease) in &mut self.on {
            lease.ends = Some(later(now, lease.length));
        }
    }

    /// Hashes the leases with expiries relative to `now`. Ids are hashed unchanged, because clients refer to them.
    pub fn remember<H: Hasher>(&self, now: i64, hasher: &mut H) {
        let Leases { granted, on } = self;
        granted.hash(hasher);
        for (id, Lease { length, ends, terms }) in on.iter() {
            (id, length, terms, ends.map(|ends| ends - now)).hash(hasher);
        }
        hasher.write_u8(0xff);
    }
}
//@ granted last_id, on active, length ttl, ends expiry, terms data, end revoke, end_overdue remove_expired, is_over is_expired, over expired, is_on is_active, all_ends expiries, stop_counting suspend_expiry, start_anew renew_all, remember hash_state
