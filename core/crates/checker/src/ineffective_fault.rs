//! Scenario faults that had no effect. A run is no evidence that the lock tolerates such a fault.

use locklab_history::{EventKind, Header, History};
use locklab_i18n::{Text, tr};
use serde::{Deserialize, Serialize};

/// A fault that was never triggered, that had no target when it was, or that was lost in a change of lock.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct IneffectiveFault {
    /// The fault's 1-based position in the scenario file.
    pub fault: u32,
    /// A clause that names it and says why it had no effect, such as "A's pause came after A had finished".
    pub reason: Text,
}

impl IneffectiveFault {
    /// Returns the ineffective faults of `history`, in scenario order.
    pub fn find_all(history: &History) -> Vec<IneffectiveFault> {
        let mut reasons = history.header.adapted_faults.as_ref().map(|faults| faults.lost.clone()).unwrap_or_default();
        for ineffective in history.events.iter().filter_map(|it| IneffectiveFault::of(&it.kind, &history.header)) {
            reasons.entry(ineffective.fault).or_insert(ineffective.reason);
        }
        reasons.into_iter().map(|(fault, reason)| IneffectiveFault { fault, reason }).collect()
    }

    /// Returns the ineffective fault that `event` records, if it records one.
    pub fn of(event: &EventKind, header: &Header) -> Option<IneffectiveFault> {
        let EventKind::IneffectiveFault { fault: number, name, at, triggered, stopped_target, finished_target } = event
        else {
            return None;
        };
        let (fault, trigger) = (name.as_deref().cloned().unwrap_or_else(|| tr!("a fault")), &**at);
        let reason = if let Some(machine) = *stopped_target {
            tr!("{fault} came while {name} was not running", fault, name = header.machine_name(machine))
        } else if let Some(client) = *finished_target {
            tr!("{fault} came after {name} had finished", fault, name = header.client_name(client))
        } else if *triggered {
            tr!("{fault} at \"{trigger}\" had no effect", fault, trigger)
        } else {
            tr!("{fault} never came, because the run did not reach \"{trigger}\"", fault, trigger)
        };
        Some(IneffectiveFault { fault: header.fault_number(*number), reason })
    }
}
