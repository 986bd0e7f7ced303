//! Measures the lease and the safety margins in the histories of a review.

use serde::{Deserialize, Serialize};

use super::sweep::Baseline;
use super::trial::HOLDER;
use crate::history::{ClientEvent, Event, EventKind, FaultEvent, GrantEvent, History, LeaseIndex, Term};
use crate::time::Span;
use crate::wire::ClientId;

/// The measured limits of a lock, in whole milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Thresholds {
    /// The lease that the server granted, or `None` if it does not expire.
    pub lease: Option<Span>,
    /// The longest pause that the lease survives at the worst moment, or `None` if it does not expire.
    pub longest_pause: Option<Span>,
    /// Whether the lease lasted through work that took longer than the lease.
    pub renews: bool,
    /// The time from the holder's crash until the waiter entered, if that was tried and it did enter.
    pub takeover: Option<Span>,
}

impl Thresholds {
    /// Returns `None` if the lone client had no lease that Locklab could track.
    pub(super) fn measure(baseline: &Baseline<'_>, crash: Option<&History>) -> Option<Thresholds> {
        let lease = duration(&first_lease(baseline.alone)?);
        let long_work = least_remaining(baseline.long_work);
        let renews = long_work.is_some_and(|(remaining, renewed)| renewed && remaining > Span::ZERO);
        let margins = least_remaining(baseline.alone).into_iter().chain(long_work.filter(|_| renews));
        let longest_pause = margins.map(|(remaining, _)| whole_millis(remaining)).min();
        Some(Thresholds { lease, longest_pause, renews, takeover: crash.and_then(takeover) })
    }
}

/// Returns how long a term was to last, or `None` if it has no expiry.
pub(super) fn duration(term: &Term) -> Option<Span> {
    term.expires_at.map(|end| whole_millis(end.since(term.since)))
}

/// Returns the term of the lease with which A entered the critical section.
pub(super) fn first_lease(history: &History) -> Option<Term> {
    LeaseIndex::new(history).term_before(HOLDER, first_entry(history)?).copied()
}

/// Returns whether A's lease began without an expiry and had one when A entered.
pub(super) fn sets_ttl_later(history: &History) -> bool {
    let leases = LeaseIndex::new(history);
    let first = leases.iter().find(|lease| lease.holder == HOLDER);
    first.is_some_and(|lease| lease.terms[0].expires_at.is_none())
        && first_lease(history).is_some_and(|term| term.expires_at.is_some())
}

/// Returns the position at which A first entered the critical section.
fn first_entry(history: &History) -> Option<usize> {
    history.events.iter().position(|event| entering(event) == Some(HOLDER))
}

/// Returns the client that enters the critical section in this event, if any.
pub(super) fn entering(event: &Event) -> Option<ClientId> {
    match event.kind {
        EventKind::Client { client, event: ClientEvent::Entered { .. } } => Some(client),
        _ => None,
    }
}

/// Returns the least that was left of A's lease during its critical section, and whether A renewed it.
fn least_remaining(history: &History) -> Option<(Span, bool)> {
    let (leases, entry) = (LeaseIndex::new(history), first_entry(history)?);
    leases.term_before(HOLDER, entry)?;
    let (mut least, mut renewed) = (Span(u64::MAX), false);
    for (position, event) in history.events.iter().enumerate().skip(entry) {
        let end = leases.term_before(HOLDER, position).map_or(Some(event.at), |term| term.expires_at)?;
        least = least.min(end.since(event.at));
        renewed |=
            matches!(event.kind, EventKind::Grant { event: GrantEvent::ExpiryChanged { by: Some(HOLDER), .. }, .. });
        if matches!(event.kind, EventKind::Client { client: HOLDER, event: ClientEvent::Left { .. } }) {
            break;
        }
    }
    Some((least, renewed))
}

fn takeover(history: &History) -> Option<Span> {
    let mut events = history.events.iter();
    let crash = events.find(|event| matches!(event.kind, EventKind::Fault(FaultEvent::Crashed { .. })))?;
    Some(whole_millis(events.find(|event| entering(event).is_some())?.at.since(crash.at)))
}

/// Rounds down. Redis keeps a key through its last millisecond, which does not count as part of the lease.
pub(super) fn whole_millis(span: Span) -> Span {
    let millis = span.as_millis();
    Span::from_millis(if span.0 % 10_000 == 1_000 { millis - 1 } else { millis })
}
