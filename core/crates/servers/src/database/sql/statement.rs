//! The SQL syntax tree.

use std::sync::Arc;

use locklab_history::time::Span;

use super::super::datum::{Datum, Type};

/// A parsed SQL statement.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum SqlStatement {
    /// `BEGIN`
    Begin,
    /// `COMMIT`
    Commit,
    /// `ROLLBACK`
    Rollback,
    /// `SET name = milliseconds`. Zero disables the timeout.
    Set(SessionParameter, Span),
    /// `CREATE TABLE`
    Create {
        /// The table.
        table: Arc<str>,
        /// The column definitions.
        columns: Vec<Column>,
        /// The index of the primary key in `columns`.
        primary: usize,
    },
    /// `INSERT`
    Insert {
        /// The table.
        table: Arc<str>,
        /// The target columns.
        columns: Vec<Arc<str>>,
        /// One value per target column.
        values: Vec<SqlExpression>,
        /// The condition of `INSERT ... SELECT`.
        condition: Option<FewerRows>,
        /// `ON CONFLICT DO NOTHING`
        ignore_conflict: bool,
        /// The `RETURNING` clause.
        returning: ResultShape,
    },
    /// `UPDATE`
    Update {
        /// The table.
        table: Arc<str>,
        /// Columns and their new values.
        assignments: Vec<(Arc<str>, SqlExpression)>,
        /// The `WHERE` conditions, joined by `AND`.
        filter: Vec<Predicate>,
        /// The `RETURNING` clause.
        returning: ResultShape,
    },
    /// `DELETE`
    Delete {
        /// The table.
        table: Arc<str>,
        /// The `WHERE` conditions, joined by `AND`.
        filter: Vec<Predicate>,
        /// The `RETURNING` clause.
        returning: ResultShape,
    },
    /// `SELECT ... FROM`
    Select {
        /// The table.
        table: Arc<str>,
        /// The select list.
        output: ResultShape,
        /// The `WHERE` conditions, joined by `AND`.
        filter: Vec<Predicate>,
        /// `FOR UPDATE`.
        locking: Option<Locking>,
    },
    /// `SELECT pg_sleep(seconds)`, which stands for any statement that takes so long.
    Sleep(Span),
    /// `SELECT pg_advisory_...`
    Advisory(Advisory),
}

/// `WHERE (SELECT count(*) FROM table WHERE filter) < limit`
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct FewerRows {
    /// The subquery, which is a plain `SELECT count(*)`.
    pub count: Box<SqlStatement>,
    /// The right operand.
    pub limit: i64,
}

/// A session parameter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum SessionParameter {
    /// `lock_timeout`
    LockTimeout,
    /// `statement_timeout`
    StatementTimeout,
    /// `idle_in_transaction_session_timeout`
    IdleInTransaction,
}

/// A column definition.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Column {
    /// The name, in lowercase.
    pub name: Arc<str>,
    /// The data type.
    pub kind: Type,
    /// Whether the type is `bigserial`, whose default is the next number of a sequence.
    pub is_serial: bool,
    /// The `NOT NULL` constraint.
    pub not_null: bool,
    /// The value to use when an `INSERT` omits the column.
    pub default: SqlExpression,
    /// The `CHECK` constraint.
    pub check: Option<Predicate>,
}

/// The shape of a statement's result.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum ResultShape {
    /// Only the number of affected rows.
    RowsAffected,
    /// `count(*)`: the number of rows, as one row.
    CountStar,
    /// These columns of each row.
    Columns(Vec<Arc<str>>),
}

/// The behavior of `FOR UPDATE` when a row is already locked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Locking {
    /// Block until the lock is released.
    Wait,
    /// Fail with 55P03.
    NoWait,
    /// Omit the row.
    SkipLocked,
}

/// `column op expression`
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Predicate {
    /// The left operand.
    pub column: Arc<str>,
    /// The operator.
    pub comparison: SqlComparison,
    /// The right operand.
    pub expression: SqlExpression,
}

/// A comparison operator.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum SqlComparison {
    /// `=`
    Equal,
    /// `<>`
    NotEqual,
    /// `<`
    Less,
    /// `<=`
    LessOrEqual,
    /// `>`
    Greater,
    /// `>=`
    GreaterOrEqual,
}

/// A scalar expression.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum SqlExpression {
    /// A constant of known type, or `NULL`.
    Literal(Datum),
    /// A string literal, whose type is inferred from its context.
    Quoted(Arc<str>),
    /// A column of the row.
    Column(Arc<str>),
    /// `now()`: the server's wall-clock time at the start of the transaction.
    Now,
    /// `clock_timestamp()`: the server's current wall-clock time.
    ClockTimestamp,
    /// `trim(e)`
    Trim(Box<SqlExpression>),
    /// `e + e`, `e - e`, `e || e`
    Binary(Box<SqlExpression>, BinaryOperator, Box<SqlExpression>),
}

/// A binary operator.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum BinaryOperator {
    /// `+`
    Plus,
    /// `-`
    Minus,
    /// `||`
    Concat,
}

/// A call of an advisory lock function.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Advisory {
    /// A call with a key.
    Call(AdvisoryCall, AdvisoryKey),
    /// `pg_advisory_unlock_all()`
    UnlockAll,
    /// Counts the session's advisory locks in `pg_locks`.
    Count,
}

/// A function that takes a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum AdvisoryCall {
    /// `pg_advisory_lock`
    Lock,
    /// `pg_try_advisory_lock`
    TryLock,
    /// `pg_advisory_unlock`
    Unlock,
    /// `pg_advisory_xact_lock`
    TransactionLock,
    /// `pg_try_advisory_xact_lock`
    TryTransactionLock,
}

/// The key of an advisory lock. Unlike PostgreSQL, the model has no `hashtext` collisions.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum AdvisoryKey {
    /// A number.
    Number(i64),
    /// `hashtext('text')`
    Text(Arc<str>),
}

impl SqlComparison {
    /// Returns the SQL spelling.
    pub fn symbol(self) -> &'static str {
        match self {
            SqlComparison::Equal => "=",
            SqlComparison::NotEqual => "<>",
            SqlComparison::Less => "<",
            SqlComparison::LessOrEqual => "<=",
            SqlComparison::Greater => ">",
            SqlComparison::GreaterOrEqual => ">=",
        }
    }
}

impl BinaryOperator {
    /// Returns the SQL spelling.
    pub fn symbol(self) -> &'static str {
        match self {
            BinaryOperator::Plus => "+",
            BinaryOperator::Minus => "-",
            BinaryOperator::Concat => "||",
        }
    }
}
