//! Makes PostgreSQL check for deadlocks in virtual time.
//!
//! A backend checks once, when it has waited `deadlock_timeout` for a lock, and fails if it is on a cycle. So the
//! timers decide which transaction fails, and in real time that would depend on the driver's speed. The server
//! therefore gets a timeout that no run reaches. When a check is due in virtual time, the driver steps the server's
//! clock past that timeout, and sends the timer's signal to that one backend.

use std::collections::BTreeMap;

use locklab_core::time::{Span, Time};
use locklab_core::wire::Reply;
use rustix::process::{Pid, Signal, kill_process};

use super::LivePostgres;
use crate::deadline::wait_for;
use crate::error::LiveError;

/// The `deadlock_timeout` of a server whose checks are triggered by [`DeadlockTimers`].
pub const SERVER_TIMEOUT: Span = Span::from_secs(3_600);

/// The deadlock timers of all backends that are waiting for a lock.
#[derive(Debug)]
pub struct DeadlockTimers {
    timeout: Span,
    /// When each wait is checked, or `None` if it has been.
    checks: BTreeMap<LockWait, Option<Time>>,
    /// The last step of the server's clock, in microseconds. It grows, because a wait can begin during a step.
    clock_step: i64,
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct LockWait {
    pid: u32,
    lock: String,
}

impl DeadlockTimers {
    pub fn new(timeout: Span) -> DeadlockTimers {
        DeadlockTimers { timeout, checks: BTreeMap::new(), clock_step: 0 }
    }

    /// Returns when the next check is due.
    pub fn next_check(&self) -> Option<Time> {
        self.checks.values().flatten().min().copied()
    }

    /// Starts a timer for each new wait, and drops the timers of the waits that have ended.
    pub fn track_waits(&mut self, postgres: &mut LivePostgres, now: Time) -> Result<(), LiveError> {
        let query = "SELECT pid, concat_ws(' ', transactionid, relation, page, tuple) FROM pg_locks WHERE NOT granted";
        let rows = postgres.query(query)?;
        let earlier = std::mem::take(&mut self.checks);
        for wait in rows.iter().filter_map(|row| LockWait::parse(row)) {
            let check = earlier.get(&wait).copied().unwrap_or(Some(now + self.timeout));
            self.checks.insert(wait, check);
        }
        Ok(())
    }

    /// Runs the checks that are due. Of two simultaneous checks, that of the older session is first, as in the model.
    pub fn fire(&mut self, postgres: &mut LivePostgres, now: Time) -> Result<(), LiveError> {
        while let Some(due) = self.next_check().filter(|due| *due <= now) {
            let sessions = postgres.backend_sessions()?;
            let candidates = self.checks.iter_mut().filter(|(_, check)| **check == Some(due));
            let first = candidates.min_by_key(|(wait, _)| sessions.get(&wait.pid).map(|session| session.number));
            let (&LockWait { pid, .. }, check) = first.expect("a check is due");
            *check = None;
            // A check that finds nothing has no effect, so the driver could not tell when it has finished.
            if is_on_cycle(postgres, pid)? {
                self.trigger_check(postgres, pid)?;
                self.track_waits(postgres, now)?;
            }
        }
        Ok(())
    }

    fn trigger_check(&mut self, postgres: &mut LivePostgres, pid: u32) -> Result<(), LiveError> {
        let process = Pid::from_raw(pid.cast_signed()).expect("a backend's pid is positive");
        self.clock_step += SERVER_TIMEOUT.micros().cast_signed();
        postgres.server.set_clock_offset(self.clock_step);
        kill_process(process, Signal::ALARM).map_err(LiveError::internal)?;
        wait_for("PostgreSQL's check for a deadlock", || Ok(!is_on_cycle(postgres, pid)?))?;
        postgres.server.set_clock_offset(0);
        postgres.poll_sessions()
    }
}

impl LockWait {
    fn parse(row: &[Reply]) -> Option<LockWait> {
        let [pid, lock] = row else { return None };
        Some(LockWait { pid: u32::try_from(pid.integer()?).ok()?, lock: lock.text()? })
    }
}

/// Returns whether a backend is waiting for itself, through others.
fn is_on_cycle(postgres: &mut LivePostgres, pid: u32) -> Result<bool, LiveError> {
    let rows = postgres.query(&format!(
        "WITH RECURSIVE blockers (pid) AS (SELECT unnest(pg_blocking_pids({pid})) \
         UNION SELECT unnest(pg_blocking_pids(pid)) FROM blockers) SELECT pid FROM blockers WHERE pid = {pid}"
    ))?;
    Ok(!rows.is_empty())
}
