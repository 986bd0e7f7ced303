//! The interpreter's mutable state. Times are microseconds on the client's monotonic clock unless noted.

use std::hash::{Hash, Hasher};
use std::sync::Arc;

use super::program::{Answer, Kept, Program, Spoken};
use crate::history::Refusal;
use crate::locks::LockRequest;
use crate::time::Span;
use crate::wire::{Command, Reply};

/// The state of the foreground operation.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum Work {
    #[default]
    Idle,
    /// An `acquire` command is in flight.
    Acquiring(Attempt, Sent),
    /// The attempt failed, and the driver is choosing the retry jitter.
    Drawing(Attempt, Refusal),
    /// Waiting to retry at the given time.
    Delaying(Attempt, i64),
    /// A `release` command is in flight to clean up after a failed attempt.
    Undoing(Attempt, After, Sent),
    /// A `release` command is in flight.
    Releasing(Acquisition, Sent),
    /// A `check` command is in flight.
    Checking(Sent),
}

/// An attempt to acquire the lock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Attempt {
    pub acquisition: Acquisition,
    /// The latest time at which a retry may start.
    pub deadline: Option<i64>,
    /// When the first command was sent.
    pub began: i64,
    /// The retry delay if this attempt fails.
    pub delay: Span,
}

/// The action to take after rolling back a failed attempt.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum After {
    Retry(Refusal),
    Refuse(Refusal),
}

/// A request in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Sent {
    pub line: u16,
    pub request: LockRequest,
    pub at: i64,
}

/// The client's local record of a lock that it acquired.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Hold {
    pub acquisition: Acquisition,
    pub lost: bool,
    /// Whether the lock was released while a re-arming renewal was in flight, leaving its timer running.
    pub released: bool,
    pub renewal: Renewal,
    /// The number of renewals. Counted only if `max_renewals` is set.
    pub extended: u32,
    /// The reentrancy depth. Always 1 for a non-reentrant lock.
    pub entries: u32,
}

/// The state of a hold's renewal timer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Renewal {
    /// Disabled or stopped.
    Off,
    /// Scheduled for the given time.
    Due(i64),
    /// A `renew` command is in flight. `ignored` is set once a line has had the outcome `ignore`.
    Running { sent: Sent, fired: i64, ignored: bool },
}

/// The data of one acquisition. Its sequence number determines the owner token.
#[derive(Clone, Debug)]
pub(super) struct Acquisition {
    pub number: u32,
    /// The value of `{until_ms}` in wall-clock milliseconds, or 0 if the definition never reads the clock.
    pub until: i64,
    kept: Kept,
    /// Cached commands, so that retries need not render them again.
    commands: Arc<[Option<Arc<Command>>]>,
}

impl Acquisition {
    pub fn new(number: u32, program: &Program) -> Acquisition {
        Acquisition { number, until: 0, kept: None, commands: program.commands(number) }
    }

    pub fn kept(&self) -> Option<&[Reply]> {
        self.kept.as_deref().map(Vec::as_slice)
    }

    pub fn spoken(&self, now: i64) -> Spoken<'_> {
        Spoken { number: self.number, kept: self.kept(), now, until: self.until }
    }

    pub fn keep(&mut self, index: u8, reply: Reply) {
        let kept = Arc::make_mut(self.kept.get_or_insert_default());
        let index = usize::from(index);
        if kept.len() <= index {
            kept.resize(index + 1, Reply::Nil);
        }
        kept[index] = reply;
    }

    /// Saves the reply if the line assigns it to a variable.
    pub fn keep_answer(&mut self, index: Option<u8>, answer: Answer) {
        if let (Some(index), Answer::Reply(reply)) = (index, answer) {
            self.keep(index, reply.clone());
        }
    }

    pub fn command(&self, line: u16, program: &Program, wall: i64) -> Arc<Command> {
        let line = usize::from(line);
        match &self.commands[line] {
            Some(command) => command.clone(),
            None => Arc::new(program.command(line, self.spoken(wall), &program.token(self.number).into())),
        }
    }
}

impl PartialEq for Acquisition {
    fn eq(&self, other: &Acquisition) -> bool {
        self.number == other.number && self.until == other.until && self.kept == other.kept
    }
}

impl Eq for Acquisition {}

impl Hash for Acquisition {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        let Acquisition {
            commands: _, // Derived from `number`.
            number,
            until,
            kept,
        } = self;
        // The expiry is hashed as an absolute time, because the server stores it as one.
        (number, until).hash(hasher);
        kept.hash(hasher);
    }
}

impl Work {
    pub fn is_idle(&self) -> bool {
        matches!(self, Work::Idle)
    }

    /// Returns the in-flight request, if any.
    pub fn sent(&self) -> Option<&Sent> {
        match self {
            Work::Idle | Work::Drawing(..) | Work::Delaying(..) => None,
            Work::Acquiring(_, sent) | Work::Undoing(_, _, sent) | Work::Releasing(_, sent) | Work::Checking(sent) => {
                Some(sent)
            }
        }
    }

    pub fn hash_state(&self, now: i64, requests: u32, hasher: &mut impl Hasher) {
        std::mem::discriminant(self).hash(hasher);
        match self {
            Work::Idle => {}
            Work::Acquiring(attempt, sent) => {
                attempt.hash_state(now, hasher);
                (attempt.began - now).hash(hasher);
                sent.hash_state(now, requests, hasher);
            }
            Work::Drawing(attempt, why) => {
                attempt.hash_state(now, hasher);
                why.hash(hasher);
            }
            Work::Delaying(attempt, at) => {
                attempt.hash_state(now, hasher);
                (at - now).hash(hasher);
            }
            Work::Undoing(attempt, after, sent) => {
                attempt.hash_state(now, hasher);
                after.hash(hasher);
                sent.hash_state(now, requests, hasher);
            }
            Work::Releasing(acquisition, sent) => {
                acquisition.hash(hasher);
                sent.hash_state(now, requests, hasher);
            }
            Work::Checking(sent) => sent.hash_state(now, requests, hasher),
        }
    }
}

impl Attempt {
    fn hash_state(&self, now: i64, hasher: &mut impl Hasher) {
        let Attempt {
            began: _, // Only matters in the `Acquiring` state, which hashes it.
            acquisition,
            deadline,
            delay,
        } = self;
        acquisition.hash(hasher);
        deadline.map(|deadline| deadline.saturating_sub(now)).hash(hasher);
        delay.hash(hasher);
    }
}

impl Sent {
    fn hash_state(&self, now: i64, requests: u32, hasher: &mut impl Hasher) {
        let Sent { line, request, at } = self;
        line.hash(hasher);
        (requests - request.0).hash(hasher);
        (at - now).hash(hasher);
    }
}

impl Hold {
    pub fn hash_state(&self, now: i64, requests: u32, hasher: &mut impl Hasher) {
        let Hold { acquisition, lost, released, renewal, extended, entries } = self;
        acquisition.hash(hasher);
        (lost, released, extended, entries).hash(hasher);
        std::mem::discriminant(renewal).hash(hasher);
        match renewal {
            Renewal::Off => {}
            Renewal::Due(at) => (at - now).hash(hasher),
            Renewal::Running { sent, fired, ignored } => {
                sent.hash_state(now, requests, hasher);
                (fired - now).hash(hasher);
                ignored.hash(hasher);
            }
        }
    }
}

impl Renewal {
    /// Returns the in-flight request, if any.
    pub fn sent(&self) -> Option<&Sent> {
        match self {
            Renewal::Off | Renewal::Due(_) => None,
            Renewal::Running { sent, .. } => Some(sent),
        }
    }
}
//@ After AfterRollback, extended renewal_count, entries depth, kept variables, spoken bindings, keep save_reply, keep_answer save_response, until expires_at, why reason, Work State, answer response, began started_at, fired fired_at, Drawing ChoosingJitter, Delaying BackingOff, Undoing RollingBack, Sent PendingRequest
