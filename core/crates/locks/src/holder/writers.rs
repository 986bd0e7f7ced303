//! Remembers which client wrote each entry that does not name its owner.
//!
//! An [`Entry`] is a string key, a hash field or a member. If B overwrites A's key with a timestamp, nothing in the
//! data shows that B now holds the lock, so the holder rule needs this record.

use std::sync::Arc;

use locklab_history::wire::{ClientId, NodeId, Record};

use super::HolderRule;
use super::entry::Entry;

/// A change to one key.
#[derive(Clone, Copy, Debug)]
pub struct KeyWrite<'a> {
    /// The server.
    pub node: NodeId,
    /// The key.
    pub key: &'a str,
    /// The previous record, if there was one.
    pub before: Option<&'a Record>,
    /// The new record, unless the key was removed.
    pub after: Option<&'a Record>,
    /// The client whose command made the change. `None` for replication, expiry and operators.
    pub by: Option<ClientId>,
}

/// The writers of one lock's entries.
///
/// An entry's writer defaults to the creator of its key, and only the exceptions are stored. Most locks have none,
/// which keeps the states of a search small and few.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Writers(Vec<Written>);

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Written {
    node: NodeId,
    key: Arc<str>,
    name: Option<Arc<str>>,
    value: Arc<str>,
    by: ClientId,
}

impl Writers {
    /// Records the writer of each entry that `write` added. Call this for every change to a key.
    pub fn record(&mut self, rule: &HolderRule, write: KeyWrite<'_>, names: &[Arc<str>]) {
        let HolderRule::Entries(rule) = rule else { return };
        let KeyWrite { node, key, before, after, by } = write;
        // The usual case: a client changes its own key, so there is no exception to store.
        if self.0.is_empty() && before.into_iter().chain(after).all(|record| record.created_by == by) {
            return;
        }
        let mut written = Vec::new();
        for (layout, after) in rule.layouts.iter().filter_map(|layout| Some((layout, after?))) {
            // One batch of replicated commands can delete a key and create it again with the same contents. Its entries
            // then count as new.
            let before = before.filter(|before| by.is_some() || before.generation == after.generation);
            let old_entries = before.map(|before| layout.lease.select(key, before, names)).unwrap_or_default();
            for (entry, captures) in layout.lease.select(key, after, names) {
                let is_unchanged = old_entries.iter().any(|(old, _)| *old == entry);
                let writer = match before {
                    Some(before) if is_unchanged => self.writer(node, entry, before),
                    // A replicated entry has the same writer as on the master.
                    _ => by.or_else(|| self.copies(entry).find(|copy| copy.node != node).map(|copy| copy.by)),
                };
                let is_exception = captures.owner.is_none() && writer != after.created_by;
                if is_exception && let Some(by) = writer {
                    let (name, value) = (entry.name.map(Arc::from), entry.value.into());
                    written.push(Written { node, key: key.into(), name, value, by });
                }
            }
        }
        self.0.retain(|old| old.node != node || *old.key != *key);
        self.0.append(&mut written);
        self.0.sort();
    }

    /// Returns the client that wrote an entry of `record`.
    pub(super) fn writer(&self, node: NodeId, entry: Entry<'_>, record: &Record) -> Option<ClientId> {
        self.copies(entry).find(|copy| copy.node == node).map(|copy| copy.by).or(record.created_by)
    }

    /// Returns what is stored about `entry`, on any node.
    fn copies(&self, entry: Entry<'_>) -> impl Iterator<Item = &Written> {
        self.0
            .iter()
            .filter(move |copy| entry == Entry { key: &copy.key, name: copy.name.as_deref(), value: &copy.value })
    }
}
