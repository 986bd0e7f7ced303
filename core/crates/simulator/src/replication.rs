//! Replication between Redis servers, and the role changes of a failover.
//!
//! A master's writes form its replication *stream*, and an *offset* is a position in that stream.

use locklab_history::time::Span;
use locklab_history::wire::{ClientId, Command, NodeId, Reply};
use locklab_history::{EventKind, FaultEvent, Machine};
use locklab_locks::ChangeCause;
use locklab_resource::CellValues;
use locklab_scenario::FailoverMode;

use super::Backend;
use super::queue::Rank;
use super::sink::Sink;
use super::state::{DisconnectKind, Pending, Recovery, Shard};
use super::world::World;

/// Redis's `repl-timeout`: how long a master keeps its connection to a replica that does not answer.
pub const REPLICA_TIMEOUT: Span = Span::from_secs(60);

impl<B: Backend, S: Sink> World<B, S> {
    pub(super) fn node_ids(&self) -> impl Iterator<Item = NodeId> + use<B, S> {
        (0..self.nodes.len() as u8).map(NodeId)
    }

    pub(super) fn shard(&self, member: NodeId) -> Shard {
        self.shards[self.plan.shard_of(member)]
    }

    /// Returns the server that `node` is configured to replicate, or `None` if it acts as a master.
    pub(super) fn master_of(&self, node: NodeId) -> Option<NodeId> {
        self.nodes[usize::from(node.0)].master
    }

    /// Returns whether two servers are up and can communicate.
    pub(super) fn are_connected(&self, from: NodeId, to: NodeId) -> bool {
        let is_up = |node: NodeId| self.nodes[usize::from(node.0)].up;
        is_up(from) && is_up(to) && !self.is_partitioned(Machine::Node(from), Machine::Node(to))
    }

    /// Returns the master of `replica` if the two are connected and that server has not become a replica itself.
    pub(super) fn linked_master(&self, replica: NodeId) -> Option<NodeId> {
        let master = self.master_of(replica)?;
        (self.master_of(master).is_none() && self.are_connected(master, replica)).then_some(master)
    }

    /// Records a server's replication offset and replicates any new writes.
    pub(super) fn update_offset(&mut self, node: NodeId, offset: u64) {
        let previous = std::mem::replace(&mut self.node(node).offset, offset);
        if offset != previous && self.plan.is_replicated {
            self.schedule_replication();
        }
    }

    /// Schedules the unsent part of the replication stream for each reachable replica, after its lag.
    fn schedule_replication(&mut self) {
        for replica in self.node_ids() {
            let Some(master) = self.linked_master(replica) else { continue };
            let up_to = self.node(master).offset;
            let state = self.node(replica);
            if !state.needs_full_sync && state.sent_offset < up_to {
                state.sent_offset = up_to;
                let lag = state.lag;
                let values = self.data.versions.values_on(Machine::Node(master)).cloned();
                self.queue.push(self.now + lag, Rank::SERVER, Pending::Replicate { replica, up_to, values });
            }
        }
    }

    /// Applies the stream on a replica and completes the WAIT commands that this satisfies.
    pub(super) fn replicate(
        &mut self,
        replica: NodeId,
        up_to: u64,
        values: Option<CellValues>,
    ) -> Result<(), B::Error> {
        let master = self.linked_master(replica);
        let state = self.node(replica);
        let Some(master) = master else {
            // The data in flight is lost. It is sent again when the partition heals.
            state.sent_offset = state.applied_offset;
            return Ok(());
        };
        state.applied_offset = up_to;
        self.copy_values(replica, values);
        let changes = self.with_backend(replica, |backend, at| backend.replicate(at, master, up_to))?;
        self.apply_changes(replica, changes, ChangeCause::Command(None));
        self.complete_waits(master)
    }

    /// Gives the replicas the initial data at once, without their lag.
    pub(super) fn replicate_initial_data(&mut self) -> Result<(), B::Error> {
        self.queue.retain(|item| !matches!(item, Pending::Replicate { .. }));
        for replica in self.node_ids() {
            if let up_to @ 1.. = self.node(replica).sent_offset {
                self.replicate(replica, up_to, None)?;
            }
        }
        Ok(())
    }

    fn copy_values(&mut self, replica: NodeId, values: Option<CellValues>) {
        if let Some(values) = values {
            self.data.versions_mut().replicate(Machine::Node(replica), values);
        }
    }

    /// Returns the number of connected replicas that have reached `offset`.
    pub(super) fn count_acks(&self, master: NodeId, offset: u64) -> u64 {
        let replicas = self.node_ids().filter(|replica| self.linked_master(*replica) == Some(master));
        let states = replicas.map(|replica| &self.nodes[usize::from(replica.0)]);
        states.filter(|state| !state.needs_full_sync && state.applied_offset >= offset).count() as u64
    }

    /// Returns the reply to `command`, if a lock asks with it how many replicas are connected.
    ///
    /// The world decides that in a live run too, because real servers time their connections by the real clock.
    pub(super) fn replication_info(&self, node: NodeId, command: &Command) -> Option<Reply> {
        let is_asked = self.plan.is_replicated && command.arg(0) == Some("INFO") && self.lock_counts_replicas();
        is_asked.then(|| {
            let count = self.node_ids().filter(|replica| self.counts_as_connected(node, *replica)).count();
            Reply::bulk(format!("connected_slaves:{count}"))
        })
    }

    fn lock_counts_replicas(&self) -> bool {
        self.plan.lock.is_built_in() && !self.backend.runs_programs() && self.plan.lock.may_send("INFO")
    }

    /// Returns whether `master` counts `replica` as connected. Behind a partition it does until its timeout, even if
    /// the replica has crashed or been promoted since.
    fn counts_as_connected(&self, master: NodeId, replica: NodeId) -> bool {
        let state = &self.nodes[usize::from(replica.0)];
        let is_attached = state.master == Some(master) && state.up && !state.needs_full_sync;
        let timeout = Recovery::DropReplica { master, replica };
        let is_timing_out =
            self.queue.iter().any(|(_, _, item)| matches!(item, Pending::Recovery(it) if *it == timeout));
        self.nodes[usize::from(master.0)].up && (is_attached || is_timing_out)
    }

    /// Keeps a timer running for each connected replica behind a partition, if the lock can tell the difference.
    fn update_replica_timeouts(&mut self) {
        if !self.plan.is_replicated || !self.lock_counts_replicas() {
            return;
        }
        let pairs = Vec::from_iter(self.node_ids().flat_map(|master| self.node_ids().map(move |it| (master, it))));
        for (master, replica) in pairs {
            let timeout = Recovery::DropReplica { master, replica };
            if self.is_partitioned(Machine::Node(master), Machine::Node(replica))
                && self.counts_as_connected(master, replica)
            {
                self.schedule_once(timeout, REPLICA_TIMEOUT);
            } else {
                self.queue.retain(|item| !matches!(item, Pending::Recovery(queued) if *queued == timeout));
            }
        }
    }

    /// Cancels those timers if nothing else is left, so that they do not prolong a run whose clients have ended.
    pub(super) fn cancel_unobservable_timeouts(&mut self) {
        let is_timeout = |item: &Pending| matches!(item, Pending::Recovery(Recovery::DropReplica { .. }));
        if !self.partitions.is_empty() && self.queue.iter().all(|(_, _, item)| is_timeout(item)) {
            self.queue.retain(|item| !is_timeout(item));
        }
    }

    pub(super) fn drop_replica(&mut self, master: NodeId, replica: NodeId) -> Result<(), B::Error> {
        if self.master_of(replica) == Some(master) {
            self.reset_link(replica, Some(master));
        }
        self.on_topology_change()
    }

    /// Resynchronizes a restarted replica, or the replicas of a restarted master.
    pub(super) fn rejoin_after_restart(&mut self, node: NodeId, data_kept: bool) -> Result<(), B::Error> {
        self.node(node).good_replicas = 0;
        if !data_kept {
            self.node(node).applied_offset = 0;
        }
        for replica in self.node_ids() {
            if self.master_of(replica).is_some_and(|master| node == master || node == replica) {
                self.reset_link(replica, self.master_of(replica));
            }
        }
        self.delay_restarted_cluster_master(node);
        self.on_topology_change()
    }

    /// Must be called whenever a server goes down, comes up or changes its role, or a link between servers changes.
    pub(super) fn on_topology_change(&mut self) -> Result<(), B::Error> {
        for replica in self.node_ids() {
            if let Some(master) = self.linked_master(replica)
                && std::mem::take(&mut self.node(replica).needs_full_sync)
            {
                self.full_sync(replica, master)?;
            }
        }
        self.schedule_replication();
        self.update_replica_timeouts();
        self.update_failover_timers();
        Ok(())
    }

    /// Replaces the data of `replica` with the master's. It loses any writes that the master lacks.
    fn full_sync(&mut self, replica: NodeId, master: NodeId) -> Result<(), B::Error> {
        let offset = self.node(master).offset;
        self.node(replica).applied_offset = offset;
        self.node(replica).sent_offset = offset;
        // The replica now counts towards the master's `min-replicas-to-write`.
        self.node(master).good_replicas |= 1 << replica.0;
        self.with_backend(replica, |backend, at| backend.full_sync(at, master))?;
        self.copy_values(replica, self.data.versions.values_on(Machine::Node(master)).cloned());
        self.reload_records(replica, ChangeCause::DataLoss)?;
        self.complete_waits(master)
    }

    /// Sets the master of `node` and discards the stream that is on its way to it.
    fn reset_link(&mut self, node: NodeId, master: Option<NodeId>) {
        self.queue.retain(|item| !matches!(item, Pending::Replicate { replica, .. } if *replica == node));
        let state = self.node(node);
        state.master = master;
        state.needs_full_sync = master.is_some();
        state.good_replicas = 0;
    }

    /// Makes a replica the master of its [shard](crate::state::Shard). Returns `false` if the node is down or not a
    /// replica.
    pub(super) fn promote(&mut self, node: NodeId) -> Result<bool, B::Error> {
        if !self.node(node).up || self.master_of(node).is_none() {
            return Ok(false);
        }
        // With a shared log, the replica first applies all of it, and the old master can append no more.
        let fenced_master = self.plan.has_durable_failover.then(|| self.shard(node).master).filter(|old| *old != node);
        if let Some(old) = fenced_master {
            self.full_sync(node, old)?;
        }
        self.emit(EventKind::Fault(FaultEvent::Promoted { node }));
        self.with_backend(node, |backend, at| backend.promote(at))?;
        self.reset_link(node, None);
        self.node(node).offset = self.node(node).applied_offset;
        self.shards[self.plan.shard_of(node)] = Shard::new(node);
        self.reload_records(node, ChangeCause::DataLoss)?;
        self.update_grants(node, ChangeCause::DataLoss);
        self.disconnect_after_role_change(node)?;
        if let Some(old) = fenced_master {
            self.follow(old, node)?;
        }
        // After a manual failover the other replicas follow at once. Sentinel and Cluster reconfigure them later.
        for replica in self.node_ids() {
            if !self.plan.replication.is_automatic() && self.master_of(replica).is_some() {
                self.follow(replica, node)?;
            }
        }
        self.on_topology_change()?;
        Ok(true)
    }

    /// Makes a replica or a former master replicate `master`. It keeps its data until the two can communicate.
    pub(super) fn follow(&mut self, node: NodeId, master: NodeId) -> Result<(), B::Error> {
        if self.master_of(node).is_none() {
            self.emit(EventKind::Fault(FaultEvent::Demoted { node, master }));
            self.node(node).applied_offset = 0;
            self.node(node).is_isolated = false;
        }
        self.reset_link(node, Some(master));
        self.backend.follow(node, master);
        self.disconnect_after_role_change(node)
    }

    /// Sentinel disconnects all clients of a server that it reconfigures. Redis itself only drops the blocked ones.
    fn disconnect_after_role_change(&mut self, node: NodeId) -> Result<(), B::Error> {
        for client in (0..self.clients.len() as u16).map(ClientId) {
            let is_blocked = self.node(node).blocked.iter().any(|blocked| blocked.client == client);
            if is_blocked || self.plan.replication.failover == FailoverMode::Sentinel {
                self.break_connection(client, Machine::Node(node), DisconnectKind::Reset)?;
            }
        }
        Ok(())
    }
}
