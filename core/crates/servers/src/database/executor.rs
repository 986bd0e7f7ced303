//! The lifecycle of sessions and transactions.
//!
//! A *peer* is whoever sends a statement: a client, or an operator such as an administrator. A session is *orphaned*
//! if its peer disconnected while a statement was running or waiting for a lock.

use std::collections::VecDeque;
use std::sync::Arc;

use locklab_history::time::{LocalTime, Span};
use locklab_history::wire::{Command, Reply};

use super::locks::LockTarget;
use super::session::{LockWait, Peer, Progress, Session, Sleep, Transaction, TransactionKind};
use super::session_id::SessionId;
use super::sql::SqlStatement;
use super::table::Row;
use super::{ConnectionMode, Database, Engine, SqlError};
use crate::{CommandOutcome, Delivery, Execution};

/// Processes one event (a statement, disconnect or timer) and resumes the statements that it unblocks.
pub(super) struct Executor<'a> {
    pub database: &'a mut Database,
    pub now: LocalTime,
    /// Sessions that have been granted a lock and are ready to resume.
    pub woken: VecDeque<SessionId>,
    /// The replies to statements that were blocked and have now finished.
    deliveries: Vec<Delivery>,
}

/// The state of a statement after it has run as far as it can.
pub(super) enum Step {
    Done(Reply),
    /// Queued for a lock that another session holds.
    Wait(LockTarget),
    /// Running for this long.
    Sleep(Span),
}

impl<'a> Executor<'a> {
    pub fn new(database: &'a mut Database, now: LocalTime) -> Executor<'a> {
        Executor { database, now, woken: VecDeque::new(), deliveries: Vec::new() }
    }

    /// Parses and executes a statement.
    pub fn execute(mut self, peer: Peer, command: &Command) -> Execution {
        if let Some(error) = self.database.terminated.remove(&peer) {
            return error.to_reply(self.database.settings.engine).into();
        }
        let args: Vec<_> = command.args().iter().map(|arg| String::from_utf8_lossy(arg)).collect();
        let session = self.session_for(peer);
        let started = match SqlStatement::parse_shared(&args.join(" ")) {
            Ok(statement) => self.start(session, statement),
            Err(error) => Err(error),
        };
        let reply = self.finish_statement(session, started);
        let deliveries = self.resume_woken();
        let outcome = reply.map_or(CommandOutcome::Blocked { timeout: None }, CommandOutcome::Reply);
        Execution { outcome, deliveries }
    }

    /// Resumes all woken sessions and returns their replies.
    pub fn resume_woken(&mut self) -> Vec<Delivery> {
        while let Some(session) = self.woken.pop_front() {
            let waiting = self.session_mut(session).and_then(|state| state.waiting.take());
            let Some(LockWait { mut progress, target, .. }) = waiting else { continue };
            if matches!(target, LockTarget::Advisory(_)) {
                // The lock has been granted, so the statement must not acquire it again.
                progress.processed = 1;
            }
            let step = self.run_or_block(session, progress);
            self.deliver_result(session, step);
        }
        std::mem::take(&mut self.deliveries)
    }

    /// Fails a blocked statement with `error`.
    pub fn cancel(&mut self, session: SessionId, error: SqlError) {
        self.database.locks.dequeue(session);
        if let Some(state) = self.session_mut(session) {
            state.waiting = None;
            state.sleep = None;
        }
        self.deliver_result(session, Err(error));
    }

    /// Completes a statement whose time is up.
    pub fn end_sleep(&mut self, session: SessionId) {
        if let Some(state) = self.session_mut(session) {
            state.sleep = None;
        }
        self.deliver_result(session, Ok(Step::Done(Reply::bulk(""))));
    }

    /// Ends a session, rolling back its transaction and releasing its locks.
    pub fn end_session(&mut self, session: SessionId) {
        self.roll_back(session);
        let woken = self.database.locks.end_session(session);
        self.woken.extend(woken);
        self.database.sessions.remove(&session);
        self.database.peer_sessions.retain(|_, bound| *bound != session);
        self.database.idle_pool.retain(|idle| *idle != session);
    }

    /// Handles a closed connection. A session does not detect it until its statement ends.
    pub fn disconnect(&mut self, session: SessionId) {
        self.database.peer_sessions.retain(|_, bound| *bound != session);
        match self.session_mut(session) {
            Some(state) if state.waiting.is_some() || state.sleep.is_some() => state.orphaned = true,
            Some(_) => self.end_session(session),
            None => {}
        }
    }

    pub fn session_mut(&mut self, session: SessionId) -> Option<&mut Session> {
        self.database.sessions.get_mut(&session)
    }

    /// Returns the peer's session, taking one from the pool or opening one if necessary.
    fn session_for(&mut self, peer: Peer) -> SessionId {
        if let Some(session) = self.database.peer_sessions.get(&peer) {
            return *session;
        }
        let session = self.database.idle_pool.pop().unwrap_or_else(|| {
            self.database.sessions_opened += 1;
            let session = SessionId(self.database.sessions_opened);
            self.database.sessions.insert(session, Session::new(self.now.monotonic, peer));
            session
        });
        self.database.peer_sessions.insert(peer, session);
        if let Some(state) = self.session_mut(session) {
            state.peer = peer;
        }
        session
    }

    /// Executes a new statement until it completes or blocks.
    fn start(&mut self, session: SessionId, statement: Arc<SqlStatement>) -> Result<Step, SqlError> {
        let (now, wall) = (self.now.monotonic, self.now.wall);
        let Some(state) = self.session_mut(session) else { return Err(SqlError::aborted()) };
        let kind = state.transaction.as_ref().map(|transaction| transaction.kind);
        if let Some(transaction) = &mut state.transaction {
            transaction.idle_since = None;
        }
        let done = |tag: &str| Ok(Step::Done(Reply::Status(tag.into())));
        match (&*statement, kind) {
            (SqlStatement::Rollback, _) => {
                self.roll_back(session);
                done("ROLLBACK")
            }
            (SqlStatement::Commit, Some(TransactionKind::Aborted)) => {
                self.roll_back(session);
                done("ROLLBACK")
            }
            (SqlStatement::Commit, _) => {
                self.commit(session);
                done("COMMIT")
            }
            (_, Some(TransactionKind::Aborted)) => Err(SqlError::aborted()),
            (SqlStatement::Begin, None) => {
                state.transaction = Some(Transaction::new(TransactionKind::Explicit, wall));
                done("BEGIN")
            }
            // A nested `BEGIN` is only a warning in PostgreSQL.
            (SqlStatement::Begin, Some(_)) => done("BEGIN"),
            (SqlStatement::Set(..) | SqlStatement::Create { .. }, Some(_)) => {
                Err(SqlError::unsupported("SET or CREATE TABLE inside a transaction"))
            }
            (SqlStatement::Set(setting, span), None) => {
                state.set(*setting, *span);
                done("SET")
            }
            (SqlStatement::Create { table, columns, primary }, None) => {
                self.create_table(table, columns, *primary)?;
                done("CREATE TABLE")
            }
            _ => {
                state.transaction.get_or_insert_with(|| Transaction::new(TransactionKind::Implicit, wall));
                self.database.used_absolute_time |= self.database.depends_on_absolute_time(&statement);
                let snapshot = self.snapshot(session, &statement)?;
                let progress =
                    Progress { statement, snapshot, processed: 0, rows_affected: 0, rows: Vec::new(), started: now };
                self.run_or_block(session, progress)
            }
        }
    }

    /// Advances a statement, and saves its progress in the session if it blocks.
    fn run_or_block(&mut self, session: SessionId, mut progress: Progress) -> Result<Step, SqlError> {
        let step = self.advance(session, &mut progress)?;
        if let Step::Sleep(duration) = step
            && let Some(state) = self.session_mut(session)
        {
            state.sleep = Some(Sleep { since: progress.started, duration });
        }
        if let Step::Wait(target) = &step {
            let waiting =
                LockWait { progress, target: target.clone(), since: self.now.monotonic, deadlock_checked: false };
            if let Some(state) = self.session_mut(session) {
                state.waiting = Some(waiting);
            }
        }
        Ok(step)
    }

    /// Finishes a statement that was blocked, and sends the reply if the client is still connected.
    fn deliver_result(&mut self, session: SessionId, step: Result<Step, SqlError>) {
        let Some(state) = self.session_mut(session) else { return };
        let (peer, is_reachable) = (state.peer, !state.orphaned && state.partitioned_at.is_none());
        let Some(message) = self.finish_statement(session, step) else { return };
        if is_reachable && let Some(client) = peer {
            self.deliveries.push(Delivery { client, message, is_reply: true });
        }
    }

    /// Updates the transaction after a statement and returns the reply, or `None` if the statement is blocked.
    fn finish_statement(&mut self, session: SessionId, step: Result<Step, SqlError>) -> Option<Reply> {
        let reply = match step {
            Ok(Step::Wait(_) | Step::Sleep(_)) => return None,
            Ok(Step::Done(reply)) => {
                self.after_success(session);
                reply
            }
            Err(error) => {
                self.after_failure(session);
                error.to_reply(self.database.settings.engine)
            }
        };
        self.release_session(session);
        Some(reply)
    }

    /// Commits an implicit transaction. An explicit one stays open, and is idle until its next statement.
    fn after_success(&mut self, session: SessionId) {
        let now = self.now.monotonic;
        match self.session_mut(session).and_then(|state| state.transaction.as_mut()) {
            Some(transaction) if transaction.kind == TransactionKind::Implicit => self.commit(session),
            Some(transaction) => transaction.idle_since = Some(now),
            None => {}
        }
    }

    /// Rolls back and releases locks at once, as PostgreSQL does. A transaction that began with `BEGIN` then stays in
    /// the aborted state until the client ends it.
    fn after_failure(&mut self, session: SessionId) {
        let (now, wall) = (self.now.monotonic, self.now.wall);
        let in_block = self.session_mut(session).is_some_and(|state| state.is_in_transaction_block());
        self.roll_back(session);
        if in_block && let Some(state) = self.session_mut(session) {
            let mut transaction = Transaction::new(TransactionKind::Aborted, wall);
            transaction.idle_since = Some(now);
            state.transaction = Some(transaction);
        }
    }

    /// Ends an orphaned session, or returns a pooled session to the pool if it has no open transaction. A pooled
    /// session that has exceeded its lifetime is ended instead.
    fn release_session(&mut self, session: SessionId) {
        let now = self.now.monotonic;
        let Some(state) = self.session_mut(session) else { return };
        if state.orphaned {
            return self.end_session(session);
        }
        let ConnectionMode::Pooled { lifetime } = self.database.settings.connection_mode else { return };
        let Some(state) = self.session_mut(session) else { return };
        if state.transaction.is_some() {
            return;
        }
        let is_expired = now - state.opened >= lifetime.micros() as i64;
        self.database.peer_sessions.retain(|_, bound| *bound != session);
        if is_expired {
            self.end_session(session);
        } else {
            self.database.idle_pool.push(session);
        }
    }

    fn commit(&mut self, session: SessionId) {
        let (wall, engine) = (self.now.wall, self.database.settings.engine);
        let Some(state) = self.session_mut(session) else { return };
        let Some(transaction) = state.transaction.take() else { return };
        let peer = state.peer;
        for (table, key) in &transaction.touched {
            let Some(table) = self.database.tables.get_mut(table) else { continue };
            let lease_columns = table.lease_columns();
            let Some(row) = table.rows.get_mut(key) else { continue };
            let Some(pending) = row.pending.take() else { continue };
            // The history attributes a lock to the creator of its row. A row with `locked_by` and `lock_until` columns
            // is a lease that clients acquire with UPDATE, so it counts as created again when a new holder takes over.
            let is_created = match (&row.committed, &pending.values) {
                (None, Some(_)) => true,
                (Some(old), Some(new)) => {
                    pending.is_new || lease_columns.is_some_and(|columns| columns.is_taken_over(old, new, wall))
                }
                (_, None) => false,
            };
            let others = self.database.sessions.iter_mut().filter_map(|(_, other)| other.transaction.as_mut());
            // InnoDB makes no new version of a row that keeps its values.
            let is_new_version = engine == Engine::Postgres || row.committed != pending.values;
            for read_view in others.filter_map(|other| other.read_view.as_mut()).filter(|_| is_new_version) {
                read_view.try_insert((table.name.clone(), key.clone()), row.committed.clone());
            }
            row.committed = pending.values;
            if is_created {
                self.database.rows_created += 1;
                (row.created_by, row.created) = (peer, self.database.rows_created);
            }
            // Only an INSERT makes this a different row for blocked statements. A lease takeover does not.
            if pending.is_new {
                row.row_id = row.created;
            }
        }
        self.clean_up_transaction(session, &transaction);
    }

    pub(super) fn roll_back(&mut self, session: SessionId) {
        let Some(state) = self.session_mut(session) else { return };
        let Some(transaction) = state.transaction.take() else { return };
        for (table, key) in &transaction.touched {
            let row = self.database.tables.get_mut(table).and_then(|table| table.rows.get_mut(key));
            if let Some(row) = row {
                row.pending = None;
            }
        }
        self.clean_up_transaction(session, &transaction);
    }

    /// Removes the rows that the transaction left without any version, and releases the transaction's locks.
    fn clean_up_transaction(&mut self, session: SessionId, transaction: &Transaction) {
        for (table, key) in &transaction.touched {
            if let Some(table) = self.database.tables.get_mut(table) {
                let empty = |row: &Row| row.committed.is_none() && row.pending.is_none();
                if table.rows.get(key).is_some_and(empty) {
                    table.rows.remove(key);
                }
            }
        }
        let woken = self.database.locks.end_transaction(session);
        self.woken.extend(woken);
    }
}
