//! One critical section with the lease that covers it, from which the [`Margins`](super::Margins) are measured.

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
    entered: usize,
    /// The end of the critical section, or the last event if it has none.
    left: usize,
    /// The lease that the client got, if any.
    lease: Option<&'a Lease>,
}

/// The expiry times of a lease or of one of its records, each with the time at which it was set.
type Expiries = Vec<(Time, Option<Time>)>;

impl<'a> Hold<'a> {
    /// Returns the critical section that begins with the event at `entered`, if one does.
    pub fn new(history: &'a History, leases: &'a LeaseIndex, entered: usize) -> Option<Hold<'a>> {
        let events = &history.events;
        let EventKind::Client { client, event: ClientEvent::Entered { lock, hold, .. } } = events[entered].kind else {
            return None;
        };
        let call = ClientEvent::Lock { lock, event: LockEvent::Acquiring };
        let acquiring = events[..entered].iter().rposition(|event| event_of(client, event) == Some(&call));
        let acquiring = acquiring.unwrap_or(entered);
        let is_end = |event: &Event| matches!(event_of(client, event), Some(ClientEvent::Left { hold: left, .. }) if *left == hold);
        let left = events[entered..].iter().position(is_end).map_or(events.len() - 1, |offset| entered + offset);
        let lease = leases.during(lock, acquiring..entered).rfind(|lease| lease.holder == client);
        Some(Hold { history, client, acquiring, entered, left, lease })
    }

    /// Returns how long the acquire call took.
    pub fn acquisition(&self) -> Span {
        self.time(self.entered).since(self.time(self.acquiring))
    }

    /// Returns the longest time for which the server granted or extended the lease, if it can expire.
    pub fn longest_term(&self) -> Option<Span> {
        self.expiries().into_iter().filter_map(|(since, expiry)| Some(expiry?.since(since))).max()
    }

    /// Returns whether the client was without a lease for some part of the critical section.
    pub fn ran_out(&self) -> bool {
        self.lease.is_none_or(|lease| lease.end < self.left)
    }

    /// Returns whether the lease was extended in the background, rather than by a step of the client.
    pub fn was_renewed(&self) -> bool {
        let terms = self.lease.iter().flat_map(|lease| &lease.terms);
        terms.filter(|term| (self.entered..self.left).contains(&term.position)).any(|term| {
            let step = self.history.events[..term.position].iter().rev().find_map(|event| self.step(event));
            term.by == Some(self.client) && !matches!(step, Some(ClientStep::Extend { .. } | ClientStep::Lock { .. }))
        })
    }

    /// Returns the least time that the lease had left while the client relied on it, or `None` if it cannot expire.
    pub fn spare(&self) -> Option<Span> {
        if self.ran_out() {
            return Some(Span::ZERO);
        }
        let on_servers = self.parts().iter().filter_map(|part| self.least_left(part)).min()? - self.late_votes();
        // A watchdog may give up once the client's own estimate has passed. The lease must then last without renewals.
        let without_renewal = self.without_renewal().map(|time| time - self.work());
        let on_client = self.least_left(&self.estimates()).filter(|_| self.was_renewed());
        Some(on_client.map_or(on_servers, |left| left.max(without_renewal.unwrap_or_default()).min(on_servers)))
    }

    /// Returns the longest work that is known to fit into the lease, or `None` if there is no lease that can expire.
    pub fn longest_work(&self) -> Option<Span> {
        let stretched = self.spare().filter(|spare| *spare > Span::ZERO).map(|spare| self.work() + spare);
        self.without_renewal().max(stretched)
    }

    /// Returns the time that the lease leaves for work if it is never extended.
    fn without_renewal(&self) -> Option<Span> {
        let entry = self.time(self.entered);
        let at_entry = |expiries: &Expiries| expiries.iter().rfind(|(since, _)| *since <= entry)?.1;
        let overhead = self.end().since(entry) - self.work() + self.late_votes();
        self.parts().iter().filter_map(at_entry).min().map(|expiry| expiry.since(entry) - overhead)
    }

    /// Returns the least time that any of the expiries was away when it was replaced or no longer needed.
    fn least_left(&self, expiries: &Expiries) -> Option<Span> {
        let replaced = expiries.iter().skip(1).map(|(since, _)| *since).chain([self.end()]);
        expiries.iter().zip(replaced).filter_map(|((_, expiry), at)| Some((*expiry)?.since(at))).min()
    }

    /// Returns the times until which the client itself considered its lease valid.
    fn estimates(&self) -> Expiries {
        let estimate = |event: &Event| match event_of(self.client, event)? {
            ClientEvent::Lock {
                event: LockEvent::Acquired { valid_for, .. } | LockEvent::Renewed { valid_for },
                ..
            } => Some((event.at, valid_for.map(|span| event.at + span))),
            _ => None,
        };
        self.history.events[self.acquiring..self.left].iter().filter_map(estimate).collect()
    }

    /// Returns the expiries of the lease and, with a quorum, of its record on each node. A rival can leave the holder
    /// with a bare majority, which ends with its first record.
    fn parts(&self) -> Vec<Expiries> {
        let mut records: BTreeMap<_, Expiries> = BTreeMap::new();
        let header = &self.history.header;
        for position in (self.acquiring..self.left).filter(|_| header.uses_quorum()) {
            let Event { at, kind: EventKind::Key { node, key, record, by, .. } } = &self.history.events[position]
            else {
                continue;
            };
            match record {
                Some(record) if [record.created_by, *by] == [Some(self.client); 2] && !header.is_side_key(key) => {
                    records.entry((node, key)).or_default().push((*at, record.expires_at));
                }
                // The record belonged to an attempt that failed.
                None if position < self.entered => drop(records.remove(&(node, key))),
                _ => {}
            }
        }
        records.into_values().chain([self.expiries()]).collect()
    }

    fn expiries(&self) -> Expiries {
        let terms = self.lease.iter().flat_map(|lease| &lease.terms);
        terms.filter(|term| term.position < self.left).map(|term| (term.since, term.expires_at)).collect()
    }

    /// Returns how much later the client would have entered if its majority had needed the slowest node.
    fn late_votes(&self) -> Span {
        if !self.history.header.uses_quorum() {
            return Span::ZERO;
        }
        let is_vote = |event: &&Event| matches!(event.kind, EventKind::Received { client, phase: Phase::Acquire, .. } if client == self.client);
        let until_next_step = self.history.events[self.entered..]
            .iter()
            .take_while(|event| !matches!(self.step(event), Some(ClientStep::Lock { .. })));
        until_next_step.filter(is_vote).last().map_or(Span::ZERO, |vote| vote.at.since(self.time(self.entered)))
    }

    /// Returns when the client stops relying on the lease. A release that comes too late may remove a rival's.
    fn end(&self) -> Time {
        let is_release = |event: &&Event| matches!(event.kind, EventKind::Executed { client, phase: Phase::Release, .. } if client == Some(self.client));
        let until_next_step = self.history.events[self.left..].iter().take_while(|event| self.step(event).is_none());
        until_next_step.filter(is_release).last().map_or(self.time(self.left), |release| release.at)
    }

    /// Returns the time that the client spent in work steps.
    fn work(&self) -> Span {
        let events = &self.history.events[self.entered..self.left];
        let steps: Vec<_> = events.iter().filter_map(|event| Some((event.at, self.step(event)?))).collect();
        let ends = steps.iter().skip(1).map(|(at, _)| *at).chain([self.time(self.left)]);
        let work = steps.iter().zip(ends).filter(|((_, step), _)| matches!(step, ClientStep::Work(_)));
        work.fold(Span::ZERO, |total, ((start, _), end)| total + end.since(*start))
    }

    fn step(&self, event: &Event) -> Option<ClientStep> {
        let ClientEvent::Step { step } = event_of(self.client, event)? else { return None };
        Some(*step)
    }

    fn time(&self, position: usize) -> Time {
        self.history.events[position].at
    }
}

fn event_of(client: ClientId, event: &Event) -> Option<&ClientEvent> {
    let EventKind::Client { client: subject, event } = &event.kind else { return None };
    (*subject == client).then_some(event)
}
