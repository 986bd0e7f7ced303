//! A lock's first three runs, without faults. The other trials are planned from what they show.

use std::sync::Arc;

use locklab_history::wire::NodeId;
use locklab_history::{ClientEvent, EventKind, History, LockEvent, Token};

use super::point::{Operation, Points};

/// The histories of the fault-free trials.
pub(super) struct FaultFreeRuns<'a> {
    /// One client acquires and releases the lock.
    pub alone: &'a History,
    /// A second client waits for the lock.
    pub contended: &'a History,
    /// The holder's work outlasts the TTL.
    pub long_work: &'a History,
}

impl FaultFreeRuns<'_> {
    /// Returns the commands of these runs at which to inject faults.
    pub fn points(&self) -> Points {
        let mut points = Points::new(self.server());
        points.add_fault_free_runs(Operation::Acquire, self.alone);
        points.add_fault_free_runs(Operation::Release, self.alone);
        points.add_fault_free_runs(Operation::Renew, self.long_work);
        points.add_fault_free_runs(Operation::Wait, self.contended);
        points
    }

    /// Returns the master that stores the lease, or the first node of a quorum. Writes to a
    /// [side key](locklab_history::LockInfo::is_side_key) are ignored.
    pub fn server(&self) -> NodeId {
        if self.alone.header.uses_quorum() {
            return NodeId::default();
        }
        let first_written = self.alone.events.iter().find_map(|event| match event.kind {
            EventKind::Key { node, ref key, by: Some(_client), .. } if !self.alone.header.is_side_key(key) => {
                Some(node)
            }
            _ => None,
        });
        first_written.unwrap_or_default()
    }

    /// Returns whether the acquire gives its caller a fencing token.
    pub fn has_fencing_token(&self) -> bool {
        self.alone.events.iter().any(|event| match &event.kind {
            EventKind::Client { event: ClientEvent::Lock { event: LockEvent::Acquired { token, .. }, .. }, .. } => {
                matches!(token, Some(Token::Fencing(_)))
            }
            _ => false,
        })
    }

    /// Returns the key whose write granted the first lease, for the trials that evict it. If the command wrote
    /// several keys, prefers a key with a TTL, as Redis's `volatile-*` eviction policies do.
    pub fn lease_key(&self) -> Option<Arc<str>> {
        let before_grant = self.alone.events.split(|event| matches!(event.kind, EventKind::Grant { .. })).next()?;
        // The writes of the granting command are the unbroken run of key events right before the grant.
        let writes = before_grant.rsplit(|event| !matches!(event.kind, EventKind::Key { .. })).next()?;
        let stored = writes.iter().filter_map(|event| match &event.kind {
            EventKind::Key { key, record: Some(record), .. } if !self.alone.header.is_side_key(key) => {
                Some((key, record))
            }
            _ => None,
        });
        // `false` sorts first, so this picks the first key with a TTL, if there is one.
        stored.min_by_key(|(_, record)| record.expires_at.is_none()).map(|(key, _)| key.clone())
    }
}
