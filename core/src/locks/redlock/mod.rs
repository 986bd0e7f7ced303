//! Redlock: a lock on a majority of independent Redis nodes.
//!
//! Each attempt sets the same key and owner token on all nodes. It succeeds if a majority of the configured nodes grant
//! the lock and the validity time, `ttl - elapsed - drift`, is still positive *after* the replies arrive. Otherwise the
//! client releases the key on all nodes, since a node may have set it even though its reply was lost.
//!
//! Real libraries deviate from this algorithm. The parameters in `spec.rs` model those deviations, and each library's
//! preset selects them. A lock definition with `acquire, on a quorum` replaces the commands.
//!
//! Source: "Distributed Locks with Redis" in the Redis documentation.

mod config;
mod definition;
mod renewal;
mod round;
mod spec;
mod state;

use std::hash::{Hash, Hasher};
use std::sync::Arc;

use config::{Config, OnFailure, Operation, RenewalConfig, Rollback};
use round::QuorumRound;
pub(super) use spec::{on_quorum, spec};
use state::{Attempt, Hold, Lease, State};

use super::dsl::interpreter::program::{Program, Response};
use super::dsl::{Definition, Outcome};
use super::outbox::Outbox;
use super::{Capability, Identity, Input, LockClient, LockRequestId, Output, Params};
use crate::choices::ChoiceKind;
use crate::history::{LockEvent, LockFailure, Section, Token};
use crate::time::{LocalTime, Span, add_span, span_between};
use crate::wire::NodeId;

/// A Redlock client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Redlock {
    config: Arc<Config>,
    acquisitions: u32,
    state: State,
    /// A stack with the innermost hold last. Redlock is not reentrant: a nested acquire competes with the outer hold.
    holds: Vec<Hold>,
    /// The owner token that another thread stored since this client last acquired the lock.
    shared_token: Option<Arc<str>>,
    renewal_starved: bool,
    outbox: Outbox,
}

impl Redlock {
    /// Creates an idle client.
    pub fn new(params: &Params, identity: Identity) -> Redlock {
        let acquisitions = identity.acquisitions;
        Redlock::idle(Arc::new(Config::new(params, identity)), acquisitions)
    }

    /// Creates an idle client that runs a lock definition on each node.
    pub fn from_definition(definition: Arc<Definition>, params: &Params, identity: Identity) -> Redlock {
        let mut config = Config::new(params, identity.clone());
        let acquisitions = identity.acquisitions;
        config.program = Some(Program::new(definition, params.clone(), identity));
        Redlock::idle(Arc::new(config), acquisitions)
    }

    /// Returns whether validity is measured on the wall clock, or the lock definition may read one.
    pub fn depends_on_wall_clock(&self) -> bool {
        self.config.uses_wall_clock || self.config.program.as_ref().is_some_and(Program::depends_on_wall_clock)
    }

    fn definition(&self) -> Option<&Definition> {
        self.config.program.as_ref().map(|program| &*program.definition)
    }

    /// Returns the state after a crash and restart. Only the acquisition counter survives, to keep tokens unique.
    pub fn restarted(&self) -> Redlock {
        Redlock::idle(self.config.clone(), self.acquisitions)
    }

    fn idle(config: Arc<Config>, acquisitions: u32) -> Redlock {
        Redlock {
            config,
            acquisitions,
            state: State::Idle,
            holds: Vec::new(),
            shared_token: None,
            renewal_starved: false,
            outbox: Outbox::default(),
        }
    }

    /// Hashes the state relative to `now`. See [`Client::hash_state`](super::Client::hash_state).
    pub fn hash_state(&self, now: LocalTime, hasher: &mut impl Hasher) {
        // The configuration is constant, so it is not hashed.
        let Redlock { config, acquisitions, state, holds, shared_token, renewal_starved, outbox } = self;
        let clock = config.clock(now);
        (acquisitions, shared_token, renewal_starved).hash(hasher);
        state.hash_state(now.monotonic, clock, outbox.requests_sent(), hasher);
        holds.len().hash(hasher);
        for hold in holds {
            hold.hash_state(now.monotonic, clock, outbox.requests_sent(), hasher);
        }
        outbox.hash_state(hasher);
    }

    /// Returns the number of requests sent so far.
    pub fn requests_sent(&self) -> u32 {
        self.outbox.requests_sent()
    }

    fn acquire(&mut self, now: LocalTime, wait: Option<Span>, ttl: Option<Span>) {
        assert!(self.state.is_idle(), "LockClient rule 2: `Acquire` while another operation is in progress");
        self.acquisitions += 1;
        let delay_budget = wait.filter(|_| self.config.counts_only_delays);
        let deadline = wait.filter(|_| delay_budget.is_none()).map(|wait| add_span(now.monotonic, wait));
        let wait = self.config.program.as_ref().and_then(|program| program.bound_wait(wait));
        self.emit(LockEvent::Acquiring);
        let (delay, ttl) = (self.config.params.retry, ttl.unwrap_or(self.config.params.ttl));
        self.start_attempt(
            now,
            Attempt { number: self.acquisitions, ttl, wait, deadline, delay_budget, started_at: None, delay },
        );
    }

    fn start_attempt(&mut self, now: LocalTime, attempt: Attempt) {
        if !self.config.starts_at_random_node {
            return self.start_acquire_round(now, attempt, 0);
        }
        self.outbox.choose(ChoiceKind::NodeOrder, self.config.node_count() as u32);
        self.state = State::ChoosingFirstNode(attempt);
    }

    fn start_acquire_round(&mut self, now: LocalTime, mut attempt: Attempt, first: usize) {
        attempt.started_at.get_or_insert(self.config.clock(now));
        let round = self.start_round(now, Operation::Acquire, attempt.lease(), self.config.nodes_from(first));
        self.state = State::Acquiring(attempt, round);
    }

    /// Decides an attempt after its round is complete, by checking the quorum and the remaining validity.
    fn finish_attempt(&mut self, now: LocalTime, mut attempt: Attempt, round: QuorumRound) {
        if !round.has_quorum(&self.config) {
            if matches!(round.outcome, Some(Outcome::Refused | Outcome::ReleaseThenRefused)) {
                attempt.deadline = Some(now.monotonic);
            }
            return self.roll_back(now, attempt, round.failure_reason(&self.config), round);
        }
        let started_at = attempt.started_at.expect("the start time is set before the round begins");
        let validity = self.validity(attempt.ttl, started_at, now);
        if self.config.checks_validity {
            self.emit(LockEvent::ValidityChecked);
            if validity == Span::ZERO || validity < self.config.min_validity(attempt.ttl) {
                return self.roll_back(now, attempt, LockFailure::Expired, round);
            }
        }
        if let Some(reason) = round.first_error.filter(|_| self.config.error_is_fatal) {
            // Models a library that throws an exception without releasing the keys.
            return self.emit(LockEvent::AcquireFailed { reason });
        }
        let token = Some(self.token(&round.lease));
        self.holds.push(self.new_hold(now, round.lease, validity));
        self.shared_token = None;
        self.emit(LockEvent::Acquired { token, valid_for: Some(validity) });
    }

    /// Returns the highest fencing token that a node issued, or else the owner token.
    fn token(&self, lease: &Lease) -> Token {
        let saved = lease.variables.iter().map(|(_, variables)| variables.as_deref().map(Vec::as_slice));
        let fence = saved.filter_map(|variables| self.config.program.as_ref()?.fence(variables)).max();
        fence.map_or_else(|| Token::Opaque(self.config.token(lease.number).into()), Token::Fencing)
    }

    fn new_hold(&self, now: LocalTime, lease: Lease, validity: Span) -> Hold {
        let renewal = self.next_renewal(now, now.monotonic, lease.ttl, Some(validity));
        Hold { lease, lost: false, expires_at: self.loss_deadline(now, validity), renewal }
    }

    /// Returns when to report the lock as lost, if the renewal policy tracks expiry.
    fn loss_deadline(&self, now: LocalTime, validity: Span) -> Option<i64> {
        let tracks_expiry = |settings: RenewalConfig| settings.on_failure == OnFailure::RetryUntilExpiry;
        self.config.renewal.filter(|settings| tracks_expiry(*settings)).map(|_| add_span(now.monotonic, validity))
    }

    /// Returns the remaining validity of a lease whose first command was sent at `started_at`.
    fn validity(&self, ttl: Span, started_at: i64, now: LocalTime) -> Span {
        let until = add_span(started_at, ttl - self.config.drift(ttl));
        span_between(self.config.clock(now), until)
    }

    fn roll_back(&mut self, now: LocalTime, attempt: Attempt, reason: LockFailure, round: QuorumRound) {
        let nodes = match self.config.rollback {
            Rollback::AllNodes => self.config.nodes_from(0),
            Rollback::GrantedNodes => round.granted,
            Rollback::AfterLastAttempt | Rollback::Never => Vec::new(),
        };
        if nodes.is_empty() {
            return self.schedule_retry(now, attempt, reason);
        }
        let round = self.start_round(now, Operation::Release, round.lease, nodes);
        self.state = State::RollingBack(attempt, reason, round);
    }

    fn schedule_retry(&mut self, now: LocalTime, mut attempt: Attempt, reason: LockFailure) {
        if !self.config.from_first_attempt {
            attempt.started_at = None;
        }
        let jitter = self.config.params.jitter_micros();
        if jitter == 0 {
            return self.schedule_retry_with_jitter(now, attempt, reason, 0);
        }
        self.outbox.choose(ChoiceKind::Jitter, jitter + 1);
        self.state = State::ChoosingJitter(attempt, reason);
    }

    fn schedule_retry_with_jitter(&mut self, now: LocalTime, mut attempt: Attempt, reason: LockFailure, jitter: u32) {
        let delay = attempt.delay.max(Span(1)) + Span(u64::from(jitter));
        let at = add_span(now.monotonic, delay);
        attempt.delay = self.config.params.next_delay(attempt.delay);
        if attempt.deadline.is_some_and(|deadline| at > deadline)
            || attempt.delay_budget.is_some_and(|left| delay > left)
        {
            return self.fail_acquire(now, &attempt, reason);
        }
        attempt.delay_budget = attempt.delay_budget.map(|left| left - delay);
        self.state = State::BackingOff(attempt, at);
    }

    fn fail_acquire(&mut self, now: LocalTime, attempt: &Attempt, reason: LockFailure) {
        if self.config.rollback != Rollback::AfterLastAttempt {
            return self.emit(LockEvent::AcquireFailed { reason });
        }
        let round = self.start_round(now, Operation::Release, attempt.lease(), self.config.nodes_from(0));
        self.state = State::Aborting(reason, round);
    }

    fn release(&mut self, now: LocalTime) {
        if let State::Checking(round) = std::mem::take(&mut self.state) {
            self.cancel(&round);
        }
        self.emit(LockEvent::Releasing);
        self.release_hold(now);
    }

    fn release_hold(&mut self, now: LocalTime) {
        if self.holds.last().is_some_and(|hold| self.awaits_renewal(hold)) {
            self.state = State::AwaitingRenewal;
            return;
        }
        let needs_hold = self.definition().is_some_and(|definition| definition.release_needs_hold);
        // Dropping the hold abandons any in-flight renewal, whose replies are then ignored.
        let lease = match (self.holds.pop(), self.shared_token.clone()) {
            (Some(hold), _) => hold.lease,
            (None, None) if needs_hold => {
                return self.emit(LockEvent::ReleaseFailed { reason: LockFailure::NotHolder });
            }
            (None, shared_token) => Lease { shared_token, ..Lease::new(self.acquisitions, self.config.params.ttl) },
        };
        self.start_release(now, 0, lease);
    }

    fn start_release(&mut self, now: LocalTime, retries: u8, lease: Lease) {
        let round = self.start_round(now, Operation::Release, lease, self.config.nodes_from(0));
        self.state = State::Releasing(retries, round);
    }

    fn finish_release(&mut self, now: LocalTime, retries: u8, round: QuorumRound) {
        if retries < self.config.release_retries && !round.has_quorum(&self.config) {
            let at = add_span(now.monotonic, self.config.mean_retry_delay());
            self.state = State::RetryingRelease(retries + 1, round.lease, at);
            return;
        }
        self.emit(if round.has_quorum(&self.config) || !self.config.release_needs_quorum {
            LockEvent::Released
        } else {
            LockEvent::ReleaseFailed { reason: round.failure_reason(&self.config) }
        });
    }

    fn check(&mut self, now: LocalTime) {
        assert!(self.state.is_idle(), "LockClient rule 2: `Check` while another operation is in progress");
        let Some(Hold { lease, lost, .. }) = self.holds.last().cloned() else {
            return self.emit(LockEvent::OwnershipChecked { is_owner: false });
        };
        if self.definition().is_some_and(|definition| definition.section(Section::Check).is_empty()) {
            return self.emit(LockEvent::OwnershipChecked { is_owner: !lost });
        }
        let round = self.start_round(now, Operation::Check, lease, self.config.nodes_from(0));
        self.state = State::Checking(round);
    }

    fn start_round(
        &mut self,
        now: LocalTime,
        operation: Operation,
        mut lease: Lease,
        nodes: Vec<NodeId>,
    ) -> QuorumRound {
        let reads_clock = self.config.program.as_ref().is_some_and(|program| program.reads_clock);
        if reads_clock && matches!(operation, Operation::Acquire | Operation::Renew) {
            lease.until_ms = now.wall_millis() + lease.ttl.as_millis().cast_signed();
        }
        let mut round = QuorumRound::new(&self.config, operation, lease, nodes);
        round.send_requests(&self.config, &mut self.outbox, now);
        round
    }

    fn cancel_operation(&mut self) {
        let state = std::mem::take(&mut self.state);
        if let Some(round) = state.round() {
            self.cancel(round);
        }
        let reason = LockFailure::Cancelled;
        match state {
            State::Idle | State::Checking(_) => {}
            State::AwaitingRenewal | State::Releasing(..) | State::RetryingRelease(..) => {
                self.emit(LockEvent::ReleaseFailed { reason })
            }
            _ => self.emit(LockEvent::AcquireFailed { reason }),
        }
    }

    fn adopt_token(&mut self, token: Arc<str>) {
        self.holds.iter_mut().for_each(|hold| hold.lease.shared_token = Some(token.clone()));
        self.shared_token = Some(token);
    }

    fn cancel(&mut self, round: &QuorumRound) {
        round.pending.iter().for_each(|pending| self.outbox.cancel(pending.request));
    }

    fn on_response(&mut self, now: LocalTime, request: LockRequestId, response: Response) {
        let is_waiting = |round: Option<&QuorumRound>| round.is_some_and(|round| round.is_pending(request));
        if is_waiting(self.state.round()) {
            if let Some(round) = self.state.round_mut() {
                round.on_response(&self.config, &mut self.outbox, now, request, response);
            }
            self.advance(now);
        } else if let Some(index) = self.holds.iter().position(|hold| is_waiting(hold.renewal.round())) {
            if let Some(round) = self.holds[index].renewal.round_mut() {
                round.on_response(&self.config, &mut self.outbox, now, request, response);
            }
            self.advance_renewal(now, index);
        }
    }

    /// Advances the foreground round and handles its result if it is complete.
    fn advance(&mut self, now: LocalTime) {
        let mut state = std::mem::take(&mut self.state);
        if let Some(round) = state.round_mut()
            && !self.poll_round(now, round)
        {
            self.state = state;
            return;
        }
        match state {
            State::Acquiring(attempt, round) => self.finish_attempt(now, attempt, round),
            State::RollingBack(attempt, reason, _) => self.schedule_retry(now, attempt, reason),
            State::Aborting(reason, _) => self.emit(LockEvent::AcquireFailed { reason }),
            State::Releasing(retries, round) => self.finish_release(now, retries, round),
            State::Checking(round) => {
                self.emit(LockEvent::OwnershipChecked { is_owner: round.has_quorum(&self.config) })
            }
            idle @ (State::Idle
            | State::AwaitingRenewal
            | State::ChoosingFirstNode(_)
            | State::ChoosingJitter(..)
            | State::BackingOff(..)
            | State::RetryingRelease(..)) => self.state = idle,
        }
    }

    /// Returns `true` if the round is complete. Otherwise sends its next request, if one is due.
    fn poll_round(&mut self, now: LocalTime, round: &mut QuorumRound) -> bool {
        if round.is_complete(&self.config) {
            return true;
        }
        round.send_requests(&self.config, &mut self.outbox, now);
        false
    }

    fn on_timer(&mut self, now: LocalTime) {
        if let Some(round) = self.state.round_mut() {
            if round.expire_requests(&self.config, &mut self.outbox, now) {
                self.advance(now);
            }
        } else {
            match std::mem::take(&mut self.state) {
                State::BackingOff(attempt, at) if at <= now.monotonic => self.start_attempt(now, attempt),
                State::RetryingRelease(retries, lease, at) if at <= now.monotonic => {
                    self.start_release(now, retries, lease)
                }
                state => self.state = state,
            }
        }
        (0..self.holds.len()).for_each(|index| self.on_renewal_timer(now, index));
    }

    fn on_choice(&mut self, now: LocalTime, index: u32) {
        match std::mem::take(&mut self.state) {
            State::ChoosingFirstNode(attempt) => self.start_acquire_round(now, attempt, index as usize),
            State::ChoosingJitter(attempt, reason) => self.schedule_retry_with_jitter(now, attempt, reason, index),
            state => self.state = state,
        }
    }

    fn emit(&mut self, event: LockEvent) {
        self.outbox.emit(event);
    }

    fn foreground_deadline(&self) -> Option<i64> {
        match &self.state {
            State::BackingOff(_, at) | State::RetryingRelease(_, _, at) => Some(*at),
            state => state.round().and_then(|round| round.timeout_at(self.config.params.timeout)),
        }
    }

    fn next_deadline(&self) -> Option<i64> {
        let holds =
            self.holds.iter().flat_map(|hold| [self.expiry_deadline(hold), self.renewal_deadline(&hold.renewal)]);
        self.foreground_deadline().into_iter().chain(holds.flatten()).min()
    }
}

impl LockClient for Redlock {
    fn handle(&mut self, now: LocalTime, input: Input) {
        match input {
            Input::Acquire { wait, ttl } => self.acquire(now, wait, ttl),
            Input::Extend { ttl } => self.extend(now, ttl),
            Input::Cancel => self.cancel_operation(),
            Input::StarveRenewal(starved) => self.renewal_starved = starved,
            Input::SharedToken(token) => self.adopt_token(token),
            Input::Release => self.release(now),
            Input::Check => self.check(now),
            Input::Reply { request, reply } => self.on_response(now, request, Response::Reply(&reply)),
            Input::Disconnected { request } => self.on_response(now, request, Response::Disconnected),
            Input::TimedOut { request } => self.on_response(now, request, Response::Timeout),
            Input::Timer => self.on_timer(now),
            Input::Chosen(index) => self.on_choice(now, index),
            // Redlock does not subscribe.
            Input::Push { .. } => {}
        }
    }

    fn poll(&mut self) -> Output {
        self.outbox.pop().unwrap_or_else(|| Output::Wait { until: self.next_deadline() })
    }

    fn owner_token(&self) -> Option<Arc<str>> {
        Some(self.config.token(self.acquisitions).into())
    }

    fn supports(&self, capability: Capability) -> bool {
        match self.definition() {
            Some(definition) => definition.supports(capability),
            None => capability != Capability::Watchdog || self.config.renewal.is_some(),
        }
    }
}

impl Hash for Redlock {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.requests_sent().hash(hasher);
        self.hash_state(LocalTime::default(), hasher);
    }
}

#[cfg(test)]
mod tests;
