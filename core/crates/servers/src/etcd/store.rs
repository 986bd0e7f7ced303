//! The revisioned key-value store.

use std::collections::BTreeMap;

use locklab_history::wire::{ClientId, Reply};

use super::parse::KeyValueOperation;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Store {
    /// The revision of the latest write.
    revision: u64,
    keys: BTreeMap<String, EtcdEntry>,
}

impl Default for Store {
    /// A new etcd store starts at revision 1.
    fn default() -> Store {
        Store { revision: 1, keys: BTreeMap::new() }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct EtcdEntry {
    pub value: String,
    /// Locks use this as their fencing token.
    pub create_revision: u64,
    pub mod_revision: u64,
    pub lease: Option<u64>,
    pub created_by: Option<ClientId>,
}

impl Store {
    pub fn keys(&self) -> impl Iterator<Item = (&String, &EtcdEntry)> {
        self.keys.iter()
    }

    pub fn next_revision(&self) -> u64 {
        self.revision + 1
    }

    /// Returns the key's create revision, or 0 if it does not exist.
    pub fn create_revision(&self, key: &str) -> u64 {
        self.keys.get(key).map_or(0, |entry| entry.create_revision)
    }

    /// Returns whether the key has existed continuously since `revision`.
    pub fn exists_since(&self, key: &str, revision: u64) -> bool {
        self.keys.get(key).is_some_and(|entry| entry.create_revision <= revision)
    }

    /// Applies an operation. Writes use `revision`.
    pub fn apply(&mut self, operation: KeyValueOperation<'_>, client: Option<ClientId>, revision: u64) -> Reply {
        match operation {
            KeyValueOperation::Put { key, value, lease } => {
                self.put(key, value, lease, client, revision);
                Reply::Integer(i64::try_from(revision).unwrap_or(i64::MAX))
            }
            KeyValueOperation::Delete { key } => {
                let found = self.keys.remove(key).is_some();
                if found {
                    self.revision = revision;
                }
                Reply::Integer(i64::from(found))
            }
            KeyValueOperation::Get { key } => self.keys.get_key_value(key).map_or(Reply::Nil, entry_reply),
            KeyValueOperation::First { prefix } => {
                self.with_prefix(prefix).min_by_key(|(_, entry)| entry.create_revision).map_or(Reply::Nil, entry_reply)
            }
            KeyValueOperation::LastBefore { prefix, revision } => {
                let earlier = self.with_prefix(prefix).filter(|(_, entry)| entry.create_revision < revision);
                earlier.max_by_key(|(_, entry)| entry.create_revision).map_or(Reply::Nil, entry_reply)
            }
        }
    }

    fn put(&mut self, key: &str, value: &str, lease: Option<u64>, created_by: Option<ClientId>, revision: u64) {
        self.revision = revision;
        let new_entry =
            EtcdEntry { value: value.to_owned(), create_revision: revision, mod_revision: revision, lease, created_by };
        match self.keys.get_mut(key) {
            Some(entry) => {
                *entry = EtcdEntry { create_revision: entry.create_revision, created_by: entry.created_by, ..new_entry }
            }
            None => drop(self.keys.insert(key.to_owned(), new_entry)),
        }
    }

    /// Deletes all keys attached to a lease, in a single revision.
    pub fn delete_attached(&mut self, lease: u64) {
        let before = self.keys.len();
        self.keys.retain(|_, entry| entry.lease != Some(lease));
        if self.keys.len() < before {
            self.revision += 1;
        }
    }

    fn with_prefix<'a>(&'a self, prefix: &'a str) -> impl Iterator<Item = (&'a String, &'a EtcdEntry)> {
        self.keys.iter().filter(move |(key, _)| key.starts_with(prefix))
    }
}

/// Builds the reply to `get`.
fn entry_reply((key, entry): (&String, &EtcdEntry)) -> Reply {
    let number = |revision: u64| Reply::Integer(i64::try_from(revision).unwrap_or(i64::MAX));
    Reply::Array(vec![
        Reply::bulk(key),
        Reply::bulk(&entry.value),
        number(entry.create_revision),
        number(entry.mod_revision),
    ])
}
