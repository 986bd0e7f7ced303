//! Decides whether a failure mode can affect a mechanism at all.
//!
//! The answer can differ between the standard workload and a custom one, which brings its own servers.

use locklab_history::EventKind;
use locklab_locks::ServerRequirement;
use locklab_scenario::Topology;

use super::baseline::Baseline;
use super::setup::Load;
use super::{FailureMode, Inapplicable};

impl Baseline<'_> {
    /// Fails if the mechanism lacks the part that the failure mode breaks.
    pub(super) fn check_applicable(&self) -> Result<(), Inapplicable> {
        let (failure_mode, lock) = (self.setup.cell.failure_mode.base(), &self.plan.lock);
        let uses_servers = self.history.events.iter().any(|event| matches!(event.kind, EventKind::Sent { .. }));
        if involves_server(failure_mode) && !uses_servers {
            return Err(Inapplicable::NoServer);
        }
        let is_quorum = matches!(self.plan.topology, Topology::Independent { nodes: 2.. });
        let is_redis = self.plan.topology.is_redis();
        let is_single_server = (is_redis && !is_quorum) || lock.requires == ServerRequirement::Database;
        let is_custom = matches!(self.setup.load, Load::Custom(_));
        match failure_mode {
            FailureMode::Reentry | FailureMode::PauseAfterCheck | FailureMode::DelayRelease
                if !lock.guarantees.exclusion =>
            {
                Err(Inapplicable::NoLock)
            }
            FailureMode::Failover if is_redis && !self.plan.is_replicated => Err(Inapplicable::NoReplicas),
            FailureMode::Failover if self.setup.uses_consensus() => Ok(()),
            FailureMode::Failover | FailureMode::CrashDataLoss if !is_redis => Err(Inapplicable::Durable),
            FailureMode::CrashDataLoss if self.plan.data_kept => Err(Inapplicable::Durable),
            FailureMode::Evict | FailureMode::CommandDelete if !is_redis => Err(Inapplicable::NoRedisKeys),
            // Only a custom workload counts replicas as servers to lose. The standard table treats them as one server.
            FailureMode::CrashMajority if self.plan.is_replicated && is_custom => Ok(()),
            FailureMode::CrashMajority if is_single_server => Err(Inapplicable::SingleServer),
            // The standard table shows this row for every lock. Elsewhere, it would only repeat `clock-server`.
            FailureMode::ClockMajority if !is_quorum && is_custom => Err(Inapplicable::SameAsOneClock),
            _ => Ok(()),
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
