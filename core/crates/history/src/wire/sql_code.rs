//! The codes of the SQL errors that clients cause each other.

/// One error, by its code in each database.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SqlCode {
    /// PostgreSQL's SQLSTATE.
    pub postgres: &'static str,
    /// MySQL's error number.
    pub mysql: &'static str,
}

impl SqlCode {
    /// The database has aborted the transaction to end a deadlock.
    pub const DEADLOCK: SqlCode = SqlCode { postgres: "40P01", mysql: "1213" };
    /// A row with this key exists already.
    pub const DUPLICATE_KEY: SqlCode = SqlCode { postgres: "23505", mysql: "1062" };
    /// The statement has waited too long for a lock.
    pub const LOCK_TIMEOUT: SqlCode = SqlCode { postgres: "55P03", mysql: "1205" };
    /// A statement with `NOWAIT` has met a locked row.
    pub const ROW_LOCKED: SqlCode = SqlCode { postgres: "55P03", mysql: "3572" };
    /// Under snapshot isolation, another transaction has changed the row since the snapshot.
    pub const SERIALIZATION_FAILURE: SqlCode = SqlCode { postgres: "40001", mysql: "1020" };
    /// The statement has run for too long.
    pub const STATEMENT_TIMEOUT: SqlCode = SqlCode { postgres: "57014", mysql: "3024" };

    const ALL: [SqlCode; 6] = [
        SqlCode::DEADLOCK,
        SqlCode::DUPLICATE_KEY,
        SqlCode::LOCK_TIMEOUT,
        SqlCode::ROW_LOCKED,
        SqlCode::SERIALIZATION_FAILURE,
        SqlCode::STATEMENT_TIMEOUT,
    ];

    /// Returns whether the first word of `error` is one of the two codes.
    pub fn matches(self, error: &str) -> bool {
        error.split(' ').next().is_some_and(|code| code == self.postgres || code == self.mysql)
    }

    /// Returns whether two codes name the same error, as `23505` and `1062` do.
    pub fn are_equivalent(first: &str, second: &str) -> bool {
        first == second || SqlCode::ALL.iter().any(|code| code.matches(first) && code.matches(second))
    }
}
