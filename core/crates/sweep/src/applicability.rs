//! Decides whether a failure mode can affect a mechanism at all.

use locklab_history::{EventKind, Machine};
use locklab_scenario::Topology;

use super::fault_free_run::FaultFreeRun;
use super::setup::Rejection;
use super::{FailureMode, Inapplicable, Unmodelled};

impl FaultFreeRun<'_> {
    /// Fails if the mechanism, or its model, lacks the part that the failure mode breaks.
    pub(super) fn check_applicable(&self) -> Result<(), Rejection> {
        self.inapplicable().map_or(Ok(()), |reason| Err(Rejection::Inapplicable(reason)))?;
        self.unmodelled().map_or(Ok(()), |reason| Err(Rejection::Unmodelled(reason)))
    }

    fn inapplicable(&self) -> Option<Inapplicable> {
        let (failure_mode, lock) = (self.setup.failure_mode, &self.plan.lock);
        let uses_servers = self.history.events.iter().any(|event| matches!(event.kind, EventKind::Sent { .. }));
        if involves_server(failure_mode) && !uses_servers {
            return Some(Inapplicable::NoServer);
        }
        let is_quorum = matches!(self.plan.topology, Topology::Independent { nodes: 2.. });
        let is_redis = self.plan.topology.is_redis();
        let is_single_server = (is_redis && !is_quorum) || self.setup.uses_database();
        match failure_mode {
            FailureMode::Reentry | FailureMode::PauseAfterCheck | FailureMode::DelayRelease
                if !lock.guarantees.exclusion =>
            {
                Some(Inapplicable::NoLock)
            }
            FailureMode::CommandDelete if lock.is_no_op() => Some(Inapplicable::NoLock),
            FailureMode::Failover if is_redis && !self.plan.is_replicated => Some(Inapplicable::NoReplicas),
            FailureMode::CrashDataLoss if is_redis && self.plan.data_kept => Some(Inapplicable::Durable),
            FailureMode::Evict if !is_redis => Some(Inapplicable::NoRedisKeys),
            FailureMode::StoreOutage if self.users_of(Machine::Resource).is_empty() => {
                Some(Inapplicable::NoSeparateStore)
            }
            FailureMode::ThirdPartyOutage if self.users_of(Machine::ThirdParty).is_empty() => {
                Some(Inapplicable::NoCall)
            }
            FailureMode::CrashMajority if self.plan.is_replicated => None,
            FailureMode::CrashMajority if is_single_server => Some(Inapplicable::SingleServer),
            // A comparison shows this column for every lock. In a review, it would only repeat `clock-server`.
            FailureMode::ClockMajority if !is_quorum && !self.setup.purpose.is_comparison() => {
                Some(Inapplicable::SameAsOneClock)
            }
            _ => None,
        }
    }

    fn unmodelled(&self) -> Option<Unmodelled> {
        match self.setup.failure_mode {
            _ if self.plan.topology.is_redis() => None,
            // A comparison injects what it can of this, which may be enough to fail.
            FailureMode::Failover if !self.setup.uses_consensus() && !self.setup.purpose.is_comparison() => {
                Some(Unmodelled::DatabaseReplica)
            }
            FailureMode::CrashDataLoss => Some(Unmodelled::DataLoss),
            FailureMode::CommandDelete => Some(Unmodelled::Operator),
            _ => None,
        }
    }
}

/// Returns whether the failure mode affects a server or a connection to one.
fn involves_server(failure_mode: FailureMode) -> bool {
    matches!(
        failure_mode,
        FailureMode::Partition
            | FailureMode::PartitionSilent
            | FailureMode::Reset
            | FailureMode::Failover
            | FailureMode::CrashDataLoss
            | FailureMode::CrashServer
            | FailureMode::CrashMajority
            | FailureMode::ClockServer
            | FailureMode::ClockMajority
            | FailureMode::Evict
            | FailureMode::CommandDelete
    )
}
