//! The division of a plan's servers into shards. A shard is a master with its replicas; only a cluster has several.

use std::collections::BTreeMap;

use locklab_history::time::LocalTime;
use locklab_history::wire::{NodeId, Reply, hash_slot, key_slots};
use locklab_history::{Machine, Mode};
use locklab_i18n::tr;
use locklab_locks::{Identity, Input, LockClient, LockParameter, LockSpec, Output, Params};
use locklab_scenario::{FailoverMode, FaultKind, Topology};

use super::{NotApplicable, Plan};

/// How many outputs of a lock client [`first_slot`] inspects before it gives up.
const MAX_PROBED_OUTPUTS: usize = 32;

impl Plan {
    /// Returns the index of a server's shard. The Sentinels' machine comes last, and counts as part of the last shard.
    pub fn shard_of(&self, node: NodeId) -> usize {
        (usize::from(node.0) / self.topology.shard_size()).min(self.replication.shards - 1)
    }

    /// Returns the server that is the master of a shard when the run starts.
    pub fn first_master(&self, shard: usize) -> NodeId {
        NodeId((shard * self.topology.shard_size()) as u8)
    }

    /// Returns the server that `node` replicates when the run starts.
    pub fn first_master_of(&self, node: NodeId) -> Option<NodeId> {
        self.nodes[usize::from(node.0)].is_replica.then(|| self.first_master(self.shard_of(node)))
    }

    /// Iterates over the master and the replicas of a shard.
    pub fn shard_members(&self, shard: usize) -> impl Iterator<Item = NodeId> + use<> {
        (self.first_master(shard).0..self.first_master(shard + 1).0).map(NodeId)
    }

    /// Returns the machine that stands for the Sentinels, if there are any. It stores no data.
    pub fn sentinels(&self) -> Option<NodeId> {
        (self.replication.failover == FailoverMode::Sentinel).then(|| NodeId(self.nodes.len() as u8 - 1))
    }

    /// Rejects the settings and faults that Sentinel and Cluster do not support.
    pub(super) fn check_replication(&self) -> Result<(), NotApplicable> {
        if self.replication.is_automatic() && counts_replicas(&self.params[0].extra) {
            let reason = tr!("`locks_on = \"all-servers\"` is not modelled for Sentinel or Cluster");
            return Err(NotApplicable { reason });
        }
        let Some(sentinels) = self.sentinels().map(Machine::Node) else { return Ok(()) };
        let is_unsupported = |kind: &FaultKind| match kind {
            FaultKind::ClockJump { machine, .. } | FaultKind::ClockDrift { machine, .. } => *machine == sentinels,
            kind => kind.target() == Some(sentinels) && !kind.is_crash(),
        };
        if self.faults.iter().any(|fault| is_unsupported(&fault.kind)) {
            let reason = tr!("only `crash` and `partition` faults apply to `sentinels`");
            return Err(NotApplicable { reason });
        }
        Ok(())
    }
}

/// Returns whether these lock parameters make the mistake of giving replicas to a quorum lock as its nodes.
pub(super) fn counts_replicas(parameters: &BTreeMap<String, LockParameter>) -> bool {
    matches!(parameters.get("locks_on"), Some(LockParameter::Keyword(servers)) if servers == "all-servers")
}

/// In a cluster, makes the lock's default server the master of the first key that the lock sends, so that commands
/// without a key, such as WAIT and MULTI, go there too. That key may be the configured key with a prefix.
pub(super) fn assign_shard(spec: &LockSpec, params: &mut Params, topology: &Topology) {
    if topology.replication().is_cluster() {
        let slot = first_slot(spec, params).unwrap_or_else(|| hash_slot(params.key.as_bytes()));
        params.nodes = vec![topology.slot_master(slot)];
    }
}

/// Starts an acquire on a throwaway lock client, and returns the hash slot of the first key that it sends. Commands
/// without a key are answered with `OK`.
fn first_slot(spec: &LockSpec, params: &Params) -> Option<u16> {
    let now = LocalTime::default();
    let mut client = spec.build(params, Identity { name: "A".into(), acquisitions: 0, mode: Mode::Exclusive });
    client.handle(now, Input::Acquire { ttl: None, wait: None });
    let mut pending_reply = None;
    for _ in 0..MAX_PROBED_OUTPUTS {
        match client.poll() {
            Output::Send { request, command, .. } => {
                if let Some(slot) = key_slots(command.args()).next() {
                    return Some(slot);
                }
                pending_reply = Some(Input::Reply { request, reply: Reply::ok() });
            }
            Output::Choose { .. } => client.handle(now, Input::Chosen(0)),
            Output::Wait { .. } => {
                let Some(reply) = pending_reply.take() else { break };
                client.handle(now, reply);
            }
            Output::Cancel { .. } | Output::Event(_) => {}
        }
    }
    None
}
