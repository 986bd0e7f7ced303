//! One critical section with the lease that covers it, from which the [`Margins`](super::Margins) are measured.
//!
//! A lease gets an expiry time when it is granted, and a new one with each renewal; each of these is a *term*. Three
//! kinds of expiry times matter: those of the lease, the client's own estimates of them, and, with a quorum lock such
//! as Redlock, those of the key on each node. A *step* is a [`ClientStep`], such as `lock`, `read` or a period of work.

use std::collections::BTreeMap;

use super::{ClientEvent, ClientStep, Event, EventKind, History, Lease, LeaseIndex, LockEvent, Phase};
use crate::time::{Span, Time};
use crate::wire::ClientId;

/// A critical section. Its `usize` fields are positions in the history.
pub(super) struct Hold<'a> {
    history: &'a History,
    pub client: ClientId,
    /// The start of the acquire call.
    acquiring: usize,
    /// The start of the critical section.
    entered: usize,
    /// The end of the critical section, or the last event if it has none.
    left: usize,
    /// The lease that the client got, if any.
    lease: Option<&'a Lease>,
}

/// Successive expiry times, as `(set at, expires at)`. `None` means no TTL.
type Expiries = Vec<(Time, Option<Time>)>;

impl<'a> Hold<'a> {
    /// Returns the critical section that begins with the event at `entered`, if one does.
    pub fn new(history: &'a History, leases: &'a LeaseIndex, entered: usize) -> Option<Hold<'a>> {
        let events = &history.events;
        let EventKind::Client { client, event: ClientEvent::Entered { lock, hold, .. } } = events[entered].kind else {
            return None;
        };
        let acquire = ClientEvent::Lock { lock, event: LockEvent::Acquiring };
        let acquiring = events[..entered].iter().rposition(|event| event_of(client, event) == Some(&acquire));
        let acquiring = acquiring.unwrap_or(entered);
        let is_end = |event: &Event| matches!(event_of(client, event), Some(ClientEvent::Left { hold: left, .. }) if *left == hold);
        let left = events[entered..].iter().position(is_end).map_or(events.len() - 1, |offset| entered + offset);
        let lease = leases.during(lock, acquiring..entered).rfind(|lease| lease.holder == client);
        Some(Hold { history, client, acquiring, entered, left, lease })
    }

    /// Returns how long the acquire call took.
    pub fn acquire_time(&self) -> Span {
        self.time(self.entered).since(self.time(self.acquiring))
    }

    /// Returns the longest TTL with which the lease was granted or renewed, or `None` if it cannot expire.
    pub fn longest_term(&self) -> Option<Span> {
        self.lease_expiries().into_iter().filter_map(|(since, expiry)| Some(expiry?.since(since))).max()
    }

    /// Returns whether the client was without a lease for some part of the critical section.
    pub fn ran_out(&self) -> bool {
        self.lease.is_none_or(|lease| lease.end < self.left)
    }

    /// Returns whether the client's watchdog extended the lease. An `extend` or a nested `lock` step does not count.
    pub fn was_renewed(&self) -> bool {
        let terms = self.lease.iter().flat_map(|lease| &lease.terms);
        terms.filter(|term| (self.entered..self.left).contains(&term.position)).any(|term| {
            let current_step = self.history.events[..term.position].iter().rev().find_map(|event| self.step_at(event));
            let is_manual = matches!(current_step, Some(ClientStep::Extend { .. } | ClientStep::Lock { .. }));
            term.by == Some(self.client) && !is_manual
        })
    }

    /// Returns the least time that the lease had left while the client relied on it, or `None` if it cannot expire.
    pub fn spare_time(&self) -> Option<Span> {
        if self.ran_out() {
            return Some(Span::ZERO);
        }
        let time_left = self.server_expiries().iter().filter_map(|expiries| self.least_time_left(expiries)).min()?;
        let server_spare = time_left - self.quorum_delay();
        if !self.was_renewed() {
            return Some(server_spare);
        }
        // A watchdog may stop renewing once the client's own estimate of the expiry has passed. A pause is therefore
        // safe only if it ends before that estimate, or if the lease would last without any renewal.
        let Some(client_spare) = self.least_time_left(&self.client_estimates()) else { return Some(server_spare) };
        let unrenewed_spare = self.longest_work_without_renewal().unwrap_or(Span::ZERO) - self.work_time();
        Some(server_spare.min(client_spare.max(unrenewed_spare)))
    }

    /// Returns the longest work that is known to fit into the lease, or `None` if there is no lease that can expire.
    ///
    /// Two amounts are known to fit: what fits without a renewal, and this run's work plus the time that it left over.
    pub fn longest_work(&self) -> Option<Span> {
        let spare = self.spare_time().filter(|spare| *spare > Span::ZERO);
        let work_plus_spare = spare.map(|spare| self.work_time() + spare);
        self.longest_work_without_renewal().max(work_plus_spare)
    }

    /// Returns the time that the lease leaves for work if it is never extended.
    fn longest_work_without_renewal(&self) -> Option<Span> {
        let entry = self.time(self.entered);
        let expiry_at_entry = |expiries: &Expiries| expiries.iter().rfind(|(since, _)| *since <= entry)?.1;
        // The time that the lease must cover besides the work, such as the round trips of the read and the write.
        let overhead = self.relied_until().since(entry) - self.work_time() + self.quorum_delay();
        self.server_expiries().iter().filter_map(expiry_at_entry).min().map(|expiry| expiry.since(entry) - overhead)
    }

    /// Returns the least TTL that remained, either just before a renewal or when the client stopped relying on it.
    fn least_time_left(&self, expiries: &Expiries) -> Option<Span> {
        let needed_until = expiries.iter().skip(1).map(|(since, _)| *since).chain([self.relied_until()]);
        expiries.iter().zip(needed_until).filter_map(|((_, expiry), at)| Some((*expiry)?.since(at))).min()
    }

    /// Returns the times until which the client itself considered its lease valid.
    fn client_estimates(&self) -> Expiries {
        let estimate = |event: &Event| match event_of(self.client, event)? {
            ClientEvent::Lock {
                event: LockEvent::Acquired { valid_for, .. } | LockEvent::Renewed { valid_for },
                ..
            } => Some((event.at, valid_for.map(|span| event.at + span))),
            _ => None,
        };
        self.history.events[self.acquiring..self.left].iter().filter_map(estimate).collect()
    }

    /// Returns the expiries of the lease and, with a quorum, of its key on each node. Every key counts, because a
    /// competing client can leave the holder with a bare majority, which is lost as soon as one key expires.
    fn server_expiries(&self) -> Vec<Expiries> {
        let header = &self.history.header;
        if !header.uses_quorum() {
            return vec![self.lease_expiries()];
        }
        let is_own = |client: Option<ClientId>| client == Some(self.client);
        let mut records: BTreeMap<_, Expiries> = BTreeMap::new();
        for position in self.acquiring..self.left {
            let Event { at, kind: EventKind::Key { node, key, record, by, .. } } = &self.history.events[position]
            else {
                continue;
            };
            match record {
                // The client set the expiry of a key that it created, and that decides who holds the lock.
                Some(record) if is_own(record.created_by) && is_own(*by) && !header.is_side_key(key) => {
                    records.entry((node, key)).or_default().push((*at, record.expires_at));
                }
                // A key that is gone before the client enters belonged to a failed attempt.
                None if position < self.entered => drop(records.remove(&(node, key))),
                _ => {}
            }
        }
        records.into_values().chain([self.lease_expiries()]).collect()
    }

    fn lease_expiries(&self) -> Expiries {
        let terms = self.lease.iter().flat_map(|lease| &lease.terms);
        terms.filter(|term| term.position < self.left).map(|term| (term.since, term.expires_at)).collect()
    }

    /// Returns how much later the client would have entered if its majority had needed the slowest node. With a
    /// competing client it may need that node, so this time does not count as spare.
    fn quorum_delay(&self) -> Span {
        if !self.history.header.uses_quorum() {
            return Span::ZERO;
        }
        let is_vote = |event: &&Event| matches!(event.kind, EventKind::Received { client, phase: Phase::Acquire, .. } if client == self.client);
        let until_next_acquire = self.history.events[self.entered..]
            .iter()
            .take_while(|event| !matches!(self.step_at(event), Some(ClientStep::Lock { .. })));
        until_next_acquire.filter(is_vote).last().map_or(Span::ZERO, |vote| vote.at.since(self.time(self.entered)))
    }

    /// Returns when the client stops relying on the lease. That is when its release has reached the servers, because
    /// a release that arrives after the expiry may delete another client's lock.
    fn relied_until(&self) -> Time {
        let is_release = |event: &&Event| matches!(event.kind, EventKind::Executed { client, phase: Phase::Release, .. } if client == Some(self.client));
        let until_next_step = self.history.events[self.left..].iter().take_while(|event| self.step_at(event).is_none());
        until_next_step.filter(is_release).last().map_or(self.time(self.left), |release| release.at)
    }

    /// Returns the time that the client spent in work steps and slow calls.
    fn work_time(&self) -> Span {
        let events = &self.history.events[self.entered..self.left];
        let steps: Vec<_> = events.iter().filter_map(|event| Some((event.at, self.step_at(event)?))).collect();
        let ends = steps.iter().skip(1).map(|(at, _)| *at).chain([self.time(self.left)]);
        let work = steps
            .iter()
            .zip(ends)
            .filter(|((_, step), _)| matches!(step, ClientStep::Work(_)) || step.duration() > Span::ZERO);
        work.fold(Span::ZERO, |total, ((start, _), end)| total + end.since(*start))
    }

    /// Returns the step that this client begins with `event`, if it begins one.
    fn step_at(&self, event: &Event) -> Option<ClientStep> {
        let ClientEvent::Step { step } = event_of(self.client, event)? else { return None };
        Some(*step)
    }

    fn time(&self, position: usize) -> Time {
        self.history.events[position].at
    }
}

/// Returns the content of `event` if it is a local event of `client`.
fn event_of(client: ClientId, event: &Event) -> Option<&ClientEvent> {
    let EventKind::Client { client: owner, event } = &event.kind else { return None };
    (*owner == client).then_some(event)
}
