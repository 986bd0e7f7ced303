//! The interpreter's mutable state.

use std::sync::Arc;

use locklab_history::time::Span;
use locklab_history::wire::{Command, Reply};
use locklab_history::{LockFailure, Phase, Section};

use super::program::{Bindings, Program, Step, Variables, save_reply};
use crate::machine::{Backoff, Context, Deadline, Instant, Renewal, Request, Response, Unhashed};

/// The state of the foreground operation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) enum State {
    #[default]
    Idle,
    /// A command is in flight.
    Running(Operation, SentLine),
    /// The attempt failed, and the driver is choosing the retry jitter.
    ChoosingJitter(Attempt, LockFailure),
    /// Waiting to retry at the given time.
    BackingOff(Attempt, Instant),
}

/// The reason why a section is running in the foreground.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Operation {
    /// An attempt whose lease started no earlier than the given time.
    Acquire(Attempt, Instant),
    /// Running `release` to clean up after a failed attempt.
    Rollback(Attempt, AfterRollback),
    Release(Acquisition),
    Check,
}

/// An attempt to acquire the lock.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Attempt {
    pub acquisition: Acquisition,
    pub deadline: Deadline,
    pub backoff: Backoff,
}

/// The action to take after rolling back a failed attempt.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum AfterRollback {
    Retry(LockFailure),
    Fail(LockFailure),
}

/// A line whose command is in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct SentLine {
    /// An index into the definition's lines.
    pub line: u16,
    pub request: Request,
}

/// The client's local record of a lock that it acquired.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Hold {
    pub acquisition: Acquisition,
    pub lost: bool,
    /// Whether the lock was released while an unconditional renewal was in flight, leaving its timer running.
    pub released: bool,
    pub renewal: Renewal<RunningRenewal>,
    /// The requested TTL, while the running renewal is an `extend` step.
    pub extension: Option<Span>,
    /// The number of renewals. Counted only if `max_renewals` is set.
    pub renewal_count: u32,
    /// The reentrancy depth. Always 1 for a non-reentrant lock.
    pub depth: u32,
}

/// A renewal in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct RunningRenewal {
    pub sent: SentLine,
    pub fired_at: Instant,
    /// Whether a line has had the outcome `ignore`.
    pub ignored: bool,
}

/// The data of one acquisition. Its sequence number determines the owner token.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Acquisition {
    pub number: u32,
    pub ttl: Span,
    /// Another thread's owner token, which replaces this acquisition's.
    shared_token: Option<Arc<str>>,
    /// The value of `{until_ms}` in wall-clock milliseconds, or 0 if the definition never reads the clock. It is
    /// hashed as an absolute time, because the server stores it as one.
    pub expires_at: i64,
    /// The origin of `{elapsed_ms}`. `None` if the definition does not use it, so that it distinguishes no states.
    pub lease_start: Option<Instant>,
    /// See [`Program::bound_wait`].
    pub wait: Option<Span>,
    pub variables: Variables,
    /// Cached commands, so that retries need not render them again.
    commands: Unhashed<Arc<[Option<Arc<Command>>]>>,
}

impl Acquisition {
    pub fn new(number: u32, ttl: Span, program: &Program) -> Acquisition {
        let commands = Unhashed(program.commands(Bindings { number, ttl, ..Bindings::default() }));
        Acquisition {
            number,
            ttl,
            shared_token: None,
            expires_at: 0,
            lease_start: None,
            wait: None,
            variables: None,
            commands,
        }
    }

    pub fn set_ttl(&mut self, ttl: Span, program: &Program) {
        self.ttl = ttl;
        self.commands = Unhashed(program.commands(self.fixed_bindings()));
    }

    pub fn set_shared_token(&mut self, token: Option<Arc<str>>, program: &Program) {
        self.shared_token = token;
        self.commands = Unhashed(program.commands(self.fixed_bindings()));
    }

    pub fn variables(&self) -> Option<&[Reply]> {
        self.variables.as_deref().map(Vec::as_slice)
    }

    pub fn start_lease(&mut self, at: Instant, program: &Program) {
        self.lease_start = program.reads_elapsed.then_some(at);
    }

    fn fixed_bindings(&self) -> Bindings<'_> {
        Bindings {
            number: self.number,
            shared_token: self.shared_token.as_deref(),
            ttl: self.ttl,
            ..Bindings::default()
        }
    }

    fn bindings(&self, cx: &Context) -> Bindings<'_> {
        Bindings {
            wait: self.wait,
            variables: self.variables(),
            now_ms: cx.wall.millis(),
            expires_at: self.expires_at,
            elapsed: cx.now.since(self.lease_start.unwrap_or(cx.now)),
            ..self.fixed_bindings()
        }
    }

    /// Runs a section up to its first command.
    pub fn start(&self, cx: &Context, program: &Program, section: Section) -> Step {
        program.start(section, self.bindings(cx))
    }

    /// Handles the response to a line, and runs its section up to the next command.
    pub fn resume(&mut self, cx: &Context, program: &Program, line: u16, response: &Response) -> Step {
        let (outcome, reason) = program.outcome(program.line(line), response, self.bindings(cx));
        save_reply(program.line(line), outcome, response, &mut self.variables);
        program.resume(line, outcome, reason, self.bindings(cx))
    }

    /// Sends the command of a line.
    pub fn send(&self, cx: &mut Context, program: &Program, line: u16, phase: Phase) -> SentLine {
        let command = self.commands[usize::from(line)].clone().unwrap_or_else(|| {
            let bindings = self.bindings(cx);
            Arc::new(program.command(line.into(), bindings, &program.bound_token(bindings).into()))
        });
        SentLine { line, request: cx.send(program.params.node(), phase, program.line(line).location(), command) }
    }
}
