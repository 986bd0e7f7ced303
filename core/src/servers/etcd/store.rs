//! The revisioned key-value store.

use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};

use super::parse::Operation;
use crate::wire::{ClientId, Reply};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Store {
    /// The revision of the latest write.
    revision: u64,
    keys: BTreeMap<String, Entry>,
}

impl Default for Store {
    /// A new etcd store starts at revision 1.
    fn default() -> Store {
        Store { revision: 1, keys: BTreeMap::new() }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Entry {
    pub value: String,
    /// Locks use this as their fencing token.
    pub created: u64,
    pub written: u64,
    pub lease: Option<u64>,
    pub created_by: Option<ClientId>,
}

impl Store {
    pub fn keys(&self) -> impl Iterator<Item = (&String, &Entry)> {
        self.keys.iter()
    }

    pub fn next_revision(&self) -> u64 {
        self.revision + 1
    }

    /// Returns the key's create revision, or 0 if it does not exist.
    pub fn created(&self, key: &str) -> u64 {
        self.keys.get(key).map_or(0, |entry| entry.created)
    }

    /// Returns whether the key has existed continuously since `revision`.
    pub fn stands_since(&self, key: &str, revision: u64) -> bool {
        (1..=revision).contains(&self.created(key))
    }

    /// Applies an operation. Writes use `revision`.
    pub fn apply(&mut self, operation: Operation<'_>, client: Option<ClientId>, revision: u64) -> Reply {
        match operation {
            Operation::Put { key, value, lease } => {
                self.put(key, value, lease, client, revision);
                Reply::Integer(i64::try_from(revision).unwrap_or(i64::MAX))
            }
            Operation::Delete { key } => {
                let found = self.keys.remove(key).is_some();
                if found {
                    self.revision = revision;
                }
                Reply::Integer(i64::from(found))
            }
            Operation::Get { key } => self.keys.get_key_value(key).map_or(Reply::Nil, shown),
            Operation::First { prefix } => {
                self.below(prefix).min_by_key(|(_, entry)| entry.created).map_or(Reply::Nil, shown)
            }
            Operation::LastBefore { prefix, revision } => {
                let earlier = self.below(prefix).filter(|(_, entry)| entry.created < revision);
                earlier.max_by_key(|(_, entry)| entry.created).map_or(Reply::Nil, shown)
            }
        }
    }

    fn put(&mut self, key: &str, value: &str, lease: Option<u64>, created_by: Option<ClientId>, revision: u64) {
        self.revision = revision;
        let fresh = Entry { value: value.to_owned(), created: revision, written: revision, lease, created_by };
        match self.keys.get_mut(key) {
            Some(entry) => *entry = Entry { created: entry.created, created_by: entry.created_by, ..fresh },
            None => drop(self.keys.insert(key.to_owned(), fresh)),
        }
    }

    /// Deletes all keys attached to a lease, in a single revision.
    pub fn delete_all(&mut self, lease: u64) {
        let before = self.keys.len();
        self.keys.retain(|_, entry| entry.lease != Some(lease));
        if self.keys.len() < before {
            self.revision += 1;
        }
    }

    fn below<'a>(&'a self, prefix: &'a str) -> impl Iterator<Item = (&'a String, &'a Entry)> {
        self.keys.iter().filter(move |(key, _)| key.starts_with(prefix))
    }

    /// Revisions are hashed unchanged, because clients and the resource compare them with values that they hold.
    pub fn remember<H: Hasher>(&self, hasher: &mut H) {
        let Store { revision, keys } = self;
        revision.hash(hasher);
        for (key, Entry { value, created, written, lease, created_by }) in keys {
            (key, value, created, written, lease, created_by).hash(hasher);
        }
        hasher.write_u8(0xff);
    }
}

/// Builds the reply to `get`.
fn shown((key, entry): (&String, &Entry)) -> Reply {
    let number = |revision: u64| Reply::Integer(i64::try_from(revision).unwrap_or(i64::MAX));
    Reply::Array(vec![Reply::bulk(key), Reply::bulk(&entry.value), number(entry.created), number(entry.written)])
}
//@ created create_revision, written mod_revision, stands_since exists_since, shown entry_reply, below with_prefix, fresh new_entry, remember hash_state, delete_all delete_attached
