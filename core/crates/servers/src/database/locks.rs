//! The lock table: holders and FIFO wait queues of row locks and advisory locks.

use std::collections::{BTreeMap, VecDeque};
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use locklab_history::wire::ClientId;

use super::datum::Datum;
use super::session_id::SessionId;
use super::sql::AdvisoryKey;

/// The object that an exclusive lock protects.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum LockTarget {
    /// A table name and primary key. Also covers a row that is being inserted.
    Row(Arc<str>, Datum),
    Advisory(AdvisoryKey),
}

/// The lifetime of a lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Scope {
    /// Held until the transaction ends.
    Transaction,
    /// Reentrant. Held until it is unlocked once per acquisition, or until the session ends.
    Session,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct HeldLock {
    pub holder: SessionId,
    /// The reentrancy count at session scope. A session can hold a lock at both scopes at once.
    pub depth: u32,
    /// Whether the lock is held at transaction scope.
    pub is_transaction_scoped: bool,
    /// The client whose statement first acquired the lock.
    pub client: Option<ClientId>,
    /// A server-wide sequence number that identifies this grant.
    pub sequence: u64,
    queue: VecDeque<Waiter>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Waiter {
    session: SessionId,
    scope: Scope,
    client: Option<ClientId>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct LockTable {
    held: BTreeMap<LockTarget, HeldLock>,
    grant_count: u64,
}

impl LockTable {
    /// Acquires a lock. Returns `false` if another session holds it.
    pub fn try_acquire(
        &mut self,
        target: &LockTarget,
        session: SessionId,
        scope: Scope,
        client: Option<ClientId>,
    ) -> bool {
        if let Some(lock) = self.held.get_mut(target) {
            let is_holder = lock.holder == session;
            if is_holder {
                lock.add_acquisition(scope);
            }
            return is_holder;
        }
        self.grant_count += 1;
        let mut lock = HeldLock {
            holder: session,
            depth: 0,
            is_transaction_scoped: false,
            client,
            sequence: self.grant_count,
            queue: VecDeque::new(),
        };
        lock.add_acquisition(scope);
        self.held.insert(target.clone(), lock);
        true
    }

    /// Appends a session to the lock's wait queue.
    pub fn enqueue(&mut self, target: &LockTarget, session: SessionId, scope: Scope, client: Option<ClientId>) {
        if let Some(lock) = self.held.get_mut(target) {
            lock.queue.push_back(Waiter { session, scope, client });
        }
    }

    /// Removes a session from all wait queues.
    pub fn dequeue(&mut self, session: SessionId) {
        for lock in self.held.values_mut() {
            lock.queue.retain(|waiter| waiter.session != session);
        }
    }

    /// Releases one session-level acquisition. Returns the sessions to wake, or `None` if `session` has none.
    pub fn unlock(&mut self, target: &LockTarget, session: SessionId) -> Option<Vec<SessionId>> {
        let lock = self.held.get_mut(target).filter(|lock| lock.holder == session && lock.depth > 0)?;
        lock.depth -= 1;
        Some(self.grant_to_waiters(|other, _| other == target))
    }

    /// Releases all transaction-level locks of a session. Returns the sessions to wake.
    pub fn end_transaction(&mut self, session: SessionId) -> Vec<SessionId> {
        for lock in self.held.values_mut().filter(|lock| lock.holder == session) {
            lock.is_transaction_scoped = false;
        }
        self.grant_to_waiters(|_, lock| lock.holder == session)
    }

    /// Releases all session-level locks of a session. Returns the sessions to wake.
    pub fn end_session(&mut self, session: SessionId) -> Vec<SessionId> {
        for lock in self.held.values_mut().filter(|lock| lock.holder == session) {
            lock.depth = 0;
        }
        self.grant_to_waiters(|_, lock| lock.holder == session)
    }

    /// Releases a row lock that the statement turned out not to need. Returns the sessions to wake.
    pub fn release_row(&mut self, target: &LockTarget, session: SessionId) -> Vec<SessionId> {
        if let Some(lock) = self.held.get_mut(target).filter(|lock| lock.holder == session) {
            lock.is_transaction_scoped = false;
        }
        self.grant_to_waiters(|other, _| other == target)
    }

    pub fn is_free(&self, target: &LockTarget) -> bool {
        !self.held.contains_key(target)
    }

    /// Grants each fully released lock that matches `filter` to its first waiter, or removes the lock if it has no
    /// waiters. Returns the new holders.
    fn grant_to_waiters(&mut self, filter: impl Fn(&LockTarget, &HeldLock) -> bool) -> Vec<SessionId> {
        let mut woken = Vec::new();
        let grant_count = &mut self.grant_count;
        self.held.retain(|target, lock| {
            let is_still_held = lock.depth > 0 || lock.is_transaction_scoped;
            if is_still_held || !filter(target, lock) {
                return true;
            }
            let Some(Waiter { session, scope, client }) = lock.queue.pop_front() else { return false };
            *grant_count += 1;
            (lock.holder, lock.client, lock.sequence) = (session, client, *grant_count);
            lock.add_acquisition(scope);
            woken.push(session);
            true
        });
        woken
    }

    /// Returns whether `session` is on a cycle in the wait-for graph. A waiter waits for the holder and for all earlier
    /// waiters.
    pub fn is_deadlocked(&self, session: SessionId) -> bool {
        let mut reached = vec![session];
        let mut next = 0;
        while let Some(from) = reached.get(next).copied() {
            next += 1;
            for lock in self.held.values() {
                let Some(position) = lock.queue.iter().position(|waiter| waiter.session == from) else { continue };
                let blockers = lock.queue.iter().take(position).map(|waiter| waiter.session).chain([lock.holder]);
                for blocker in blockers {
                    if blocker == session {
                        return true;
                    }
                    if !reached.contains(&blocker) {
                        reached.push(blocker);
                    }
                }
            }
        }
        false
    }

    pub fn advisory_count(&self, session: SessionId) -> i64 {
        let is_own_advisory_lock = |(target, lock): &(&LockTarget, &HeldLock)| {
            lock.holder == session && matches!(target, LockTarget::Advisory(_))
        };
        self.held.iter().filter(is_own_advisory_lock).count() as i64
    }

    pub fn clear(&mut self) {
        self.held.clear();
    }

    /// Hashes the holders and wait queues.
    pub fn hash_state(&self, hasher: &mut impl Hasher) {
        // Grant sequence numbers are left out, because they only appear in the history and cannot affect a reply.
        let LockTable { held, grant_count: _ } = self;
        held.len().hash(hasher);
        for (target, HeldLock { holder, depth, is_transaction_scoped, client, sequence: _, queue }) in held {
            (target, holder, depth, is_transaction_scoped, client, queue).hash(hasher);
        }
    }

    pub fn iter(&self) -> impl Iterator<Item = (&LockTarget, &HeldLock)> {
        self.held.iter()
    }
}

impl HeldLock {
    fn add_acquisition(&mut self, scope: Scope) {
        match scope {
            Scope::Transaction => self.is_transaction_scoped = true,
            Scope::Session => self.depth += 1,
        }
    }
}
