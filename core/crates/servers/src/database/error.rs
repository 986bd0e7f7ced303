//! SQL errors. The codes are from Appendix A of the PostgreSQL manual.

use locklab_history::wire::Reply;

use super::Datum;

/// The error of a failed statement.
#[derive(Clone, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[error("{code} {message}")]
pub struct SqlError {
    /// The SQLSTATE.
    pub code: &'static str,
    /// The primary error message.
    pub message: String,
}

impl SqlError {
    /// The SQLSTATE of a transaction that the database has aborted to end a deadlock.
    pub const DEADLOCK: &str = "40P01";

    pub(super) fn new(code: &'static str, message: impl Into<String>) -> SqlError {
        SqlError { code, message: message.into() }
    }

    /// The statement is invalid, or outside the model's grammar.
    pub(super) fn syntax(found: &str) -> SqlError {
        match found {
            "" => SqlError::new("42601", "syntax error at end of input"),
            found => SqlError::new("42601", format!("syntax error at or near \"{found}\"")),
        }
    }

    /// PostgreSQL supports the feature, but the model does not.
    pub(super) fn unsupported(feature: &str) -> SqlError {
        SqlError::new("0A000", format!("{feature} is not modelled"))
    }

    pub(super) fn undefined_table(table: &str) -> SqlError {
        SqlError::new("42P01", format!("relation \"{table}\" does not exist"))
    }

    pub(super) fn undefined_column(column: &str) -> SqlError {
        SqlError::new("42703", format!("column \"{column}\" does not exist"))
    }

    pub(super) fn undefined_operator(left: &Datum, operator: &str, right: &Datum) -> SqlError {
        let (left, right) = (left.type_name(), right.type_name());
        SqlError::new("42883", format!("operator does not exist: {left} {operator} {right}"))
    }

    pub(super) fn unique_violation(table: &str) -> SqlError {
        SqlError::new("23505", format!("duplicate key value violates unique constraint \"{table}_pkey\""))
    }

    pub(super) fn deadlock() -> SqlError {
        SqlError::new(SqlError::DEADLOCK, "deadlock detected")
    }

    pub(super) fn lock_timeout() -> SqlError {
        SqlError::new("55P03", "canceling statement due to lock timeout")
    }

    pub(super) fn row_locked(table: &str) -> SqlError {
        SqlError::new("55P03", format!("could not obtain lock on row in relation \"{table}\""))
    }

    pub(super) fn statement_timeout() -> SqlError {
        SqlError::new("57014", "canceling statement due to statement timeout")
    }

    pub(super) fn idle_in_transaction() -> SqlError {
        SqlError::new("25P03", "terminating connection due to idle-in-transaction timeout")
    }

    pub(super) fn aborted() -> SqlError {
        SqlError::new("25P02", "current transaction is aborted, commands ignored until end of transaction block")
    }

    pub(super) fn to_reply(&self) -> Reply {
        Reply::Error(self.to_string())
    }
}
