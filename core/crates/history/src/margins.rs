//! How much time a lease has to spare. Every figure such as "safe for pauses of up to 28 s" comes from here.
//!
//! No rival can get the lock while the lease is valid, whenever it arrives and however often it retries. So the measure
//! is the least time that a lease has left while its holder relies on it, in a run without faults. That moment is just
//! before a renewal lands, or when the release reaches the server.
//!
//! ```text
//! lease   |----------------------------------------------------|
//! holder    |-- read, work, write, release --|<--- to spare --->
//! ```
//!
//! # Limits
//!
//! The margins are those of the run's own work and latencies. They cover only the lease. They mean nothing if the
//! lock admits a second holder while the lease is valid, or if a write can land after its sender has timed out. The
//! caller must rule those out.

use serde::{Deserialize, Serialize};

use super::hold::Hold;
use super::{EventKind, History, LeaseIndex, ServiceKind};
use crate::time::Span;
use crate::wire::ClientId;

/// Servers keep expiry times in milliseconds, so a lease that begins at another moment can be this much shorter.
const EXPIRY_RESOLUTION: Span = Span::from_millis(1);

/// The largest faults that the leases of a run can tolerate, even at the worst moment.
///
/// Each limit is [rounded down](Span::rounded_down), and is itself safe. Zero means that there is no margin.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Margins {
    /// The length of the lease that the server grants.
    pub lease: Span,
    /// The longest pause of a holder.
    pub longest_pause: Span,
    /// The longest work of a critical section that is known to fit into the lease. A watchdog may allow more.
    pub longest_work: Span,
    /// Whether a watchdog lifts the limit on the work.
    pub renewal: RenewalMargin,
    /// The largest forward jump of the servers' clocks, or `None` if the lease does not depend on their wall clocks.
    pub server_clock_jump: Option<Span>,
    /// The largest jump of a client's clock, or `None` if the lease does not depend on the clients' wall clocks.
    pub client_clock_jump: Option<Span>,
    /// Whether a client was in its critical section without a valid lease, although there was no fault.
    pub ran_out: bool,
}

/// What a run shows about the automatic renewal of its leases.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RenewalMargin {
    /// The lock has no watchdog, or the lease ran out in spite of it.
    Absent,
    /// The lock has a watchdog, but the work ended before the first renewal. Longer work has a smaller margin.
    NotReached,
    /// A watchdog kept the lease valid, so the work is not limited by it.
    Kept,
}

impl Margins {
    /// Measures a run without faults. Returns `None` if no client held a lease that can expire.
    pub fn measure(history: &History) -> Option<Margins> {
        Margins::of_clients(history, |_| true)
    }

    /// Like [`Margins::measure`], but only for the critical sections of the selected clients.
    pub fn of_clients(history: &History, is_selected: impl Fn(ClientId) -> bool) -> Option<Margins> {
        let (header, leases) = (&history.header, LeaseIndex::new(history));
        let holds = (0..history.events.len()).filter_map(|position| Hold::new(history, &leases, position));
        let holds: Vec<Hold> = holds.filter(|hold| is_selected(hold.client)).collect();
        let granted = holds.iter().filter_map(Hold::longest_term).max()?;
        let acquisition = holds.iter().map(Hold::acquisition).min()?;
        // Report the requested TTL if the observed one is about the same. It is shorter if a session's lease begins
        // before the grant, and longer because Redis keeps a key through the millisecond of its expiry.
        let is_as_requested = |ttl: &Span| (*ttl - acquisition..=*ttl + EXPIRY_RESOLUTION).contains(&granted);

        let uses_client_clocks = header.locks.iter().any(|lock| lock.expires_by_client_clock);
        let skew = if uses_client_clocks { clock_skew(history) } else { Span::ZERO };
        let safe = |limit: Span| (limit - EXPIRY_RESOLUTION - skew - header.timing_margin).rounded_down();
        // If the lease already runs while a client waits, the client may get the lock just before a renewal is due,
        // when a whole renewal interval of the lease has been used up.
        let after_wait = header.locks.iter().filter_map(|lock| Some(granted - lock.waiter_renewal? - acquisition));
        let spare = safe(holds.iter().filter_map(Hold::spare).chain(after_wait).min()?);

        let ran_out = holds.iter().any(Hold::ran_out);
        Some(Margins {
            lease: header.ttl.filter(is_as_requested).unwrap_or(Span::from_millis(granted.as_millis())),
            longest_pause: spare,
            longest_work: safe(holds.iter().filter_map(Hold::longest_work).min()?),
            renewal: if ran_out {
                RenewalMargin::Absent
            } else if holds.iter().any(Hold::was_renewed) {
                RenewalMargin::Kept
            } else if header.has_watchdog {
                RenewalMargin::NotReached
            } else {
                RenewalMargin::Absent
            },
            server_clock_jump: (header.service() != ServiceKind::Coordinator).then_some(spare),
            client_clock_jump: uses_client_clocks.then_some(spare),
            ran_out,
        })
    }
}

/// Returns the largest difference between any two clocks.
fn clock_skew(history: &History) -> Span {
    let (behind, ahead) = history.events.iter().fold((0, 0), |(behind, ahead), event| match event.kind {
        EventKind::Clock { offset, .. } => (offset.min(behind), offset.max(ahead)),
        _ => (behind, ahead),
    });
    Span(ahead.abs_diff(behind))
}
