//! Generates the SQL for a resource stored in a database, and interprets the replies.
//!
//! The table is named after the resource kind and has one row per cell. The guard is part of the WHERE clause, so the
//! check and the update are atomic. A statement that matches no row was rejected by the guard.

use std::sync::Arc;

use locklab_history::wire::{Command, Reply};
use locklab_history::{Guard, Operation, Outcome, ResourceKind, Token, VersionedValue};

use super::initial_value;

/// Builds the SQL statements for one resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Statements {
    /// The kind of resource.
    pub kind: ResourceKind,
    /// The guard on writes.
    pub guard: Guard,
    /// The precision, in milliseconds (at least 1), to which the client truncates a timestamp that it has read.
    pub resolution: u32,
}

/// The values that are substituted into a statement.
#[derive(Clone, Copy, Debug)]
pub struct StatementParams<'a> {
    /// The cell's name.
    pub cell: &'a str,
    /// The client name, which a write appends to a register.
    pub client: &'a str,
    /// The amount to add to a ledger.
    pub amount: i64,
    /// The key that the unique-key guard uses to reject duplicates.
    pub idempotency_key: &'a str,
    /// The fencing token, if the lock issued one.
    pub token: Option<&'a Token>,
    /// The client's wall clock in milliseconds.
    pub now_ms: i64,
}

impl Statements {
    /// Returns the statements that create the table and rows before a run.
    pub fn setup_commands(self, cells: &[Arc<str>], initial: i64) -> Vec<Command> {
        let table = self.table();
        if self.inserts_keys() {
            return vec![Command::sql(&format!("CREATE TABLE {table} (id text PRIMARY KEY)"))];
        }
        let value_type = if self.kind == ResourceKind::Register { "text" } else { "bigint" };
        let guard_column = match self.guard {
            Guard::Version => ", version bigint DEFAULT 0",
            Guard::Timestamp => ", changed_ms bigint DEFAULT 0",
            Guard::Fencing => ", fence bigint DEFAULT 0",
            Guard::StateMachine => ", state text DEFAULT 'new'",
            Guard::None | Guard::UniqueKey => "",
        };
        let create = format!("CREATE TABLE {table} (id text PRIMARY KEY, value {value_type}{guard_column})");
        let initial_literal = self.literal(&initial_value(self.kind, initial));
        let rows =
            cells.iter().map(|cell| format!("INSERT INTO {table} (id, value) VALUES ('{cell}', {initial_literal})"));
        [create].into_iter().chain(rows).map(|statement| Command::sql(&statement)).collect()
    }

    /// Builds a SELECT for a cell, including its version or timestamp if the guard needs it.
    pub fn read(self, params: StatementParams<'_>) -> Command {
        let (table, id) = (self.table(), params.cell);
        Command::sql(&match self.guard {
            Guard::Version => format!("SELECT value, version FROM {table} WHERE id = '{id}'"),
            Guard::Timestamp => format!("SELECT value, changed_ms FROM {table} WHERE id = '{id}'"),
            _ if self.inserts_keys() => format!("SELECT count(*) FROM {table} WHERE id = '{}'", params.idempotency_key),
            _ => format!("SELECT value FROM {table} WHERE id = '{id}'"),
        })
    }

    /// Builds a guarded write of `value`. `base` is the version or timestamp that was read.
    pub fn write(self, params: StatementParams<'_>, base: i64, value: &str) -> Command {
        if self.inserts_keys() {
            return self.insert(params);
        }
        let (assignments, conditions) = self.guard_clauses(params, Some(base));
        let (table, id, value) = (self.table(), params.cell, self.literal(value));
        Command::sql(&format!("UPDATE {table} SET value = {value}{assignments} WHERE id = '{id}'{conditions}"))
    }

    /// Builds a guarded read-modify-write statement.
    pub fn atomic(self, params: StatementParams<'_>) -> Command {
        if self.inserts_keys() {
            return self.insert(params);
        }
        let (assignments, conditions) = self.guard_clauses(params, None);
        let (table, id) = (self.table(), params.cell);
        let (change, in_stock) = match self.kind {
            ResourceKind::Register => (format!("trim(value || ' {}')", params.client), ""),
            ResourceKind::Stock => ("value - 1".to_owned(), " AND value >= 1"),
            ResourceKind::Ledger if params.amount < 0 => (format!("value - {}", params.amount.unsigned_abs()), ""),
            ResourceKind::Ledger => (format!("value + {}", params.amount), ""),
            ResourceKind::Job => ("value + 1".to_owned(), ""),
        };
        Command::sql(&format!(
            "UPDATE {table} SET value = {change}{assignments} WHERE id = '{id}'{in_stock}{conditions} RETURNING value"
        ))
    }

    /// Returns the version or timestamp in the reply to a read.
    pub fn base(reply: &Reply) -> Option<i64> {
        let Reply::Array(row) = reply else { return None };
        row.get(1)?.integer()
    }

    /// Interprets a reply. The version is 0, because only the observer tracks the actual versions.
    pub fn outcome(self, operation: Operation, reply: &Reply) -> Outcome {
        let accepted = |value: Option<String>| {
            Outcome::Accepted(VersionedValue { base: 0, version: 0, value: value.unwrap_or_default().into() })
        };
        let no_row = || Outcome::Rejected { conflict: Arc::from("no such row") };
        match (operation, reply) {
            (_, Reply::Error(text)) => Outcome::Rejected { conflict: Arc::from(text.as_str()) },
            (_, Reply::Array(row)) => accepted(row.first().and_then(Reply::text)),
            (Operation::Write, Reply::Integer(0)) => no_row(),
            (Operation::Atomic, Reply::Nil) if self.kind == ResourceKind::Stock && self.guard == Guard::None => {
                Outcome::SoldOut
            }
            (Operation::Atomic, Reply::Nil) => no_row(),
            (_, reply) => accepted(reply.text()),
        }
    }

    /// Returns whether a write inserts its idempotency key as a new row instead of updating the cell.
    fn inserts_keys(self) -> bool {
        self.guard == Guard::UniqueKey
    }

    fn insert(self, params: StatementParams<'_>) -> Command {
        Command::sql(&format!("INSERT INTO {} (id) VALUES ('{}')", self.table(), params.idempotency_key))
    }

    fn guard_clauses(self, params: StatementParams<'_>, base: Option<i64>) -> (String, String) {
        match (self.guard, params.token, base) {
            (Guard::Version, _, Some(base)) => (", version = version + 1".into(), format!(" AND version = {base}")),
            (Guard::Timestamp, _, base) => {
                let assignment = format!(", changed_ms = {}", params.now_ms);
                let resolution = i64::from(self.resolution.max(1));
                let condition = base.map(|base| format!(" AND changed_ms <= {}", base / resolution * resolution));
                (assignment, condition.unwrap_or_default())
            }
            (Guard::Version, _, None) => (", version = version + 1".into(), String::new()),
            (Guard::Fencing, Some(Token::Fencing(token)), _) => {
                (format!(", fence = {token}"), format!(" AND fence <= {token}"))
            }
            // Without a token, use a condition that never matches.
            (Guard::Fencing, _, _) => (String::new(), " AND fence < 0".into()),
            (Guard::StateMachine, _, _) => (", state = 'done'".into(), " AND state = 'new'".into()),
            (Guard::None | Guard::UniqueKey, _, _) => (String::new(), String::new()),
        }
    }

    fn table(self) -> &'static str {
        match self.kind {
            ResourceKind::Register => "register",
            ResourceKind::Stock => "stock",
            ResourceKind::Ledger => "ledger",
            ResourceKind::Job => "job",
        }
    }

    fn literal(self, value: &str) -> String {
        if self.kind == ResourceKind::Register { format!("'{value}'") } else { value.to_owned() }
    }
}
