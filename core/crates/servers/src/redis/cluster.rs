//! The checks that a cluster node applies to the keys of a command.
//!
//! Source: "Redirection and resharding" in the Redis cluster specification. Slots never migrate, so there is no ASK.

use locklab_history::wire::{Bytes, NodeId, Verb, key_slots, slot_shard};

use super::ReplicationRole;
use super::call::{Args, Call};
use super::command_table::Spec;
use super::error::CommandError;
use super::replication::{HOST, port_of};

/// One node's view of its cluster.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ClusterView {
    /// The shard that the node belongs to.
    pub shard: usize,
    /// The master of each shard.
    pub masters: Vec<NodeId>,
    /// Whether the node rejects all keys, because a shard has failed or most masters are unreachable.
    pub is_down: bool,
    /// Whether clients have sent READONLY, so that a replica serves reads.
    pub reads_from_replica: bool,
}

/// Returns whether a command only reads keys, so that a client may send it to a replica.
pub fn is_read_only(args: &[Bytes]) -> bool {
    let reads = |spec: Spec| spec.flags.is_read_only();
    args.first().and_then(|name| Spec::find(name)).is_some_and(reads) && key_slots(args).next().is_some()
}

impl Call<'_> {
    /// Rejects a command unless its keys are in one hash slot that this node serves. For EXEC, this checks the keys of
    /// all queued commands.
    pub(super) fn check_slots(&self, spec: Spec, args: Args<'_>) -> Result<(), CommandError> {
        let Some(cluster) = &self.redis.settings.cluster else { return Ok(()) };
        let queue = match self.session().and_then(|session| session.transaction.as_ref()) {
            Some(transaction) if spec.verb == Verb::Exec => transaction.queue.as_slice(),
            _ => &[],
        };
        let queued = queue.iter().flat_map(|command| key_slots(command.args()));
        let mut slots = key_slots(args).chain(queued);
        let Some(slot) = slots.next() else { return Ok(()) };
        if slots.any(|other| other != slot) {
            return Err("CROSSSLOT Keys in request don't hash to the same slot".into());
        }
        if cluster.is_down {
            return Err("CLUSTERDOWN The cluster is down".into());
        }
        let shard = slot_shard(slot, cluster.masters.len());
        let is_replica_read = cluster.reads_from_replica && is_read_only(args);
        if shard == cluster.shard && (self.redis.role == ReplicationRole::Master || is_replica_read) {
            return Ok(());
        }
        Err(format!("MOVED {slot} {HOST}:{}", port_of(cluster.masters[shard])).into())
    }

    /// Checks the keys of a command that a script calls, which need not be in the script's `KEYS`. A script may use any
    /// slot of this node, unless its `#!lua` line confines it to `only_slot`.
    pub(super) fn check_script_slots(
        &self,
        spec: Spec,
        args: Args<'_>,
        only_slot: Option<u16>,
    ) -> Result<(), CommandError> {
        if self.check_slots(spec, args).is_err() {
            return Err("ERR Script attempted to access a non local key in a cluster node".into());
        }
        if only_slot.is_some_and(|only| key_slots(args).any(|slot| slot != only)) {
            return Err("ERR Script attempted to access keys that do not hash to the same slot".into());
        }
        Ok(())
    }
}

/// Returns whether `error` comes from [`Call::check_slots`].
pub(super) fn is_slot_error(error: &CommandError) -> bool {
    ["CROSSSLOT", "CLUSTERDOWN", "MOVED"].iter().any(|code| error.text.starts_with(code))
}
