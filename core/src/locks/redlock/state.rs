//! The mutable state of a Redlock client. Times are microseconds on the client's monotonic clock unless noted.

use std::hash::{Hash, Hasher};

use super::round::Ballot;
use crate::history::Refusal;
use crate::time::Span;

/// The state of the foreground operation.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum Work {
    #[default]
    Idle,
    /// The driver is choosing the node to contact first.
    Ordering(Attempt),
    Asking(Attempt, Ballot),
    /// Releasing the keys of a failed attempt.
    Undoing(Attempt, Refusal, Ballot),
    /// The attempt failed, and the driver is choosing the retry jitter.
    Drawing(Attempt, Refusal),
    /// Waiting to retry at the given time.
    Delaying(Attempt, i64),
    /// Releasing the keys of all attempts after the last one failed (`clean_up = at-the-end`).
    GivingUp(Refusal, Ballot),
    Releasing(Ballot),
    Looking(Ballot),
}

/// An attempt to acquire the lock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Attempt {
    /// The acquisition's sequence number, which determines its owner token.
    pub number: u32,
    /// The latest time at which a retry may start.
    pub deadline: Option<i64>,
    /// The start of the validity period, on the configured clock. Cleared between attempts, unless `counted_from =
    /// first-try`.
    pub began: Option<i64>,
    /// The retry delay if this attempt fails.
    pub delay: Span,
}

/// The client's local record of a lock that it acquired.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Hold {
    /// The acquisition's sequence number.
    pub number: u32,
    /// When to report the lock as lost, if the renewal policy tracks expiry.
    pub ends: Option<i64>,
    pub renewal: Renewal,
}

/// The state of a hold's renewal timer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Renewal {
    /// Disabled or stopped.
    Off,
    /// Scheduled for the given time.
    Due(i64),
    /// A renewal round is in progress.
    Running(Round, Ballot),
}

/// The start time of a renewal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Round {
    /// On the monotonic clock.
    pub fired: i64,
    /// On the clock that measures validity.
    pub began: i64,
}

impl Work {
    pub fn is_idle(&self) -> bool {
        matches!(self, Work::Idle)
    }

    pub fn ballot(&self) -> Option<&Ballot> {
        match self {
            Work::Asking(_, ballot)
            | Work::Undoing(_, _, ballot)
            | Work::GivingUp(_, ballot)
            | Work::Releasing(ballot)
            | Work::Looking(ballot) => Some(ballot),
            Work::Idle | Work::Ordering(_) | Work::Drawing(..) | Work::Delaying(..) => None,
        }
    }

    pub fn ballot_mut(&mut self) -> Option<&mut Ballot> {
        match self {
            Work::Asking(_, ballot)
            | Work::Undoing(_, _, ballot)
            | Work::GivingUp(_, ballot)
            | Work::Releasing(ballot)
            | Work::Looking(ballot) => Some(ballot),
            Work::Idle | Work::Ordering(_) | Work::Drawing(..) | Work::Delaying(..) => None,
        }
    }

    /// `clock` is the current time on the clock that measures validity.
    pub fn hash_state(&self, now: i64, clock: i64, requests: u32, hasher: &mut impl Hasher) {
        std::mem::discriminant(self).hash(hasher);
        if let Some(ballot) = self.ballot() {
            ballot.hash_state(now, requests, hasher);
        }
        match self {
            Work::Idle | Work::Releasing(_) | Work::Looking(_) => {}
            Work::Ordering(attempt) | Work::Asking(attempt, _) => attempt.hash_state(now, clock, hasher),
            Work::Undoing(attempt, why, _) | Work::Drawing(attempt, why) => {
                attempt.hash_state(now, clock, hasher);
                why.hash(hasher);
            }
            Work::Delaying(attempt, at) => {
                attempt.hash_state(now, clock, hasher);
                (at - now).hash(hasher);
            }
            Work::GivingUp(why, _) => why.hash(hasher),
        }
    }
}

impl Attempt {
    fn hash_state(&self, now: i64, clock: i64, hasher: &mut impl Hasher) {
        let Attempt { number, deadline, began, delay } = self;
        number.hash(hasher);
        deadline.map(|deadline| deadline.saturating_sub(now)).hash(hasher);
        delay.hash(hasher);
        began.map(|began| began - clock).hash(hasher);
    }
}

impl Hold {
    pub fn hash_state(&self, now: i64, clock: i64, requests: u32, hasher: &mut impl Hasher) {
        let Hold { number, ends, renewal } = self;
        number.hash(hasher);
        ends.map(|ends| ends.saturating_sub(now)).hash(hasher);
        std::mem::discriminant(renewal).hash(hasher);
        match renewal {
            Renewal::Off => {}
            Renewal::Due(at) => (at - now).hash(hasher),
            Renewal::Running(Round { fired, began }, ballot) => {
                (fired - now, began - clock).hash(hasher);
                ballot.hash_state(now, requests, hasher);
            }
        }
    }
}

impl Renewal {
    pub fn ballot(&self) -> Option<&Ballot> {
        match self {
            Renewal::Off | Renewal::Due(_) => None,
            Renewal::Running(_, ballot) => Some(ballot),
        }
    }

    pub fn ballot_mut(&mut self) -> Option<&mut Ballot> {
        match self {
            Renewal::Off | Renewal::Due(_) => None,
            Renewal::Running(_, ballot) => Some(ballot),
        }
    }
}
//@ Ordering ChoosingFirstNode, Asking Acquiring, GivingUp Aborting, Round RenewalStart, ballot_mut round_mut, why reason, Work State, began started_at, fired fired_at, Drawing ChoosingJitter, Delaying BackingOff, Undoing RollingBack, Looking Checking, ballot round, ends expires_at
