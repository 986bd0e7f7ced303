//! Automatic failover by Sentinel and Cluster.
//!
//! The model has no gossip or voting. Each [`FailoverStep`] has a condition and a delay, and happens once its condition
//! has held for that long. A step is *due* while its condition holds, and the `due_*` methods return such steps with
//! their delays. In a live run, real servers take these steps, and the world polls them instead.
//!
//! The *voters* are the Sentinels, which are modelled as one node, or the masters of a cluster. A *good* replica, in
//! Redis's term, is one that counts towards `min-replicas-to-write`.
//!
//! Sources: "High availability with Redis Sentinel"; "Fault tolerance" in the Redis cluster specification.

use std::cmp::Reverse;

use locklab_history::time::Span;
use locklab_history::wire::NodeId;
use locklab_history::{EventKind, FaultEvent, Machine};

use super::Backend;
use super::queue::Rank;
use super::sink::Sink;
use super::state::{Pending, Recovery};
use super::world::World;

/// The typical time from the earliest possible detection to the promotion, for both Sentinel and Cluster.
const ELECTION: Span = Span::from_secs(1);
/// Sentinel demotes a former master once it has been reachable for four hello periods.
const SENTINEL_DEMOTION: Span = Span::from_secs(8);
/// The time for which a restarted cluster master rejects commands.
const CLUSTER_START: Span = Span::from_secs(2);
/// The longest time for which a cluster master rejects commands after it has rejoined the majority.
const MAX_CLUSTER_REJOIN: Span = Span::from_secs(5);
/// How often real servers are polled. Not a round number, so that polls rarely coincide with other events.
const POLL_INTERVAL: Span = Span::from_millis(97);

/// A reaction of Sentinel or Cluster to a fault or a recovery.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[expect(missing_docs, reason = "the variants document their fields")]
pub enum FailoverStep {
    /// A quorum agrees that `master` has failed, or that it is back.
    SetFailed { master: NodeId, has_failed: bool },
    /// A replica becomes the master of its shard.
    Promote(NodeId),
    /// A replica or a former master is told to replicate `master`.
    Follow { node: NodeId, master: NodeId },
    /// A cluster node stops serving because it cannot reach a majority of the masters, or resumes.
    SetIsolated { node: NodeId, is_isolated: bool },
    /// A master starts or stops counting a replica towards `min-replicas-to-write`.
    SetGood { master: NodeId, replica: NodeId, is_good: bool },
}

impl<B: Backend, S: Sink> World<B, S> {
    /// Schedules the steps whose conditions have begun to hold, and cancels those whose conditions no longer do.
    pub(super) fn update_failover_timers(&mut self) {
        if !self.plan.replication.is_automatic() {
            return;
        }
        if B::DECIDES_FAILOVER {
            return self.schedule_once(Recovery::PollFailover, POLL_INTERVAL);
        }
        let due = self.due_steps();
        self.queue.retain(|item| match item {
            Pending::Recovery(Recovery::Failover(step)) => due.iter().any(|(due, _)| due == step),
            _ => true,
        });
        for (step, delay) in due {
            self.schedule_once(Recovery::Failover(step), delay);
        }
        // With `cluster-require-full-coverage yes`, the default, one failed shard stops all of them.
        let any_failed = self.shards.iter().any(|shard| shard.has_failed);
        for (node, state) in self.node_ids().zip(&self.nodes) {
            self.backend.set_cluster_down(node, any_failed || state.is_isolated);
        }
    }

    /// Adopts the decisions of real servers. Polling continues while anything else may still happen.
    pub(super) fn poll_failover(&mut self) -> Result<(), B::Error> {
        let Some(steps) = self.backend.poll_failover()? else { return Ok(()) };
        for step in steps {
            self.take_failover_step(step)?;
        }
        if self.queue.next_time().is_some() || self.due_role_changes().next().is_some() {
            self.schedule_once(Recovery::PollFailover, POLL_INTERVAL);
        }
        Ok(())
    }

    /// Takes a step, unless it would change nothing.
    pub(super) fn take_failover_step(&mut self, step: FailoverStep) -> Result<(), B::Error> {
        match step {
            FailoverStep::SetFailed { master, has_failed } => {
                let shard = &mut self.shards[self.plan.shard_of(master)];
                if shard.master != master || shard.has_failed == has_failed {
                    return Ok(());
                }
                shard.has_failed = has_failed;
                if has_failed {
                    self.emit(EventKind::Fault(FaultEvent::FailureDetected { node: master }));
                }
            }
            FailoverStep::Promote(node) => return self.promote(node).map(drop),
            FailoverStep::Follow { node, master } if self.master_of(node) == Some(master) => return Ok(()),
            FailoverStep::Follow { node, master } => self.follow(node, master)?,
            FailoverStep::SetIsolated { node, is_isolated } => self.node(node).is_isolated = is_isolated,
            FailoverStep::SetGood { master, replica, is_good } => {
                let other_bits = self.node(master).good_replicas & !(1 << replica.0);
                self.node(master).good_replicas = other_bits | (u16::from(is_good) << replica.0);
                self.backend.set_good_replica(master, replica, is_good);
            }
        }
        self.on_topology_change()
    }

    /// A restarted cluster master waits before it serves, so that it can learn whether it has been replaced.
    pub(super) fn delay_restarted_cluster_master(&mut self, node: NodeId) {
        if self.plan.replication.is_cluster() && self.master_of(node).is_none() && !B::DECIDES_FAILOVER {
            self.node(node).is_isolated = true;
            let resume = FailoverStep::SetIsolated { node, is_isolated: false };
            self.schedule_once(Recovery::Failover(resume), CLUSTER_START);
        }
    }

    /// Returns whether clients and servers can learn from `node` that `master` has been promoted.
    pub(super) fn announces(&self, node: NodeId, master: NodeId) -> bool {
        self.plan.sentinels().map_or_else(|| self.are_connected(node, master), |sentinels| node == sentinels)
    }

    pub(super) fn schedule_once(&mut self, recovery: Recovery, delay: Span) {
        if !self.queue.iter().any(|(_, _, item)| matches!(item, Pending::Recovery(queued) if *queued == recovery)) {
            self.queue.push(self.now + delay, Rank::FAULT, Pending::Recovery(recovery));
        }
    }

    /// Returns every step whose condition holds, with its delay.
    fn due_steps(&self) -> Vec<(FailoverStep, Span)> {
        let isolations = self.node_ids().filter_map(|node| self.due_isolation(node));
        let pairs = self.node_ids().flat_map(|master| self.node_ids().map(move |replica| (master, replica)));
        let good_replicas = pairs.filter_map(|(master, replica)| self.due_good_replica(master, replica));
        self.due_role_changes().chain(isolations).chain(good_replicas).collect()
    }

    fn due_role_changes(&self) -> impl Iterator<Item = (FailoverStep, Span)> + '_ {
        let failovers = self.shards.iter().filter_map(|shard| self.due_failover(shard.master, shard.has_failed));
        failovers.chain(self.node_ids().filter_map(|node| self.due_reconfiguration(node)))
    }

    /// Returns the step that promotes a replica if `master` is marked as failed and a quorum can reach the replica.
    /// Otherwise returns the step that marks `master` as failed or as back, if a quorum agrees.
    fn due_failover(&self, master: NodeId, has_failed: bool) -> Option<(FailoverStep, Span)> {
        let replication = self.plan.replication;
        // The replica with the most data wins.
        let replicas = self.node_ids().filter(|node| self.master_of(*node) == Some(master));
        let candidates = replicas.filter(|replica| self.quorum_agrees(|voter| self.are_connected(voter, *replica)));
        let best = candidates.min_by_key(|replica| Reverse(self.nodes[usize::from(replica.0)].applied_offset));
        if has_failed && let Some(replica) = best {
            return Some((FailoverStep::Promote(replica), ELECTION));
        }
        // A voter wants a change if it can reach a master that is marked as failed, or cannot reach one that is not.
        let wants_change = |voter| self.are_connected(voter, master) == has_failed;
        if !self.quorum_agrees(wants_change) {
            return None;
        }
        // Sentinel trusts a master again as soon as it answers.
        let delay = if has_failed && !replication.is_cluster() { Span::ZERO } else { replication.down_after };
        Some((FailoverStep::SetFailed { master, has_failed: !has_failed }, delay))
    }

    /// Returns the step that makes a former master, or its replica, follow the current master, if a node can tell it.
    fn due_reconfiguration(&self, node: NodeId) -> Option<(FailoverStep, Span)> {
        let master = self.shard(node).master;
        let is_outdated = self.master_of(node).unwrap_or(node) != master && Some(node) != self.plan.sentinels();
        let can_tell = |source: NodeId| {
            self.announces(source, master) && self.are_connected(source, master) && self.are_connected(source, node)
        };
        let is_sentinel_demotion = self.master_of(node).is_none() && !self.plan.replication.is_cluster();
        let delay = if is_sentinel_demotion { SENTINEL_DEMOTION } else { Span::ZERO };
        (is_outdated && self.node_ids().any(can_tell)).then_some((FailoverStep::Follow { node, master }, delay))
    }

    /// Returns the step by which a cluster node stops serving after it has lost the majority, or resumes.
    fn due_isolation(&self, node: NodeId) -> Option<(FailoverStep, Span)> {
        let (replication, state) = (self.plan.replication, &self.nodes[usize::from(node.0)]);
        let is_isolated = !self.quorum_agrees(|voter| self.are_connected(voter, node));
        let is_master = state.master.is_none();
        let delay = match (is_isolated, is_master) {
            (true, _) => replication.down_after,
            (false, true) => replication.down_after.min(MAX_CLUSTER_REJOIN),
            (false, false) => Span::ZERO,
        };
        let changes = replication.is_cluster() && state.up && is_isolated != state.is_isolated;
        changes.then_some((FailoverStep::SetIsolated { node, is_isolated }, delay))
    }

    /// Returns the step by which `master` starts or stops counting `replica` as good. A master notices a closed
    /// connection at once, but a partition only when the last acknowledgement is older than `min-replicas-max-lag`. It
    /// compares whole seconds, which adds one second to the delay.
    fn due_good_replica(&self, master: NodeId, replica: NodeId) -> Option<(FailoverStep, Span)> {
        let (replication, state) = (self.plan.replication, &self.nodes[usize::from(master.0)]);
        let is_good = self.linked_master(replica) == Some(master);
        let was_good = state.good_replicas & (1 << replica.0) != 0;
        let is_partitioned = self.is_partitioned(Machine::Node(master), Machine::Node(replica));
        let delay = if is_partitioned { replication.min_replicas_max_lag + Span::from_secs(1) } else { Span::ZERO };
        let changes = replication.min_replicas_to_write > 0 && state.up && is_good != was_good;
        changes.then_some((FailoverStep::SetGood { master, replica, is_good }, delay))
    }

    /// Returns whether the Sentinels, or a majority of the cluster's masters, are up and agree.
    fn quorum_agrees(&self, agrees: impl Fn(NodeId) -> bool) -> bool {
        let votes = |voter: NodeId| self.nodes[usize::from(voter.0)].up && agrees(voter);
        match self.plan.sentinels() {
            Some(sentinels) => votes(sentinels),
            None => self.shards.iter().filter(|shard| votes(shard.master)).count() > self.shards.len() / 2,
        }
    }
}
