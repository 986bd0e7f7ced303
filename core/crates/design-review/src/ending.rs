//! Makes the faults that a review adds end before a queue's last delivery.
//!
//! No queue outlasts every fault, and a run is never excused for that. So a design with a queue passes only for faults
//! up to a stated length, and a longer one counts only if it does worse than leave work undone.
//!
//! A crash has no length. If the lease of the dead holder outlasts the deliveries, the design itself is to blame.

use std::collections::BTreeMap;

use locklab_application::{Redelivery, RedeliveryTiming};
use locklab_edits::Design;
use locklab_history::time::Span;
use locklab_history::{ClientEvent, EventKind, History, MessageFault};
use locklab_scenario::{Fault, FaultKind};
use locklab_sweep::{FAULTY_CLIENT, RunOutcome};

use crate::crowd::Crowd;

/// The time from the end of a fault to the delivery that must find it over.
const MARGIN: Span = Span::from_millis(1);

/// The time for which the deliveries of a design's queues go on after a failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DeliveryWindow(pub Span);

impl DeliveryWindow {
    /// Measures the window of a design whose requests hold the lock for `hold`. There is none without a redelivery.
    ///
    /// Three deliveries that are 10 s apart give 20 s. If a message can use up one of them just by finding the lock
    /// taken, they give 10 s.
    pub(super) fn of(design: &Design, hold: Span) -> Option<DeliveryWindow> {
        let queues = Vec::from_iter(design.writers().filter_map(|client| client.redelivery));
        if queues.is_empty() {
            return None;
        }
        let window_after = |used: u32| {
            let windows = queues.iter().map(|&Redelivery { timing, after, deliveries }| {
                let window = Span(after.0.saturating_mul(deliveries.saturating_sub(used).into()));
                // A visibility timeout counts from the start of a delivery, which may fail at its very end.
                if timing == RedeliveryTiming::VisibilityTimeout { window - hold } else { window }
            });
            windows.min().filter(|window| *window > MARGIN)
        };
        let rush = design.simulate(&Crowd::Rush(FAULTY_CLIENT).scenario(design));
        // A design that needs all deliveries without a fault gets no excuse for that.
        let window = window_after(rush.map_or(1, |run| most_deliveries(&run))).or(window_after(1))?;
        Some(DeliveryWindow(window.rounded_down()))
    }

    /// Returns the length of the longest fault that ends within the window.
    pub fn longest_fault(self) -> Span {
        self.0 - MARGIN
    }

    /// Returns `faults` at the longest length within the window, unless they have no length.
    pub(super) fn filled_by(self, faults: &[Fault]) -> Option<Vec<Fault>> {
        let mut faults = faults.to_vec();
        let lengths = faults.iter_mut().filter_map(|fault| length_of(&mut fault.kind));
        (lengths.map(|length| *length = self.longest_fault()).count() > 0).then_some(faults)
    }

    /// Shortens the `faults` that outlast the window if their `run` has only left work undone. Returns whether it did.
    pub(super) fn shorten(self, faults: &mut [Fault], run: &RunOutcome) -> bool {
        let is_undone = !run.harms.is_empty() && run.harms.iter().all(|harm| harm.is_unfinished_work());
        let lengths = faults.iter_mut().filter_map(|fault| length_of(&mut fault.kind));
        let too_long = lengths.filter(|length| is_undone && **length > self.longest_fault());
        too_long.map(|length| *length = self.longest_fault()).count() > 0
    }
}

/// Returns how long a fault holds a client up.
fn length_of(fault: &mut FaultKind) -> Option<&mut Span> {
    use FaultKind::{Down, Message, Partition, Pause, SilentPartition};
    let holds_up = matches!(
        fault,
        Pause { .. }
            | Down { .. }
            | Partition { .. }
            | SilentPartition { .. }
            | Message { fault: MessageFault::Delayed(_), .. }
    );
    fault.duration_mut().filter(|_| holds_up)
}

/// Counts the deliveries of the operation that has had the most.
fn most_deliveries(history: &History) -> u32 {
    let mut deliveries = BTreeMap::new();
    for event in &history.events {
        if let EventKind::Client { client, event: ClientEvent::Started { operation, .. } } = event.kind {
            *deliveries.entry((history.header.first_worker(client), operation)).or_insert(0) += 1;
        }
    }
    deliveries.into_values().max().unwrap_or(1)
}
