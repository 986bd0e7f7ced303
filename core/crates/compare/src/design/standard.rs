//! What a system must do to pass a design review.
//!
//! A *finding* is a [`ConditionResult`]: the result of one system under one condition, such as a failover.

use locklab_scenario::{DuplicateCost, ResourceStore};
use serde::{Deserialize, Serialize};

use super::{ChangeSize, Condition, ConditionResult, DesignChange, System};
use crate::{CellVerdict, FailureMode, Untested};

/// The failure modes in which Redis may lose data. A crash can lead to a failover.
const REDIS_FAILURES: [FailureMode; 5] = [
    FailureMode::Failover,
    FailureMode::CrashServer,
    FailureMode::CrashMajority,
    FailureMode::CrashDataLoss,
    FailureMode::Evict,
];

/// The requirement by which a system is judged. Each allows an outage during a fault, but no lock that stays stuck.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Standard {
    /// The data is intact under every condition.
    AlwaysIntact,
    /// Nothing corrupts the data, but a fault can leave an operation half done.
    NeverCorrupted,
    /// Like `NeverCorrupted`, except in the failure modes in which the Redis that stores the data may lose it.
    UncorruptedUnlessRedisFails,
    /// The data is intact without faults, and under the scenario's own faults whenever they happen.
    IntactAsExpected,
    /// The data is intact without faults and in the scenario exactly as written.
    IntactAsWritten,
    /// No work is done twice unless there is a fault.
    WorksWithoutFaults,
}

impl Standard {
    /// Returns the standards for a system, strictest first. Each applies only if no system meets an earlier one.
    pub fn for_system(system: &System) -> &'static [Standard] {
        use Standard::{AlwaysIntact, IntactAsExpected, IntactAsWritten, NeverCorrupted, UncorruptedUnlessRedisFails};
        match system.duplicate_cost() {
            DuplicateCost::CorruptsData if system.scenario.stores_in(ResourceStore::Redis) => {
                &[AlwaysIntact, NeverCorrupted, UncorruptedUnlessRedisFails, IntactAsExpected, IntactAsWritten]
            }
            DuplicateCost::CorruptsData => &[AlwaysIntact, NeverCorrupted, IntactAsExpected, IntactAsWritten],
            DuplicateCost::WastesWork => &[Standard::WorksWithoutFaults],
        }
    }

    /// Returns whether a finding shows that its system fails.
    pub fn is_broken_by(self, finding: &ConditionResult) -> bool {
        let has_damage = match self {
            Standard::AlwaysIntact | Standard::IntactAsExpected | Standard::IntactAsWritten => {
                finding.result.has_wrong_data()
            }
            Standard::NeverCorrupted | Standard::UncorruptedUnlessRedisFails => {
                finding.result.corrupted > 0
                    || (finding.result.half_done > 0 && finding.condition == Condition::NoFault)
            }
            // A rejected write counts too, because the work that led up to it was done twice.
            Standard::WorksWithoutFaults => finding.result.has_wrong_data() || finding.result.rejected > 0,
        };
        finding.result.stuck > 0 || (has_damage && self.covers(finding.condition))
    }

    /// Returns whether a finding of `system` leaves open whether it passes.
    pub fn is_left_open_by(self, finding: &ConditionResult, system: &System) -> bool {
        let is_open = match &finding.result.verdict {
            // With another lock, the event that triggers the scenario's fault may never occur. That lock must not pass
            // `IntactAsWritten` untested. The stricter standards also inject the fault at every other moment.
            CellVerdict::NotTested { .. } if finding.condition == Condition::AsWritten => {
                self == Standard::IntactAsWritten && system.change_size() >= ChangeSize::Lock
            }
            // A fault that never took effect while clients competed did no harm. Any other reason means a missing test.
            CellVerdict::NotTested { reason } => *reason != Untested::NotReached,
            _ => finding.result.is_open(),
        };
        is_open && self.covers(finding.condition)
    }

    /// Returns whether `system` may be recommended under this standard. A longer or renewed lease cannot help with
    /// one that covers pauses, because no lease outlasts every pause.
    pub(super) fn can_use(self, system: &System) -> bool {
        let changes_lease = |change: &DesignChange| matches!(change, DesignChange::Ttl(_) | DesignChange::Renewal(_));
        !self.covers(Condition::Mode(FailureMode::Pause)) || !system.changes.iter().any(changes_lease)
    }

    /// Returns whether damage under `condition` counts against this standard.
    fn covers(self, condition: Condition) -> bool {
        match self {
            Standard::AlwaysIntact | Standard::NeverCorrupted => true,
            Standard::UncorruptedUnlessRedisFails => !REDIS_FAILURES.map(Condition::Mode).contains(&condition),
            Standard::IntactAsExpected => condition.is_expected(),
            Standard::IntactAsWritten => matches!(condition, Condition::NoFault | Condition::AsWritten),
            Standard::WorksWithoutFaults => condition == Condition::NoFault,
        }
    }
}
