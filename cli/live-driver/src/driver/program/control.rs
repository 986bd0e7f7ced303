//! The control experiment: a program that fails without any fault runs once more, without the proxy.
//!
//! If the program then works, the proxy caused the failure, which must not be reported as a flaw of the lock.

use std::collections::BTreeMap;

use locklab_core::history::{ClientEvent, EventKind, History, LockEvent, LockFailure};
use locklab_core::scenario::Scenario;
use locklab_core::time::Span;

use super::calibration::lock_events;
use crate::driver::LiveRun;
use crate::error::{LiveError, LiveErrorKind};

/// Returns whether a call failed or never returned, although the scenario has no fault, clock skew or random latency.
pub fn failed_without_fault(scenario: &Scenario, result: &Result<LiveRun, LiveError>) -> bool {
    let network = &scenario.network;
    let is_undisturbed = scenario.faults.is_empty()
        && scenario.servers.clocks.is_empty()
        && network.links.is_empty()
        && network.default.latency_max == Span::ZERO;
    is_undisturbed
        && match result {
            Ok(run) => has_failure(&run.history),
            Err(error) => matches!(error.kind, LiveErrorKind::WarmUpFailed | LiveErrorKind::CallFailed),
        }
}

/// Returns whether a call failed other than by finding the lock taken, or never returned.
pub fn has_failure(history: &History) -> bool {
    let is_failure = |event: &LockEvent| match event {
        LockEvent::AcquireFailed { reason } => *reason != LockFailure::Held,
        other => matches!(other, LockEvent::Lost | LockEvent::RenewFailed { .. } | LockEvent::ReleaseFailed { .. }),
    };
    let mut last_events = BTreeMap::new();
    for event in &history.events {
        if let EventKind::Client { client, event: ClientEvent::Lock { event, .. } } = &event.kind {
            last_events.insert(client, event);
        }
    }
    let is_pending = |event: &LockEvent| matches!(event, LockEvent::Acquiring | LockEvent::Releasing);
    lock_events(history).any(is_failure) || last_events.into_values().any(is_pending)
}
