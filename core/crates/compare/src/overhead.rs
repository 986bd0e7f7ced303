//! Measures the overhead of a mechanism in fault-free runs of two clients, A and B.
//!
//! A is [`FAULTY_CLIENT`] and B is [`HEALTHY_CLIENT`], although neither has a fault here. A *stagger* is the time from
//! A's start to B's.

use locklab_checker::Ratio;
use locklab_history::time::{Span, Time};
use locklab_history::wire::ClientId;
use locklab_history::{ClientEvent, EventKind, History, LockEvent};
use serde::{Deserialize, Serialize};

use super::outcome::{FAULTY_CLIENT, HEALTHY_CLIENT};
use super::setup::{Setup, Variant};
use super::{Cell, FailureMode, Mechanism, Timing};

/// The round-trip time in the comparison's workloads.
pub const ROUND_TRIP: Span = Span::from_millis(2);

/// A stagger at which B starts after A has finished.
const UNCONTENDED_STAGGER: Span = Span::from_secs(9);

/// Staggers at which B has to wait. They span one retry delay (200 ms), because a polling client's wait depends on
/// where the release falls between two of its attempts.
const CONTENDED_STAGGERS_MILLIS: [u64; 8] = [100, 125, 150, 175, 200, 225, 250, 275];

/// The overhead of a mechanism, with a one-way latency of 1 ms and no faults.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Overhead {
    /// The requests and replies per uncontended acquisition, including its renewals and release.
    #[serde(rename = "messages_per_acquisition")]
    pub messages: Ratio,
    /// The time to acquire a free lock.
    #[serde(rename = "acquire_micros")]
    pub acquire: Span,
    /// The longest observed time from the start of a release to the next acquisition, or `None` if no client waits.
    #[serde(rename = "handover_micros")]
    pub handover: Option<Span>,
}

impl Overhead {
    /// Measures a mechanism with and without contention, at the default timing. Returns `None` if the lock cannot run
    /// the workload.
    pub fn measure(mechanism: &Mechanism) -> Option<Overhead> {
        // `Setup` requires a failure mode, but only its fault-free baseline runs here.
        let cell = Cell { mechanism: *mechanism, failure_mode: FailureMode::Pause };
        let setup = Setup::new(cell, Timing::default()).ok()?;
        let work = setup.work();
        let staggered = |stagger| setup.baseline(Variant { work, stagger, timeout: None }).ok();
        let uncontended = staggered(UNCONTENDED_STAGGER)?;
        let staggers = CONTENDED_STAGGERS_MILLIS.map(Span::from_millis);
        let contended = staggers.into_iter().map(staggered).collect::<Option<Vec<_>>>()?;
        let metrics = locklab_checker::check(&uncontended.history).metrics;
        let started = first_event(&uncontended.history, FAULTY_CLIENT, |event| {
            matches!(event, ClientEvent::Lock { event: LockEvent::Acquiring, .. })
        });
        let entered = first_event(&uncontended.history, FAULTY_CLIENT, is_entry);
        let handover = contended.iter().map(|baseline| handover(&baseline.history)).max();
        Some(Overhead {
            messages: metrics.messages_per_acquisition,
            acquire: entered.zip(started).map_or(Span::ZERO, |(entered, started)| entered.since(started)),
            handover: handover.flatten(),
        })
    }

    /// Returns the number of round trips to acquire a free lock, in hundredths.
    pub fn round_trips_in_hundredths(&self) -> u64 {
        self.acquire.0 * 100 / ROUND_TRIP.0
    }
}

/// Returns the time from A's exit from the critical section to B's entry, or `None` if B did not enter afterwards.
fn handover(history: &History) -> Option<Span> {
    let left = first_event(history, FAULTY_CLIENT, |event| matches!(event, ClientEvent::Left { .. }))?;
    let entered = first_event(history, HEALTHY_CLIENT, is_entry)?;
    (entered >= left).then(|| entered.since(left))
}

fn is_entry(event: &ClientEvent) -> bool {
    matches!(event, ClientEvent::Entered { .. })
}

fn first_event(history: &History, target: ClientId, predicate: fn(&ClientEvent) -> bool) -> Option<Time> {
    let is_match =
        |kind: &EventKind| matches!(kind, EventKind::Client { client, event } if *client == target && predicate(event));
    history.events.iter().find(|event| is_match(&event.kind)).map(|event| event.at)
}
