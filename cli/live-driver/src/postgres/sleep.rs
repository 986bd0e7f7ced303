//! Makes `pg_sleep` follow the run's clock, which may be virtual.
//!
//! In its place, the client's session waits for a *gate*: an advisory lock that the driver holds until the sleep is
//! over. PostgreSQL treats both statements alike. It keeps the session's locks, and notices a lost connection only
//! afterwards.

use locklab_core::time::Time;

use super::LivePostgres;
use super::observer::SessionsByPid;
use crate::error::LiveError;

/// The key of the first gate. It is outside the range of `hashtext`.
const FIRST_GATE: i64 = 1 << 62;

/// A sleep in progress.
#[derive(Debug)]
pub struct Sleep {
    pub until: Time,
    /// The sessions at its start. The sleeping one may outlive its client's connection.
    pub sessions: SessionsByPid,
    gate: i64,
}

impl LivePostgres {
    /// Closes a gate, and returns the statement that waits for it.
    pub(super) fn start_sleep(&mut self, until: Time) -> Result<String, LiveError> {
        let gate = FIRST_GATE + self.gates_used;
        self.gates_used += 1;
        self.query(&format!("SELECT pg_advisory_lock({gate})"))?;
        let sessions = self.backend_sessions()?;
        self.sleeps.push(Sleep { until, sessions, gate });
        Ok(format!("SELECT pg_advisory_xact_lock({gate})"))
    }

    /// Opens the gates of the sleeps that are over.
    pub(super) fn end_sleeps(&mut self, now: Time) -> Result<(), LiveError> {
        while let Some(index) = self.sleeps.iter().position(|sleep| sleep.until <= now) {
            let Sleep { gate, .. } = self.sleeps.remove(index);
            self.query(&format!("SELECT pg_advisory_unlock({gate})"))?;
        }
        Ok(())
    }

    /// Returns when the next sleep is over.
    pub(super) fn next_end_of_sleep(&self) -> Option<Time> {
        self.sleeps.iter().map(|sleep| sleep.until).min()
    }
}
