//! The mutable state of a single-service client. Times are microseconds on the client's monotonic clock.

use std::hash::{Hash, Hasher};

use crate::history::Refusal;

/// The state of the foreground operation.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Work {
    #[default]
    Idle,
    /// An acquire request or a watch is in flight.
    Acquiring(Attempt),
    /// The attempt failed, and the driver is choosing the retry jitter.
    Drawing(Attempt, Refusal),
    /// The attempt failed, and the client retries at the given time.
    Delaying(Attempt, Refusal, i64),
    Releasing,
    Looking,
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

impl Work {
    pub fn hash_state(&self, now: i64, hasher: &mut impl Hasher) {
        std::mem::discriminant(self).hash(hasher);
        match self {
            Work::Idle | Work::Releasing | Work::Looking => {}
            Work::Acquiring(attempt) => attempt.hash_state(now, hasher),
            Work::Drawing(attempt, why) => {
                attempt.hash_state(now, hasher);
                why.hash(hasher);
            }
            Work::Delaying(attempt, why, at) => {
                attempt.hash_state(now, hasher);
                (why, at - now).hash(hasher);
            }
        }
    }
}

impl Attempt {
    pub fn is_over(&self, now: i64) -> bool {
        self.deadline.is_some_and(|deadline| deadline <= now)
    }

    fn hash_state(&self, now: i64, hasher: &mut impl Hasher) {
        let Attempt { number, deadline } = self;
        number.hash(hasher);
        deadline.map(|deadline| deadline.saturating_sub(now)).hash(hasher);
    }
}
//@ is_over deadline_passed, why reason, Work State, Drawing ChoosingJitter, Delaying BackingOff, Looking Checking
