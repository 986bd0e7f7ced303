//! Measures the lease and the safety margins in the histories of a review.

use serde::{Deserialize, Serialize};

use super::sweep::Baseline;
use crate::history::{ClientEvent, Event, EventKind, FaultEvent, GrantEvent, History};
use crate::time::{Span, Time};
use crate::wire::ClientId;

const HOLDER: ClientId = ClientId(0);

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
        let lease = first_lease(baseline.alone)?.duration();
        let long_work = least_remaining(baseline.long_work);
        let renews = long_work.is_some_and(|(remaining, renewed)| renewed && remaining > Span::ZERO);
        let margins = least_remaining(baseline.alone).into_iter().chain(long_work.filter(|_| renews));
        let longest_pause = margins.map(|(remaining, _)| whole_millis(remaining)).min();
        Some(Thresholds { lease, longest_pause, renews, takeover: crash.and_then(takeover) })
    }
}

/// The current term of a grant.
#[derive(Clone, Copy, Debug)]
pub(super) struct Lease {
    /// The time of the grant or of its last renewal.
    pub since: Time,
    pub expires_at: Option<Time>,
}

impl Lease {
    pub fn duration(self) -> Option<Span> {
        self.expires_at.map(|end| whole_millis(end.since(self.since)))
    }
}

/// Pairs each event with the lease that `client` had just before it.
pub(super) fn leases(history: &History, client: ClientId) -> impl Iterator<Item = (&Event, Option<Lease>)> {
    history.events.iter().scan(None, move |current, event| {
        let before = current.map(|(_, lease)| lease);
        let is_own = |grant| current.is_some_and(|(own, _)| own == grant);
        if let EventKind::Grant { event: change, .. } = &event.kind {
            *current = match *change {
                GrantEvent::Granted { grant, holder, expires_at, .. } if holder == client => {
                    Some((grant, Lease { since: event.at, expires_at }))
                }
                GrantEvent::ExpiryChanged { grant, expires_at, .. } if is_own(grant) => {
                    Some((grant, Lease { since: event.at, expires_at }))
                }
                GrantEvent::Ended { grant, .. } if is_own(grant) => None,
                _ => *current,
            };
        }
        Some((event, before))
    })
}

/// Returns the lease with which A entered the critical section.
pub(super) fn first_lease(history: &History) -> Option<Lease> {
    leases(history, HOLDER).find(|(event, _)| entering(event) == Some(HOLDER))?.1
}

/// Returns whether A's lease began without an expiry and had one when A entered.
pub(super) fn sets_ttl_later(history: &History) -> bool {
    let initial = leases(history, HOLDER).find_map(|(_, lease)| lease);
    initial.and_then(Lease::duration).is_none() && first_lease(history).and_then(Lease::duration).is_some()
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
    first_lease(history)?;
    let (mut least, mut renewed) = (Span(u64::MAX), false);
    for (event, lease) in leases(history, HOLDER).skip_while(|(event, _)| entering(event) != Some(HOLDER)) {
        let end = lease.map_or(Some(event.at), |lease| lease.expires_at)?;
        least = least.min(end.max(event.at).since(event.at));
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
