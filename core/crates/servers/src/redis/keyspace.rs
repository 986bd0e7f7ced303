//! The keys of one server.
//!
//! Locks use few keys and a search clones the server often, so the keyspace is a copy-on-write sorted vector.

use std::sync::Arc;

use super::data::{Bytes, KeyEntry};

/// The entries, sorted by key. Callers are responsible for checking expiry.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Keyspace {
    entries: Arc<Vec<(Bytes, KeyEntry)>>,
}

/// The result of a key lookup.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Slot {
    /// The key is at this index.
    Occupied(usize),
    /// The key is absent; it would be inserted at this index.
    Vacant(usize),
}

impl Slot {
    /// Returns the index if the key exists.
    pub(super) fn occupied(self) -> Option<usize> {
        match self {
            Slot::Occupied(index) => Some(index),
            Slot::Vacant(_) => None,
        }
    }
}

impl Keyspace {
    pub(super) fn find(&self, key: &[u8]) -> Slot {
        match self.entries.binary_search_by(|(name, _)| name.as_slice().cmp(key)) {
            Ok(index) => Slot::Occupied(index),
            Err(index) => Slot::Vacant(index),
        }
    }

    pub(super) fn len(&self) -> usize {
        self.entries.len()
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &(Bytes, KeyEntry)> {
        self.entries.iter()
    }

    pub(super) fn key(&self, index: usize) -> &Bytes {
        &self.entries[index].0
    }

    pub(super) fn entry(&self, index: usize) -> &KeyEntry {
        &self.entries[index].1
    }

    pub(super) fn entry_mut(&mut self, index: usize) -> &mut KeyEntry {
        &mut Arc::make_mut(&mut self.entries)[index].1
    }

    pub(super) fn insert(&mut self, index: usize, key: Bytes, entry: KeyEntry) {
        Arc::make_mut(&mut self.entries).insert(index, (key, entry));
    }

    pub(super) fn remove(&mut self, index: usize) -> (Bytes, KeyEntry) {
        Arc::make_mut(&mut self.entries).remove(index)
    }
}
