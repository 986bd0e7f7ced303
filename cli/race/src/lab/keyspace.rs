//! Locklab's own access to the temporary Redis, in all its databases. Each operation is a function in `keyspace.lua`.

use locklab_core::time::Span;
use locklab_core::wire::{Command, Reply};
use locklab_live_driver::LiveError;
use locklab_live_driver::toolkit::{RedisConnection, items};

use crate::comparison::{RedisEntry, Stored, bytes_as_text};
use crate::step::{Key, ObservedKeyChange};

const SCRIPT: &str = include_str!("keyspace.lua");

/// A connection to the temporary Redis.
#[derive(Debug)]
pub struct KeyspaceClient(RedisConnection);

/// Every key with its value and TTL, as the arguments of the script's `restore`.
#[derive(Debug, Default)]
pub struct KeyspaceSnapshot(Vec<Vec<u8>>);

/// The state of a key at one moment.
#[derive(Debug)]
pub struct KeyObservation {
    /// The digest of the value, if the key exists.
    digest: Option<String>,
    ttl: Option<Span>,
    is_collection: bool,
}

impl KeyspaceClient {
    pub fn new(connection: RedisConnection) -> KeyspaceClient {
        KeyspaceClient(connection)
    }

    pub fn snapshot(&mut self) -> Result<KeyspaceSnapshot, LiveError> {
        let reply = self.call("snapshot", [])?;
        let values =
            items(&reply).iter().filter_map(|item| if let Reply::Bulk(bytes) = item { Some(bytes) } else { None });
        Ok(KeyspaceSnapshot(values.cloned().collect()))
    }

    /// Returns every key with its value.
    pub fn entries(&mut self) -> Result<Vec<RedisEntry>, LiveError> {
        let reply = self.call("entries", [])?;
        let (records, _) = items(&reply).as_chunks();
        let entries = records.iter().map(|[database, name, ttl, kind, value]| RedisEntry {
            key: Key { database: database.integer().unwrap_or(0) as u32, name: bytes(name).to_vec() },
            expires: ttl.integer().is_some_and(|ttl| ttl >= 0),
            value: parse_value(&text(kind), items(value)),
        });
        Ok(entries.collect())
    }

    /// Adds `amount` to a key, if that is a counter.
    pub fn increase(&mut self, key: &Key, amount: i64) -> Result<(), LiveError> {
        let arguments = key_arguments(std::slice::from_ref(key)).chain([amount.to_string().into_bytes()]);
        self.call("increase", arguments).map(drop)
    }

    /// Replaces all data in one atomic step, so that a blocked consumer never sees its stream or group missing.
    pub fn restore(&mut self, snapshot: &KeyspaceSnapshot) -> Result<(), LiveError> {
        self.call("restore", snapshot.0.iter().cloned()).map(drop)
    }

    /// Extends every TTL that is about to run out, so that no lease expires during a pause. Longer TTLs are left alone,
    /// because a change would abort a `WATCH` on the key or mislead a watchdog.
    pub fn keep_alive(&mut self) -> Result<(), LiveError> {
        self.call("keep_alive", []).map(drop)
    }

    pub fn observe(&mut self, keys: &[Key]) -> Result<Vec<KeyObservation>, LiveError> {
        let reply = self.call("observe", key_arguments(keys))?;
        let (records, _) = items(&reply).as_chunks();
        let observations = records.iter().map(|[digest, ttl, kind]| KeyObservation {
            digest: digest.text().filter(|digest| !digest.is_empty()),
            ttl: ttl.integer().and_then(|millis| u64::try_from(millis).ok()).map(Span::from_millis),
            is_collection: !matches!(kind.text().as_deref(), Some("none" | "string")),
        });
        Ok(observations.collect())
    }

    /// Returns those of `keys` that exist.
    pub fn existing_keys(&mut self, keys: Vec<Key>) -> Result<Vec<Key>, LiveError> {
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
pub fn changes(keys: Vec<Key>, before: Vec<KeyObservation>, after: Vec<KeyObservation>) -> Vec<ObservedKeyChange> {
    let observed = keys.into_iter().zip(before).zip(after);
    let changes = observed.map(|((key, before), after)| ObservedKeyChange {
        key,
        existed: before.digest.is_some(),
        exists: after.digest.is_some(),
        is_changed: before.digest != after.digest,
        ttl: after.ttl,
        is_collection: after.is_collection,
    });
    changes.collect()
}

/// Reads the value of a key whose type is `kind`. Pairs, such as the fields of a hash, are sorted.
fn parse_value(kind: &str, values: &[Reply]) -> Stored {
    let pairs = |values: &[Reply]| {
        let mut pairs: Vec<(String, String)> =
            values.chunks_exact(2).map(|pair| (text(&pair[0]), text(&pair[1]))).collect();
        pairs.sort();
        pairs
    };
    match kind {
        "hash" => Stored::Hash(pairs(values)),
        "list" => Stored::List(values.iter().map(text).collect()),
        "set" => Stored::Set(values.iter().map(|member| (text(member), None)).collect()),
        "zset" => Stored::Set(pairs(values).into_iter().map(|(member, score)| (member, Some(score))).collect()),
        "stream" => Stored::Stream(
            values.iter().flat_map(|entry| items(entry).last()).map(|fields| pairs(items(fields))).collect(),
        ),
        _ => Stored::Text(values.iter().map(text).collect()),
    }
}

fn text(reply: &Reply) -> String {
    bytes_as_text(bytes(reply))
}

fn bytes(reply: &Reply) -> &[u8] {
    if let Reply::Bulk(bytes) = reply { bytes } else { &[] }
}

fn key_arguments(keys: &[Key]) -> impl Iterator<Item = Vec<u8>> {
    keys.iter().flat_map(|key| [key.database.to_string().into_bytes(), key.name.clone()])
}
