//! Deadlines for blocking I/O.

use std::time::{Duration, Instant};

/// The timeout for operations that should complete immediately. It only guards against hangs.
pub const IO_TIMEOUT: Duration = Duration::from_secs(10);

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

    pub fn timeout(self) -> Duration {
        self.timeout
    }
}
