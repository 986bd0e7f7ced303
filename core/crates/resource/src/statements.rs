//! Generates the SQL for a resource stored in a database, and interprets the replies.
//!
//! The table is named after the resource kind and has one row per cell (such as one order). The *guard*, such as a
//! fencing token check, is part of the WHERE clause, so the check and the update are atomic. A statement that matches
//! no row was rejected by the guard.

use std::sync::Arc;

use locklab_history::wire::{Command, Reply};
use locklab_history::{Guard, Operation, Outcome, ResourceKind, Token, VersionedValue};

use super::{CommandInputs, ResourceRequest, ResourceResponse, initial_value};

/// Builds the SQL statements for one resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Statements {
    /// The kind of resource.
    pub kind: ResourceKind,
    /// The guard on writes.
    pub guard: Guard,
    /// Whether the row of a scheduled job lists the numbers of its completed runs, as in `runs = '1 2'`.
    pub records_runs: bool,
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
        let runs_column = if self.records_runs { ", runs text DEFAULT ''" } else { "" };
        let create =
            format!("CREATE TABLE {table} (id text PRIMARY KEY, value {value_type}{guard_column}{runs_column})");
        let initial_literal = self.literal(&initial_value(self.kind, initial));
        let rows =
            cells.iter().map(|cell| format!("INSERT INTO {table} (id, value) VALUES ('{cell}', {initial_literal})"));
        [create].into_iter().chain(rows).map(|statement| Command::sql(&statement)).collect()
    }

    /// Builds the statement for a read, a write or an atomic update.
    pub fn command(self, inputs: CommandInputs<'_>) -> Command {
        let (table, id) = (self.table(), inputs.cell);
        let key = &inputs.request.idempotency_key;
        let (assignments, conditions) = self.guard_clauses(inputs.request);
        let assignments = match self.records_runs {
            true => format!("{assignments}, runs = trim(runs || ' {}')", inputs.run),
            false => assignments,
        };
        let columns = self.columns();
        Command::sql(&match (inputs.request.operation, &inputs.request.write) {
            (Operation::Read, _) if self.inserts_keys() => format!("SELECT count(*) FROM {table} WHERE id = '{key}'"),
            _ if self.inserts_keys() => format!("INSERT INTO {table} (id) VALUES ('{key}')"),
            (Operation::Read, _) if self.records_runs => {
                format!("SELECT {columns}, runs FROM {table} WHERE id = '{id}'")
            }
            (Operation::Read, _) => format!("SELECT {columns} FROM {table} WHERE id = '{id}'"),
            (_, Some((_, value))) => {
                let value = self.literal(value);
                format!("UPDATE {table} SET value = {value}{assignments} WHERE id = '{id}'{conditions}")
            }
            // An atomic update has no value from the client.
            (_, None) => {
                let change = self.atomic_expression(inputs);
                let in_stock = if self.kind == ResourceKind::Stock { " AND value >= 1" } else { "" };
                format!(
                    "UPDATE {table} SET value = {change}{assignments} WHERE id = '{id}'{in_stock}{conditions} \
                     RETURNING {columns}"
                )
            }
        })
    }

    /// Interprets the reply to a statement that a client sent in its run number `run`.
    pub fn response(self, operation: Operation, run: u32, reply: &Reply) -> ResourceResponse {
        let mut response = ResourceResponse::from(self.outcome(operation, reply));
        let Outcome::Accepted(result) = &mut response.outcome else { return response };
        let row = if let Reply::Array(row) = reply { &row[..] } else { &[] };
        // See `columns` for the order.
        let guard_value = row.get(1).and_then(Reply::integer).unwrap_or(0);
        match self.guard {
            Guard::Version => result.version = guard_value as u32,
            Guard::Timestamp => response.changed_ms = guard_value,
            Guard::None | Guard::Fencing | Guard::UniqueKey | Guard::StateMachine => {}
        }
        let lists_run = |runs: String| runs.split(' ').any(|listed| listed.parse() == Ok(run));
        response.is_run_recorded = match operation {
            // The value is the number of rows with this run's idempotency key.
            Operation::Read if self.inserts_keys() => *result.value != *"0",
            Operation::Read if self.records_runs => row.last().and_then(Reply::text).is_some_and(lists_run),
            Operation::Read | Operation::Write | Operation::Atomic | Operation::Call => false,
        };
        response
    }

    /// Returns the outcome of a statement, without versions.
    pub(super) fn outcome(self, operation: Operation, reply: &Reply) -> Outcome {
        let accepted = |value: Option<String>| {
            Outcome::Accepted(VersionedValue { value: value.unwrap_or_default().into(), ..VersionedValue::default() })
        };
        let no_row = || Outcome::Rejected { conflict: Arc::from("no such row") };
        // An atomic update that matches no row means "sold out", unless the guard could have rejected it too.
        let guards_atomic_updates = matches!(self.guard, Guard::Fencing | Guard::StateMachine);
        match (operation, reply) {
            (_, Reply::Error(text)) => Outcome::Rejected { conflict: Arc::from(text.as_str()) },
            (_, Reply::Array(row)) => accepted(row.first().and_then(Reply::text)),
            (Operation::Write, Reply::Integer(0)) => no_row(),
            (Operation::Atomic, Reply::Nil) if self.kind == ResourceKind::Stock && !guards_atomic_updates => {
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

    /// Returns the columns that a client must know before it can write.
    fn columns(self) -> &'static str {
        match self.guard {
            Guard::Version => "value, version",
            Guard::Timestamp => "value, changed_ms",
            Guard::None | Guard::Fencing | Guard::UniqueKey | Guard::StateMachine => "value",
        }
    }

    /// Returns the expression for the value after an atomic update.
    fn atomic_expression(self, inputs: CommandInputs<'_>) -> String {
        let amount = inputs.request.amount;
        match self.kind {
            ResourceKind::Register => format!("trim(value || ' {}')", inputs.client),
            ResourceKind::Stock => "value - 1".to_owned(),
            ResourceKind::Ledger if amount < 0 => format!("value - {}", amount.unsigned_abs()),
            ResourceKind::Ledger => format!("value + {amount}"),
            ResourceKind::Job => "value + 1".to_owned(),
        }
    }

    /// Returns the assignments and the conditions that the guard adds to an UPDATE.
    fn guard_clauses(self, request: &ResourceRequest) -> (String, String) {
        match (self.guard, &request.token, request.timestamps) {
            (Guard::Version, ..) => {
                let condition = request.write.as_ref().map(|(base, _)| format!(" AND version = {base}"));
                (", version = version + 1".into(), condition.unwrap_or_default())
            }
            (Guard::Timestamp, _, Some(timestamps)) => {
                let condition = timestamps.unchanged_since_ms.map(|limit| format!(" AND changed_ms <= {limit}"));
                (format!(", changed_ms = {}", timestamps.now_ms), condition.unwrap_or_default())
            }
            (Guard::Fencing, Some(Token::Fencing(token)), _) => {
                (format!(", fence = {token}"), format!(" AND fence <= {token}"))
            }
            // A write without a numeric token must be rejected, so use a condition that never matches.
            (Guard::Fencing, ..) => (String::new(), " AND fence < 0".into()),
            (Guard::StateMachine, ..) => (", state = 'done'".into(), " AND state = 'new'".into()),
            (Guard::None | Guard::Timestamp | Guard::UniqueKey, ..) => (String::new(), String::new()),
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
