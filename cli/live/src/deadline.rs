//! Deadlines for blocking I/O.

use std::time::{Duration, Instant};

/// The timeout for operations that should complete immediately. It only guards against hangs.
pub const PATIENCE: Duration = Duration::from_secs(10);

/// A deadline that keeps its original timeout for error messages.
#[derive(Clone, Copy, Debug)]
pub struct Deadline {
    at: Instant,
    given: Duration,
}

impl Deadline {
    pub fn after(given: Duration) -> Deadline {
        Deadline { at: Instant::now() + given, given }
    }

    /// Returns the time until the deadline, or zero if it has passed.
    pub fn left(self) -> Duration {
        self.at.saturating_duration_since(Instant::now())
    }

    pub fn has_passed(self) -> bool {
        self.left().is_zero()
    }

    pub fn given(self) -> Duration {
        self.given
    }
}
//@ PATIENCE IO_TIMEOUT, given timeout, left remaining
