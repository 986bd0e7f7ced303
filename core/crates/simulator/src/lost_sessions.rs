//! Tells what a statement has released from what the database has taken from another session at the same time.

use locklab_history::wire::{ClientId, NodeId};
use locklab_history::{KeyChange, ServiceKind};
use locklab_locks::is_session_lock;

use super::Backend;
use super::backend::RecordChange;
use super::sink::Sink;
use super::world::World;

impl<B: Backend, S: Sink> World<B, S> {
    /// Takes out the changes that end the locks of other sessions than the sender's.
    ///
    /// A statement cannot release those. But it can unblock a session whose client is gone, which the database then
    /// ends. Behind a pooler, the sender may be using the other client's session.
    pub(super) fn extract_lost_locks(
        &self,
        node: NodeId,
        sender: ClientId,
        changes: &mut Vec<RecordChange>,
    ) -> Vec<RecordChange> {
        if self.plan.header.service() != ServiceKind::Database || self.plan.header.has_pooler {
            return Vec::new();
        }
        let records = &self.nodes[usize::from(node.0)].records;
        let lost = changes.extract_if(.., |RecordChange { key, record, .. }| {
            let Some(before) = records.get(key.as_ref()).filter(|_| is_session_lock(key)) else { return false };
            let is_ended = record.as_ref().is_none_or(|after| after.generation != before.generation);
            is_ended && before.created_by.is_some_and(|holder| holder != sender)
        });
        let mark = |lost: RecordChange| match lost.record {
            None => RecordChange { change: KeyChange::Lost, ..lost },
            Some(_) => lost,
        };
        lost.map(mark).collect()
    }
}
