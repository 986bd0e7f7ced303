//! What one acquire changed in Redis, and the commands that undo it.
//!
//! Changes are tracked for each [`Entry`]: a string key, a hash field or a member. They are read from a *trial*, a
//! recorded run of the lock. Undoing them one by one shows which entries are the lease.

use std::sync::Arc;

use locklab_history::time::Time;
use locklab_history::wire::{ClientId, Command, NodeId, Record, RecordValue};
use locklab_history::{Event, EventKind};

use super::trial::InferenceTrial;
use crate::holder::entry::Entry;

/// Bounds the work for a lock that stores a lot of data.
pub(super) const MAX_ENTRIES: usize = 16;

/// An entry that an acquire wrote or removed, if only for a moment.
#[derive(Clone, Debug)]
pub(super) struct Change {
    pub node: NodeId,
    pub key: Arc<str>,
    /// The field or member. `None` stands for a string key.
    pub name: Option<String>,
    /// The last value that the acquire gave the entry, or `None` if it only removed the entry.
    pub stored: Option<String>,
    /// The whole key before the acquire.
    before: Option<Arc<Record>>,
    /// The whole key when the acquire returned.
    after: Option<Arc<Record>>,
}

/// A guess at the Redis type of a [`RecordValue::List`], which stands for both lists and sets.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ListOrSet {
    List,
    Set,
}

/// Returns the changes of the first acquire of `client`, in order. On a quorum, only the first node counts.
pub(super) fn changes_of_acquire(trial: &InferenceTrial, client: ClientId) -> Vec<Change> {
    let events = &trial.history.events;
    let events = &events[..trial.first_entered(client).unwrap_or(events.len())];
    let mut changes: Vec<Change> = Vec::new();
    for (position, event) in events.iter().enumerate() {
        let EventKind::Key { node, key, record, by, .. } = &event.kind else { continue };
        let is_other_node =
            trial.history.header.uses_quorum() && changes.first().is_some_and(|first| first.node != *node);
        if *by != Some(client) || is_other_node {
            continue;
        }
        // `previous` is the key before this event, and `before` is the key before the whole acquire.
        let previous = last_record(&events[..position], *node, key);
        let before = changes.iter().find(|known| known.key == *key).map_or(&previous, |known| &known.before).clone();
        for Entry { name, .. } in record.iter().chain(&previous).flat_map(|record| Entry::all(key, record)) {
            let old = values(&previous, name);
            let new = values(record, name);
            if old == new {
                continue;
            }
            let is_removal = new.len() < old.len();
            let stored = if is_removal { None } else { new.last().map(|value| (*value).to_owned()) };
            if let Some(known) = changes.iter_mut().find(|known| known.key == *key && known.name.as_deref() == name) {
                // A later removal does not erase the value that the acquire stored earlier.
                known.stored = stored.or(known.stored.take());
            } else if changes.len() < MAX_ENTRIES {
                changes.push(Change {
                    node: *node,
                    key: key.clone(),
                    name: name.map(str::to_owned),
                    stored,
                    before: before.clone(),
                    after: last_record(events, *node, key),
                });
            }
        }
    }
    changes
}

impl Change {
    /// Returns the entry as the acquire stored it.
    pub fn entry(&self) -> Option<Entry<'_>> {
        Some(Entry { key: &self.key, name: self.name.as_deref(), value: self.stored.as_deref()? })
    }

    /// Returns whether the acquire created the key.
    pub fn is_in_new_key(&self) -> bool {
        self.before.is_none()
    }

    /// Returns whether the entry existed before the acquire, as a free permit or a counter does.
    pub fn existed(&self) -> bool {
        !values(&self.before, self.name.as_deref()).is_empty()
    }

    /// Returns whether, at the last reply of `trial`, the entry is back in its state from before the acquire.
    pub fn is_reverted_in(&self, trial: &InferenceTrial) -> bool {
        values(&self.final_record(trial), self.name.as_deref()) == values(&self.before, self.name.as_deref())
    }

    /// Returns whether, at the last reply of `trial`, the whole key is still as the acquire left it.
    pub fn is_untouched_in(&self, trial: &InferenceTrial) -> bool {
        self.after.is_some() && self.final_record(trial) == self.after
    }

    /// Returns the expiry of the whole key when the acquire returned.
    pub fn key_expiry(&self) -> Option<Time> {
        self.after.as_ref()?.expires_at
    }

    /// Returns the whole key at the last reply of `trial`.
    fn final_record(&self, trial: &InferenceTrial) -> Option<Arc<Record>> {
        let events = &trial.history.events;
        let last_reply = events.iter().rposition(|event| matches!(event.kind, EventKind::Received { .. }));
        last_record(&events[..last_reply.unwrap_or(0)], self.node, &self.key)
    }

    /// Returns the commands that restore the entry.
    ///
    /// A record does not tell a list from a set, so a member gets a command for each, one of which fails with
    /// `WRONGTYPE`. If the key no longer exists, the first command decides its type, so `recreate_as` sets the order.
    pub fn undo(&self, recreate_as: ListOrSet) -> Vec<Command> {
        let old = values(&self.before, self.name.as_deref());
        let new = values(&self.after, self.name.as_deref());
        if old == new {
            return Vec::new();
        }
        let Some(record) = self.before.as_ref().or(self.after.as_ref()) else { return Vec::new() };
        let key = &*self.key;
        let name = self.name.as_deref().unwrap_or_default();
        let was_added = new.len() > old.len();
        let commands: &[&[&str]] = match &record.value {
            RecordValue::Text(_) if was_added => &[&["DEL", key]],
            RecordValue::Fields(_) if was_added => &[&["HDEL", key, name]],
            RecordValue::Scores(_) if was_added => &[&["ZREM", key, name]],
            RecordValue::List(_) if was_added => &[&["LREM", key, "1", name], &["SREM", key, name]],
            RecordValue::Text(_) => &[&["SET", key, old[0]]],
            RecordValue::Fields(_) => &[&["HSET", key, name, old[0]]],
            RecordValue::Scores(_) => &[&["ZADD", key, old[0], name]],
            RecordValue::List(_) if recreate_as == ListOrSet::List => &[&["RPUSH", key, name], &["SADD", key, name]],
            RecordValue::List(_) => &[&["SADD", key, name], &["RPUSH", key, name]],
        };
        commands.iter().map(|args| Command::new(*args)).collect()
    }
}

/// Returns a key's record after `events`.
fn last_record(events: &[Event], on_node: NodeId, name: &str) -> Option<Arc<Record>> {
    events.iter().rev().find_map(|event| match &event.kind {
        EventKind::Key { node, key, record, .. } if *node == on_node && **key == *name => Some(record.clone()),
        _ => None,
    })?
}

/// Returns the values of a record's entries with this name. Only a list can have several.
fn values<'a>(record: &'a Option<Arc<Record>>, name: Option<&str>) -> Vec<&'a str> {
    let entries = record.iter().flat_map(|record| Entry::all("", record));
    entries.filter(|entry| entry.name == name).map(|entry| entry.value).collect()
}
