//! Snapshots of a server's data, from which the holder of a lock is derived. A *record* is the state of one key.

use std::collections::BTreeMap;
use std::sync::Arc;

use litemap::LiteMap;
use serde::{Deserialize, Serialize};

use super::ClientId;
use crate::time::Time;

/// The value of a record.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RecordValue {
    /// A string.
    Text(String),
    /// Fields and their values, such as a Redis hash or a database row.
    Fields(BTreeMap<String, String>),
    /// A list or a set, in order.
    List(Vec<String>),
    /// The members of a sorted set with their scores, in order.
    Scores(Vec<(String, String)>),
}

/// A snapshot of one key.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Record {
    /// The value.
    pub value: RecordValue,
    /// The first global time at which the record is expired, or `None` if it has no TTL.
    pub expires_at: Option<Time>,
    /// The client that created the record, or `None` for an operator or the initial setup.
    pub created_by: Option<ClientId>,
    /// A per-node creation counter, which distinguishes a re-created record from its predecessor.
    pub generation: u64,
}

/// The records of one node, by key.
pub type Records = BTreeMap<String, Record>;

/// Like [`Records`], but cheap to clone.
pub type SharedRecords = LiteMap<Arc<str>, Arc<Record>>;
