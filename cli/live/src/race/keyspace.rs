//! Locklab's own access to the temporary Redis, in all its databases.

use locklab_core::race::{Key, KeyChange};
use locklab_core::time::Span;
use locklab_core::wire::{Command, Reply};

use crate::error::LiveError;
use crate::redis::connection::{RedisConnection, items};

const SCRIPT: &str = include_str!("keyspace.lua");

/// A connection to the temporary Redis.
#[derive(Debug)]
pub struct Keyspace(RedisConnection);

/// Every key with its value and TTL, as the arguments of the script's `restore`.
#[derive(Debug, Default)]
pub struct Snapshot(Vec<Vec<u8>>);

/// The state of a key at one moment.
#[derive(Debug)]
pub struct Observation {
    /// The digest of the value, if the key exists.
    digest: Option<String>,
    ttl: Option<Span>,
    is_collection: bool,
}

impl Keyspace {
    pub fn new(connection: RedisConnection) -> Keyspace {
        Keyspace(connection)
    }

    pub fn snapshot(&mut self) -> Result<Snapshot, LiveError> {
        let reply = self.call("snapshot", [])?;
        let values =
            items(&reply).iter().filter_map(|item| if let Reply::Bulk(bytes) = item { Some(bytes) } else { None });
        Ok(Snapshot(values.cloned().collect()))
    }

    /// Replaces all data in one atomic step, so that a blocked consumer never sees its stream or group missing.
    pub fn restore(&mut self, snapshot: &Snapshot) -> Result<(), LiveError> {
        self.call("restore", snapshot.0.iter().cloned()).map(drop)
    }

    /// Extends every TTL that is about to run out. Longer ones are left alone, so `WATCH` and watchdogs notice nothing.
    pub fn keep_alive(&mut self) -> Result<(), LiveError> {
        self.call("keep_alive", []).map(drop)
    }

    pub fn observe(&mut self, keys: &[Key]) -> Result<Vec<Observation>, LiveError> {
        let reply = self.call("observe", key_arguments(keys))?;
        let observations = items(&reply).chunks_exact(3).map(|fields| Observation {
            digest: fields[0].text().filter(|digest| !digest.is_empty()),
            ttl: fields[1].integer().and_then(|millis| u64::try_from(millis).ok()).map(Span::from_millis),
            is_collection: !matches!(fields[2].text().as_deref(), Some("none" | "string")),
        });
        Ok(observations.collect())
    }

    /// Returns those of `keys` that exist.
    pub fn existing(&mut self, keys: Vec<Key>) -> Result<Vec<Key>, LiveError> {
        let observations = self.observe(&keys)?;
        Ok(keys.into_iter().zip(observations).filter(|(_, seen)| seen.digest.is_some()).map(|(key, _)| key).collect())
    }

    pub fn delete(&mut self, keys: &[Key]) -> Result<(), LiveError> {
        self.call("delete", key_arguments(keys)).map(drop)
    }

    fn call(&mut self, function: &str, arguments: impl IntoIterator<Item = Vec<u8>>) -> Result<Reply, LiveError> {
        let head = ["EVAL", SCRIPT, "0", function].map(|word| word.as_bytes().to_vec());
        match self.0.run(&Command::new(head.into_iter().chain(arguments)))? {
            Reply::Error(reply) => Err(LiveError::refused(self.0.endpoint(), &reply)),
            reply => Ok(reply),
        }
    }
}

/// Compares the observations of `keys` before and after a step.
pub fn changes(keys: Vec<Key>, before: Vec<Observation>, after: Vec<Observation>) -> Vec<KeyChange> {
    let observed = keys.into_iter().zip(before).zip(after);
    let changes = observed.map(|((key, before), after)| KeyChange {
        key,
        existed: before.digest.is_some(),
        exists: after.digest.is_some(),
        is_changed: before.digest != after.digest,
        ttl: after.ttl,
        is_collection: after.is_collection,
    });
    changes.collect()
}

fn key_arguments(keys: &[Key]) -> impl Iterator<Item = Vec<u8>> {
    keys.iter().flat_map(|key| [key.database.to_string().into_bytes(), key.name.clone()])
}
