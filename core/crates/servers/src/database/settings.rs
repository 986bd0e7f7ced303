//! Database configuration.

use locklab_history::time::Span;

/// The configuration of the server and its optional connection pooler.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct DatabaseConfig {
    /// Whether clients connect directly or through a pooler.
    pub connection_mode: ConnectionMode,
    /// The time that a statement waits for a lock before it checks for a deadlock.
    pub deadlock_timeout: Span,
    /// The time until the server detects a dead connection (`tcp_keepalives_idle` plus the probes).
    pub keep_alive: Span,
    /// The database that the server behaves like.
    pub engine: Engine,
    /// The level of every transaction, also that of a single statement. `None` is the default of the engine.
    pub isolation: Option<Isolation>,
    /// The time that a statement waits for a row in MySQL before it fails. PostgreSQL has no such limit by default.
    pub innodb_lock_wait_timeout: Span,
}

impl DatabaseConfig {
    /// The default in MySQL and MariaDB.
    pub const DEFAULT_INNODB_LOCK_WAIT_TIMEOUT: Span = Span::from_secs(50);

    /// Returns how its transactions behave.
    pub fn level(&self) -> Isolation {
        self.engine.level(self.isolation)
    }

    /// Returns whether a statement on rows or locks uses its transaction's snapshot, and takes it if there is none.
    pub fn uses_snapshot(&self, is_plain_read: bool) -> bool {
        self.level() != Isolation::ReadCommitted && (is_plain_read || self.engine == Engine::Postgres)
    }
}

/// A kind of database. The statements are in PostgreSQL's syntax for both.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Engine {
    /// A statement waits only for the rows that match it.
    #[default]
    Postgres,
    /// InnoDB. `UPDATE` and `FOR UPDATE` lock the row first, and then see its newest committed version.
    Mysql,
}

/// What a transaction sees of the others.
///
/// Sources: "Transaction Isolation" in the PostgreSQL manual, "Consistent Nonlocking Reads" in the MySQL manual, and
/// `innodb_snapshot_isolation` in MariaDB's.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Isolation {
    /// Each statement sees the rows that were committed before it began.
    ReadCommitted,
    /// All plain reads see one snapshot. InnoDB takes it at the first of them, whichever row that reads.
    RepeatableRead,
    /// Also, a statement fails if it would lock a row that has changed since the snapshot. PostgreSQL takes that at the
    /// start of the first statement, even if that then waits for a lock.
    Snapshot,
}

impl Engine {
    /// Returns how transactions behave at a `stated` level. PostgreSQL's `REPEATABLE READ` is snapshot isolation.
    pub fn level(self, stated: Option<Isolation>) -> Isolation {
        match (self, stated) {
            (Engine::Postgres, None) => Isolation::ReadCommitted,
            (Engine::Mysql, None) => Isolation::RepeatableRead,
            (Engine::Postgres, Some(Isolation::RepeatableRead)) => Isolation::Snapshot,
            (_, Some(level)) => level,
        }
    }
}

/// The mapping from client connections to server sessions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ConnectionMode {
    /// Each connection has a dedicated session.
    Direct,
    /// Each transaction gets the most recently used idle session, or a new one. This matches PgBouncer with `pool_mode
    /// = transaction` and `server_round_robin = 0`.
    Pooled {
        /// The age at which the pooler closes a session (`server_lifetime`).
        lifetime: Span,
    },
}

/// PostgreSQL's defaults, except that dead connections are detected immediately.
impl Default for DatabaseConfig {
    fn default() -> DatabaseConfig {
        DatabaseConfig {
            connection_mode: ConnectionMode::Direct,
            deadlock_timeout: Span::from_secs(1),
            keep_alive: Span::ZERO,
            engine: Engine::Postgres,
            isolation: None,
            innodb_lock_wait_timeout: DatabaseConfig::DEFAULT_INNODB_LOCK_WAIT_TIMEOUT,
        }
    }
}
