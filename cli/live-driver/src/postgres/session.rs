//! Tracks a client's PostgreSQL session to predict when server-side timers fire.

use std::time::{Duration, Instant};

use locklab_core::servers::database::sql::{SessionParameter, SqlStatement};
use locklab_core::wire::Reply;

use super::connection::PostgresConnection;
use crate::deadline::IO_TIMEOUT;

/// The time to keep polling after a deadlock check is due.
const GRACE_PERIOD: Duration = Duration::from_millis(500);

/// A client's connection and its state.
#[derive(Debug)]
pub struct PostgresSession {
    pub connection: PostgresConnection,
    /// The session's sequence number in this run.
    pub number: u32,
    /// The start of the current lock wait.
    pub blocked_since: Option<Instant>,
    /// The reply to the next statement, if the server has terminated the session.
    pub termination: Option<Reply>,
    idle_since: Instant,
    /// The timeouts that the client has `SET`. Zero disables a timeout.
    timeouts: Vec<(SessionParameter, Duration)>,
}

impl PostgresSession {
    pub fn new(connection: PostgresConnection, number: u32) -> PostgresSession {
        PostgresSession {
            connection,
            number,
            blocked_since: None,
            termination: None,
            idle_since: Instant::now(),
            timeouts: Vec::new(),
        }
    }

    /// Records the new timeout if the statement is a `SET`.
    pub fn track_timeout(&mut self, statement: &SqlStatement) {
        if let SqlStatement::Set(setting, span) = statement {
            self.timeouts.retain(|(existing, _)| existing != setting);
            self.timeouts.push((*setting, Duration::from_micros(span.micros())));
        }
    }

    /// Checks whether the server has terminated this idle session, and if so stores its error in `termination`.
    pub fn detect_termination(&mut self) {
        // An idle session expects no reply, so readable data is taken to be the server's last error or the end of file.
        if self.termination.is_none() && self.connection.is_readable() {
            let reply = self.connection.receive(IO_TIMEOUT).ok().flatten();
            // Without a readable error, assume SQLSTATE `admin_shutdown`.
            self.termination = Some(reply.unwrap_or_else(|| Reply::Error("57P01 terminating connection".into())));
        }
    }

    /// Marks the current statement as complete.
    pub fn mark_idle(&mut self) {
        (self.blocked_since, self.idle_since) = (None, Instant::now());
    }

    /// Returns the earliest time at which the server may cancel the statement or terminate the session.
    ///
    /// A wait can also be ended by the deadlock check of a later one: that of a client that has since disconnected, or
    /// this session's own wait for the next holder of its row. No wait began after `last_activity`.
    pub fn next_deadline(&self, deadlock_timeout: Duration, last_activity: Instant) -> Option<Instant> {
        let timeout = |wanted: SessionParameter| {
            self.timeouts.iter().find(|(setting, span)| *setting == wanted && !span.is_zero()).map(|(_, span)| *span)
        };
        match self.blocked_since {
            Some(since) => {
                // The server checks for a deadlock only once per wait, so a check that is long past is no deadline.
                let checks = [since, last_activity].map(|start| start + deadlock_timeout);
                let checks = checks.into_iter().filter(|check| *check + GRACE_PERIOD > Instant::now());
                let lock = timeout(SessionParameter::LockTimeout).map(|span| since + span);
                let statement = timeout(SessionParameter::StatementTimeout).map(|span| since + span);
                checks.chain(lock).chain(statement).min()
            }
            None if self.termination.is_none() && self.connection.is_in_transaction() => {
                timeout(SessionParameter::IdleInTransaction).map(|span| self.idle_since + span)
            }
            None => None,
        }
    }
}
