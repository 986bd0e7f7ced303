//! The statements of a built-in database lock, taken from its definition.
//!
//! A definition is written for PostgreSQL. [`IN_MYSQL`] respells the few constructs that MySQL lacks.

use locklab_guards::Dialect;
use locklab_history::time::Span;
use locklab_locks::dsl::Statement;
use locklab_locks::{LockSpec, ServerRequirement};

const PLACEHOLDERS: [(&str, &str); 4] =
    [("'{key}'", ":lock_name"), ("'{token}'", ":owner_token"), ("{now_ms}", ":now_ms"), ("{until_ms}", ":until_ms")];

const IN_MYSQL: [(&str, &str); 5] = [
    // A year, because MariaDB does not accept MySQL's -1 for no limit.
    ("pg_advisory_lock(hashtext('{key}'))", "GET_LOCK('{key}', 31536000)"),
    ("pg_advisory_unlock(hashtext('{key}'))", "RELEASE_LOCK('{key}')"),
    ("interval '{ttl_ms} ms'", "INTERVAL {ttl_ms}000 MICROSECOND"),
    ("now()", "now(3)"),
    ("to_timestamp", "from_unixtime"),
];

/// A lock that one statement acquires, possibly after `BEGIN`, and one releases.
pub(super) struct DatabaseLock {
    pub acquire_verb: String,
    pub release_verb: String,
    pub failure: Failure,
    pub acquire: String,
    pub release: String,
}

/// How the statement shows that it has not acquired the lock.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Failure {
    /// It finds no row to lock.
    NoRow,
    /// It matches no row while the lock is taken.
    NoMatch,
    /// It returns 0 or NULL, as MySQL's `GET_LOCK` does if its query is killed.
    NotOne,
    /// It waits until it has the lock, or fails with an error.
    Error,
}

impl DatabaseLock {
    /// Returns `None` for any other lock, and for one that the database does not have. A listing only names those.
    pub fn new(lock: &LockSpec, ttl: Span, dialect: Dialect) -> Option<DatabaseLock> {
        if lock.requires != ServerRequirement::Database || !lock.is_built_in() {
            return None;
        }
        let statements = Statement::all(&lock.source);
        let (acquire, release) = (last_of("acquire", &statements)?, last_of("release", &statements)?);
        let failure = match (lock.uses_lock_table(), lock.has_lease) {
            (true, true) => Failure::NoMatch,
            (true, false) => Failure::NoRow,
            (false, _) if lock.is_session_scoped() && dialect == Dialect::Mysql => Failure::NotOne,
            (false, _) if lock.is_session_scoped() => Failure::Error,
            // MySQL's named locks all belong to the session.
            (false, _) if lock.is_transaction_scoped() && dialect == Dialect::Postgres => Failure::Error,
            (false, _) => return None,
        };
        Some(DatabaseLock {
            acquire_verb: acquire.code.word(0).to_owned(),
            release_verb: release.code.word(0).to_owned(),
            failure,
            acquire: in_dialect(acquire, ttl, dialect),
            release: in_dialect(release, ttl, dialect),
        })
    }
}

fn last_of<'s>(section: &str, statements: &'s [Statement]) -> Option<&'s Statement> {
    statements.iter().rfind(|statement| statement.section == section && !statement.is_header)
}

fn in_dialect(statement: &Statement, ttl: Span, dialect: Dialect) -> String {
    let spellings = match dialect {
        Dialect::Postgres => &[][..],
        Dialect::Mysql => &IN_MYSQL,
    };
    let text = respell(statement.command_text().trim(), spellings);
    respell(&text, &PLACEHOLDERS).replace("{ttl_ms}", &ttl.as_millis().to_string())
}

fn respell(text: &str, spellings: &[(&str, &str)]) -> String {
    spellings.iter().fold(text.to_owned(), |text, (old, new)| text.replace(old, new))
}
