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

/// The leases of a history, sorted by lock and then by grant.
#[derive(Clone, Debug)]
pub struct LeaseIndex(Vec<Entry>);

/// A lease with two bounds for binary search. Leases can overlap, so their ends are not sorted. Among the entries of
/// one lock, `latest_end` and `earliest_start` are sorted, so [`LeaseIndex::during`] searches by those.
#[derive(Clone, Debug)]
struct Entry {
    grant: GrantId,
    lease: Lease,
    /// The latest end among this lease and those before it.
    latest_end: usize,
    /// The earliest start among this lease and those after it.
    earliest_start: usize,
}

impl LeaseIndex {
    /// Indexes `history` by recording each change to its [`ActiveLeases`].
    pub fn new(history: &History) -> LeaseIndex {
        let (mut active, mut leases) = (ActiveLeases::default(), BTreeMap::new());
        for (position, event) in history.events.iter().enumerate() {
            active.step(event.at, &event.kind);
            let EventKind::Grant { lock, event: ref change } = event.kind else { continue };
            let id = (lock, change.grant());
            // A lease that is still active was just granted or given a new expiry. Either adds a term.
            if let Some(current) = active.find(lock, change.grant()) {
                let (holder, mode) = (current.holder, current.mode);
                let new = Lease { lock, holder, mode, start: position, end: NEVER, ended_by: None, terms: Vec::new() };
                let term = Term { position, since: event.at, expires_at: current.expires_at, by: change.client() };
                leases.entry(id).or_insert(new).terms.push(term);
            } else if let (Some(lease), GrantEvent::Ended { reason, by, .. }) = (leases.get_mut(&id), change) {
                (lease.end, lease.ended_by) = (position, Some((*reason, *by)));
            }
        }
        LeaseIndex::with_bounds(leases)
    }

    fn with_bounds(leases: BTreeMap<(LockId, GrantId), Lease>) -> LeaseIndex {
        let mut entries: Vec<Entry> = leases
            .into_iter()
            .map(|((_, grant), lease)| Entry { grant, latest_end: lease.end, earliest_start: lease.start, lease })
            .collect();
        for of_lock in entries.chunk_by_mut(|entry, next| entry.lease.lock == next.lease.lock) {
            for index in 1..of_lock.len() {
                of_lock[index].latest_end = of_lock[index].latest_end.max(of_lock[index - 1].latest_end);
            }
            for index in (0..of_lock.len() - 1).rev() {
                of_lock[index].earliest_start = of_lock[index].earliest_start.min(of_lock[index + 1].earliest_start);
            }
        }
        LeaseIndex(entries)
    }

    /// Returns the lease that `grant` created.
    pub fn find(&self, lock: LockId, grant: GrantId) -> Option<&Lease> {
        let index = self.0.binary_search_by_key(&(lock, grant), |entry| (entry.lease.lock, entry.grant)).ok()?;
        Some(&self.0[index].lease)
    }

    /// Returns all leases, ordered by lock and then by age.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &Lease> {
        self.0.iter().map(|entry| &entry.lease)
    }

    /// Returns whether nothing was ever granted.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the expiry that the client's newest lease had just before `position`, or `None` if that lease had ended.
    pub fn term_before(&self, client: ClientId, position: usize) -> Option<&Term> {
        let earlier = self.iter().filter(|lease| lease.holder == client && lease.start < position);
        let lease = earlier.max_by_key(|lease| lease.start).filter(|lease| lease.end >= position)?;
        lease.terms.iter().rfind(|term| term.position < position)
    }

    /// Returns the leases of a lock that exist at some position in `range.start..=range.end`, oldest first.
    pub fn during(&self, lock: LockId, range: Range<usize>) -> impl DoubleEndedIterator<Item = &Lease> {
        let from = self.0.partition_point(|entry| (entry.lease.lock, entry.latest_end) <= (lock, range.start));
        let to = self.0.partition_point(|entry| (entry.lease.lock, entry.earliest_start) <= (lock, range.end));
        let candidates = self.0[from..to.max(from)].iter().map(|entry| &entry.lease);
        candidates.filter(move |lease| lease.start <= range.end && lease.end > range.start)
    }
}
