//! Redis value types.

use std::collections::{BTreeSet, VecDeque};
use std::fmt;
use std::sync::Arc;

use super::number;
pub use locklab_history::wire::Bytes;
use locklab_history::wire::ClientId;

/// The score of a sorted set's member: a double that is not NaN, compared by its bits.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Score(u64);

impl Score {
    /// Creates a score, or returns `None` for NaN.
    pub fn new(value: f64) -> Option<Score> {
        (!value.is_nan()).then_some(Score(value.to_bits()))
    }

    /// Returns the score as a float.
    pub fn value(self) -> f64 {
        f64::from_bits(self.0)
    }
}

impl fmt::Display for Score {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&number::format_double(self.value()))
    }
}

impl fmt::Debug for Score {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.value())
    }
}

/// A value. Stored collections are never empty: removing the last element deletes the key.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum RedisValue {
    /// A string.
    Text(Bytes),
    /// A hash, with its fields in insertion order.
    Hash(Arc<Vec<(Bytes, Bytes)>>),
    /// A list.
    List(Arc<VecDeque<Bytes>>),
    /// A set.
    Set(Arc<BTreeSet<Bytes>>),
    /// A sorted set, ordered by score and then by member.
    SortedSet(Arc<Vec<(Score, Bytes)>>),
}

impl RedisValue {
    /// Returns the name that TYPE reports.
    pub fn type_name(&self) -> &'static str {
        match self {
            RedisValue::Text(_) => "string",
            RedisValue::Hash(_) => "hash",
            RedisValue::List(_) => "list",
            RedisValue::Set(_) => "set",
            RedisValue::SortedSet(_) => "zset",
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        match self {
            RedisValue::Text(_) => false,
            RedisValue::Hash(fields) => fields.is_empty(),
            RedisValue::List(items) => items.is_empty(),
            RedisValue::Set(members) => members.is_empty(),
            RedisValue::SortedSet(members) => members.is_empty(),
        }
    }
}

/// A key's value and metadata.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct KeyEntry {
    /// The value.
    pub value: RedisValue,
    /// The last millisecond on the server's wall clock at which the key exists, or `None` if it never expires.
    pub expires_at: Option<i64>,
    /// The client that created the key, or `None` for an operator. Overwriting the key does not change this.
    pub created_by: Option<ClientId>,
    /// The key's creation sequence number on this server.
    pub created: u64,
}

impl KeyEntry {
    /// Returns whether the key has expired at `now`, in wall-clock milliseconds. It still exists at `expires_at`.
    pub fn is_expired(&self, now: i64) -> bool {
        self.expires_at.is_some_and(|expiry| now > expiry)
    }
}
