//! The lease and the safety margins in the histories of a review. A is the client that gets the lock first.

use locklab_history::time::{Rounded, Span};
use locklab_history::wire::ClientId;
use locklab_history::{ClientEvent, Event, EventKind, FaultEvent, History, LeaseIndex, Margins, RenewalMargin};
use serde::{Deserialize, Serialize};

use super::baseline::Baseline;
use super::client::HOLDER;

/// The limits of a lock. The lease, the pause and the work are its [`Margins`], and `None` if it does not expire.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Thresholds {
    /// The lease that the server granted.
    pub lease: Option<Span>,
    /// The longest pause that the lease survives at the worst moment.
    pub longest_pause: Option<Span>,
    /// The longest work that fits into the lease. Also `None` if the lock renews it.
    pub longest_work: Option<Span>,
    /// Whether renewals kept the lease valid during work that took longer than the TTL.
    pub renews: bool,
    /// The time from the holder's crash until the waiter entered, if that was tried and it did enter.
    pub takeover: Option<Span>,
}

impl Thresholds {
    /// Returns `None` if the lone client had no lease that Locklab could track.
    pub(super) fn measure(baseline: &Baseline<'_>, crash: Option<&History>) -> Option<Thresholds> {
        let entry = baseline.alone.events.iter().position(|event| entering_client(event) == Some(HOLDER))?;
        LeaseIndex::new(baseline.alone).term_before(HOLDER, entry)?;
        let alone = Margins::measure(baseline.alone);
        let long_work = Margins::of_clients(baseline.long_work, |client| client == HOLDER);
        let renewed = long_work.filter(|margins| margins.renewal == RenewalMargin::Kept);
        Some(Thresholds {
            lease: alone.map(|margins| margins.lease),
            longest_pause: alone.iter().chain(&renewed).map(|margins| margins.longest_pause).min(),
            longest_work: alone.filter(|_| renewed.is_none()).map(|margins| margins.longest_work),
            renews: renewed.is_some(),
            takeover: crash.and_then(takeover),
        })
    }
}

/// Returns the client that enters the critical section in this event, if any.
pub(super) fn entering_client(event: &Event) -> Option<ClientId> {
    match event.kind {
        EventKind::Client { client, event: ClientEvent::Entered { .. } } => Some(client),
        _ => None,
    }
}

/// Returns the time from a client's crash until the next client entered the critical section.
fn takeover(history: &History) -> Option<Span> {
    let mut events = history.events.iter();
    let crash = events.find(|event| matches!(event.kind, EventKind::Fault(FaultEvent::Crashed { .. })))?;
    let next_entry = events.find(|event| entering_client(event).is_some())?;
    Some(Rounded(next_entry.at.since(crash.at)).span())
}
