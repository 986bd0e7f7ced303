//! Finds the statements that could behave differently if the whole run were shifted in time.
//!
//! `lock_until <= now()` cannot, because both sides shift together. That holds as long as every timestamp comes from
//! the server's clock and stays in a `timestamptz` column.

use super::Database;
use super::datum::{Datum, Type};
use super::sql::{Predicate, ResultShape, SqlExpression, SqlStatement};
use super::table::Table;

/// In microseconds. Longer intervals could measure the age of the default timestamp, `to_timestamp(0)`.
const YEAR: u64 = 365 * 24 * 3_600 * 1_000_000;

impl Database {
    /// Returns whether a statement contains a timestamp, returns one or turns one into text.
    pub(super) fn depends_on_absolute_time(&self, statement: &SqlStatement) -> bool {
        let (table, output, operands): (_, _, Vec<_>) = match statement {
            SqlStatement::Insert { condition: Some(condition), .. }
                if self.depends_on_absolute_time(&condition.count) =>
            {
                return true;
            }
            SqlStatement::Insert { table, columns, values, returning, .. } => {
                (table, returning, columns.iter().map(|column| &**column).zip(values).collect())
            }
            SqlStatement::Update { table, assignments, filter, returning } => {
                let assigned = assignments.iter().map(|(column, value)| (&**column, value));
                (table, returning, assigned.chain(compared(filter)).collect())
            }
            SqlStatement::Delete { table, filter, returning: output }
            | SqlStatement::Select { table, filter, output, .. } => (table, output, compared(filter).collect()),
            SqlStatement::Begin
            | SqlStatement::Commit
            | SqlStatement::Rollback
            | SqlStatement::Set(..)
            | SqlStatement::Create { .. }
            | SqlStatement::Sleep(_)
            | SqlStatement::Advisory(_) => return false,
        };
        let Some(table) = self.tables.get(table) else { return false };
        let returns_timestamp =
            matches!(output, ResultShape::Columns(columns) if columns.iter().any(|name| is_timestamp(table, name)));
        returns_timestamp || operands.into_iter().any(|(column, operand)| is_absolute(table, column, operand))
    }
}

fn compared(filter: &[Predicate]) -> impl Iterator<Item = (&str, &SqlExpression)> {
    filter.iter().map(|predicate| (&*predicate.column, &predicate.expression))
}

/// Returns whether assigning `operand` to `column`, or comparing the two, depends on the absolute time.
fn is_absolute(table: &Table, column: &str, operand: &SqlExpression) -> bool {
    match operand {
        SqlExpression::Literal(Datum::Interval(micros)) => micros.unsigned_abs() > YEAR,
        SqlExpression::Literal(value) => matches!(value, Datum::Timestamp(_)),
        // The model does not parse a quoted timestamp.
        SqlExpression::Quoted(_) => false,
        SqlExpression::Now | SqlExpression::ClockTimestamp => !is_timestamp(table, column),
        SqlExpression::Column(source) => is_timestamp(table, source) && !is_timestamp(table, column),
        SqlExpression::Trim(inner) => is_absolute(table, column, inner),
        SqlExpression::Binary(left, _, right) => is_absolute(table, column, left) || is_absolute(table, column, right),
    }
}

fn is_timestamp(table: &Table, column: &str) -> bool {
    table.column(column).is_ok_and(|index| table.columns[index].kind == Type::Timestamp)
}

#[cfg(test)]
mod tests {
    use locklab_history::time::LocalTime;
    use locklab_history::wire::Command;

    use super::super::executor::Executor;
    use super::*;

    #[test]
    fn time_is_absolute_once_a_timestamp_enters_or_leaves_the_timestamp_columns() {
        for (statement, expected) in [
            ("UPDATE t SET due = now() + interval '5 ms' WHERE due <= now() RETURNING owner", false),
            ("UPDATE t SET owner = 'at ' || due WHERE id = 'a'", true),
            ("INSERT INTO t (id, owner) VALUES ('a', now())", true),
            ("SELECT due FROM t WHERE id = 'a'", true),
            ("DELETE FROM t WHERE due < to_timestamp(5)", true),
            ("DELETE FROM t WHERE due < now() - interval '1700000004 seconds'", true),
        ] {
            let mut database = Database::default();
            for sql in ["CREATE TABLE t (id text PRIMARY KEY, owner text, due timestamptz)", statement] {
                Executor::new(&mut database, LocalTime { wall: 0, monotonic: 0 }).execute(None, &Command::sql(sql));
            }
            assert_eq!(database.used_absolute_time(), expected, "{statement}");
        }
    }
}
