//! Remembers which client wrote each entry that does not name its owner.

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
/// Only entries that were not written by their key's creator are stored. Most locks have none, so a search has nothing
/// to clone or to distinguish states by.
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
    /// Attributes the entries that `write` made appear. Call this for every change to a key.
    pub fn record(&mut self, rule: &HolderRule, write: KeyWrite<'_>, names: &[Arc<str>]) {
        let HolderRule::Entries(rule) = rule else { return };
        let KeyWrite { node, key, before, after, by } = write;
        if self.0.is_empty() && before.into_iter().chain(after).all(|record| record.created_by == by) {
            return;
        }
        let mut written = Vec::new();
        for (layout, after) in rule.layouts.iter().filter_map(|layout| Some((layout, after?))) {
            // One batch of replicated commands can delete a key and create it again with the same contents.
            let before = before.filter(|before| by.is_some() || before.generation == after.generation);
            let old_entries = before.map(|before| layout.lease.select(key, before, names)).unwrap_or_default();
            for (entry, captures) in layout.lease.select(key, after, names) {
                let writer = match before.filter(|_| old_entries.iter().any(|(old, _)| *old == entry)) {
                    Some(before) => self.writer(node, entry, before),
                    // A replicated entry has the same writer as on the master.
                    None => by.or_else(|| self.copies(entry).find(|copy| copy.node != node).map(|copy| copy.by)),
                };
                if let Some(by) = writer.filter(|_| captures.owner.is_none() && writer != after.created_by) {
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

    fn copies(&self, entry: Entry<'_>) -> impl Iterator<Item = &Written> {
        self.0
            .iter()
            .filter(move |copy| entry == Entry { key: &copy.key, name: copy.name.as_deref(), value: &copy.value })
    }
}
