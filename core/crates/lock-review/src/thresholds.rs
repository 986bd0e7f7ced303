//! Measures how long a pause and how much work a lock tolerates, and how soon it recovers from a holder's crash.
//!
//! The measurements come from three trials: the holder alone, the holder with work that outlasts the TTL, and a crash
//! of the holder while another client waits.

use locklab_history::time::{Rounded, Span};
use locklab_history::wire::ClientId;
use locklab_history::{ClientEvent, Event, EventKind, FaultEvent, History, LeaseIndex, Margins, RenewalMargin};
use serde::{Deserialize, Serialize};

use super::client::HOLDER;
use super::fault_free_runs::FaultFreeRuns;

/// The measured time limits of a lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Thresholds {
    /// The length of the lease that the server granted. `None` if the lock does not expire.
    pub lease: Option<Span>,
    /// The longest pause that the lease survives at the worst moment. `None` if the lock does not expire.
    pub longest_pause: Option<Span>,
    /// The longest work that fits into the lease. `None` if the lock does not expire, or if it renews the lease.
    pub longest_work: Option<Span>,
    /// Whether renewals kept the lease valid during work that took longer than the TTL.
    pub renews: bool,
    /// The time from the holder's crash until the waiter got the lock. `None` if it never did, or was not measured.
    pub takeover: Option<Span>,
}

impl Thresholds {
    /// Measures the fault-free runs, and the run in which the holder crashes.
    ///
    /// Returns `None` if Locklab could not track the holder's lease.
    pub(super) fn measure(fault_free: &FaultFreeRuns<'_>, crash: Option<&History>) -> Option<Thresholds> {
        if !holder_enters_with_lease(fault_free.alone) {
            return None;
        }
        let alone = Margins::measure(fault_free.alone);
        let long_work = Margins::of_clients(fault_free.long_work, |client| client == HOLDER);
        let renews = long_work.is_some_and(|margins| margins.renewal == RenewalMargin::Kept);
        let pause_alone = alone.map(|margins| margins.longest_pause);
        // A renewed lease can have less time left just before a renewal than at the end of short work, so the longest
        // safe pause is the lesser of the two measurements.
        let pause_with_renewals = if renews { long_work.map(|margins| margins.longest_pause) } else { None };
        Some(Thresholds {
            lease: alone.map(|margins| margins.lease),
            longest_pause: [pause_alone, pause_with_renewals].into_iter().flatten().min(),
            longest_work: if renews { None } else { alone.map(|margins| margins.longest_work) },
            renews,
            takeover: crash.and_then(takeover_time),
        })
    }
}

/// Returns whether the holder has a valid lease when it first enters the critical section.
fn holder_enters_with_lease(history: &History) -> bool {
    let entered = history.events.iter().position(|event| entering_client(event) == Some(HOLDER));
    entered.is_some_and(|index| LeaseIndex::new(history).term_before(HOLDER, index).is_some())
}

/// Returns the client that enters the critical section in this event, if any.
pub(super) fn entering_client(event: &Event) -> Option<ClientId> {
    match event.kind {
        EventKind::Client { client, event: ClientEvent::Entered { .. } } => Some(client),
        _ => None,
    }
}

/// Returns the time from a client's crash until the next client entered the critical section.
fn takeover_time(history: &History) -> Option<Span> {
    let mut events = history.events.iter();
    let crash = events.find(|event| matches!(event.kind, EventKind::Fault(FaultEvent::Crashed { .. })))?;
    let next_entry = events.find(|event| entering_client(event).is_some())?;
    Some(Rounded(next_entry.at.since(crash.at)).span())
}
