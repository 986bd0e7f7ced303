//! Every lease of a complete history, from its grant to its end. A *position* is an index into the history's events.

use std::collections::BTreeMap;
use std::ops::Range;

use super::{ActiveLeases, EventKind, GrantEnd, GrantEvent, GrantId, History, Mode};
use crate::time::Time;
use crate::wire::{ClientId, LockId};

/// The position of something that does not happen within the history.
pub const NEVER: usize = usize::MAX;

/// The life of one grant.
#[derive(Clone, Debug)]
pub struct Lease {
    /// The lock.
    pub lock: LockId,
    /// The holder.
    pub holder: ClientId,
    /// The mode in which the lock is held.
    pub mode: Mode,
    /// The position of the grant.
    pub start: usize,
    /// The position of the end, or [`NEVER`].
    pub end: usize,
    /// The reason that the lease ended, and the client whose command ended it.
    pub ended_by: Option<(GrantEnd, Option<ClientId>)>,
    /// The initial expiry, followed by each change.
    pub terms: Vec<Term>,
}

impl Lease {
    /// Returns the expiry that was set last.
    pub fn last_term(&self) -> &Term {
        self.terms.last().expect("a lease has an initial term")
    }
}

/// An expiry time that a lease was given.
#[derive(Clone, Copy, Debug)]
pub struct Term {
    /// The position of the grant or the change.
    pub position: usize,
    /// The time of the grant or the change.
    pub since: Time,
    /// The first instant at which the lease is expired, or `None` if it has no TTL.
    pub expires_at: Option<Time>,
    /// The holder for the initial term, and otherwise the client that changed the expiry, if any.
    pub by: Option<ClientId>,
}

/// The leases of a history.
#[derive(Clone, Debug)]
pub struct LeaseIndex(BTreeMap<(LockId, GrantId), Lease>);

impl LeaseIndex {
    /// Indexes `history` by recording each change to its [`ActiveLeases`].
    pub fn new(history: &History) -> LeaseIndex {
        let (mut active, mut leases) = (ActiveLeases::default(), BTreeMap::new());
        for (position, event) in history.events.iter().enumerate() {
            active.step(event.at, &event.kind);
            let EventKind::Grant { lock, event: ref change } = event.kind else { continue };
            let id = (lock, change.grant());
            if let Some(current) = active.find(lock, change.grant()) {
                let (holder, mode) = (current.holder, current.mode);
                let new = Lease { lock, holder, mode, start: position, end: NEVER, ended_by: None, terms: Vec::new() };
                let term = Term { position, since: event.at, expires_at: current.expires_at, by: change.client() };
                leases.entry(id).or_insert(new).terms.push(term);
            } else if let (Some(lease), GrantEvent::Ended { reason, by, .. }) = (leases.get_mut(&id), change) {
                (lease.end, lease.ended_by) = (position, Some((*reason, *by)));
            }
        }
        LeaseIndex(leases)
    }

    /// Returns the lease that `grant` created.
    pub fn find(&self, lock: LockId, grant: GrantId) -> Option<&Lease> {
        self.0.get(&(lock, grant))
    }

    /// Returns all leases, ordered by lock and then by age.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &Lease> {
        self.0.values()
    }

    /// Returns whether nothing was ever granted.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the term of the client's newest lease just before the event at `position`, unless that lease has ended.
    pub fn term_before(&self, client: ClientId, position: usize) -> Option<&Term> {
        let earlier = self.iter().filter(|lease| lease.holder == client && lease.start < position);
        let lease = earlier.max_by_key(|lease| lease.start).filter(|lease| lease.end >= position)?;
        lease.terms.iter().rfind(|term| term.position < position)
    }

    /// Returns the leases of a lock that exist at some position of `range`, oldest first.
    pub fn during(&self, lock: LockId, range: Range<usize>) -> impl DoubleEndedIterator<Item = &Lease> {
        self.iter().filter(move |lease| lease.lock == lock && lease.start <= range.end && lease.end > range.start)
    }
}
