//! How a cell is stored and guarded.

use std::sync::Arc;

use locklab_history::time::Span;
use locklab_history::wire::{Record, RecordValue};
use locklab_history::{Access, Guard, ResourceKind};

use crate::{ResourceRequest, initial_value};

/// The configuration of one [cell](locklab_history::CellId).
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct CellSpec {
    /// The name, which is also its Redis key or its primary key.
    pub name: Arc<str>,
    /// The SQL table of its resource.
    pub table: Arc<str>,
    /// The kind of data.
    pub kind: ResourceKind,
    /// The initial stock or balance.
    pub initial: i64,
    /// The kind of server.
    pub store: ResourceStore,
    /// The check on each update.
    pub guard: Guard,
    /// Whether the fencing guard also checks and stores the token of a read.
    pub fence_reads: bool,
    /// The precision of the timestamp guard.
    pub resolution: Span,
    /// What the store does with the keys of updates.
    pub keys: KeyUse,
}

/// The kind of server that stores a resource.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum ResourceStore {
    /// An ideal store on a machine of its own, which never fails.
    #[default]
    Separate,
    /// The lock's Redis, with one string key per cell. A guard or an atomic update is a Lua script.
    Redis,
    /// A SQL database, with one row per cell. The guard is part of the statements.
    Database,
}

/// What a store does with the [key](ResourceRequest::key) of an update. It records a key atomically with its update.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum KeyUse {
    /// Nothing.
    Ignored,
    /// Only records it, so that a read can tell whether a job is done.
    Recorded,
    /// Rejects an update whose key is recorded.
    Unique,
    /// Answers such an update with success, and changes nothing.
    Idempotent,
}

impl CellSpec {
    /// Returns the name of the cell among its server's records.
    pub fn record_key(&self) -> String {
        match self.store {
            ResourceStore::Database => format!("{}/{}", self.table, self.name),
            ResourceStore::Redis | ResourceStore::Separate => self.name.to_string(),
        }
    }

    /// Returns the value that the cell has if its server has this record.
    pub fn value_in(&self, record: Option<&Record>) -> Arc<str> {
        self.value_or_empty(match record.map(|record| &record.value) {
            Some(RecordValue::Text(text)) => Some(text),
            Some(RecordValue::Fields(columns)) => columns.get("value"),
            Some(RecordValue::List(_) | RecordValue::Scores(_)) | None => None,
        })
    }

    /// Returns `value`, or what a missing key or row reads as.
    pub fn value_or_empty(&self, value: Option<impl AsRef<str>>) -> Arc<str> {
        value.map_or_else(|| initial_value(self.kind, 0), |value| value.as_ref().into())
    }

    /// Returns the name of the column or key that holds the guard's [stamp](crate::Reading::stamp), if it has one.
    pub(crate) fn stamp_name(&self) -> Option<&'static str> {
        match self.guard {
            Guard::Version => Some("version"),
            Guard::Timestamp => Some("changed_ms"),
            Guard::Fencing => Some("fence"),
            Guard::StateMachine => Some("state"),
            Guard::None | Guard::UniqueKey => None,
        }
    }

    /// Returns the fencing token that a read stores in Redis or SQL. A read without a token is a plain read there.
    pub(crate) fn read_token(&self, request: &ResourceRequest) -> Option<u64> {
        let is_fenced = request.access == Access::Read && self.guard == Guard::Fencing && self.fence_reads;
        request.fencing_token().filter(|_| is_fenced)
    }

    /// Returns whether a read locks its row in SQL, and so sees the latest commit instead of a snapshot.
    pub(crate) fn is_locking_read(&self, request: &ResourceRequest) -> bool {
        request.for_update || self.read_token(request).is_some()
    }

    /// Returns the latest modification time that a write may overwrite under the timestamp guard, in milliseconds.
    pub(crate) fn unchanged_since_ms(&self, request: &ResourceRequest) -> Option<i64> {
        let resolution = self.resolution.as_millis().max(1) as i64;
        request.base.as_ref().map(|base| base.stamp / resolution * resolution)
    }
}
