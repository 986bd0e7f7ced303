//! SQL errors. The codes are from Appendix A of the PostgreSQL manual, and MySQL's Error Message Reference.

use locklab_history::wire::{Reply, SqlCode};

use super::{Datum, Engine};

/// The error of a failed statement.
#[derive(Clone, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[error("{code} {message}")]
pub struct SqlError {
    /// The SQLSTATE.
    pub code: &'static str,
    /// The primary error message.
    pub message: String,
    /// MySQL's error number and message, if it has this error too.
    in_mysql: Option<(&'static str, &'static str)>,
}

impl SqlError {
    pub(super) fn new(code: &'static str, message: impl Into<String>) -> SqlError {
        SqlError { code, message: message.into(), in_mysql: None }
    }

    fn in_both(code: SqlCode, postgres: impl Into<String>, mysql: &'static str) -> SqlError {
        SqlError { in_mysql: Some((code.mysql, mysql)), ..SqlError::new(code.postgres, postgres) }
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
        SqlError::in_both(
            SqlCode::DUPLICATE_KEY,
            format!("duplicate key value violates unique constraint \"{table}_pkey\""),
            "Duplicate entry",
        )
    }

    pub(super) fn deadlock() -> SqlError {
        SqlError::in_both(SqlCode::DEADLOCK, "deadlock detected", "Deadlock found when trying to get lock")
    }

    pub(super) fn serialization_failure() -> SqlError {
        SqlError::in_both(
            SqlCode::SERIALIZATION_FAILURE,
            "could not serialize access due to concurrent update",
            "Record has changed since last read",
        )
    }

    pub(super) fn lock_timeout() -> SqlError {
        SqlError::in_both(
            SqlCode::LOCK_TIMEOUT,
            "canceling statement due to lock timeout",
            "Lock wait timeout exceeded",
        )
    }

    pub(super) fn row_locked(table: &str) -> SqlError {
        SqlError::in_both(
            SqlCode::ROW_LOCKED,
            format!("could not obtain lock on row in relation \"{table}\""),
            "Statement aborted because lock(s) could not be acquired immediately",
        )
    }

    pub(super) fn statement_timeout() -> SqlError {
        SqlError::in_both(
            SqlCode::STATEMENT_TIMEOUT,
            "canceling statement due to statement timeout",
            "Query execution was interrupted",
        )
    }

    pub(super) fn idle_in_transaction() -> SqlError {
        SqlError::new("25P03", "terminating connection due to idle-in-transaction timeout")
    }

    pub(super) fn aborted() -> SqlError {
        SqlError::new("25P02", "current transaction is aborted, commands ignored until end of transaction block")
    }

    pub(super) fn to_reply(&self, engine: Engine) -> Reply {
        Reply::Error(match (engine, self.in_mysql) {
            (Engine::Mysql, Some((number, message))) => format!("{number} {message}"),
            (Engine::Mysql, None) | (Engine::Postgres, _) => self.to_string(),
        })
    }
}
