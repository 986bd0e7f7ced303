//! Models the locking behavior of one PostgreSQL server.
//!
//! [`Database`] is a pure state machine. A statement either returns a reply or blocks on another session's lock.
//!
//! - Each connection has a session. A transaction ends on `COMMIT`, `ROLLBACK`, an error or the end of its session. Its
//!   row locks then pass to the waiters in FIFO order.
//! - The isolation level is `READ COMMITTED`: a statement sees the rows committed before it began, plus its own
//!   transaction's changes. After waiting for a row, it re-evaluates `WHERE` and skips the row if it no longer matches.
//!   [`Engine::Mysql`] and [`Isolation`] select other behaviors.
//! - A waiter checks for a deadlock once, after `deadlock_timeout`, and fails with 40P01 if it is part of a cycle.
//! - In MySQL, a wait for a row fails with 1205 after `innodb_lock_wait_timeout`. Like any error, that aborts the
//!   transaction here, while InnoDB undoes only the statement and leaves the rollback to the client.
//! - A session-level advisory lock belongs to the session. A connection pooler in transaction mode can hand that
//!   session, with the lock, to another client.
//! - A session ends when the *server* detects the disconnect: immediately if the connection is closed, or after the TCP
//!   keepalive timeout during a partition.
//!
//! # Example
//!
//! ```
//! use locklab_servers::Service;
//! use locklab_servers::database::Database;
//! use locklab_history::time::LocalTime;
//! use locklab_history::wire::{ClientId, Command, Reply};
//!
//! let mut database = Database::default();
//! let mut sql = |client, text: &str| {
//!     database.execute(LocalTime::default(), Some(ClientId(client)), &Command::sql(text)).reply().cloned()
//! };
//! assert_eq!(sql(0, "SELECT pg_try_advisory_lock(hashtext('lock'))"), Some(Reply::bulk("t")));
//! assert_eq!(sql(1, "SELECT pg_try_advisory_lock(hashtext('lock'))"), Some(Reply::bulk("f")));
//! // The statement blocks, so there is no reply yet.
//! assert_eq!(sql(1, "SELECT pg_advisory_lock(hashtext('lock'))"), None);
//! ```
//!
//! # Limitations
//!
//! Only the grammar in [`sql`] is supported. Only primary keys are unique, and rows are scanned in key order. There are
//! no foreign keys, triggers, savepoints, prepared transactions or replication.
//!
//! Sources: "Concurrency Control", "Explicit Locking", "Client Connection Defaults" and "Lock Management" in the
//! PostgreSQL 15 manual. The conformance tests in `locklab-live-driver` compare the model with a real server.
//!
//! # Details and their sources
//!
//! - `INSERT` waits for an open transaction that has inserted or deleted the same key, then proceeds or fails with
//!   23505. If the existing row is only locked, it fails immediately. Source: "Index Uniqueness Checks"; measured.
//! - Connections preserve order. A delayed statement delays later statements and the end of the session. Source: TCP;
//!   sessions read statements sequentially.
//! - A pooler in transaction mode assigns each statement outside a transaction to the most recently used idle session,
//!   or a new one. It closes idle sessions that are an hour old. Source: PgBouncer, `pool_mode`, `server_round_robin`,
//!   `server_lifetime`.

mod absolute_time;
mod calendar;
mod datum;
mod error;
mod executor;
mod locks;
mod records;
mod run;
mod service;
mod session;
mod session_id;
mod settings;
pub mod sql;
mod state_hash;
mod table;
mod timers;

#[cfg(test)]
mod tests;

pub use datum::{Datum, Type};
pub use error::SqlError;
pub use settings::{ConnectionMode, DatabaseConfig, Engine, Isolation};

use std::sync::Arc;

use litemap::LiteMap;
use locks::LockTable;
use session::{Peer, Session};
use session_id::SessionId;
use table::Table;

/// One PostgreSQL server: its tables, sessions and locks.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Database {
    settings: DatabaseConfig,
    tables: LiteMap<Arc<str>, Table>,
    sessions: LiteMap<SessionId, Session>,
    /// The number of sessions opened so far.
    sessions_opened: u32,
    /// The session that runs the next statement of each peer (a client or an operator).
    peer_sessions: LiteMap<Peer, SessionId>,
    /// The pooler's idle sessions, most recently used last.
    idle_pool: Vec<SessionId>,
    /// The error that each peer receives next, because the server terminated its session.
    terminated: LiteMap<Peer, SqlError>,
    locks: LockTable,
    /// The number of rows created so far.
    rows_created: u64,
    used_absolute_time: bool,
}

impl Database {
    /// Creates an empty database.
    pub fn new(settings: DatabaseConfig) -> Database {
        Database { settings, ..Database::default() }
    }

    /// Returns whether a statement has contained a timestamp, returned one or turned one into text. Any other
    /// statement depends only on elapsed time, even if it calls `now()`.
    pub fn used_absolute_time(&self) -> bool {
        self.used_absolute_time
    }
}
