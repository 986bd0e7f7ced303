//! A moment by which something must have come.

use std::time::{Duration, Instant};

/// How long a server may take for anything that it answers at once; only a guard against waiting for ever.
pub const PATIENCE: Duration = Duration::from_secs(10);

/// A moment by which something must have come, and how long that was from when it was set.
#[derive(Clone, Copy, Debug)]
pub struct Deadline {
    at: Instant,
    given: Duration,
}

impl Deadline {
    /// So long from now.
    pub fn after(given: Duration) -> Deadline {
        Deadline { at: Instant::now() + given, given }
    }

    /// How long it is until then; nothing when it has passed.
    pub fn left(self) -> Duration {
        self.at.saturating_duration_since(Instant::now())
    }

    /// Whether it has passed.
    pub fn has_passed(self) -> bool {
        self.left().is_zero()
    }

    /// How long was given when it was set.
    pub fn given(self) -> Duration {
        self.given
    }
}
