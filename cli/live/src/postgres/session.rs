//! Tracks a client's PostgreSQL session to predict when server-side timers fire.

use std::time::{Duration, Instant};

use locklab_core::servers::database::sql::{Setting, Statement};
use locklab_core::wire::Reply;

use super::connection::Connection;

/// The time to keep polling after a deadlock check is due.
const GRACE: Duration = Duration::from_millis(500);

/// A client's connection and its state.
#[derive(Debug)]
pub struct Session {
    pub connection: Connection,
    /// The session's sequence number in this run.
    pub number: u32,
    /// The start of the current lock wait.
    pub waiting: Option<Instant>,
    /// The reply to the next statement, if the server has terminated the session.
    pub ended: Option<Reply>,
    idle: Instant,
    timeouts: Vec<(Setting, Duration)>,
}

impl Session {
    pub fn new(connection: Connection, number: u32) -> Session {
        Session { connection, number, waiting: None, ended: None, idle: Instant::now(), timeouts: Vec::new() }
    }

    /// Records the new timeout if the statement is a `SET`.
    pub fn notice(&mut self, statement: &Statement) {
        if let Statement::Set(setting, span) = statement {
            self.timeouts.retain(|(known, _)| known != setting);
            self.timeouts.push((*setting, Duration::from_micros(span.micros())));
        }
    }

    /// Marks the current statement as complete.
    pub fn answered(&mut self) {
        (self.waiting, self.idle) = (None, Instant::now());
    }

    /// Returns the earliest time at which the server may cancel the statement or terminate the session.
    pub fn due(&self, deadlock: Duration) -> Option<Instant> {
        let timeout = |wanted: Setting| {
            self.timeouts.iter().find(|(setting, span)| *setting == wanted && !span.is_zero()).map(|(_, span)| *span)
        };
        match self.waiting {
            Some(since) => {
                // The deadlock check runs only once per wait.
                let looks = Some(since + deadlock).filter(|look| *look + GRACE > Instant::now());
                let lock = timeout(Setting::LockTimeout).map(|span| since + span);
                let statement = timeout(Setting::StatementTimeout).map(|span| since + span);
                looks.into_iter().chain(lock).chain(statement).min()
            }
            None if self.ended.is_none() && self.connection.is_in_transaction() => {
                timeout(Setting::IdleInTransaction).map(|span| self.idle + span)
            }
            None => None,
        }
    }
}
//@ waiting blocked_since, ended termination, idle idle_since, notice track_timeout, answered mark_idle, due next_deadline, looks deadlock_check, look check, GRACE GRACE_PERIOD
