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
    ///
    /// A session waits for one lock at a time, so the earlier waiters lead only to the same holder, and it is enough to
    /// follow the holders. That matters because a queue can have hundreds of sessions whose clients have given up.
    pub fn is_deadlocked(&self, session: SessionId) -> bool {
        let mut from = session;
        // A longer chain has entered a cycle that `session` is not part of.
        for _ in 0..=self.held.len() {
            let Some((lock, position)) = self.awaited_by(from) else { return false };
            if lock.holder == session || lock.queue.range(..position).any(|waiter| waiter.session == session) {
                return true;
            }
            from = lock.holder;
        }
        false
    }

    /// Returns the lock that a session waits for, and the session's position in its queue.
    fn awaited_by(&self, session: SessionId) -> Option<(&HeldLock, usize)> {
        self.held.values().find_map(|lock| {
            let position = lock.queue.iter().position(|waiter| waiter.session == session)?;
            Some((lock, position))
        })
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

#[cfg(test)]
mod tests {
    use super::*;

    const SESSIONS: u32 = 4;
    const LOCKS: u32 = 3;

    /// Returns the sessions that are on a cycle, from the transitive closure of the whole wait-for graph.
    fn on_a_cycle(table: &LockTable) -> Vec<SessionId> {
        let mut edges = std::collections::BTreeSet::new();
        for lock in table.held.values() {
            for (position, waiter) in lock.queue.iter().enumerate() {
                edges.insert((waiter.session, lock.holder));
                edges.extend(lock.queue.range(..position).map(|earlier| (waiter.session, earlier.session)));
            }
        }
        for via in sessions() {
            for (from, to) in sessions().flat_map(|from| sessions().map(move |to| (from, to))) {
                if edges.contains(&(from, via)) && edges.contains(&(via, to)) {
                    edges.insert((from, to));
                }
            }
        }
        sessions().filter(|session| edges.contains(&(*session, *session))).collect()
    }

    fn sessions() -> impl Iterator<Item = SessionId> {
        (0..SESSIONS).map(SessionId)
    }

    /// Builds a table from two numbers, whose digits are each lock's holder and the lock that each session asks for.
    fn table(holders: u32, requests: u32) -> LockTable {
        let target = |lock: u32| LockTarget::Row(lock.to_string().into(), Datum::Null);
        let mut table = LockTable::default();
        for lock in 0..LOCKS {
            let holder = SessionId(holders / SESSIONS.pow(lock) % SESSIONS);
            table.try_acquire(&target(lock), holder, Scope::Transaction, None);
        }
        for session in sessions() {
            // The highest digit names a lock that is free, so that session does not wait.
            let target = target(requests / (LOCKS + 1).pow(session.0) % (LOCKS + 1));
            if !table.is_free(&target) && !table.try_acquire(&target, session, Scope::Transaction, None) {
                table.enqueue(&target, session, Scope::Transaction, None);
            }
        }
        table
    }

    #[test]
    fn following_the_holders_finds_every_cycle_of_the_wait_for_graph() {
        let mut deadlocked = 0;
        for holders in 0..SESSIONS.pow(LOCKS) {
            for requests in 0..(LOCKS + 1).pow(SESSIONS) {
                let table = table(holders, requests);
                let found: Vec<SessionId> = sessions().filter(|session| table.is_deadlocked(*session)).collect();
                assert_eq!(found, on_a_cycle(&table), "{table:?}");
                deadlocked += found.len();
            }
        }
        assert!(deadlocked > 0);
    }
}
