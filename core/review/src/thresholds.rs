//! Measures the lease and the safety margins in the histories of a review. A is the client that gets the lock first.

use locklab_history::time::Span;
use locklab_history::wire::ClientId;
use locklab_history::{ClientEvent, Event, EventKind, FaultEvent, GrantEvent, History, LeaseIndex};
use serde::{Deserialize, Serialize};

use super::baseline::Baseline;
use super::client::HOLDER;

/// Redis keeps a key through the millisecond in which it expires, so a TTL of 2000 ms is measured as 2001 ms.
const EXTRA_MILLISECOND: Span = Span::from_millis(1);
/// A TTL is assumed to be a multiple of this.
const TTL_GRANULARITY: Span = Span::from_millis(10);

/// The measured limits of a lock, in whole milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Thresholds {
    /// The lease that the server granted, or `None` if it does not expire.
    pub lease: Option<Span>,
    /// The longest pause that the lease survives at the worst moment, or `None` if it does not expire.
    pub longest_pause: Option<Span>,
    /// Whether renewals kept the lease valid during work that took longer than the TTL.
    pub renews: bool,
    /// The time from the holder's crash until the waiter entered, if that was tried and it did enter.
    pub takeover: Option<Span>,
}

impl Thresholds {
    /// Returns `None` if the lone client had no lease that Locklab could track.
    pub(super) fn measure(baseline: &Baseline<'_>, crash: Option<&History>) -> Option<Thresholds> {
        let term = LeaseIndex::new(baseline.alone).term_before(HOLDER, first_entry(baseline.alone)?).copied()?;
        let lease = term.expires_at.map(|end| nominal_lease(end.since(term.since), baseline.alone.header.ttl));
        let renewed = lease_margin(baseline.long_work).filter(LeaseMargin::was_kept_by_renewal);
        let renews = renewed.is_some();
        let margins = [lease_margin(baseline.alone), renewed];
        let longest_pause = margins.iter().flatten().map(|margin| whole_millis(margin.least_remaining)).min();
        Some(Thresholds { lease, longest_pause, renews, takeover: crash.and_then(takeover) })
    }
}

/// Returns the length of a lease for display: the requested TTL, if that is what the server granted.
fn nominal_lease(measured: Span, requested: Option<Span>) -> Span {
    match requested {
        Some(ttl) if measured == ttl + EXTRA_MILLISECOND => ttl,
        _ => whole_millis(measured),
    }
}

/// Returns the index of the event in which A first entered the critical section.
fn first_entry(history: &History) -> Option<usize> {
    history.events.iter().position(|event| entering_client(event) == Some(HOLDER))
}

/// Returns the client that enters the critical section in this event, if any.
pub(super) fn entering_client(event: &Event) -> Option<ClientId> {
    match event.kind {
        EventKind::Client { client, event: ClientEvent::Entered { .. } } => Some(client),
        _ => None,
    }
}

/// How close A's lease came to expiring during its critical section.
#[derive(Clone, Copy)]
struct LeaseMargin {
    least_remaining: Span,
    was_renewed: bool,
}

impl LeaseMargin {
    fn was_kept_by_renewal(&self) -> bool {
        self.was_renewed && self.least_remaining > Span::ZERO
    }
}

/// Returns `None` if A did not enter with a lease, or if its lease does not expire.
fn lease_margin(history: &History) -> Option<LeaseMargin> {
    let leases = LeaseIndex::new(history);
    let entry = first_entry(history)?;
    leases.term_before(HOLDER, entry)?;
    let mut margin = LeaseMargin { least_remaining: Span(u64::MAX), was_renewed: false };
    for (position, event) in history.events.iter().enumerate().skip(entry) {
        let remaining = match leases.term_before(HOLDER, position) {
            Some(term) => term.expires_at?.since(event.at),
            None => Span::ZERO,
        };
        margin.least_remaining = margin.least_remaining.min(remaining);
        match event.kind {
            EventKind::Grant { event: GrantEvent::ExpiryChanged { by: Some(HOLDER), .. }, .. } => {
                margin.was_renewed = true
            }
            EventKind::Client { client: HOLDER, event: ClientEvent::Left { .. } } => break,
            _ => {}
        }
    }
    Some(margin)
}

/// Returns the time from a client's crash until the next client entered the critical section.
fn takeover(history: &History) -> Option<Span> {
    let mut events = history.events.iter();
    let crash = events.find(|event| matches!(event.kind, EventKind::Fault(FaultEvent::Crashed { .. })))?;
    let next_entry = events.find(|event| entering_client(event).is_some())?;
    Some(whole_millis(next_entry.at.since(crash.at)))
}

/// Rounds down to whole milliseconds, for display. A span that looks like a TTL with its [`EXTRA_MILLISECOND`] loses
/// that millisecond.
fn whole_millis(span: Span) -> Span {
    let has_extra_millisecond = span.0 % TTL_GRANULARITY.0 == EXTRA_MILLISECOND.0;
    if has_extra_millisecond { span - EXTRA_MILLISECOND } else { Span::from_millis(span.as_millis()) }
}
