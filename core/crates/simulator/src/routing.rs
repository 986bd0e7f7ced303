//! The part of a Redis client library that selects the server for a command.
//!
//! A client keeps using the master that it knows for as long as that server accepts its commands, even after another
//! one has been promoted. Sources: "Sentinel client spec", and "Client connections and redirection handling" in the
//! Redis cluster specification.
//!
//! Only a cluster has several [shards](crate::state::Shard). Its *first master* is the one at the start.

use locklab_history::wire::{ClientId, Command, NodeId, RequestId, hash_slot, hash_tag, key_slots, slot_shard};
use locklab_history::{EventKind, Machine, Phase};
use locklab_scenario::FailoverMode;
use locklab_servers::redis::is_read_only;

use super::Backend;
use super::sink::Sink;
use super::state::Routes;
use super::world::World;

impl<B: Backend, S: Sink> World<B, S> {
    /// Resolves the destination of a command. In `to`, the first master of a shard stands for its current master.
    pub(super) fn route(&mut self, client: ClientId, to: NodeId, phase: Phase, command: &Command) -> NodeId {
        let replication = self.plan.replication;
        let needs_routing = self.plan.is_replicated || replication.is_cluster();
        let addresses_replica = self.plan.nodes[usize::from(to.0)].is_replica;
        if !needs_routing || addresses_replica || self.clients_choose_servers() {
            return to;
        }
        // The command itself selects a shard or a replica, except in a transaction, which stays on one server.
        let routes_by_command = replication.is_cluster() || replication.reads_from_replica;
        if !routes_by_command || self.track_transaction(client, command) {
            return self.find_master(client, self.plan.shard_of(to));
        }
        let master = self.find_master(client, self.key_shard(command).unwrap_or(self.plan.shard_of(to)));
        let may_use_replica =
            replication.reads_from_replica && phase != Phase::Resource && is_read_only(command.args());
        if !may_use_replica {
            return master;
        }
        let mut replicas = self.node_ids().filter(|node| self.master_of(*node) == Some(master));
        replicas.find(|replica| self.can_reach(client, *replica)).unwrap_or(master)
    }

    /// Returns whether the clients are programs with their own Sentinel or Cluster client, which replaces this model.
    pub(super) fn clients_choose_servers(&self) -> bool {
        self.backend.runs_programs() && self.plan.replication.is_automatic()
    }

    /// Returns the shard of a command's first key. A channel with a hash tag counts as a key, so that a subscriber is
    /// on the server where a script publishes to it.
    pub(super) fn key_shard(&self, command: &Command) -> Option<usize> {
        let channel_slot = || match command.args().get(1) {
            Some(channel) if command.name().ends_with("SUBSCRIBE") => hash_tag(channel).map(hash_slot),
            _ => None,
        };
        let slot = key_slots(command.args()).next().or_else(channel_slot)?;
        Some(slot_shard(slot, self.shards.len()))
    }

    /// Looks up all masters for a client process that has just started.
    pub(super) fn discover_masters(&mut self, client: ClientId) {
        self.client(client).routes = Routes::default();
        self.client(client).redirected.clear();
        if self.plan.replication.is_automatic() {
            (0..self.shards.len()).for_each(|shard| self.refresh_master(client, shard));
        }
    }

    /// If `from` answered `request` with MOVED, resends the command to the slot's master and returns `true`. On `false`
    /// the caller must pass the reply on to the lock client.
    pub(super) fn follow_redirect(&mut self, client: ClientId, from: NodeId, request: RequestId, phase: Phase) -> bool {
        let redirected = &mut self.client(client).redirected;
        let Some(message) = redirected.extract_if(.., |sent| sent.request == request).last() else { return false };
        let command = &message.command;
        let shard = self.key_shard(command);
        let node = self.shards[shard.unwrap_or(self.plan.shard_of(from))].master;
        self.remember_master(client, node);
        // Resending needs a key and another server to try. A transaction cannot continue on another server.
        if shard.is_none() || node == from || self.client(client).routes.in_transaction {
            return false;
        }
        self.emit(EventKind::Sent { client, node, request, phase, location: None, command: command.clone() });
        self.send(client, node, message);
        true
    }

    /// Records whether the client is in a transaction after `command`, and returns whether it was in one before.
    fn track_transaction(&mut self, client: ClientId, command: &Command) -> bool {
        let in_transaction = &mut self.client(client).routes.in_transaction;
        match command.name().as_str() {
            "WATCH" | "MULTI" => std::mem::replace(in_transaction, true),
            "EXEC" | "DISCARD" | "UNWATCH" => std::mem::take(in_transaction),
            _ => *in_transaction,
        }
    }

    /// Returns the server that the client takes for the master of `shard`, after looking it up again if necessary.
    fn find_master(&mut self, client: ClientId, shard: usize) -> NodeId {
        let (known, current) = (self.known_master(client, shard), self.shards[shard].master);
        let is_usable = self.can_reach(client, known) && self.master_of(known).is_none();
        let is_stale = match self.plan.replication.failover {
            // A scripted failover redirects every client that can reach the new master.
            FailoverMode::Manual => {
                let is_cut_off = self.is_partitioned(Machine::Client(client), Machine::Node(current));
                return if is_cut_off && is_usable { known } else { current };
            }
            FailoverMode::Sentinel => !is_usable,
            // A demoted node answers with MOVED, which updates the route, so only an unreachable one needs a lookup.
            FailoverMode::Cluster => !self.can_reach(client, known),
        };
        if is_stale {
            self.refresh_master(client, shard);
        }
        self.known_master(client, shard)
    }

    /// Asks the Sentinels, or any cluster node that knows, for the master of a shard.
    fn refresh_master(&mut self, client: ClientId, shard: usize) {
        let master = self.shards[shard].master;
        if self.node_ids().any(|node| self.announces(node, master) && self.can_reach(client, node)) {
            self.remember_master(client, master);
        }
    }

    /// Returns the last master of `shard` that the client learned of. It is stored relative to the first master.
    fn known_master(&self, client: ClientId, shard: usize) -> NodeId {
        NodeId(self.plan.first_master(shard).0 + self.clients[usize::from(client.0)].routes.masters[shard])
    }

    fn remember_master(&mut self, client: ClientId, master: NodeId) {
        let shard = self.plan.shard_of(master);
        self.client(client).routes.masters[shard] = master.0 - self.plan.first_master(shard).0;
    }

    fn can_reach(&self, client: ClientId, node: NodeId) -> bool {
        self.nodes[usize::from(node.0)].is_available()
            && !self.is_partitioned(Machine::Client(client), Machine::Node(node))
    }
}
