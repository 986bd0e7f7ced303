//! Recognizes the grants that go to a [`DeadEntry`].
//!
//! An entry in a queue of etcd or ZooKeeper stays until its session ends, and gets the lock in its turn. A request to
//! any server can arrive after its sender's crash. If the client is asking again by then, nothing else in the history
//! would show that the grant is not for its new request.

use locklab_history::wire::{ClientId, LockId, NodeId, RequestId};
use locklab_history::{DeadEntry, GrantEvent};
use locklab_locks::{ChangeCause, HolderRule};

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

    /// Applies the `changes` of a client's request, for which its sender may have stopped waiting.
    pub(super) fn apply_request_changes(
        &mut self,
        (client, incarnation, request): (ClientId, u32, RequestId),
        node: NodeId,
        changes: Vec<RecordChange>,
    ) {
        let sender = self.client(client);
        if !sender.up || sender.incarnation != incarnation {
            self.crashed_sender = Some(client);
            self.abandon_new_entries(node, &changes, DeadEntry::Crashed);
        } else if sender.outstanding.iter().all(|(id, _)| *id != request) {
            // Outside a queue, the client's next attempt may yet recognize the key as its own.
            self.abandon_new_entries(node, &changes, DeadEntry::GaveUp);
        }
        self.apply_changes(node, changes, ChangeCause::Command(Some(client)));
        self.crashed_sender = None;
    }

    /// Completes `event`, if it grants `lock` to a dead entry.
    pub(super) fn mark_dead_entry(&self, lock: usize, event: &mut GrantEvent) {
        if let GrantEvent::Granted { grant, holder, dead_entry, .. } = event
            && let Some((_, ownership)) = self.grants[lock].active().find(|(active, _)| active == grant)
        {
            let (node, generation) = ownership.lease_id;
            let in_queue = self.nodes[usize::from(node.0)].dead_entries.get(&generation).copied();
            *dead_entry = in_queue.or((self.crashed_sender == Some(*holder)).then_some(DeadEntry::Crashed));
        }
    }

    /// Notes that nobody waits for the entries that `changes` add to a queue.
    fn abandon_new_entries(&mut self, node: NodeId, changes: &[RecordChange], reason: DeadEntry) {
        if self.plan.holder_rules.iter().any(|rule| matches!(rule, HolderRule::Oldest { .. })) {
            let node = self.node(node);
            let created = changes.iter().filter(|change| !node.records.contains_key(change.key.as_ref()));
            node.dead_entries.extend(created.filter_map(|change| Some((change.record.as_ref()?.generation, reason))));
        }
    }
}
