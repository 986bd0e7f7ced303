//! The supported SQL subset. Every statement in it has the same meaning in PostgreSQL.
//!
//! ```text
//! BEGIN | COMMIT | ROLLBACK
//! SET lock_timeout | statement_timeout | idle_in_transaction_session_timeout = MILLISECONDS
//! CREATE TABLE t (c bigint | bigserial | text | timestamptz
//!                 [PRIMARY KEY] [NOT NULL] [DEFAULT literal] [CHECK (c op literal)], ...)
//! INSERT INTO t (c, ...) VALUES (e, ...) [ON CONFLICT DO NOTHING] [RETURNING c, ...]
//! INSERT INTO t (c, ...) SELECT e, ... WHERE (SELECT count(*) ...) < n [ON CONFLICT DO NOTHING] [RETURNING c, ...]
//! UPDATE t SET c = e, ... WHERE c op e AND ... [RETURNING c, ...]
//! DELETE FROM t WHERE c op e AND ... [RETURNING c, ...]
//! SELECT c, ... | count(*) FROM t WHERE c op e AND ... [FOR UPDATE [NOWAIT | SKIP LOCKED]]
//! SELECT pg_advisory_lock(k) | pg_try_advisory_lock(k) | pg_advisory_unlock(k) | pg_advisory_unlock_all()
//! SELECT pg_advisory_xact_lock(k) | pg_try_advisory_xact_lock(k)
//! SELECT pg_sleep(seconds)
//! SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid()
//! ```
//!
//! - `e` combines terms with `+`, `-` and `||`. A term is a literal, a column, `now()`, `clock_timestamp()`,
//!   `to_timestamp(seconds)`, `to_timestamp(milliseconds / 1000.0)`, `trim(e)` or `interval '250 ms'`
//!   (also seconds, minutes or hours).
//! - `op` is `=`, `<>`, `<`, `<=`, `>` or `>=`.
//! - `k` is an integer or `hashtext('text')`.

mod lexer;
mod memo;
mod parse;
mod statement;

pub use statement::{
    Advisory, AdvisoryCall, AdvisoryKey, BinaryOperator, Column, FewerRows, Locking, Predicate, ResultShape,
    SessionParameter, SqlComparison, SqlExpression, SqlStatement,
};
