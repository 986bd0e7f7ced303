//! The interpreter's mutable state. Times are microseconds on the client's monotonic clock unless noted.

use std::hash::{Hash, Hasher};
use std::sync::Arc;

use super::program::{Bindings, Program, Response, Variables};
use crate::history::LockFailure;
use crate::locks::LockRequestId;
use crate::time::Span;
use crate::wire::{Command, Reply};

/// The state of the foreground operation.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum State {
    #[default]
    Idle,
    /// An `acquire` command is in flight.
    Acquiring(Attempt, PendingRequest),
    /// The attempt failed, and the driver is choosing the retry jitter.
    ChoosingJitter(Attempt, LockFailure),
    /// Waiting to retry at the given time.
    BackingOff(Attempt, i64),
    /// A `release` command is in flight to clean up after a failed attempt.
    RollingBack(Attempt, AfterRollback, PendingRequest),
    /// A `release` command is in flight.
    Releasing(Acquisition, PendingRequest),
    /// A `check` command is in flight.
    Checking(PendingRequest),
}

/// An attempt to acquire the lock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Attempt {
    pub acquisition: Acquisition,
    /// The latest time at which a retry may start.
    pub deadline: Option<i64>,
    /// When the first command was sent.
    pub started_at: i64,
    /// The retry delay if this attempt fails.
    pub delay: Span,
}

/// The action to take after rolling back a failed attempt.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum AfterRollback {
    Retry(LockFailure),
    Fail(LockFailure),
}

/// A request in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct PendingRequest {
    /// An index into the definition's lines.
    pub line: u16,
    pub request: LockRequestId,
    pub sent_at: i64,
}

/// The client's local record of a lock that it acquired.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Hold {
    pub acquisition: Acquisition,
    pub lost: bool,
    /// Whether the lock was released while an unconditional renewal was in flight, leaving its timer running.
    pub released: bool,
    pub renewal: Renewal,
    /// The requested TTL, while the running renewal is an `extend` step.
    pub extension: Option<Span>,
    /// The number of renewals. Counted only if `max_renewals` is set.
    pub renewal_count: u32,
    /// The reentrancy depth. Always 1 for a non-reentrant lock.
    pub depth: u32,
}

/// The state of a hold's renewal timer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Renewal {
    /// Disabled or stopped.
    Off,
    /// Scheduled for the given time.
    Due(i64),
    /// A `renew` command is in flight. `ignored` is set once a line has had the outcome `ignore`.
    Running { pending_request: PendingRequest, fired_at: i64, ignored: bool },
}

/// The data of one acquisition. Its sequence number determines the owner token.
#[derive(Clone, Debug)]
pub(super) struct Acquisition {
    pub number: u32,
    pub ttl: Span,
    /// Another thread's owner token, which replaces this acquisition's.
    shared_token: Option<Arc<str>>,
    /// The value of `{until_ms}` in wall-clock milliseconds, or 0 if the definition never reads the clock.
    pub expires_at: i64,
    /// See [`Program::bound_wait`].
    pub wait: Option<Span>,
    variables: Variables,
    /// Cached commands, so that retries need not render them again.
    commands: Arc<[Option<Arc<Command>>]>,
}

impl Acquisition {
    pub fn new(number: u32, ttl: Span, program: &Program) -> Acquisition {
        let commands = program.commands(Bindings { number, ttl, ..Bindings::default() });
        Acquisition { number, ttl, shared_token: None, expires_at: 0, wait: None, variables: None, commands }
    }

    pub fn set_ttl(&mut self, ttl: Span, program: &Program) {
        self.ttl = ttl;
        self.commands = program.commands(self.bindings(0));
    }

    pub fn set_shared_token(&mut self, token: Option<Arc<str>>, program: &Program) {
        self.shared_token = token;
        self.commands = program.commands(self.bindings(0));
    }

    pub fn variables(&self) -> Option<&[Reply]> {
        self.variables.as_deref().map(Vec::as_slice)
    }

    pub fn bindings(&self, now_ms: i64) -> Bindings<'_> {
        Bindings {
            number: self.number,
            shared_token: self.shared_token.as_deref(),
            ttl: self.ttl,
            wait: self.wait,
            variables: self.variables(),
            now_ms,
            expires_at: self.expires_at,
        }
    }

    /// Saves the reply if the line assigns it to a variable.
    pub fn save_response(&mut self, index: Option<u8>, response: Response) {
        response.save(index, &mut self.variables);
    }

    pub fn command(&self, line: u16, program: &Program, now_ms: i64) -> Arc<Command> {
        let line = usize::from(line);
        match &self.commands[line] {
            Some(command) => command.clone(),
            None => {
                let bindings = self.bindings(now_ms);
                Arc::new(program.command(line, bindings, &program.bound_token(bindings).into()))
            }
        }
    }
}

impl PartialEq for Acquisition {
    fn eq(&self, other: &Acquisition) -> bool {
        self.number == other.number
            && self.ttl == other.ttl
            && self.wait == other.wait
            && self.shared_token == other.shared_token
            && self.expires_at == other.expires_at
            && self.variables == other.variables
    }
}

impl Eq for Acquisition {}

impl Hash for Acquisition {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        let Acquisition {
            commands: _, // Derived from the other fields.
            number,
            ttl,
            wait,
            shared_token,
            expires_at,
            variables,
        } = self;
        // The expiry is hashed as an absolute time, because the server stores it as one.
        (number, ttl, wait, shared_token, expires_at).hash(hasher);
        variables.hash(hasher);
    }
}

impl State {
    pub fn is_idle(&self) -> bool {
        matches!(self, State::Idle)
    }

    /// Returns the in-flight request, if any.
    pub fn pending_request(&self) -> Option<&PendingRequest> {
        match self {
            State::Idle | State::ChoosingJitter(..) | State::BackingOff(..) => None,
            State::Acquiring(_, sent)
            | State::RollingBack(_, _, sent)
            | State::Releasing(_, sent)
            | State::Checking(sent) => Some(sent),
        }
    }

    pub fn hash_state(&self, now: i64, requests: u32, hasher: &mut impl Hasher) {
        std::mem::discriminant(self).hash(hasher);
        match self {
            State::Idle => {}
            State::Acquiring(attempt, sent) => {
                attempt.hash_state(now, hasher);
                (attempt.started_at - now).hash(hasher);
                sent.hash_state(now, requests, hasher);
            }
            State::ChoosingJitter(attempt, reason) => {
                attempt.hash_state(now, hasher);
                reason.hash(hasher);
            }
            State::BackingOff(attempt, at) => {
                attempt.hash_state(now, hasher);
                (at - now).hash(hasher);
            }
            State::RollingBack(attempt, after, sent) => {
                attempt.hash_state(now, hasher);
                after.hash(hasher);
                sent.hash_state(now, requests, hasher);
            }
            State::Releasing(acquisition, sent) => {
                acquisition.hash(hasher);
                sent.hash_state(now, requests, hasher);
            }
            State::Checking(sent) => sent.hash_state(now, requests, hasher),
        }
    }
}

impl Attempt {
    fn hash_state(&self, now: i64, hasher: &mut impl Hasher) {
        let Attempt {
            started_at: _, // Only matters in the `Acquiring` state, which hashes it.
            acquisition,
            deadline,
            delay,
        } = self;
        acquisition.hash(hasher);
        deadline.map(|deadline| deadline.saturating_sub(now)).hash(hasher);
        delay.hash(hasher);
    }
}

impl PendingRequest {
    fn hash_state(&self, now: i64, requests: u32, hasher: &mut impl Hasher) {
        let PendingRequest { line, request, sent_at } = self;
        line.hash(hasher);
        (requests - request.0).hash(hasher);
        (sent_at - now).hash(hasher);
    }
}

impl Hold {
    pub fn hash_state(&self, now: i64, requests: u32, hasher: &mut impl Hasher) {
        let Hold { acquisition, lost, released, renewal, extension, renewal_count, depth } = self;
        acquisition.hash(hasher);
        (lost, released, extension, renewal_count, depth).hash(hasher);
        std::mem::discriminant(renewal).hash(hasher);
        match renewal {
            Renewal::Off => {}
            Renewal::Due(at) => (at - now).hash(hasher),
            Renewal::Running { pending_request, fired_at, ignored } => {
                pending_request.hash_state(now, requests, hasher);
                (fired_at - now).hash(hasher);
                ignored.hash(hasher);
            }
        }
    }
}

impl Renewal {
    /// Returns the in-flight request, if any.
    pub fn pending_request(&self) -> Option<&PendingRequest> {
        match self {
            Renewal::Off | Renewal::Due(_) => None,
            Renewal::Running { pending_request, .. } => Some(pending_request),
        }
    }
}
