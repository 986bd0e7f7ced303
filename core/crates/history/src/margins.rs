//! How much time a lease has to spare. Every figure such as "safe for pauses of up to 28 s" comes from here.
//!
//! No other client can get the lock while the lease is valid. So the margin is the least time that a lease has left
//! while its holder relies on it, in a run without faults. The lease has the least time left just before a renewal
//! reaches the server, or when the release does.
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
    /// Whether a watchdog (automatic renewal) lets the work take longer than `longest_work`.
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
    /// A watchdog kept the lease valid, so the lease does not limit the work.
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
        // A `Hold` is one critical section.
        let holds = (0..history.events.len()).filter_map(|position| Hold::new(history, &leases, position));
        let holds: Vec<Hold> = holds.filter(|hold| is_selected(hold.client)).collect();
        let observed_ttl = holds.iter().filter_map(Hold::longest_term).max()?;
        let acquire_time = holds.iter().map(Hold::acquire_time).min()?;
        // Report the requested TTL if the observed TTL is about the same. The observed TTL is shorter if the lease
        // begins during the acquire call, and longer because Redis keeps a key through the millisecond of its expiry.
        let is_as_requested = |ttl: &Span| (*ttl - acquire_time..=*ttl + EXPIRY_RESOLUTION).contains(&observed_ttl);

        let uses_client_clocks = header.locks.iter().any(|lock| lock.expires_by_client_clock);
        let skew = if uses_client_clocks { clock_skew(history) } else { Span::ZERO };
        let uncertainty = EXPIRY_RESOLUTION + skew + header.timing_margin;
        let safe_limit = |measured: Span| (measured - uncertainty).rounded_down();
        // With a lock such as etcd's, the lease already runs while a client waits. The client may get the lock just
        // before a renewal is due, so its margin is at most the TTL less one renewal interval.
        let waiter_intervals = header.locks.iter().filter_map(|lock| lock.waiter_renewal);
        let spare_after_wait = waiter_intervals.map(|interval| observed_ttl - interval - acquire_time);
        let spare = safe_limit(holds.iter().filter_map(Hold::spare_time).chain(spare_after_wait).min()?);

        let ran_out = holds.iter().any(Hold::ran_out);
        Some(Margins {
            lease: header.ttl.filter(is_as_requested).unwrap_or(Span::from_millis(observed_ttl.as_millis())),
            longest_pause: spare,
            longest_work: safe_limit(holds.iter().filter_map(Hold::longest_work).min()?),
            renewal: if ran_out {
                RenewalMargin::Absent
            } else if holds.iter().any(Hold::was_renewed) {
                RenewalMargin::Kept
            } else if header.has_watchdog {
                RenewalMargin::NotReached
            } else {
                RenewalMargin::Absent
            },
            // ZooKeeper, etcd and Kubernetes do not expire a lease by the server's wall clock.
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
