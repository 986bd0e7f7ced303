//! Deadlines for blocking I/O.

use std::sync::mpsc;
use std::time::{Duration, Instant};
use std::{io, thread};

use crate::error::LiveError;

/// The timeout for operations that should complete immediately. It only guards against hangs.
pub const IO_TIMEOUT: Duration = Duration::from_secs(10);

/// The timeout for an external server. It is short so that a run on a hung server ends within 10 s, cleanup included.
pub const EXTERNAL_TIMEOUT: Duration = Duration::from_secs(3);

/// The pause between two checks of a condition.
pub const POLL_INTERVAL: Duration = Duration::from_millis(1);

/// The usual stack size of a main thread. The recursive parser of the `redis` crate needs it for deeply nested replies.
const STACK_BYTES: usize = 8 << 20;

/// A deadline that keeps its original timeout for error messages.
#[derive(Clone, Copy, Debug)]
pub struct Deadline {
    at: Instant,
    timeout: Duration,
}

impl Deadline {
    pub fn after(timeout: Duration) -> Deadline {
        Deadline { at: Instant::now() + timeout, timeout }
    }

    /// Returns the time until the deadline, or zero if it has passed.
    pub fn remaining(self) -> Duration {
        self.at.saturating_duration_since(Instant::now())
    }

    pub fn has_passed(self) -> bool {
        self.remaining().is_zero()
    }

    /// Runs a blocking operation on another thread, and abandons it with `TimedOut` at the deadline.
    pub fn run<T: Send + 'static>(self, operation: impl FnOnce() -> T + Send + 'static) -> io::Result<T> {
        let (sender, receiver) = mpsc::channel();
        thread::Builder::new().stack_size(STACK_BYTES).spawn(move || drop(sender.send(operation())))?;
        receiver.recv_timeout(self.remaining()).map_err(|_| io::ErrorKind::TimedOut.into())
    }

    pub fn timeout(self) -> Duration {
        self.timeout
    }
}

/// Polls until `is_done` returns `true`. After [`IO_TIMEOUT`], fails with a message that names the `step`.
pub fn wait_for(step: &str, mut is_done: impl FnMut() -> Result<bool, LiveError>) -> Result<(), LiveError> {
    let deadline = Deadline::after(IO_TIMEOUT);
    while !is_done()? {
        if deadline.has_passed() {
            return Err(LiveError::internal(format!("{step} timed out")));
        }
        thread::sleep(POLL_INTERVAL);
    }
    Ok(())
}

/// Applies `action` to each item on a thread of its own, so that round trips and timeouts do not add up.
pub fn in_parallel<T: Send, R: Send>(items: impl IntoIterator<Item = T>, action: impl Fn(T) -> R + Sync) -> Vec<R> {
    thread::scope(|scope| {
        let jobs = Vec::from_iter(items.into_iter().map(|item| scope.spawn(|| action(item))));
        jobs.into_iter().map(|job| job.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))).collect()
    })
}
