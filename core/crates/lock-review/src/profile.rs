//! What the fault-free runs have shown about a lock, with helpers to build its trials. Client A is the holder.

use locklab_history::time::Span;
use locklab_history::wire::NodeId;
use locklab_i18n::Text;
use locklab_scenario::{FaultKind, FaultTime, Milestone, Trigger};
use locklab_simulator::planner::Fraction;

use super::client::HOLDER;
use super::program::OptionalCalls;
use super::settings::ReviewSettings;
use super::timing::{DOWNTIME, HOLDER_FAULT_START, SHORT_WORK};
use super::trial::Trial;

/// The replica that a failover of a standalone server promotes.
const REPLICA: NodeId = NodeId(1);

/// The properties of the lock that determine which faults are tried.
#[derive(Clone, Copy, Debug)]
pub(super) struct LockProfile {
    pub settings: ReviewSettings,
    pub is_redis: bool,
    pub is_simulated: bool,
    /// Whether the lock's client has timeouts that do not scale with the TTL.
    pub has_fixed_timeouts: bool,
    /// Whether the lock renews its lease in the background.
    pub renews: bool,
    /// The master that stores the lease, or the first node of a quorum.
    pub server: NodeId,
    /// The calls besides acquire and release that a real program supports.
    pub calls: OptionalCalls,
}

impl LockProfile {
    /// Returns whether one Redis master stores the lease, and not a quorum or another kind of server.
    pub fn is_single_redis(&self) -> bool {
        self.is_redis && self.settings.nodes == 1
    }

    /// Creates a trial with one fault. Its id is `place/type-qualifier`, such as `acquire-1/drop-reply`, or
    /// `place/type` if the qualifier is empty.
    pub fn trial(&self, place: &str, fault: FaultKind, qualifier: &str, at: &FaultTime, title: Text) -> Trial {
        let mut trial = Trial::new(place, &fault.fault_type().qualified(qualifier), title, self.settings);
        // Anchors make the other clients start after an event of A. A fault at a fixed time can keep A from sending
        // anything, so remove the anchors, or those clients might never start.
        if at.trigger == Trigger::Start {
            trial.anchors.clear();
        }
        trial.with_faults([fault], at)
    }

    /// Creates a trial with one fault soon after A has acquired the lock.
    pub fn trial_while_holding(&self, fault: FaultKind, qualifier: &str, title: Text) -> Trial {
        self.trial("holding", fault, qualifier, &self.while_holding(), title)
    }

    /// Returns `long_work` if the lock renews its lease, and otherwise work that fits in the lease.
    pub fn work_if_renewed(&self, long_work: Fraction) -> Fraction {
        if self.renews { long_work } else { SHORT_WORK }
    }

    /// Returns the time of a fault soon after A has acquired the lock.
    pub fn while_holding(&self) -> FaultTime {
        FaultTime::milestone(HOLDER, Milestone::Acquired).plus(self.of_ttl(HOLDER_FAULT_START))
    }

    pub fn failover(&self) -> FaultKind {
        FaultKind::Failover { to: REPLICA, after: self.of_ttl(DOWNTIME) }
    }

    pub fn of_ttl(&self, fraction: Fraction) -> Span {
        fraction.of(self.settings.ttl)
    }
}
