//! Remembers which client wrote each entry that does not name its owner.
//!
//! An [`Entry`] is a string key, a hash field or a member. If B overwrites A's key with a timestamp, nothing in the
//! data shows that B now holds the lock, so the holder rule looks the writer up here.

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

/// An exception: an entry on one node that was written by a client other than the creator of its key.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Written {
    node: NodeId,
    key: Arc<str>,
    name: Option<Arc<str>>,
    value: Arc<str>,
    by: ClientId,
}

impl Writers {
    /// Recomputes the exceptions for the key that `write` changed. Call this for every change to a key.
    /// `names` has the clients' names, which identify an entry's owner.
    pub fn record(&mut self, rule: &HolderRule, write: KeyWrite<'_>, names: &[Arc<str>]) {
        let HolderRule::Entries(rule) = rule else { return };
        let KeyWrite { node, key, before, after, by } = write;
        // The usual case: a client changes its own key, so there is no exception to store.
        if self.0.is_empty() && before.into_iter().chain(after).all(|record| record.created_by == by) {
            return;
        }
        let mut written = Vec::new();
        // A layout describes one kind of entry that is a lease. A removed key has no entries.
        for (layout, after) in rule.layouts.iter().filter_map(|layout| Some((layout, after?))) {
            // One batch of replicated commands can delete a key and create it again with the same contents. Ignore the
            // previous record in that case, so that the entries count as new.
            let is_recreated = |before: &Record| by.is_none() && before.generation != after.generation;
            let before = before.filter(|before| !is_recreated(before));
            let old_entries = before.map(|before| layout.lease.select(key, before, names)).unwrap_or_default();
            for (entry, captures) in layout.lease.select(key, after, names) {
                let is_unchanged = old_entries.iter().any(|(old, _)| *old == entry);
                let writer = match before {
                    Some(before) if is_unchanged => self.writer(node, entry, before),
                    // A new entry was written by `by` or, if it was replicated, by its writer on the master.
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

    /// Returns the exceptions for the copies of `entry` on all nodes.
    fn copies(&self, entry: Entry<'_>) -> impl Iterator<Item = &Written> {
        self.0
            .iter()
            .filter(move |copy| entry == Entry { key: &copy.key, name: copy.name.as_deref(), value: &copy.value })
    }
}
