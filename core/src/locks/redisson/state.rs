//! The mutable state of a Redisson client. Times are microseconds on the client's monotonic clock.

use std::hash::{Hash, Hasher};

use crate::history::LockFailure;
use crate::locks::LockRequestId;

/// The state of the foreground operation.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum State {
    #[default]
    Idle,
    /// The acquire script is in flight.
    Acquiring(Attempt, PendingRequest),
    /// Subscribing to release notifications.
    Subscribing(Attempt, PendingRequest),
    /// Waiting for a notification or, if one is given, for the retry time.
    Waiting(Attempt, Option<i64>),
    /// The master granted the lock, with an optional fencing token, and `WAIT` is in flight.
    AwaitingReplicas(Attempt, Option<u64>, PendingRequest),
    /// Releasing a lock that no replica acknowledged.
    RollingBack(Attempt, PendingRequest),
    /// Leaving a fair lock's queue after a failed acquire.
    LeavingQueue(LockFailure, PendingRequest),
    Releasing(PendingRequest),
    Checking(PendingRequest),
}

/// An attempt to acquire the lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Attempt {
    /// When to stop waiting for the lock.
    pub deadline: Option<i64>,
    /// When the acquire script was last sent.
    pub started_at: i64,
    /// The number of times a spin lock was found held, which determines its backoff.
    pub spin_count: u32,
    /// The number of attempts that no replica acknowledged.
    pub sync_failures: u32,
}

/// A request in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct PendingRequest {
    pub request: LockRequestId,
    pub sent_at: i64,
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
    Running { sent: PendingRequest, fired_at: i64 },
    /// Stopped after a failure but still registered, so it never restarts (`stale_registration`).
    Stale,
}

impl State {
    pub fn is_idle(&self) -> bool {
        matches!(self, State::Idle)
    }

    /// Returns the in-flight request, if any.
    pub fn pending_request(&self) -> Option<&PendingRequest> {
        match self {
            State::Idle | State::Waiting(..) => None,
            State::Acquiring(_, sent)
            | State::Subscribing(_, sent)
            | State::AwaitingReplicas(_, _, sent)
            | State::RollingBack(_, sent)
            | State::LeavingQueue(_, sent)
            | State::Releasing(sent)
            | State::Checking(sent) => Some(sent),
        }
    }

    pub fn hash_state(&self, now: i64, requests: u32, hasher: &mut impl Hasher) {
        std::mem::discriminant(self).hash(hasher);
        match self {
            State::Idle | State::Releasing(_) | State::Checking(_) => {}
            State::LeavingQueue(reason, _) => reason.hash(hasher),
            State::AwaitingReplicas(attempt, token, _) => {
                token.hash(hasher);
                attempt.hash_state(now, hasher);
            }
            State::Waiting(attempt, until) => {
                until.map(|until| until - now).hash(hasher);
                attempt.hash_state(now, hasher);
            }
            State::Acquiring(attempt, _) | State::Subscribing(attempt, _) | State::RollingBack(attempt, _) => {
                attempt.hash_state(now, hasher);
            }
        }
        if let Some(sent) = self.pending_request() {
            sent.hash_state(now, requests, hasher);
        }
    }
}

impl Attempt {
    fn hash_state(&self, now: i64, hasher: &mut impl Hasher) {
        let Attempt { deadline, started_at, spin_count, sync_failures } = *self;
        deadline.map(|deadline| deadline.saturating_sub(now)).hash(hasher);
        (started_at - now).hash(hasher);
        // The backoff is capped, so higher counts are equivalent.
        (spin_count.min(8), sync_failures).hash(hasher);
    }
}

impl PendingRequest {
    pub fn hash_state(&self, now: i64, requests: u32, hasher: &mut impl Hasher) {
        let PendingRequest { request, sent_at } = self;
        (requests - request.0, sent_at - now).hash(hasher);
    }
}

impl Watchdog {
    pub fn hash_state(&self, now: i64, requests: u32, hasher: &mut impl Hasher) {
        std::mem::discriminant(self).hash(hasher);
        match self {
            Watchdog::Off | Watchdog::Stale => {}
            Watchdog::Due(at) => (at - now).hash(hasher),
            Watchdog::Running { sent, fired_at } => {
                (fired_at - now).hash(hasher);
                sent.hash_state(now, requests, hasher);
            }
        }
    }
}
