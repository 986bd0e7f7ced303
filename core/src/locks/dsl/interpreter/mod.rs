//! Runs a lock definition as a [`LockClient`].
//!
//! One foreground operation (acquire, release or check) runs at a time, and each hold is renewed concurrently in the
//! background. A release does not wait for an in-flight renewal. That renewal's reply is ignored, unless the
//! definition renews `unconditionally`.

pub(in crate::locks) mod program;
mod renewal;
mod state;

use std::hash::{Hash, Hasher};
use std::sync::Arc;

use program::{Program, Response};
use state::{Acquisition, AfterRollback, Attempt, Hold, PendingRequest, Renewal, State};

use super::{Definition, Line, Outcome, RenewalMode};
use crate::choices::ChoiceKind;
use crate::history::{CodeLocation, LockEvent, LockFailure, Phase, Section, Token};
use crate::locks::outbox::Outbox;
use crate::locks::{Capability, Identity, Input, LockClient, LockRequestId, Output, Params};
use crate::time::{LocalTime, Span, add_span, span_between};

/// The name of the parameter that overrides the renewal interval.
pub const RENEW_EVERY: &str = "renew_every";

/// The name of the parameter that limits the number of renewals per acquisition.
pub const MAX_RENEWALS: &str = "max_renewals";

/// A lock client that executes a lock definition line by line.
///
/// Cloning is cheap, because clones share the definition and its rendered commands.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Interpreter {
    program: Arc<Program>,
    acquisitions: u32,
    /// The wall-clock time in milliseconds, or 0 if the definition never reads the clock.
    wall_ms: i64,
    state: State,
    /// A stack with the innermost hold last. Unless the definition is reentrant, a nested acquire competes with the
    /// outer hold. Released holds whose timers are still running stay at the bottom.
    holds: Vec<Hold>,
    /// The owner token that another thread stored since this client last acquired the lock.
    shared_token: Option<Arc<str>>,
    renewal_starved: bool,
    outbox: Outbox,
}

impl Interpreter {
    /// Creates an idle client.
    pub fn new(definition: Arc<Definition>, params: Params, identity: Identity) -> Interpreter {
        let acquisitions = identity.acquisitions;
        let program = Arc::new(Program::new(definition, params, identity));
        Interpreter::idle(program, acquisitions)
    }

    /// Returns whether the definition may depend on a client's or a server's wall-clock time.
    pub fn depends_on_wall_clock(&self) -> bool {
        self.program.depends_on_wall_clock()
    }

    /// Returns the state after a crash and restart. Only the acquisition counter survives, to keep tokens unique.
    pub fn restarted(&self) -> Interpreter {
        Interpreter::idle(self.program.clone(), self.acquisitions)
    }

    fn idle(program: Arc<Program>, acquisitions: u32) -> Interpreter {
        let (state, holds, outbox) = (State::Idle, Vec::new(), Outbox::default());
        Interpreter {
            program,
            acquisitions,
            wall_ms: 0,
            state,
            holds,
            shared_token: None,
            renewal_starved: false,
            outbox,
        }
    }

    /// Hashes the state relative to `now`. See [`Client::hash_state`](crate::locks::Client::hash_state).
    pub fn hash_state(&self, now: LocalTime, hasher: &mut impl Hasher) {
        let Interpreter {
            program: _, // Constant.
            wall_ms: _, // Overwritten by `handle` before each use.
            acquisitions,
            state,
            holds,
            shared_token,
            renewal_starved,
            outbox,
        } = self;
        (acquisitions, shared_token, renewal_starved).hash(hasher);
        state.hash_state(now.monotonic, outbox.requests_sent(), hasher);
        holds.len().hash(hasher);
        for hold in holds {
            hold.hash_state(now.monotonic, outbox.requests_sent(), hasher);
        }
        outbox.hash_state(hasher);
    }

    /// Returns the number of requests sent so far.
    pub fn requests_sent(&self) -> u32 {
        self.outbox.requests_sent()
    }

    fn acquire(&mut self, now: i64, wait: Option<Span>, ttl: Option<Span>) {
        assert!(self.state.is_idle(), "LockClient rule 2: `Acquire` while another operation is in progress");
        let ttl = ttl.unwrap_or(self.program.params.ttl);
        let mut acquisition = match self.reentrant_hold() {
            Some(hold) => hold.acquisition.clone(),
            None => {
                self.acquisitions += 1;
                Acquisition::new(self.acquisitions, ttl, &self.program)
            }
        };
        if acquisition.ttl != ttl {
            acquisition.set_ttl(ttl, &self.program);
        }
        acquisition.wait = self.program.bound_wait(wait);
        let deadline = wait.map(|wait| add_span(now, wait));
        self.emit(LockEvent::Acquiring);
        self.start_attempt(now, Attempt { acquisition, deadline, started_at: now, delay: self.program.params.retry });
    }

    /// Returns the current hold if the lock is reentrant.
    fn reentrant_hold(&mut self) -> Option<&mut Hold> {
        let reentrant = self.program.definition.reentrant;
        self.holds.last_mut().filter(|hold| reentrant && !hold.released)
    }

    fn start_attempt(&mut self, now: i64, mut attempt: Attempt) {
        attempt.started_at = now;
        if self.program.reads_clock {
            attempt.acquisition.expires_at = self.wall_ms + attempt.acquisition.ttl.as_millis().cast_signed();
        }
        let first = self.program.definition.section(Section::Acquire).start;
        self.run_acquire_line(now, attempt, first);
    }

    fn run_acquire_line(&mut self, now: i64, attempt: Attempt, line: u16) {
        if line == self.program.definition.section(Section::Acquire).end {
            return self.finish_acquire(now, attempt);
        }
        let sent = self.send(now, line, Phase::Acquire, &attempt.acquisition);
        self.state = State::Acquiring(attempt, sent);
    }

    fn finish_acquire(&mut self, now: i64, attempt: Attempt) {
        if let Some(hold) = self.reentrant_hold() {
            hold.depth += 1;
            hold.acquisition = attempt.acquisition;
            let count = hold.depth;
            return self.emit(LockEvent::Reentered { count });
        }
        let ttl = attempt.acquisition.ttl;
        let renewal =
            self.program.renew_every(ttl).map_or(Renewal::Off, |interval| Renewal::Due(add_span(now, interval)));
        let token = self.token(&attempt.acquisition);
        let valid_for = self.valid_for(ttl, attempt.started_at, now);
        let hold = Hold {
            acquisition: attempt.acquisition,
            lost: false,
            released: false,
            renewal,
            extension: None,
            renewal_count: 0,
            depth: 1,
        };
        self.holds.push(hold);
        self.shared_token = None;
        self.emit(LockEvent::Acquired { token, valid_for });
    }

    fn on_acquire_response(&mut self, now: i64, mut attempt: Attempt, sent: PendingRequest, response: Response) {
        let line = &self.program.definition.lines[usize::from(sent.line)];
        let (outcome, reason) = self.outcome(line, response, &attempt.acquisition);
        if matches!(outcome, Outcome::Next | Outcome::Done | Outcome::Ignore) {
            attempt.acquisition.save_response(line.binding, response);
        }
        if line.is_blocking_pop() {
            // The lease starts with a command after the wait.
            attempt.started_at = now;
        }
        match outcome {
            Outcome::Next | Outcome::Ignore => self.run_acquire_line(now, attempt, sent.line + 1),
            Outcome::Done => self.finish_acquire(now, attempt),
            Outcome::Retry => self.schedule_retry(now, attempt, reason),
            Outcome::ReleaseThenRetry => self.roll_back(now, attempt, AfterRollback::Retry(reason)),
            Outcome::ReleaseThenRefused => self.roll_back(now, attempt, AfterRollback::Fail(reason)),
            Outcome::Refused | Outcome::Lost | Outcome::Stop => self.emit(LockEvent::AcquireFailed { reason }),
        }
    }

    fn schedule_retry(&mut self, now: i64, attempt: Attempt, reason: LockFailure) {
        let jitter = self.program.params.jitter_micros();
        if jitter == 0 {
            return self.schedule_retry_with_jitter(now, attempt, reason, 0);
        }
        self.outbox.choose(ChoiceKind::Jitter, jitter + 1);
        self.state = State::ChoosingJitter(attempt, reason);
    }

    fn schedule_retry_with_jitter(&mut self, now: i64, mut attempt: Attempt, reason: LockFailure, jitter: u32) {
        let at = add_span(now, attempt.delay.max(Span(1)) + Span(u64::from(jitter)));
        attempt.delay = self.program.params.next_delay(attempt.delay);
        if attempt.deadline.is_some_and(|deadline| at > deadline) {
            return self.emit(LockEvent::AcquireFailed { reason });
        }
        self.state = State::BackingOff(attempt, at);
    }

    fn roll_back(&mut self, now: i64, attempt: Attempt, after: AfterRollback) {
        let first = self.program.definition.section(Section::Release).start;
        self.run_rollback_line(now, attempt, after, first);
    }

    fn run_rollback_line(&mut self, now: i64, attempt: Attempt, after: AfterRollback, line: u16) {
        if line != self.program.definition.section(Section::Release).end {
            let sent = self.send(now, line, Phase::Release, &attempt.acquisition);
            self.state = State::RollingBack(attempt, after, sent);
            return;
        }
        match after {
            AfterRollback::Retry(reason) => self.schedule_retry(now, attempt, reason),
            AfterRollback::Fail(reason) => self.emit(LockEvent::AcquireFailed { reason }),
        }
    }

    fn on_rollback_response(
        &mut self,
        now: i64,
        attempt: Attempt,
        after: AfterRollback,
        sent: PendingRequest,
        response: Response,
    ) {
        let line = &self.program.definition.lines[usize::from(sent.line)];
        let next = match self.outcome(line, response, &attempt.acquisition).0 {
            Outcome::Next | Outcome::Ignore => sent.line + 1,
            _ => self.program.definition.section(Section::Release).end,
        };
        self.run_rollback_line(now, attempt, after, next);
    }

    fn release(&mut self, now: i64) {
        if let State::Checking(sent) = std::mem::take(&mut self.state) {
            self.outbox.cancel(sent.request);
        }
        if let Some(hold) = self.reentrant_hold().filter(|hold| hold.depth > 1) {
            hold.depth -= 1;
            let count = hold.depth;
            self.emit(LockEvent::Releasing);
            return self.emit(LockEvent::ReleasedNested { count });
        }
        self.emit(LockEvent::Releasing);
        let Some(hold) = self.holds.pop_if(|hold| !hold.released) else { return self.release_without_hold(now) };
        let first = self.program.definition.section(Section::Release).start;
        let acquisition = hold.acquisition.clone();
        if self.program.definition.renewal_mode == RenewalMode::Unconditional
            && matches!(hold.renewal, Renewal::Running { .. })
        {
            self.holds.insert(0, Hold { released: true, ..hold });
        }
        self.run_release_line(now, acquisition, first);
    }

    /// Runs the `release` section with the token of the failed acquire, as an unconditional `finally` block does.
    fn release_without_hold(&mut self, now: i64) {
        if self.program.definition.release_needs_hold && self.shared_token.is_none() {
            return self.emit(LockEvent::ReleaseFailed { reason: LockFailure::NotHolder });
        }
        let mut acquisition = Acquisition::new(self.acquisitions, self.program.params.ttl, &self.program);
        acquisition.set_shared_token(self.shared_token.clone(), &self.program);
        self.run_release_line(now, acquisition, self.program.definition.section(Section::Release).start);
    }

    fn cancel(&mut self) {
        let state = std::mem::take(&mut self.state);
        if let Some(sent) = state.pending_request() {
            self.outbox.cancel(sent.request);
        }
        let reason = LockFailure::Cancelled;
        match state {
            State::Idle | State::Checking(_) => {}
            State::Releasing(..) => self.emit(LockEvent::ReleaseFailed { reason }),
            State::Acquiring(..) | State::ChoosingJitter(..) | State::BackingOff(..) | State::RollingBack(..) => {
                self.emit(LockEvent::AcquireFailed { reason })
            }
        }
    }

    fn adopt_token(&mut self, token: Arc<str>) {
        for hold in &mut self.holds {
            hold.acquisition.set_shared_token(Some(token.clone()), &self.program);
        }
        self.shared_token = Some(token);
    }

    fn run_release_line(&mut self, now: i64, acquisition: Acquisition, line: u16) {
        if line == self.program.definition.section(Section::Release).end {
            return self.emit(LockEvent::Released);
        }
        let sent = self.send(now, line, Phase::Release, &acquisition);
        self.state = State::Releasing(acquisition, sent);
    }

    fn on_release_response(
        &mut self,
        now: i64,
        mut acquisition: Acquisition,
        sent: PendingRequest,
        response: Response,
    ) {
        let line = &self.program.definition.lines[usize::from(sent.line)];
        let (outcome, reason) = self.outcome(line, response, &acquisition);
        match outcome {
            Outcome::Next | Outcome::Ignore => {
                acquisition.save_response(line.binding, response);
                self.run_release_line(now, acquisition, sent.line + 1);
            }
            Outcome::Done => self.emit(LockEvent::Released),
            _ => self.emit(LockEvent::ReleaseFailed { reason }),
        }
    }

    fn check(&mut self, now: i64) {
        assert!(self.state.is_idle(), "LockClient rule 2: `Check` while another operation is in progress");
        let first = self.program.definition.section(Section::Check).start;
        self.run_check_line(now, first);
    }

    fn run_check_line(&mut self, now: i64, line: u16) {
        let section = self.program.definition.section(Section::Check);
        let Some(hold) = self.holds.last() else { return self.emit(LockEvent::OwnershipChecked { is_owner: false }) };
        if line == section.end {
            // Without a `check` section, fall back to the client's local state.
            let is_owner = !section.is_empty() || !hold.lost;
            return self.emit(LockEvent::OwnershipChecked { is_owner });
        }
        let acquisition = hold.acquisition.clone();
        let sent = self.send(now, line, Phase::Check, &acquisition);
        self.state = State::Checking(sent);
    }

    fn on_check_response(&mut self, now: i64, sent: PendingRequest, response: Response) {
        let Some(hold) = self.holds.last() else { return };
        let line = &self.program.definition.lines[usize::from(sent.line)];
        match self.outcome(line, response, &hold.acquisition).0 {
            Outcome::Next | Outcome::Ignore => {
                let binding = line.binding;
                if let Some(hold) = self.holds.last_mut() {
                    hold.acquisition.save_response(binding, response);
                }
                self.run_check_line(now, sent.line + 1);
            }
            Outcome::Done => self.emit(LockEvent::OwnershipChecked { is_owner: true }),
            outcome => {
                if let Some(hold) = self.holds.last_mut().filter(|_| outcome == Outcome::Lost) {
                    (hold.lost, hold.renewal) = (true, Renewal::Off);
                }
                self.emit(LockEvent::OwnershipChecked { is_owner: false });
            }
        }
    }

    fn on_response(&mut self, now: i64, request: LockRequestId, response: Response) {
        if self.state.pending_request().is_some_and(|sent| sent.request == request) {
            return self.on_foreground_response(now, response);
        }
        let is_waiting = |hold: &Hold| hold.renewal.pending_request().is_some_and(|sent| sent.request == request);
        if let Some(hold) = self.holds.iter().position(is_waiting) {
            self.on_renew_response(now, hold, response);
        }
    }

    fn on_foreground_response(&mut self, now: i64, response: Response) {
        match std::mem::take(&mut self.state) {
            State::Acquiring(attempt, sent) => self.on_acquire_response(now, attempt, sent, response),
            State::RollingBack(attempt, after, sent) => self.on_rollback_response(now, attempt, after, sent, response),
            State::Releasing(acquisition, sent) => self.on_release_response(now, acquisition, sent, response),
            State::Checking(sent) => self.on_check_response(now, sent, response),
            idle @ (State::Idle | State::ChoosingJitter(..) | State::BackingOff(..)) => self.state = idle,
        }
    }

    fn on_timer(&mut self, now: i64) {
        match &self.state {
            State::BackingOff(_, at) if *at <= now => {
                if let State::BackingOff(attempt, _) = std::mem::take(&mut self.state) {
                    self.start_attempt(now, attempt);
                }
            }
            state => {
                if let Some(pending_request) =
                    state.pending_request().filter(|pending_request| self.has_timed_out(now, pending_request))
                {
                    self.outbox.cancel(pending_request.request);
                    self.on_foreground_response(now, Response::Timeout);
                }
            }
        }
        for hold in 0..self.holds.len() {
            match &self.holds[hold].renewal {
                Renewal::Due(at) if *at <= now && !self.renewal_starved => self.renew(now, hold, *at),
                Renewal::Running { pending_request, .. } if self.has_timed_out(now, pending_request) => {
                    self.outbox.cancel(pending_request.request);
                    self.on_renew_response(now, hold, Response::Timeout);
                }
                Renewal::Off | Renewal::Due(_) | Renewal::Running { .. } => {}
            }
        }
    }

    fn on_choice(&mut self, now: i64, jitter: u32) {
        match std::mem::take(&mut self.state) {
            State::ChoosingJitter(attempt, reason) => self.schedule_retry_with_jitter(now, attempt, reason, jitter),
            state => self.state = state,
        }
    }

    fn outcome(&self, line: &Line, response: Response, acquisition: &Acquisition) -> (Outcome, LockFailure) {
        self.program.outcome(line, response, acquisition.bindings(self.wall_ms))
    }

    fn send(&mut self, now: i64, line: u16, phase: Phase, acquisition: &Acquisition) -> PendingRequest {
        let command = acquisition.command(line, &self.program, self.wall_ms);
        let source_line = &self.program.definition.lines[usize::from(line)];
        let code = CodeLocation { section: source_line.section, line: source_line.number };
        let request = self.outbox.send(self.program.node(), phase, code, command);
        PendingRequest { line, request, sent_at: now }
    }

    fn emit(&mut self, event: LockEvent) {
        self.outbox.emit(event);
    }

    fn token(&self, acquisition: &Acquisition) -> Option<Token> {
        if self.program.definition.issues_fencing_tokens() {
            return self.program.fence(acquisition.variables()).map(Token::Fencing);
        }
        self.program.has_token.then(|| Token::Opaque(self.program.token(acquisition.number).into()))
    }

    /// Returns the remaining lease time, conservatively measured from when the command was sent.
    fn valid_for(&self, ttl: Span, sent_at: i64, now: i64) -> Option<Span> {
        self.program.has_lease.then(|| ttl - span_between(sent_at, now))
    }

    fn has_timed_out(&self, now: i64, sent: &PendingRequest) -> bool {
        self.timeout_at(sent).is_some_and(|at| at <= now)
    }

    fn timeout_at(&self, sent: &PendingRequest) -> Option<i64> {
        self.program.params.timeout_at(sent.sent_at)
    }

    fn next_deadline(&self) -> Option<i64> {
        let foreground = match &self.state {
            State::BackingOff(_, at) => Some(*at),
            foreground => foreground.pending_request().and_then(|pending_request| self.timeout_at(pending_request)),
        };
        let renewals = self.holds.iter().filter_map(|hold| match &hold.renewal {
            Renewal::Off => None,
            Renewal::Due(at) => (!self.renewal_starved).then_some(*at),
            Renewal::Running { pending_request, .. } => self.timeout_at(pending_request),
        });
        foreground.into_iter().chain(renewals).min()
    }
}

impl LockClient for Interpreter {
    fn handle(&mut self, now: LocalTime, input: Input) {
        if self.program.reads_clock {
            self.wall_ms = now.wall_millis();
        }
        let now = now.monotonic;
        match input {
            Input::Acquire { wait, ttl } => self.acquire(now, wait, ttl),
            Input::Extend { ttl } => self.extend(now, ttl),
            Input::Cancel => self.cancel(),
            Input::StarveRenewal(starved) => self.renewal_starved = starved,
            Input::SharedToken(token) => self.adopt_token(token),
            Input::Release => self.release(now),
            Input::Check => self.check(now),
            Input::Reply { request, reply } => self.on_response(now, request, Response::Reply(&reply)),
            Input::Disconnected { request } => self.on_response(now, request, Response::Disconnected),
            Input::TimedOut { request } => self.on_response(now, request, Response::Timeout),
            Input::Timer => self.on_timer(now),
            Input::Chosen(jitter) => self.on_choice(now, jitter),
            // Lock definitions cannot subscribe.
            Input::Push { .. } => {}
        }
        self.holds.retain(|hold| !hold.released || hold.renewal != Renewal::Off);
    }

    fn poll(&mut self) -> Output {
        self.outbox.pop().unwrap_or_else(|| Output::Wait { until: self.next_deadline() })
    }

    fn owner_token(&self) -> Option<Arc<str>> {
        Some(self.program.token(self.acquisitions).into())
    }

    fn supports(&self, capability: Capability) -> bool {
        self.program.definition.supports(capability)
    }
}

impl Hash for Interpreter {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.requests_sent().hash(hasher);
        self.hash_state(LocalTime::default(), hasher);
    }
}

#[cfg(test)]
mod option_tests;
#[cfg(test)]
mod tests;
