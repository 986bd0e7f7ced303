//! Scenario faults that had no effect. A run is no evidence that the lock tolerates such a fault.

use serde::{Deserialize, Serialize};

use crate::history::{History, What};
use crate::i18n::Text;

/// A fault that was never triggered, or that had no target when it was.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unstruck {
    /// The fault's 1-based position in the scenario file.
    pub fault: u32,
    /// The reason that it had no effect.
    pub why: Text,
}

impl Unstruck {
    /// Returns the ineffective faults of `history`, in scenario order.
    pub fn of(history: &History) -> Vec<Unstruck> {
        let each = history.events.iter().filter_map(|event| match &event.what {
            What::Unstruck { fault, at, came } => {
                Some(Unstruck { fault: *fault, why: Unstruck::describe(*fault, at, *came) })
            }
            _ => None,
        });
        let mut found: Vec<Unstruck> = each.collect();
        found.sort_by_key(|unstruck| unstruck.fault);
        found
    }
}
//@ Unstruck IneffectiveFault, why reason, of find_all, each faults, unstruck fault
