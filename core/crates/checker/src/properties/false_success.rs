//! `no-false-success`: an acquire or renewal reports success only if the client has a lease.

use std::hash::{Hash, Hasher};

use locklab_history::{ClientEvent, Event, EventKind, LockEvent};

use crate::evidence::ViolationLog;
use crate::monitor::{MonitorStatus, PropertyMonitor, status};
use crate::state::RunState;
use crate::{Property, Violation};

/// Violated if an acquire, re-entry or renewal reports success while the client has no valid lease.
///
/// A lease that expires at that instant is not valid. A result that was true when sent but delayed, for example by a
/// pause, still counts because the caller acts on it now.
///
/// Exercised once a lock that guarantees exclusion reports a success.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct FalseSuccessMonitor {
    exercised: bool,
    count: u32,
    evidence: ViolationLog,
}

impl FalseSuccessMonitor {
    /// Returns the number of false successes.
    pub fn count(&self) -> u32 {
        self.count
    }
}

impl PropertyMonitor for FalseSuccessMonitor {
    fn step(&mut self, before: &RunState, event: &Event) {
        let EventKind::Client { client, event: ClientEvent::Lock { lock, event: lock_event } } = &event.kind else {
            return;
        };
        if !matches!(lock_event, LockEvent::Acquired { .. } | LockEvent::Reentered { .. } | LockEvent::Renewed { .. }) {
            return;
        }
        self.exercised = true;
        if before.valid_lease(*client, *lock).is_none() {
            self.count += 1;
            let violation = Violation::at(Property::NoFalseSuccess, event.at, before.event_count, vec![*client]);
            self.evidence.add(violation.with_lock(*lock).with_grant(before.latest_grant(*client, *lock)));
        }
    }

    fn status(&self) -> MonitorStatus {
        status(self.count > 0, self.exercised)
    }

    fn violations(&self) -> Vec<Violation> {
        self.evidence.sorted()
    }

    fn hash_state<H: Hasher>(&self, _: &RunState, hasher: &mut H) {
        (self.count > 0, self.exercised).hash(hasher);
    }
}
