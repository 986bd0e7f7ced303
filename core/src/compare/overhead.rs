//! Measures the overhead of a mechanism in fault-free runs.

use serde::{Deserialize, Serialize};

use super::Mechanism;
use super::cell::Stage;
use super::outcome::{BYSTANDER, STRUCK};
use super::workload;
use crate::check::{self, Ratio};
use crate::history::{ClientEvent, History, LockEvent, What};
use crate::sim::NotApplicable;
use crate::time::{Span, Time};
use crate::wire::ClientId;

/// The round-trip time in the comparison's workloads.
pub const ROUND_TRIP: Span = Span::from_millis(2);

/// The overhead of a mechanism, with a one-way latency of 1 ms and no faults.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cost {
    /// The requests and replies per uncontended acquisition, including its renewals and release.
    #[serde(rename = "messages_per_acquisition")]
    pub messages: Ratio,
    /// The time to acquire a free lock.
    #[serde(rename = "acquire_micros")]
    pub acquire: Span,
    /// The longest observed time from the start of a release to the next acquisition, or `None` if no client waits.
    #[serde(rename = "handover_micros")]
    pub hand_over: Option<Span>,
}

impl Cost {
    /// Measures a mechanism with and without contention.
    ///
    /// # Errors
    /// Fails if the lock cannot run the workload.
    pub fn of(mechanism: &Mechanism) -> Result<Cost, NotApplicable> {
        let (scene, alone, contended) = workload::for_cost(mechanism);
        let alone = Stage::new(scene, alone, mechanism.lock)?;
        let contended = contended.into_iter().map(|settings| Stage::new(scene, settings, mechanism.lock));
        let contended = contended.collect::<Result<Vec<Stage>, NotApplicable>>()?;
        let totals = check::check(&alone.calm).totals;
        let asked =
            first(&alone.calm, STRUCK, |event| matches!(event, ClientEvent::Lock { event: LockEvent::Acquiring, .. }));
        let entered = first(&alone.calm, STRUCK, is_entry);
        let hand_over = contended.iter().map(|stage| hand_over(&stage.calm)).max();
        Ok(Cost {
            messages: totals.messages_per_acquisition,
            acquire: entered.zip(asked).map_or(Span::ZERO, |(entered, asked)| entered.since(asked)),
            hand_over: hand_over.flatten(),
        })
    }

    /// Returns the number of round trips to acquire a free lock, in hundredths.
    pub fn round_trips(&self) -> u64 {
        self.acquire.0 * 100 / ROUND_TRIP.0
    }
}

fn hand_over(history: &History) -> Option<Span> {
    let left = first(history, STRUCK, |event| matches!(event, ClientEvent::Left { .. }))?;
    let followed = first(history, BYSTANDER, is_entry)?;
    (followed >= left).then(|| followed.since(left))
}

fn is_entry(event: &ClientEvent) -> bool {
    matches!(event, ClientEvent::Entered { .. })
}

fn first(history: &History, of: ClientId, wanted: fn(&ClientEvent) -> bool) -> Option<Time> {
    let is = |what: &What| matches!(what, What::Client { client, event } if *client == of && wanted(event));
    history.events.iter().find(|event| is(&event.what)).map(|event| event.at)
}
//@ Cost Overhead, Cost.of measure, first.of target, hand_over handover, alone uncontended, asked started, followed entered, first first_event, wanted predicate, is is_match
//@ stage baseline, scene workload, settings overrides, what kind
