//! Tables, row versions and expression evaluation.

use std::cmp::Ordering;
use std::sync::Arc;

use litemap::LiteMap;
use locklab_history::wire::ClientId;

use super::datum::Datum;
use super::session_id::SessionId;
use super::sql::{BinaryOperator, Column, Predicate, SqlComparison, SqlExpression};
use super::{SqlError, Type};

/// The values of a row, in the order of its table's columns.
pub(super) type Values = Arc<[Datum]>;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Table {
    pub name: Arc<str>,
    pub columns: Vec<Column>,
    /// The index of the primary key in `columns`.
    pub primary: usize,
    pub rows: LiteMap<Datum, Row>,
    /// The last number that a `bigserial` primary key was given. A rollback does not take it back.
    pub sequence: i64,
}

/// A row's committed version and at most one uncommitted version.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Row {
    pub committed: Option<Values>,
    pub pending: Option<Pending>,
    /// The client that inserted the row or, in a table with [`LeaseColumns`], last acquired the lease.
    pub created_by: Option<ClientId>,
    /// The sequence number of that insert or acquisition.
    pub created: u64,
    /// The sequence number of the insert. Unlike `created`, it does not change with the lease holder.
    pub row_id: u64,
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
pub(super) struct EvalContext<'a> {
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
        self.columns.iter().position(|column| *column.name == *name).ok_or_else(|| SqlError::undefined_column(name))
    }

    /// Returns the session's uncommitted version of a row if it has one, and the committed version otherwise.
    pub fn visible_row(&self, key: &Datum, session: SessionId) -> Option<&Values> {
        let row = self.rows.get(key)?;
        match &row.pending {
            Some(pending) if pending.session == session => pending.values.as_ref(),
            _ => row.committed.as_ref(),
        }
    }

    /// Returns the only primary key that `filter` can match, if its first condition names one.
    pub fn key_in(&self, filter: &[Predicate]) -> Option<Datum> {
        let primary = &self.columns[self.primary];
        match filter.first()? {
            Predicate { column, comparison: SqlComparison::Equal, expression: SqlExpression::Quoted(key) }
                if *column == primary.name =>
            {
                primary.kind.parse_literal(key).ok()
            }
            _ => None,
        }
    }

    /// Returns the id of the committed row with this key, or 0 if there is none.
    pub fn row_id(&self, key: &Datum) -> u64 {
        self.rows.get(key).map_or(0, |row| row.row_id)
    }

    pub fn check_constraints(&self, values: &[Datum]) -> Result<(), SqlError> {
        for (column, value) in self.columns.iter().zip(values) {
            if column.not_null && *value == Datum::Null {
                let (column, table) = (&column.name, &self.name);
                let message =
                    format!("null value in column \"{column}\" of relation \"{table}\" violates not-null constraint");
                return Err(SqlError::new("23502", message));
            }
            let Some(check) = &column.check else { continue };
            let context = EvalContext { table: self, row: Some(values), began: 0, clock: 0 };
            // A `CHECK` that evaluates to `NULL` passes.
            if context.eval_condition(check)? == Some(false) {
                let (column, table) = (&column.name, &self.name);
                let message =
                    format!("new row for relation \"{table}\" violates check constraint \"{table}_{column}_check\"");
                return Err(SqlError::new("23514", message));
            }
        }
        Ok(())
    }
}

impl EvalContext<'_> {
    /// Returns whether the row satisfies all conditions.
    pub fn matches(&self, filter: &[Predicate]) -> Result<bool, SqlError> {
        for condition in filter {
            if self.eval_condition(condition)? != Some(true) {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Evaluates a comparison. Returns `None`, which is SQL's unknown, if either side is `NULL`.
    fn eval_condition(&self, condition: &Predicate) -> Result<Option<bool>, SqlError> {
        let column = self.table.column(&condition.column)?;
        let kind = self.table.columns[column].kind;
        let row = self.row.ok_or_else(|| SqlError::undefined_column(&condition.column))?;
        let right = self.eval(&condition.expression, Some(kind))?;
        let order = row[column].compare(&right, condition.comparison.symbol())?;
        Ok(order.map(|order| match condition.comparison {
            SqlComparison::Equal => order == Ordering::Equal,
            SqlComparison::NotEqual => order != Ordering::Equal,
            SqlComparison::Less => order == Ordering::Less,
            SqlComparison::LessOrEqual => order != Ordering::Greater,
            SqlComparison::Greater => order == Ordering::Greater,
            SqlComparison::GreaterOrEqual => order != Ordering::Less,
        }))
    }

    /// Evaluates an expression. A bare string literal is parsed as `expected_type`.
    pub fn eval(&self, expression: &SqlExpression, expected_type: Option<Type>) -> Result<Datum, SqlError> {
        match expression {
            SqlExpression::Literal(value) => Ok(value.clone()),
            SqlExpression::Quoted(text) => expected_type.unwrap_or(Type::Text).parse_literal(text),
            SqlExpression::Column(name) => {
                let row = self.row.ok_or_else(|| SqlError::undefined_column(name))?;
                Ok(row[self.table.column(name)?].clone())
            }
            SqlExpression::Now => Ok(Datum::Timestamp(self.began)),
            SqlExpression::ClockTimestamp => Ok(Datum::Timestamp(self.clock)),
            SqlExpression::Trim(inner) => match self.eval(inner, Some(Type::Text))? {
                Datum::Text(text) => Ok(Datum::text(text.trim_matches(' '))),
                Datum::Null => Ok(Datum::Null),
                other => Err(SqlError::new("42883", format!("function btrim({}) does not exist", other.type_name()))),
            },
            SqlExpression::Binary(left, operator, right) => {
                eval_binary(&self.eval(left, None)?, *operator, &self.eval(right, None)?)
            }
        }
    }
}

fn eval_binary(left: &Datum, operator: BinaryOperator, right: &Datum) -> Result<Datum, SqlError> {
    let out_of_range = |type_name: &str| {
        SqlError::new(if type_name == "bigint" { "22003" } else { "22008" }, format!("{type_name} out of range"))
    };
    let add_or_subtract = |left: &i64, right: &i64| match operator {
        BinaryOperator::Minus => left.checked_sub(*right),
        _ => left.checked_add(*right),
    };
    match (left, operator, right) {
        (Datum::Null, _, _) | (_, _, Datum::Null) => Ok(Datum::Null),
        (Datum::Text(left), BinaryOperator::Concat, right) => Ok(Datum::text(&format!("{left}{right}"))),
        (left, BinaryOperator::Concat, Datum::Text(right)) => Ok(Datum::text(&format!("{left}{right}"))),
        (_, BinaryOperator::Concat, _) => Err(SqlError::undefined_operator(left, operator.symbol(), right)),
        (Datum::Integer(left), _, Datum::Integer(right)) => {
            add_or_subtract(left, right).map(Datum::Integer).ok_or_else(|| out_of_range("bigint"))
        }
        (Datum::Timestamp(left), _, Datum::Interval(right)) => {
            add_or_subtract(left, right).map(Datum::Timestamp).ok_or_else(|| out_of_range("timestamp"))
        }
        (Datum::Interval(left), _, Datum::Interval(right)) => {
            add_or_subtract(left, right).map(Datum::Interval).ok_or_else(|| out_of_range("interval"))
        }
        _ => Err(SqlError::undefined_operator(left, operator.symbol(), right)),
    }
}

/// The column indices of a lease table, as used by ShedLock. Each row is a lock that is held by `locked_by` and expires
/// at `lock_until`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct LeaseColumns {
    locked_by: usize,
    lock_until: usize,
}

impl Table {
    /// Returns the lease columns if the table has both `locked_by` and `lock_until`.
    pub fn lease_columns(&self) -> Option<LeaseColumns> {
        let lock_until = self.column("lock_until").ok().filter(|column| self.columns[*column].kind == Type::Timestamp);
        Some(LeaseColumns { locked_by: self.column("locked_by").ok()?, lock_until: lock_until? })
    }
}

impl LeaseColumns {
    /// Returns whether an update is a new acquisition rather than a renewal: the holder changes, or the old lease has
    /// expired or is `NULL`.
    pub fn is_taken_over(self, old: &Values, new: &Values, now: i64) -> bool {
        old[self.locked_by] != new[self.locked_by] || self.until(old).is_none_or(|until| until <= now)
    }

    /// Returns the expiry time on the server's wall clock.
    pub fn until(self, values: &Values) -> Option<i64> {
        match values[self.lock_until] {
            Datum::Timestamp(until) => Some(until),
            _ => None,
        }
    }
}
