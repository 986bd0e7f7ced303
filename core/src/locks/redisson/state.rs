//! The mutable state of a Redisson client. Times are microseconds on the client's monotonic clock.

use std::hash::{Hash, Hasher};

use crate::history::Refusal;
use crate::locks::LockRequest;

/// The state of the foreground operation.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum Work {
    #[default]
    Idle,
    /// The acquire script is in flight.
    Asking(Attempt, Sent),
    /// Subscribing to release notifications.
    Subscribing(Attempt, Sent),
    /// Waiting for a notification or, if one is given, for the retry time.
    Waiting(Attempt, Option<i64>),
    /// The master granted the lock, with an optional fencing token, and `WAIT` is in flight.
    Confirming(Attempt, Option<u64>, Sent),
    /// Releasing a lock that no replica acknowledged.
    Undoing(Attempt, Sent),
    /// Leaving a fair lock's queue after a failed acquire.
    Leaving(Refusal, Sent),
    Releasing(Sent),
    Checking(Sent),
}

/// An attempt to acquire the lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Attempt {
    /// When to stop waiting for the lock.
    pub deadline: Option<i64>,
    /// When the acquire script was last sent.
    pub began: i64,
    /// The number of times a spin lock was found held, which determines its backoff.
    pub refused: u32,
    /// The number of attempts that no replica acknowledged.
    pub unconfirmed: u32,
}

/// A request in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Sent {
    pub request: LockRequest,
    pub at: i64,
}

/// The timer that renews a lock without an explicit lease time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Watchdog {
    /// No hold is registered.
    #[default]
    Off,
    /// Scheduled for the given time.
    Due(i64),
    /// A renewal is in flight.
    Running { sent: Sent, fired: i64 },
    /// Stopped after a failure but still registered, so it never restarts (`stale_registration`).
    Stale,
}

impl Work {
    pub fn is_idle(&self) -> bool {
        matches!(self, Work::Idle)
    }

    /// Returns the in-flight request, if any.
    pub fn sent(&self) -> Option<&Sent> {
        match self {
            Work::Idle | Work::Waiting(..) => None,
            Work::Asking(_, sent)
            | Work::Subscribing(_, sent)
            | Work::Confirming(_, _, sent)
            | Work::Undoing(_, sent)
            | Work::Leaving(_, sent)
            | Work::Releasing(sent)
            | Work::Checking(sent) => Some(sent),
        }
    }

    pub fn hash_state(&self, now: i64, requests: u32, hasher: &mut impl Hasher) {
        std::mem::discriminant(self).hash(hasher);
        match self {
            Work::Idle | Work::Releasing(_) | Work::Checking(_) => {}
            Work::Leaving(why, _) => why.hash(hasher),
            Work::Confirming(attempt, token, _) => {
                token.hash(hasher);
                attempt.hash_state(now, hasher);
            }
            Work::Waiting(attempt, until) => {
                until.map(|until| until - now).hash(hasher);
                attempt.hash_state(now, hasher);
            }
            Work::Asking(attempt, _) | Work::Subscribing(attempt, _) | Work::Undoing(attempt, _) => {
                attempt.hash_state(now, hasher);
            }
        }
        if let Some(sent) = self.sent() {
            sent.hash_state(now, requests, hasher);
        }
    }
}

impl Attempt {
    fn hash_state(&self, now: i64, hasher: &mut impl Hasher) {
        let Attempt { deadline, began, refused, unconfirmed } = *self;
        deadline.map(|deadline| deadline.saturating_sub(now)).hash(hasher);
        (began - now).hash(hasher);
        // The backoff is capped, so higher counts are equivalent.
        (refused.min(8), unconfirmed).hash(hasher);
    }
}

impl Sent {
    pub fn hash_state(&self, now: i64, requests: u32, hasher: &mut impl Hasher) {
        let Sent { request, at } = self;
        (requests - request.0, at - now).hash(hasher);
    }
}

impl Watchdog {
    pub fn hash_state(&self, now: i64, requests: u32, hasher: &mut impl Hasher) {
        std::mem::discriminant(self).hash(hasher);
        match self {
            Watchdog::Off | Watchdog::Stale => {}
            Watchdog::Due(at) => (at - now).hash(hasher),
            Watchdog::Running { sent, fired } => {
                (fired - now).hash(hasher);
                sent.hash_state(now, requests, hasher);
            }
        }
    }
}
//@ Asking Acquiring, Confirming AwaitingReplicas, Leaving LeavingQueue, refused spin_count, unconfirmed sync_failures, why reason, Work State, began started_at, fired fired_at, Undoing RollingBack, Sent PendingRequest
