//! The lock table: holders and FIFO wait queues of row locks and advisory locks.

use std::collections::{BTreeMap, VecDeque};
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use super::datum::Datum;
use super::session::SessionId;
use super::sql::AdvisoryKey;
use crate::wire::ClientId;

/// The object that an exclusive lock protects.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Lockable {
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
pub(super) struct Hold {
    pub holder: SessionId,
    /// The reentrancy count at session scope.
    pub depth: u32,
    /// Whether the lock is held at transaction scope.
    pub transaction: bool,
    /// The client whose statement first acquired the lock.
    pub by: Option<ClientId>,
    /// A server-wide sequence number that identifies this grant.
    pub number: u64,
    queue: VecDeque<Waiter>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Waiter {
    session: SessionId,
    scope: Scope,
    by: Option<ClientId>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Locks {
    held: BTreeMap<Lockable, Hold>,
    taken: u64,
}

impl Locks {
    /// Acquires a lock. Returns `false` if another session holds it.
    pub fn take(&mut self, what: &Lockable, session: SessionId, scope: Scope, by: Option<ClientId>) -> bool {
        if let Some(hold) = self.held.get_mut(what) {
            let mine = hold.holder == session;
            if mine {
                hold.add(scope);
            }
            return mine;
        }
        self.taken += 1;
        let mut hold =
            Hold { holder: session, depth: 0, transaction: false, by, number: self.taken, queue: VecDeque::new() };
        hold.add(scope);
        self.held.insert(what.clone(), hold);
        true
    }

    /// Appends a session to the lock's wait queue.
    pub fn wait(&mut self, what: &Lockable, session: SessionId, scope: Scope, by: Option<ClientId>) {
        if let Some(hold) = self.held.get_mut(what) {
            hold.queue.push_back(Waiter { session, scope, by });
        }
    }

    /// Removes a session from all wait queues.
    pub fn stop_waiting(&mut self, session: SessionId) {
        for hold in self.held.values_mut() {
            hold.queue.retain(|waiter| waiter.session != session);
        }
    }

    /// Releases one session-level acquisition. Returns the sessions to wake, or `None` if `session` is not the holder.
    pub fn give_back(&mut self, what: &Lockable, session: SessionId) -> Option<Vec<SessionId>> {
        let hold = self.held.get_mut(what).filter(|hold| hold.holder == session && hold.depth > 0)?;
        hold.depth -= 1;
        Some(self.hand_on(|lock, _| lock == what))
    }

    /// Releases all transaction-level locks of a session. Returns the sessions to wake.
    pub fn end_transaction(&mut self, session: SessionId) -> Vec<SessionId> {
        for hold in self.held.values_mut().filter(|hold| hold.holder == session) {
            hold.transaction = false;
        }
        self.hand_on(|_, hold| hold.holder == session)
    }

    /// Releases all session-level locks of a session. Returns the sessions to wake.
    pub fn end_session(&mut self, session: SessionId) -> Vec<SessionId> {
        for hold in self.held.values_mut().filter(|hold| hold.holder == session) {
            hold.depth = 0;
        }
        self.hand_on(|_, hold| hold.holder == session)
    }

    /// Releases a row lock that the statement turned out not to need. Returns the sessions to wake.
    pub fn let_go(&mut self, what: &Lockable, session: SessionId) -> Vec<SessionId> {
        if let Some(hold) = self.held.get_mut(what).filter(|hold| hold.holder == session) {
            hold.transaction = false;
        }
        self.hand_on(|lock, _| lock == what)
    }

    /// Grants each fully released lock that matches `filter` to its first waiter.
    fn hand_on(&mut self, concerns: impl Fn(&Lockable, &Hold) -> bool) -> Vec<SessionId> {
        let mut woken = Vec::new();
        let taken = &mut self.taken;
        self.held.retain(|what, hold| {
            if hold.depth > 0 || hold.transaction || !concerns(what, hold) {
                return true;
            }
            let Some(Waiter { session, scope, by }) = hold.queue.pop_front() else { return false };
            *taken += 1;
            (hold.holder, hold.by, hold.number) = (session, by, *taken);
            hold.add(scope);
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
            for hold in self.held.values() {
                let Some(place) = hold.queue.iter().position(|waiter| waiter.session == from) else { continue };
                let before = hold.queue.iter().take(place).map(|waiter| waiter.session).chain([hold.holder]);
                for blocker in before {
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

    pub fn advisory(&self, session: SessionId) -> i64 {
        let mine = |(what, hold): &(&Lockable, &Hold)| hold.holder == session && matches!(what, Lockable::Advisory(_));
        self.held.iter().filter(mine).count() as i64
    }

    pub fn clear(&mut self) {
        self.held.clear();
    }

    /// Hashes the holders and wait queues.
    pub fn hash_order(&self, out: &mut impl Hasher) {
        // Grant sequence numbers only identify records to observers. No reply depends on them.
        let Locks { held, taken: _ } = self;
        for (what, Hold { holder, depth, transaction, by, number: _, queue }) in held {
            (what, holder, depth, transaction, by, queue).hash(out);
        }
    }

    pub fn all(&self) -> impl Iterator<Item = (&Lockable, &Hold)> {
        self.held.iter()
    }
}

impl Hold {
    fn add(&mut self, scope: Scope) {
        match scope {
            Scope::Transaction => self.transaction = true,
            Scope::Session => self.depth += 1,
        }
    }
}
//@ Lockable LockTarget, Hold HeldLock, Locks LockTable, by client, number sequence, taken grant_count, take try_acquire, what target, mine is_holder, wait enqueue, stop_waiting dequeue, give_back unlock, let_go release_row, hand_on grant_to_waiters, concerns filter, place position, before blockers, advisory advisory_count, hash_order hash_state, out hasher, all iter
