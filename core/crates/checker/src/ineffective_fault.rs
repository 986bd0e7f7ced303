//! Scenario faults that had no effect. A run is no evidence that the lock tolerates such a fault.

use locklab_history::{EventKind, History};
use locklab_i18n::Text;
use serde::{Deserialize, Serialize};

/// A fault that was never triggered, that had no target when it was, or that was lost in a change of lock.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct IneffectiveFault {
    /// The fault's 1-based position in the scenario file.
    pub fault: u32,
    /// The reason that it had no effect.
    pub reason: Text,
}

impl IneffectiveFault {
    /// Returns the ineffective faults of `history`, in scenario order.
    pub fn find_all(history: &History) -> Vec<IneffectiveFault> {
        IneffectiveFault::find_renumbered(history, &|fault| fault)
    }

    /// Like [`IneffectiveFault::find_all`], for a run whose faults have other numbers in the user's file.
    pub fn find_renumbered(history: &History, number_in_file: &dyn Fn(u32) -> u32) -> Vec<IneffectiveFault> {
        let faults = history.events.iter().filter_map(|event| match &event.kind {
            EventKind::IneffectiveFault { fault, at, triggered } => {
                let fault = number_in_file(*fault);
                Some(IneffectiveFault { fault, reason: IneffectiveFault::describe(fault, at, *triggered) })
            }
            _ => None,
        });
        let mut found: Vec<IneffectiveFault> = faults.collect();
        found.sort_by_key(|ineffective| ineffective.fault);
        found
    }
}
