//! The replication stream.
//!
//! Redis replicates the effects of a command: `SET k v PX 500` is sent as `SET k v PXAT <timestamp>`, `PEXPIRE k 0` as
//! `DEL k`, a script as its writes, and a failed `SET NX` not at all. Replication lag therefore never extends a lease,
//! but clock skew on the replica can. See "How Redis replication deals with expires on keys" in the Redis
//! documentation.
//!
//! A [`ReplicationEntry`] carries the key's new value, so a replica cannot diverge from the master by applying it.

use std::fmt;
use std::hash::{Hash, Hasher};

use locklab_history::time::LocalTime;
use locklab_history::wire::{ClientId, Command};

use super::data::{Bytes, RedisValue};

/// An entry in the replication stream.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ReplicationEntry {
    /// The client that caused the change, or `None` for an operator or the server itself.
    pub by: Option<ClientId>,
    /// The change.
    pub change: ReplicatedChange,
}

impl ReplicationEntry {
    /// Hashes the entry with expiries relative to `now`.
    pub fn hash_state<H: Hasher>(&self, now: LocalTime, hasher: &mut H) {
        let ReplicationEntry { by, change } = self;
        by.hash(hasher);
        match change {
            ReplicatedChange::Set { key, value, expires_at } => {
                (key, value, micros_until(*expires_at, now)).hash(hasher)
            }
            ReplicatedChange::ExpireAt { key, at } => (key, micros_until(Some(*at), now)).hash(hasher),
            // These contain no expiry, so the derived hash does not depend on the current time.
            ReplicatedChange::Edit { key: _, value: _, command: _ }
            | ReplicatedChange::Persist { key: _ }
            | ReplicatedChange::Delete { key: _, cause: _ }
            | ReplicatedChange::Flush
            | ReplicatedChange::Publish { channel: _, message: _ } => change.hash(hasher),
        }
    }
}

/// A key has expired once [`micros_until`] is this or less: its last millisecond is over.
pub(super) const EXPIRED: i64 = -1_000;

/// Returns the microseconds from `now` until `expires_at`, a wall-clock time in milliseconds.
pub(super) fn micros_until(expires_at: Option<i64>, now: LocalTime) -> Option<i64> {
    expires_at.map(|at| at.saturating_mul(1_000).saturating_sub(now.wall))
}

/// The reason for a key's deletion.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum DeleteCause {
    /// A command deleted the key.
    Command,
    /// The key expired.
    Expired,
    /// The key was evicted to free memory.
    Evicted,
}

/// A replicated operation.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ReplicatedChange {
    /// A string was set.
    Set {
        /// The key.
        key: Bytes,
        /// The new value.
        value: Bytes,
        /// The expiry in wall-clock milliseconds, if any.
        expires_at: Option<i64>,
    },
    /// A collection was modified in place, keeping its expiry.
    Edit {
        /// The key.
        key: Bytes,
        /// The new value, or `None` if the collection became empty and the key was deleted.
        value: Option<RedisValue>,
        /// The command, which Redis replicates verbatim.
        command: Command,
    },
    /// The expiry was set.
    ExpireAt {
        /// The key.
        key: Bytes,
        /// The last wall-clock millisecond at which the key exists.
        at: i64,
    },
    /// The expiry was removed.
    Persist {
        /// The key.
        key: Bytes,
    },
    /// The key was deleted.
    Delete {
        /// The key.
        key: Bytes,
        /// The reason.
        cause: DeleteCause,
    },
    /// All keys were deleted.
    Flush,
    /// A message was published. The keyspace is unchanged.
    Publish {
        /// The channel.
        channel: Bytes,
        /// The message.
        message: Bytes,
    },
}

impl ReplicatedChange {
    /// Returns the affected key, or `None` for a flush or a publish.
    pub fn key(&self) -> Option<&Bytes> {
        match self {
            ReplicatedChange::Set { key, .. }
            | ReplicatedChange::Edit { key, .. }
            | ReplicatedChange::ExpireAt { key, .. }
            | ReplicatedChange::Persist { key }
            | ReplicatedChange::Delete { key, .. } => Some(key),
            ReplicatedChange::Flush | ReplicatedChange::Publish { .. } => None,
        }
    }

    /// Returns the command that Redis sends to its replicas.
    pub fn command(&self) -> Command {
        match self {
            ReplicatedChange::Set { key, value, expires_at: None } => Command::new([b"SET", key.as_slice(), value]),
            ReplicatedChange::Set { key, value, expires_at: Some(at) } => {
                Command::new([b"SET", key.as_slice(), value, b"PXAT", at.to_string().as_bytes()])
            }
            ReplicatedChange::Edit { command, .. } => command.clone(),
            ReplicatedChange::ExpireAt { key, at } => {
                Command::new([b"PEXPIREAT", key.as_slice(), at.to_string().as_bytes()])
            }
            ReplicatedChange::Persist { key } => Command::new([b"PERSIST", key.as_slice()]),
            ReplicatedChange::Delete { key, .. } => Command::new([b"DEL", key.as_slice()]),
            ReplicatedChange::Flush => Command::new(["FLUSHALL"]),
            ReplicatedChange::Publish { channel, message } => Command::new([b"PUBLISH", channel.as_slice(), message]),
        }
    }
}

/// Formats the replicated command in redis-cli syntax.
impl fmt::Display for ReplicationEntry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.change.command().fmt(f)
    }
}
