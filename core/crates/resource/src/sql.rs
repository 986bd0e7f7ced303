//! The SQL statements for a cell in a database.
//!
//! Each resource is a table with one row per cell. The guard is part of the WHERE clause, so the check and the update
//! are atomic. Recorded keys are the rows of a second table, such as `ledger_keys`.

use std::sync::Arc;

use locklab_guards::sql::{Assignment, Clauses, Comparison, Condition, Expression};
use locklab_guards::{Parameter, Value};
use locklab_history::wire::Command;
use locklab_history::{Access, ResourceKind};

use crate::statement::{Column, Row, Statement};
use crate::{CellSpec, KeyUse, ResourceRequest};

/// The column with the data.
const VALUE: &str = "value";

/// Returns the statements that create the tables and rows of these cells, which must be grouped by table.
pub fn setup_commands<'a>(specs: impl Iterator<Item = &'a CellSpec>) -> Vec<Command> {
    let mut statements = Vec::new();
    let mut previous_table = None;
    for spec in specs {
        if previous_table.replace(&spec.table) != Some(&spec.table) {
            statements.extend(create_tables(spec));
        }
        statements.push(Statement::Insert { row: row(spec), value: spec.initial_state().value });
    }
    statements.iter().map(Statement::command).collect()
}

/// Returns the statement that reads only the cell's value.
pub fn select_value(spec: &CellSpec) -> Command {
    Statement::Select { row: row(spec), columns: vec![VALUE], for_update: false }.command()
}

/// Returns the statement that does the work of a request. A [`Procedure`](crate::Procedure) may add others around it.
pub(crate) fn statement(spec: &CellSpec, request: &ResourceRequest) -> Statement {
    match request.access {
        Access::Begin => Statement::Begin,
        Access::Commit => Statement::Commit,
        Access::Rollback => Statement::Rollback,
        Access::Read if spec.is_guarded_read(request) => {
            let Clauses { assignments, conditions } = spec.guard.sql(&spec.guard_request(request));
            Statement::Update { row: row(spec), assignments, conditions, returning: vec![VALUE] }
        }
        Access::Read => select(spec, request.for_update),
        Access::Write | Access::Atomic | Access::Replace => update(spec, request),
        Access::Call => unreachable!("a call goes to the third party"),
    }
}

/// Returns the statement that reads the value and the stamp.
pub(crate) fn select(spec: &CellSpec, for_update: bool) -> Statement {
    Statement::Select { row: row(spec), columns: columns(spec), for_update }
}

/// Returns the row that records the key of a request.
pub(crate) fn key_row(spec: &CellSpec, request: &ResourceRequest) -> Row {
    let key = Value::Text(format!("{}:{}", spec.name, request.key).into());
    Row { table: key_table(spec), id: Parameter::new("key", key).into() }
}

pub(crate) fn create_tables(spec: &CellSpec) -> Vec<Statement> {
    let mut columns = vec![Column { name: VALUE, initial: spec.initial_state().value, has_default: false }];
    columns.extend(spec.stamp().map(|stamp| Column { name: stamp.name, initial: stamp.initial, has_default: true }));
    let mut statements = vec![Statement::CreateTable { table: spec.table.clone(), columns }];
    if spec.keys != KeyUse::Ignored {
        statements.push(Statement::CreateTable { table: key_table(spec), columns: Vec::new() });
    }
    statements
}

fn update(spec: &CellSpec, request: &ResourceRequest) -> Statement {
    let is_atomic = request.access == Access::Atomic;
    let Clauses { mut assignments, mut conditions } = spec.guard.sql(&spec.guard_request(request));
    assignments.insert(0, Assignment::new(VALUE, new_value(spec, request)));
    if is_atomic && spec.kind == ResourceKind::Stock {
        conditions.insert(0, Condition::new(VALUE, Comparison::AtLeast, Value::Integer(1)));
    }
    let returning = if is_atomic { columns(spec) } else { Vec::new() };
    Statement::Update { row: row(spec), assignments, conditions, returning }
}

fn new_value(spec: &CellSpec, request: &ResourceRequest) -> Expression {
    let value = Parameter::new("value", spec.typed(&request.value));
    if request.access != Access::Atomic {
        return value.into();
    }
    let amount = Parameter::new("amount", Value::Integer(request.amount.saturating_abs()));
    match spec.kind {
        ResourceKind::Register => Expression::AppendWord(VALUE, Box::new(value.into())),
        ResourceKind::Stock => Expression::Minus(VALUE, Box::new(Value::Integer(1).into())),
        ResourceKind::Job => Expression::increment(VALUE),
        ResourceKind::Ledger if request.amount < 0 => Expression::Minus(VALUE, Box::new(amount.into())),
        ResourceKind::Ledger => Expression::Plus(VALUE, Box::new(amount.into())),
    }
}

fn row(spec: &CellSpec) -> Row {
    Row { table: spec.table.clone(), id: Parameter::new("id", Value::Text(spec.name.clone())).into() }
}

fn key_table(spec: &CellSpec) -> Arc<str> {
    format!("{}_keys", spec.table).into()
}

fn columns(spec: &CellSpec) -> Vec<&'static str> {
    [VALUE].into_iter().chain(spec.stamp().map(|stamp| stamp.name)).collect()
}
