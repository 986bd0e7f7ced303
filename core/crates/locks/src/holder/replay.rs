//! Applies a holder rule to a finished run, by replaying the key changes in its history.
//!
//! The result is the run's grant events, which say when each client's lease began and ended.

use std::sync::Arc;

use locklab_history::time::{LocalClock, Time};
use locklab_history::wire::{LockId, NodeId, SharedRecords};
use locklab_history::{Event, EventKind, GrantEvent, Header, History, KeyChange, NodeRole};

use super::{ChangeCause, GrantTracker, HolderRule, KeyWrite, NodeRecords, Observation};

/// Returns the events of `history`, with the grants that `rule` derives. `epoch` is the Unix time at the start of the
/// run, in microseconds.
pub(super) fn with_grants(history: &History, epoch: i64, rule: &HolderRule) -> Vec<Event> {
    let mut replay = Replay {
        rule,
        epoch,
        names: client_names(&history.header),
        nodes: history.header.nodes.iter().map(|node| (node.role != NodeRole::Replica, SharedRecords::new())).collect(),
        tracker: GrantTracker::default(),
        events: Vec::with_capacity(history.events.len()),
    };
    // The key changes of one command take effect together.
    let is_one_change = |a: &Event, b: &Event| a.at == b.at && cause(a).is_some() && cause(a) == cause(b);
    for events in history.events.chunk_by(is_one_change) {
        let first = &events[0];
        // A lease can expire without any key change, so first end the leases that expired before this event.
        while let Some(expiry) = replay.tracker.next_expiry().filter(|expiry| *expiry <= first.at) {
            replay.update(expiry, ChangeCause::Expired);
        }
        events.iter().for_each(|event| replay.apply(event));
        if let Some(cause) = cause(first) {
            replay.update(first.at, cause);
        }
    }
    replay.events
}

pub(super) fn client_names(header: &Header) -> Vec<Arc<str>> {
    header.clients.iter().map(|client| client.name.as_str().into()).collect()
}

struct Replay<'a> {
    rule: &'a HolderRule,
    epoch: i64,
    names: Vec<Arc<str>>,
    /// For each node, whether it serves clients, and its records.
    nodes: Vec<(bool, SharedRecords)>,
    tracker: GrantTracker,
    events: Vec<Event>,
}

impl Replay<'_> {
    /// Copies an event to the output and, if it is a key change, applies it to the records.
    fn apply(&mut self, event: &Event) {
        self.events.push(event.clone());
        let EventKind::Key { node, key, record, by, .. } = &event.kind else { return };
        let Some((_, records)) = self.nodes.get_mut(usize::from(node.0)) else { return };
        let before = match record {
            Some(record) => records.insert(key.clone(), record.clone()),
            None => records.remove(key.as_ref()),
        };
        let write = KeyWrite { node: *node, key, before: before.as_deref(), after: record.as_deref(), by: *by };
        self.tracker.writers.record(self.rule, write, &self.names);
    }

    /// Applies the rule to the current records, and appends the resulting grant events.
    fn update(&mut self, now: Time, cause: ChangeCause) {
        let clock = &LocalClock::default();
        let nodes: Vec<NodeRecords> = (0..)
            .zip(&self.nodes)
            .map(|(id, (serves, records))| NodeRecords { node: NodeId(id), serves_clients: *serves, records, clock })
            .collect();
        let mut events: Vec<GrantEvent> = Vec::new();
        let seen = Observation { now, epoch: self.epoch, nodes: &nodes, names: &self.names };
        self.tracker.update(self.rule, seen, cause, &mut events);
        self.events.extend(
            events.into_iter().map(|event| Event { at: now, kind: EventKind::Grant { lock: LockId(0), event } }),
        );
    }
}

/// Returns the cause of an event that can change who holds the lock.
fn cause(event: &Event) -> Option<ChangeCause> {
    match &event.kind {
        EventKind::Key { change, by, .. } => Some(match change {
            KeyChange::Created | KeyChange::Changed | KeyChange::Deleted => ChangeCause::Command(*by),
            KeyChange::Expired => ChangeCause::Expired,
            KeyChange::Evicted | KeyChange::Lost => ChangeCause::DataLoss,
        }),
        _ => None,
    }
}
