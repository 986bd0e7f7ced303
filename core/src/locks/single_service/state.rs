//! The mutable state of a single-service client. Times are microseconds on the client's monotonic clock.

use std::hash::{Hash, Hasher};

use crate::history::LockFailure;

/// The state of the foreground operation.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum State {
    #[default]
    Idle,
    /// An acquire request or a watch is in flight.
    Acquiring(Attempt),
    /// The attempt failed, and the driver is choosing the retry jitter.
    ChoosingJitter(Attempt, LockFailure),
    /// The attempt failed, and the client retries at the given time.
    BackingOff(Attempt, LockFailure, i64),
    Releasing,
    Checking,
}

/// An attempt to acquire the lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Attempt {
    /// The acquisition's sequence number, which determines its owner token.
    pub number: u32,
    /// When to stop waiting for the lock.
    pub deadline: Option<i64>,
}

/// The client's local record of a lock that it acquired.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Hold {
    /// The sequence number of the outermost acquisition.
    pub number: u32,
    /// The reentrancy depth.
    pub depth: u32,
    /// Whether the application has been notified that the lock is lost.
    pub lost: bool,
}

impl State {
    pub fn hash_state(&self, now: i64, hasher: &mut impl Hasher) {
        std::mem::discriminant(self).hash(hasher);
        match self {
            State::Idle | State::Releasing | State::Checking => {}
            State::Acquiring(attempt) => attempt.hash_state(now, hasher),
            State::ChoosingJitter(attempt, reason) => {
                attempt.hash_state(now, hasher);
                reason.hash(hasher);
            }
            State::BackingOff(attempt, reason, at) => {
                attempt.hash_state(now, hasher);
                (reason, at - now).hash(hasher);
            }
        }
    }
}

impl Attempt {
    pub fn deadline_passed(&self, now: i64) -> bool {
        self.deadline.is_some_and(|deadline| deadline <= now)
    }

    fn hash_state(&self, now: i64, hasher: &mut impl Hasher) {
        let Attempt { number, deadline } = self;
        number.hash(hasher);
        deadline.map(|deadline| deadline.saturating_sub(now)).hash(hasher);
    }
}
