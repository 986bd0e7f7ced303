//! Observes a resource stored in the lock's database, with one row per cell (such as one order).
//!
//! The observer sees every statement in execution order, in both simulated and live runs. It buffers the writes of a
//! transaction, reports them on commit and discards them on rollback.

use std::sync::Arc;

use litemap::LiteMap;
use locklab_history::wire::{ClientId, Command, Reply};
use locklab_history::{Effect, Guard, Operation, Outcome, Phase, ResourceKind, VersionedValue};

use super::Statements;
use super::bases::Bases;
use super::colocated::ObservedCommand;

/// Tracks the versions of cells stored in a database.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct DatabaseObserver {
    statements: Statements,
    initial: i64,
    /// The number of committed writes to each cell.
    versions: Vec<u32>,
    /// The fencing token or timestamp of the last accepted write to each cell.
    guard_values: Vec<String>,
    /// Finds the *base* of a write: the version from which the client computed the new value.
    bases: Bases,
    /// The uncommitted writes of each open transaction.
    transactions: LiteMap<ClientId, Vec<Effect>>,
}

impl DatabaseObserver {
    /// Creates an observer for `cells` cells (at least one).
    pub fn new(statements: Statements, initial: i64, cells: usize) -> DatabaseObserver {
        let versions = vec![0; cells.max(1)];
        let guard_values = vec!["0".to_owned(); versions.len()];
        DatabaseObserver {
            statements,
            initial,
            versions,
            guard_values,
            bases: Bases::new(statements.kind),
            transactions: LiteMap::new(),
        }
    }

    /// Returns the statements that create the table and rows before a run.
    pub fn setup_commands(&self, cells: &[Arc<str>]) -> Vec<Command> {
        self.statements.setup_commands(cells, self.initial)
    }

    /// Returns the effects that become final with this statement.
    pub fn observe(&mut self, observed: ObservedCommand<'_>) -> Vec<Effect> {
        let ObservedCommand { client, command, reply, .. } = observed;
        match (command.name().as_str(), reply) {
            ("BEGIN", Reply::Status(_)) => {
                self.transactions.entry(client).or_default();
                Vec::new()
            }
            ("COMMIT", Reply::Status(tag)) => {
                let writes = self.transactions.remove(&client).unwrap_or_default();
                // If the transaction was aborted, PostgreSQL replies to COMMIT with the tag ROLLBACK.
                if tag == "COMMIT" {
                    writes.into_iter().map(|effect| self.commit(effect)).collect()
                } else {
                    Vec::new()
                }
            }
            ("ROLLBACK", _) => {
                self.transactions.remove(&client);
                Vec::new()
            }
            _ => {
                if let (Reply::Error(_), Some(writes)) = (reply, self.transactions.get_mut(&client)) {
                    // An error aborts the transaction even before the client sends ROLLBACK.
                    writes.clear();
                }
                if observed.phase == Phase::Resource {
                    self.observe_access(observed).into_iter().collect()
                } else {
                    Vec::new()
                }
            }
        }
    }

    /// Discards the uncommitted writes of a disconnected client.
    pub fn on_disconnect(&mut self, client: ClientId) {
        self.transactions.remove(&client);
    }

    /// Returns the effect of a statement on the resource. A write in a transaction is buffered and yields `None`.
    fn observe_access(&mut self, observed: ObservedCommand<'_>) -> Option<Effect> {
        let ObservedCommand { client, hold, request, cell, command, reply, .. } = observed;
        let operation = operation_of_statement(command)?;
        let index = usize::from(cell.0).min(self.versions.len() - 1);
        let mut outcome = self.statements.outcome(operation, reply);
        if let Outcome::Rejected { conflict } = &mut outcome
            && let Some(value) = self.conflicting_value(index, command)
        {
            *conflict = value;
        }
        if let Outcome::Accepted(result) = &mut outcome {
            if let Some(guard_value) = guard_value(command) {
                self.guard_values[index] = guard_value;
            }
            // The client sees its own uncommitted writes, so they count towards the version.
            let committed = self.versions[index];
            let uncommitted = self
                .transactions
                .get(&client)
                .map_or(0, |writes| writes.iter().filter(|write| write.cell == cell).count());
            result.base = committed + uncommitted as u32;
            result.version = result.base + u32::from(operation != Operation::Read);
            // A plain write stores a value that the client computed earlier, possibly from an older version.
            if operation == Operation::Write {
                result.value = written_value(command).unwrap_or_default();
                result.base = self.bases.find(client, &result.value);
            }
            self.bases.record(observed, result);
        }
        let effect = Effect { client, hold, request, cell, operation, token: None, outcome };
        let is_write = matches!(effect.outcome, Outcome::Accepted(_)) && operation != Operation::Read;
        match self.transactions.get_mut(&client) {
            Some(writes) if is_write => {
                writes.push(effect);
                None
            }
            _ if is_write => Some(self.commit(effect)),
            _ => Some(effect),
        }
    }

    /// Returns the guard value that caused a conditional statement to match no row.
    fn conflicting_value(&self, index: usize, command: &Command) -> Option<Arc<str>> {
        match self.statements.guard {
            Guard::Version => Some(Arc::from(self.versions[index].to_string())),
            Guard::StateMachine => Some(Arc::from("done")),
            // The statement ends in `VALUES ('KEY')`.
            Guard::UniqueKey => {
                command.args().last().map(|key| Arc::from(String::from_utf8_lossy(key).trim_matches(['(', ')', '\''])))
            }
            Guard::Fencing | Guard::Timestamp => Some(Arc::from(self.guard_values[index].as_str())),
            Guard::None => None,
        }
    }

    /// Commits a write and assigns its version.
    fn commit(&mut self, mut effect: Effect) -> Effect {
        let index = usize::from(effect.cell.0).min(self.versions.len() - 1);
        if let Outcome::Accepted(VersionedValue { base, version, value }) = &mut effect.outcome {
            // The server computes an atomic update from the latest version.
            if effect.operation == Operation::Atomic {
                *base = self.versions[index];
            }
            self.versions[index] += 1;
            *version = self.versions[index];
            // A job's value is its number of runs. If the reply did not give that number, use the version.
            if self.statements.kind == ResourceKind::Job && value.is_empty() {
                *value = Arc::from(version.to_string());
            }
        }
        effect
    }
}

/// Classifies a statement generated by [`Statements`]. Returns `None` for other kinds of command.
pub fn operation_of_statement(command: &Command) -> Option<Operation> {
    let has_returning = command.args().iter().any(|arg| **arg == *b"RETURNING");
    match command.name().as_str() {
        "SELECT" => Some(Operation::Read),
        "UPDATE" if has_returning => Some(Operation::Atomic),
        "UPDATE" => Some(Operation::Write),
        "INSERT" => Some(Operation::Atomic),
        _ => None,
    }
}

/// Extracts the fencing token or timestamp that an UPDATE stores.
fn guard_value(command: &Command) -> Option<String> {
    let args = command.args();
    let position = args.iter().position(|arg| **arg == *b"fence" || **arg == *b"changed_ms")?;
    let is_assignment = command.arg(position + 1) == Some("=");
    if is_assignment { command.arg(position + 2).map(str::to_owned) } else { None }
}

/// Extracts the literal, which is the sixth word, from `UPDATE table SET value = LITERAL ...`.
fn written_value(command: &Command) -> Option<Arc<str>> {
    let arg = command.arg(5)?;
    Some(Arc::from(arg.trim_end_matches(',').trim_matches('\'')))
}
