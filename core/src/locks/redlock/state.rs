//! The mutable state of a Redlock client. Times are microseconds on the client's monotonic clock unless noted.

use std::hash::{Hash, Hasher};
use std::sync::Arc;

use super::round::QuorumRound;
use crate::history::LockFailure;
use crate::locks::dsl::interpreter::program::Variables;
use crate::time::Span;
use crate::wire::NodeId;

/// The state of the foreground operation.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum State {
    #[default]
    Idle,
    /// The driver is choosing the node to contact first.
    ChoosingFirstNode(Attempt),
    Acquiring(Attempt, QuorumRound),
    /// Releasing the keys of a failed attempt.
    RollingBack(Attempt, LockFailure, QuorumRound),
    /// The attempt failed, and the driver is choosing the retry jitter.
    ChoosingJitter(Attempt, LockFailure),
    /// Waiting to retry at the given time.
    BackingOff(Attempt, i64),
    /// Releasing the keys of all attempts after the last one failed (`rollback = after-last-attempt`).
    Aborting(LockFailure, QuorumRound),
    /// A release is waiting for the renewal in flight (`renew_before`).
    AwaitingRenewal,
    /// Releasing the lock, after the given number of retries.
    Releasing(u8, QuorumRound),
    /// Waiting to start this retry of a release at the given time (`on_release_failure = retry`).
    RetryingRelease(u8, Lease, i64),
    Checking(QuorumRound),
}

/// The values that determine the commands of one acquisition.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Lease {
    /// The sequence number, which determines the owner token.
    pub number: u32,
    pub ttl: Span,
    /// The caller's wait limit, if a lock definition uses it.
    pub wait: Option<Span>,
    /// Another thread's owner token, which replaces this acquisition's.
    pub shared_token: Option<Arc<str>>,
    /// The value of `{until_ms}`, or 0 unless a lock definition reads the clock.
    pub until_ms: i64,
    /// The replies that a lock definition saved on each node.
    pub variables: Vec<(NodeId, Variables)>,
}

impl Lease {
    pub fn new(number: u32, ttl: Span) -> Lease {
        Lease { number, ttl, wait: None, shared_token: None, until_ms: 0, variables: Vec::new() }
    }
}

/// An attempt to acquire the lock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Attempt {
    /// The acquisition's sequence number, which determines its owner token.
    pub number: u32,
    pub ttl: Span,
    /// The caller's wait limit, if a lock definition uses it.
    pub wait: Option<Span>,
    /// The latest time at which a retry may start.
    pub deadline: Option<i64>,
    /// What is left for retry delays, in place of a deadline (`wait_includes = retry-delays`).
    pub delay_budget: Option<Span>,
    /// The start of the validity period, on the configured clock. Cleared between attempts, unless
    /// `validity_start = first-attempt`.
    pub started_at: Option<i64>,
    /// The retry delay if this attempt fails.
    pub delay: Span,
}

/// The client's local record of a lock that it acquired.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Hold {
    pub lease: Lease,
    /// Whether a renewal has reported the lock as lost.
    pub lost: bool,
    /// When to report the lock as lost, if the renewal policy tracks expiry.
    pub expires_at: Option<i64>,
    pub renewal: Renewal,
}

/// The state of a hold's renewal timer.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(clippy::large_enum_variant, reason = "a box would add an allocation to each copy of a search state")]
pub(super) enum Renewal {
    /// Disabled or stopped.
    Off,
    /// Scheduled for the given time.
    Due(i64),
    /// A renewal round is in progress.
    Running(RenewalStart, QuorumRound),
}

/// The start time of a renewal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct RenewalStart {
    /// On the monotonic clock.
    pub fired_at: i64,
    /// On the clock that measures validity.
    pub started_at: i64,
}

impl State {
    pub fn is_idle(&self) -> bool {
        matches!(self, State::Idle)
    }

    pub fn round(&self) -> Option<&QuorumRound> {
        match self {
            State::Acquiring(_, round)
            | State::RollingBack(_, _, round)
            | State::Aborting(_, round)
            | State::Releasing(_, round)
            | State::Checking(round) => Some(round),
            State::Idle
            | State::AwaitingRenewal
            | State::ChoosingFirstNode(_)
            | State::ChoosingJitter(..)
            | State::BackingOff(..)
            | State::RetryingRelease(..) => None,
        }
    }

    pub fn round_mut(&mut self) -> Option<&mut QuorumRound> {
        match self {
            State::Acquiring(_, round)
            | State::RollingBack(_, _, round)
            | State::Aborting(_, round)
            | State::Releasing(_, round)
            | State::Checking(round) => Some(round),
            State::Idle
            | State::AwaitingRenewal
            | State::ChoosingFirstNode(_)
            | State::ChoosingJitter(..)
            | State::BackingOff(..)
            | State::RetryingRelease(..) => None,
        }
    }

    /// `clock` is the current time on the clock that measures validity.
    pub fn hash_state(&self, now: i64, clock: i64, requests: u32, hasher: &mut impl Hasher) {
        std::mem::discriminant(self).hash(hasher);
        if let Some(round) = self.round() {
            round.hash_state(now, requests, hasher);
        }
        match self {
            State::Idle | State::AwaitingRenewal | State::Checking(_) => {}
            State::Releasing(retries, _) => retries.hash(hasher),
            State::RetryingRelease(retries, lease, at) => (retries, lease, at - now).hash(hasher),
            State::ChoosingFirstNode(attempt) | State::Acquiring(attempt, _) => attempt.hash_state(now, clock, hasher),
            State::RollingBack(attempt, reason, _) | State::ChoosingJitter(attempt, reason) => {
                attempt.hash_state(now, clock, hasher);
                reason.hash(hasher);
            }
            State::BackingOff(attempt, at) => {
                attempt.hash_state(now, clock, hasher);
                (at - now).hash(hasher);
            }
            State::Aborting(reason, _) => reason.hash(hasher),
        }
    }
}

impl Attempt {
    pub fn lease(&self) -> Lease {
        Lease { wait: self.wait, ..Lease::new(self.number, self.ttl) }
    }

    fn hash_state(&self, now: i64, clock: i64, hasher: &mut impl Hasher) {
        let Attempt { number, ttl, wait, deadline, delay_budget, started_at, delay } = self;
        (number, ttl, wait, delay_budget).hash(hasher);
        deadline.map(|deadline| deadline.saturating_sub(now)).hash(hasher);
        delay.hash(hasher);
        started_at.map(|started_at| started_at - clock).hash(hasher);
    }
}

impl Hold {
    pub fn hash_state(&self, now: i64, clock: i64, requests: u32, hasher: &mut impl Hasher) {
        let Hold { lease, lost, expires_at, renewal } = self;
        (lease, lost).hash(hasher);
        expires_at.map(|expires_at| expires_at.saturating_sub(now)).hash(hasher);
        std::mem::discriminant(renewal).hash(hasher);
        match renewal {
            Renewal::Off => {}
            Renewal::Due(at) => (at - now).hash(hasher),
            Renewal::Running(RenewalStart { fired_at, started_at }, round) => {
                (fired_at - now, started_at - clock).hash(hasher);
                round.hash_state(now, requests, hasher);
            }
        }
    }
}

impl Renewal {
    pub fn round(&self) -> Option<&QuorumRound> {
        match self {
            Renewal::Off | Renewal::Due(_) => None,
            Renewal::Running(_, round) => Some(round),
        }
    }

    pub fn round_mut(&mut self) -> Option<&mut QuorumRound> {
        match self {
            Renewal::Off | Renewal::Due(_) => None,
            Renewal::Running(_, round) => Some(round),
        }
    }
}
