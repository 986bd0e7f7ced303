//! Remembers the [`DeadEntry`]s in the queues of etcd and ZooKeeper.
//!
//! Such an entry stays until its session ends, and gets the lock in its turn. If its client is in the queue again by
//! then, nothing else in the history would show that the grant is not for that client's new entry.

use locklab_history::wire::{ClientId, LockId, NodeId, RequestId};
use locklab_history::{DeadEntry, GrantEvent};
use locklab_locks::HolderRule;

use super::Backend;
use super::backend::RecordChange;
use super::sink::Sink;
use super::world::World;

impl<B: Backend, S: Sink> World<B, S> {
    /// Notes that `client` no longer waits for the entries that it has in the queue of `lock`.
    pub(super) fn abandon_entries(&mut self, client: ClientId, lock: LockId, reason: DeadEntry) {
        let Some(HolderRule::Oldest { prefix }) = self.plan.holder_rules.get(usize::from(lock.0)) else { return };
        for node in &mut self.nodes {
            let queue = node.records.iter().filter(|(key, _)| key.starts_with(&**prefix));
            for (_, entry) in queue.filter(|(_, entry)| entry.created_by == Some(client)) {
                node.dead_entries.entry(entry.generation).or_insert(reason);
            }
        }
    }

    /// Notes the entries that are among the `changes` of a request, if its sender has stopped waiting for it.
    pub(super) fn abandon_late_entries(
        &mut self,
        (client, incarnation, request): (ClientId, u32, RequestId),
        node: NodeId,
        changes: &[RecordChange],
    ) {
        if !self.plan.holder_rules.iter().any(|rule| matches!(rule, HolderRule::Oldest { .. })) {
            return;
        }
        let sender = self.client(client);
        let reason = if !sender.up || sender.incarnation != incarnation {
            DeadEntry::Crashed
        } else if sender.outstanding.iter().all(|(id, _)| *id != request) {
            DeadEntry::GaveUp
        } else {
            return;
        };
        let node = self.node(node);
        let created = changes.iter().filter(|change| !node.records.contains_key(change.key.as_ref()));
        node.dead_entries.extend(created.filter_map(|change| Some((change.record.as_ref()?.generation, reason))));
    }

    /// Completes `event`, if it grants `lock` to a dead entry.
    pub(super) fn mark_dead_entry(&self, lock: usize, event: &mut GrantEvent) {
        if let GrantEvent::Granted { grant, dead_entry, .. } = event
            && let Some((_, ownership)) = self.grants[lock].active().find(|(active, _)| active == grant)
        {
            let (node, generation) = ownership.lease_id;
            *dead_entry = self.nodes[usize::from(node.0)].dead_entries.get(&generation).copied();
        }
    }
}
