//! Tables, row versions and expression evaluation.

use std::cmp::Ordering;
use std::sync::Arc;

use litemap::LiteMap;

use super::datum::Datum;
use super::session::SessionId;
use super::sql::{Column, Comparison, Condition, Expression, Operator};
use super::{SqlError, Type};
use crate::wire::ClientId;

/// The values of a row, in the order of its table's columns.
pub(super) type Values = Arc<[Datum]>;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Table {
    pub name: Arc<str>,
    pub columns: Vec<Column>,
    /// The index of the primary key in `columns`.
    pub primary: usize,
    pub rows: LiteMap<Datum, Row>,
}

/// A row's committed version and at most one uncommitted version.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Row {
    pub committed: Option<Values>,
    pub pending: Option<Pending>,
    /// The client that inserted the row or, for a lease row, last acquired the lease.
    pub created_by: Option<ClientId>,
    /// The sequence number of that insert or acquisition.
    pub created: u64,
    /// The sequence number of the insert. Unlike `created`, it does not change with the lease holder.
    pub inserted: u64,
}

/// An uncommitted row version.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Pending {
    pub session: SessionId,
    /// `None` if the row is deleted.
    pub values: Option<Values>,
    /// Whether the transaction inserted the row, possibly after deleting a row with the same key.
    pub is_new: bool,
}

/// The context in which an expression is evaluated.
#[derive(Clone, Copy)]
pub(super) struct Scope<'a> {
    pub table: &'a Table,
    /// `None` in a `VALUES` list.
    pub row: Option<&'a [Datum]>,
    /// The value of `now()`.
    pub began: i64,
    /// The value of `clock_timestamp()`.
    pub clock: i64,
}

impl Table {
    pub fn column(&self, name: &str) -> Result<usize, SqlError> {
        self.columns.iter().position(|column| *column.name == *name).ok_or_else(|| SqlError::no_column(name))
    }

    /// Returns the session's uncommitted version of a row if it has one, and the committed version otherwise.
    pub fn seen(&self, key: &Datum, session: SessionId) -> Option<&Values> {
        let row = self.rows.get(key)?;
        match &row.pending {
            Some(pending) if pending.session == session => pending.values.as_ref(),
            _ => row.committed.as_ref(),
        }
    }

    /// Returns the id of the committed row with this key, or 0 if there is none.
    pub fn inserted(&self, key: &Datum) -> u64 {
        self.rows.get(key).map_or(0, |row| row.inserted)
    }

    pub fn admit(&self, values: &[Datum]) -> Result<(), SqlError> {
        for (column, value) in self.columns.iter().zip(values) {
            if column.not_null && *value == Datum::Null {
                let (column, table) = (&column.name, &self.name);
                let said =
                    format!("null value in column \"{column}\" of relation \"{table}\" violates not-null constraint");
                return Err(SqlError::new("23502", said));
            }
            let Some(check) = &column.check else { continue };
            let scope = Scope { table: self, row: Some(values), began: 0, clock: 0 };
            // A `CHECK` that evaluates to `NULL` passes.
            if scope.truth(check)? == Some(false) {
                let (column, table) = (&column.name, &self.name);
                let said =
                    format!("new row for relation \"{table}\" violates check constraint \"{table}_{column}_check\"");
                return Err(SqlError::new("23514", said));
            }
        }
        Ok(())
    }
}

impl Scope<'_> {
    /// Returns whether the row satisfies all conditions.
    pub fn holds(&self, filter: &[Condition]) -> Result<bool, SqlError> {
        for condition in filter {
            if self.truth(condition)? != Some(true) {
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn truth(&self, condition: &Condition) -> Result<Option<bool>, SqlError> {
        let column = self.table.column(&condition.column)?;
        let kind = self.table.columns[column].kind;
        let row = self.row.ok_or_else(|| SqlError::no_column(&condition.column))?;
        let other = self.value(&condition.expression, Some(kind))?;
        let order = row[column].compare(&other, condition.comparison.symbol())?;
        Ok(order.map(|order| match condition.comparison {
            Comparison::Equal => order == Ordering::Equal,
            Comparison::Unequal => order != Ordering::Equal,
            Comparison::Less => order == Ordering::Less,
            Comparison::AtMost => order != Ordering::Greater,
            Comparison::Greater => order == Ordering::Greater,
            Comparison::AtLeast => order != Ordering::Less,
        }))
    }

    /// Evaluates an expression. A bare string literal is parsed as `expected_type`.
    pub fn value(&self, expression: &Expression, wanted: Option<Type>) -> Result<Datum, SqlError> {
        match expression {
            Expression::Literal(value) => Ok(value.clone()),
            Expression::Quoted(text) => wanted.unwrap_or(Type::Text).read(text),
            Expression::Column(name) => {
                let row = self.row.ok_or_else(|| SqlError::no_column(name))?;
                Ok(row[self.table.column(name)?].clone())
            }
            Expression::Now => Ok(Datum::Instant(self.began)),
            Expression::Clock => Ok(Datum::Instant(self.clock)),
            Expression::Trim(inner) => match self.value(inner, Some(Type::Text))? {
                Datum::Text(text) => Ok(Datum::text(text.trim_matches(' '))),
                Datum::Null => Ok(Datum::Null),
                other => Err(SqlError::new("42883", format!("function btrim({}) does not exist", other.type_name()))),
            },
            Expression::Binary(one, operator, other) => {
                combine(&self.value(one, None)?, *operator, &self.value(other, None)?)
            }
        }
    }
}

fn combine(one: &Datum, operator: Operator, other: &Datum) -> Result<Datum, SqlError> {
    let out_of_range =
        |what: &str| SqlError::new(if what == "bigint" { "22003" } else { "22008" }, format!("{what} out of range"));
    let sum = |one: &i64, other: &i64| match operator {
        Operator::Minus => one.checked_sub(*other),
        _ => one.checked_add(*other),
    };
    match (one, operator, other) {
        (Datum::Null, _, _) | (_, _, Datum::Null) => Ok(Datum::Null),
        (Datum::Text(one), Operator::Concat, other) => Ok(Datum::text(&format!("{one}{other}"))),
        (one, Operator::Concat, Datum::Text(other)) => Ok(Datum::text(&format!("{one}{other}"))),
        (_, Operator::Concat, _) => Err(SqlError::no_operator(one, operator.symbol(), other)),
        (Datum::Integer(one), _, Datum::Integer(other)) => {
            sum(one, other).map(Datum::Integer).ok_or_else(|| out_of_range("bigint"))
        }
        (Datum::Instant(one), _, Datum::Interval(other)) => {
            sum(one, other).map(Datum::Instant).ok_or_else(|| out_of_range("timestamp"))
        }
        (Datum::Interval(one), _, Datum::Interval(other)) => {
            sum(one, other).map(Datum::Interval).ok_or_else(|| out_of_range("interval"))
        }
        _ => Err(SqlError::no_operator(one, operator.symbol(), other)),
    }
}

/// The column indices of a ShedLock-style lease table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Lease {
    locked_by: usize,
    lock_until: usize,
}

impl Table {
    /// Returns the lease columns if the table has both `locked_by` and `lock_until`.
    pub fn lease(&self) -> Option<Lease> {
        let lock_until = self.column("lock_until").ok().filter(|column| self.columns[*column].kind == Type::Instant);
        Some(Lease { locked_by: self.column("locked_by").ok()?, lock_until: lock_until? })
    }
}

impl Lease {
    /// Returns whether an update is a new acquisition rather than a renewal.
    pub fn is_taken_over(self, old: &Values, new: &Values, now: i64) -> bool {
        old[self.locked_by] != new[self.locked_by] || self.until(old) <= Some(now)
    }

    /// Returns the expiry time on the server's wall clock.
    pub fn until(self, values: &Values) -> Option<i64> {
        match values[self.lock_until] {
            Datum::Instant(until) => Some(until),
            _ => None,
        }
    }
}
//@ inserted row_id, Scope EvalContext, seen visible_row, admit check_constraints, said message, holds matches, truth eval_condition, Scope.value eval, wanted expected_type, one left, other right, combine eval_binary, what type_name, Lease LeaseColumns
