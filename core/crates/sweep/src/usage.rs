//! What a run cost, in time and in requests.

use locklab_history::time::{Span, Time};
use locklab_history::{ClientEvent, EventKind, History, Outcome, Phase};
use serde::{Deserialize, Serialize};

/// The cost of one run, summed over its clients.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Usage {
    /// The time from the start of the first operation to the end of the last.
    #[serde(rename = "total_time_micros")]
    pub total_time: Span,
    /// The operations that were completed.
    pub completed: u64,
    /// The requests that clients sent to lock servers, stores and third parties. A script counts as one.
    pub commands: u64,
    /// The updates that a guard rejected.
    pub rejected_writes: u64,
}

impl Usage {
    /// Adds up a history.
    pub fn of(history: &History) -> Usage {
        let mut usage = Usage::default();
        let mut first_start = None;
        for event in &history.events {
            match &event.kind {
                EventKind::Client { event: ClientEvent::Started { .. }, .. } => _ = first_start.get_or_insert(event.at),
                EventKind::Client { event: ClientEvent::Finished { done }, .. } => {
                    usage.total_time = event.at.since(first_start.unwrap_or(Time::START));
                    usage.completed += u64::from(*done);
                }
                // A request for data on a lock's server is recorded in both ways, and counts once.
                EventKind::Sent { phase, .. } => usage.commands += u64::from(*phase != Phase::Resource),
                EventKind::Client { event: ClientEvent::ResourceRequest { .. }, .. } => usage.commands += 1,
                EventKind::Effect(effect) if effect.access.is_update() => {
                    usage.rejected_writes += u64::from(matches!(effect.outcome, Outcome::Rejected { .. }));
                }
                _ => {}
            }
        }
        usage
    }

    /// Returns the completed operations per second. It is infinite if the run took no time.
    pub fn throughput(&self) -> f64 {
        (self.completed * Span::from_secs(1).0) as f64 / self.total_time.0 as f64
    }

    /// Returns `count` per completed operation, in tenths. It is 0 if none was completed.
    pub fn tenths_per_operation(&self, count: u64) -> u64 {
        rounded_quotient(count * 10, self.completed)
    }
}

/// Divides, and rounds to the nearest whole number. The result is 0 if the divisor is.
pub fn rounded_quotient(dividend: u64, divisor: u64) -> u64 {
    (dividend + divisor / 2).checked_div(divisor).unwrap_or(0)
}
