//! How a cell is stored and guarded.

use std::sync::Arc;

use locklab_guards::{Request, Stamp, Stored, TokenType, Value};
use locklab_history::time::Span;
use locklab_history::wire::{Record, RecordValue};
use locklab_history::{Access, Guard, Limit, ResourceKind, Token};

use crate::statement::PARENT;
use crate::{Reading, ResourceRequest};

/// The configuration of one [cell](locklab_history::CellId).
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct CellSpec {
    /// The name, which is also its Redis key or its primary key.
    pub name: Arc<str>,
    /// The SQL table of its resource.
    pub table: Arc<str>,
    /// The SQL table of its recorded keys.
    pub key_table: Arc<str>,
    /// The kind of data.
    pub kind: ResourceKind,
    /// The value before the first update.
    pub initial: Arc<str>,
    /// The rule for which updates it may take.
    pub limit: Option<Limit>,
    /// Whether a unique index refuses a second row.
    pub has_unique_index: bool,
    /// The states of a status.
    pub states: Vec<Arc<str>>,
    /// How long the entry of a cache lasts after a write.
    pub expires_after: Option<Span>,
    /// The kind of server.
    pub store: ResourceStore,
    /// Whether a plain read sees the snapshot of its transaction, but an update the newest row, as in MySQL.
    pub has_repeatable_reads: bool,
    /// The check on each update.
    pub guard: Guard,
    /// The type of the tokens that requests carry.
    pub tokens: TokenType,
    /// Whether a guard that checks tokens also checks and stores that of a read.
    pub fence_reads: bool,
    /// The precision of a guard that uses the clock.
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
    /// Only records it. That is the own record of a job's run, from which a read can tell whether the run is done.
    Recorded,
    /// Rejects an update whose key is recorded.
    Unique,
    /// Answers such an update with success, and changes nothing.
    Idempotent,
}

impl CellSpec {
    /// Returns the name of the table of keys beside `table`. The keys of a job are its runs.
    pub fn key_table_for(table: &str, kind: ResourceKind) -> Arc<str> {
        format!("{table}_{}", if kind.has_shared_runs() { "runs" } else { "keys" }).into()
    }

    /// Returns whether the cell is work that runs as statements in the database.
    pub fn is_work_in_database(&self) -> bool {
        self.kind.forbids_overlap() && self.store == ResourceStore::Database
    }

    /// Returns whether the cell's own table is that of its keys, so that it has no value. A listing shows a job in this
    /// way if each run inserts a row.
    pub fn has_only_keys(&self) -> bool {
        self.table == self.key_table
    }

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

    /// Returns the value of a cell of [rows](ResourceKind::inserts_rows), given all records of its database.
    pub fn count_rows<'a>(&self, records: impl Iterator<Item = (&'a str, &'a Record)>) -> Arc<str> {
        let of_table = records.filter(|(key, _)| key.split('/').next() == Some(&self.table));
        let own = of_table.filter(|(_, record)| match &record.value {
            RecordValue::Fields(columns) => columns.get(PARENT).is_some_and(|parent| *parent == *self.name),
            RecordValue::Text(_) | RecordValue::List(_) | RecordValue::Scores(_) => false,
        });
        own.count().to_string().into()
    }

    /// Returns whether the cell's limit lets an update add `amount` to `value`.
    pub fn allows(&self, value: &str, amount: i64) -> bool {
        self.limit.as_ref().is_none_or(|limit| limit.allows(value, amount))
    }

    /// Returns the limit that the store must check for a request. A deposit needs no check.
    pub(crate) fn limit_for(&self, request: &ResourceRequest) -> Option<&Limit> {
        let is_deposit = self.kind.takes_amount() && request.amount >= 0;
        self.limit.as_ref().filter(|_| request.access.checks_limit() && !is_deposit)
    }

    /// Returns whether the store refuses a request for a cell with `value`.
    pub(crate) fn refuses(&self, request: &ResourceRequest, value: &str) -> bool {
        request.access.checks_limit() && !self.allows(value, request.amount)
    }

    /// Returns what a missing key or row reads as.
    pub(crate) fn empty_value(&self) -> &'static str {
        if self.kind.is_text() { "" } else { "0" }
    }

    /// Returns `value`, or what a missing key or row reads as.
    pub fn value_or_empty(&self, value: Option<impl AsRef<str>>) -> Arc<str> {
        value.map_or_else(|| self.empty_value().into(), |value| value.as_ref().into())
    }

    pub(crate) fn stamp(&self) -> Option<Stamp> {
        self.guard.stamp(self.tokens)
    }

    /// Returns the value and the stamp before the first update.
    pub(crate) fn initial_state(&self) -> Stored {
        Stored { value: self.typed(&self.initial), stamp: self.stamp_from(None) }
    }

    /// Gives a value the type of the cell.
    pub(crate) fn typed(&self, value: &Arc<str>) -> Value {
        match value.parse() {
            Ok(number) if !self.kind.is_text() => Value::Integer(number),
            Ok(_) | Err(_) => Value::Text(value.clone()),
        }
    }

    /// Reads the stamp in a server's reply. A missing one has its initial value.
    pub(crate) fn stamp_from(&self, text: Option<&str>) -> Value {
        let initial = self.stamp().map_or(Value::Integer(0), |stamp| stamp.initial);
        match (text, &initial) {
            (Some(text), Value::Integer(_)) => text.parse().map_or(initial, Value::Integer),
            (Some(text), Value::Text(_)) => Value::text(text),
            (None, _) => initial,
        }
    }

    /// Returns what the guard sees of a request.
    pub(crate) fn guard_request(&self, request: &ResourceRequest) -> Request {
        let base = request.base.as_ref();
        Request {
            is_read: request.access == Access::Read,
            base: base.map(|base| Stored { value: self.typed(&base.value), stamp: Value::Integer(base.stamp) }),
            token: self.token(request),
            now_ms: request.now_ms,
            resolution_ms: self.resolution.as_millis().max(1) as i64,
        }
    }

    /// Returns whether a request is a read that the guard checks. One without a token is an ordinary read.
    pub(crate) fn is_guarded_read(&self, request: &ResourceRequest) -> bool {
        request.access == Access::Read
            && self.guard.stores_tokens()
            && self.fence_reads
            && self.token(request).is_some()
    }

    /// Returns whether a read locks its row in SQL, and so sees the latest commit instead of a snapshot.
    pub(crate) fn is_locking_read(&self, request: &ResourceRequest) -> bool {
        request.for_update || self.is_guarded_read(request)
    }

    /// Returns what a client learns from a request that leaves the cell with this value and stamp.
    ///
    /// A write without a read does not learn the stamp, because its UPDATE returns only a row count.
    pub(crate) fn reading(&self, request: &ResourceRequest, value: Arc<str>, stamp: &Value) -> Reading {
        let learns_stamp = self.guard.detects_conflicts() && request.access != Access::Replace;
        Reading { value, stamp: stamp.integer().filter(|_| learns_stamp).unwrap_or(0), is_recorded: false }
    }

    /// Returns what a rejection by the guard quotes: the stamp, or the value if the guard keeps none.
    pub(crate) fn conflict(&self, stored: &Stored) -> Arc<str> {
        let quoted = if self.stamp().is_some() { &stored.stamp } else { &stored.value };
        quoted.to_string().into()
    }

    /// Returns the request's token, unless it has a type that the store cannot compare with the others.
    fn token(&self, request: &ResourceRequest) -> Option<Value> {
        match (request.token.as_ref()?, self.tokens) {
            (token @ Token::Fencing(_), TokenType::Integer) | (token @ Token::Opaque(_), TokenType::Text) => {
                Some(token.value())
            }
            (Token::Fencing(_), TokenType::Text) | (Token::Opaque(_), TokenType::Integer) => None,
        }
    }
}
