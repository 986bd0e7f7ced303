//! Redlock: a lock on a majority of independent Redis nodes.
//!
//! Each attempt sets the same key and owner token on all nodes. It succeeds if a majority of the configured nodes grant
//! the lock and the validity time, `ttl - elapsed - drift`, is still positive *after* the replies arrive. Otherwise the
//! client releases the key on all nodes, since a node may have set it even though its reply was lost.
//!
//! Real libraries deviate from this algorithm. The parameters in `spec.rs` model those deviations, and each library's
//! preset selects them.
//!
//! Source: "Distributed Locks with Redis" in the Redis documentation.

mod config;
mod renewal;
mod round;
mod spec;
mod state;

use std::hash::{Hash, Hasher};
use std::sync::Arc;

use config::{CleanUp, Config, OnFailure, Operation, RenewalConfig, Vote};
use round::{PendingRequest, QuorumRound};
pub(super) use spec::spec;
use state::{Attempt, Hold, Renewal, State};

use super::outbox::Outbox;
use super::{Identity, Input, LockClient, LockRequestId, Output, Params};
use crate::choices::ChoiceKind;
use crate::history::{LockEvent, LockFailure, Token};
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
    outbox: Outbox,
}

impl Redlock {
    /// Creates an idle client.
    pub fn new(params: &Params, identity: Identity) -> Redlock {
        let acquisitions = identity.acquisitions;
        Redlock::idle(Arc::new(Config::new(params, identity)), acquisitions)
    }

    /// Returns whether validity is measured on the client's wall clock. Redlock never reads a server's clock.
    pub fn depends_on_wall_clock(&self) -> bool {
        self.config.uses_wall_clock
    }

    /// Returns the state after a crash and restart. Only the acquisition counter survives, to keep tokens unique.
    pub fn restarted(&self) -> Redlock {
        Redlock::idle(self.config.clone(), self.acquisitions)
    }

    fn idle(config: Arc<Config>, acquisitions: u32) -> Redlock {
        Redlock { config, acquisitions, state: State::Idle, holds: Vec::new(), outbox: Outbox::default() }
    }

    /// Hashes the state relative to `now`. See [`Client::hash_state`](super::Client::hash_state).
    pub fn hash_state(&self, now: LocalTime, hasher: &mut impl Hasher) {
        // The configuration is constant, so it is not hashed.
        let Redlock { config, acquisitions, state, holds, outbox } = self;
        let clock = config.clock(now);
        acquisitions.hash(hasher);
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

    fn acquire(&mut self, now: LocalTime, wait: Option<Span>) {
        assert!(self.state.is_idle(), "LockClient rule 2: `Acquire` while another operation is in progress");
        self.acquisitions += 1;
        let deadline = wait.map(|wait| add_span(now.monotonic, wait));
        self.emit(LockEvent::Acquiring);
        let delay = self.config.params.retry;
        self.start_attempt(now, Attempt { number: self.acquisitions, deadline, started_at: None, delay });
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
        let round = self.start_round(now, Operation::Acquire, attempt.number, self.config.nodes_from(first));
        self.state = State::Acquiring(attempt, round);
    }

    /// Decides an attempt after its round is complete, by checking the quorum and the remaining validity.
    fn finish_attempt(&mut self, now: LocalTime, attempt: Attempt, round: QuorumRound) {
        if !round.has_quorum(&self.config) {
            return self.roll_back(now, attempt, round.failure_reason(&self.config), round.granted);
        }
        let started_at = attempt.started_at.expect("the start time is set before the round begins");
        let validity = self.validity(started_at, now);
        if self.config.checks_validity {
            self.emit(LockEvent::ValidityChecked);
            if validity == Span::ZERO || validity < self.config.min_validity {
                return self.roll_back(now, attempt, LockFailure::Expired, round.granted);
            }
        }
        if let Some(reason) = round.first_error.filter(|_| self.config.error_is_fatal) {
            // Models a library that throws an exception without releasing the keys.
            return self.emit(LockEvent::AcquireFailed { reason });
        }
        self.holds.push(self.new_hold(now, attempt.number, validity));
        let token = Some(Token::Opaque(self.config.token(attempt.number).into()));
        self.emit(LockEvent::Acquired { token, valid_for: Some(validity) });
    }

    fn new_hold(&self, now: LocalTime, number: u32, validity: Span) -> Hold {
        let renewal = self
            .config
            .renewal
            .map_or(Renewal::Off, |settings| Renewal::Due(add_span(now.monotonic, settings.interval.max(Span(1)))));
        Hold { number, expires_at: self.loss_deadline(now, validity), renewal }
    }

    /// Returns when to report the lock as lost, if the renewal policy tracks expiry.
    fn loss_deadline(&self, now: LocalTime, validity: Span) -> Option<i64> {
        let tracks_expiry = |settings: RenewalConfig| settings.on_failure == OnFailure::RetryUntilExpiry;
        self.config.renewal.filter(|settings| tracks_expiry(*settings)).map(|_| add_span(now.monotonic, validity))
    }

    /// Returns the remaining validity of a lease whose first command was sent at `started_at`.
    fn validity(&self, started_at: i64, now: LocalTime) -> Span {
        let until = add_span(started_at, self.config.params.ttl - self.config.drift);
        span_between(self.config.clock(now), until)
    }

    fn roll_back(&mut self, now: LocalTime, attempt: Attempt, reason: LockFailure, granted: Vec<NodeId>) {
        let nodes = match self.config.clean_up {
            CleanUp::Everywhere => self.config.nodes_from(0),
            CleanUp::Granted => granted,
            CleanUp::AfterLastAttempt | CleanUp::Never => Vec::new(),
        };
        if nodes.is_empty() {
            return self.schedule_retry(now, attempt, reason);
        }
        let round = self.start_round(now, Operation::Release, attempt.number, nodes);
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
        let at = add_span(now.monotonic, attempt.delay.max(Span(1)) + Span(u64::from(jitter)));
        attempt.delay = self.config.params.next_delay(attempt.delay);
        if attempt.deadline.is_some_and(|deadline| at > deadline) {
            return self.fail_acquire(now, &attempt, reason);
        }
        self.state = State::BackingOff(attempt, at);
    }

    fn fail_acquire(&mut self, now: LocalTime, attempt: &Attempt, reason: LockFailure) {
        if self.config.clean_up != CleanUp::AfterLastAttempt {
            return self.emit(LockEvent::AcquireFailed { reason });
        }
        let round = self.start_round(now, Operation::Release, attempt.number, self.config.nodes_from(0));
        self.state = State::Aborting(reason, round);
    }

    fn release(&mut self, now: LocalTime) {
        if let State::Checking(round) = std::mem::take(&mut self.state) {
            self.cancel(&round);
        }
        // Dropping the hold abandons any in-flight renewal, whose replies are then ignored.
        let hold = self.holds.pop();
        let hold = hold.expect("LockClient rule 2: `Release` requires an earlier acquire");
        self.emit(LockEvent::Releasing);
        let round = self.start_round(now, Operation::Release, hold.number, self.config.nodes_from(0));
        self.state = State::Releasing(round);
    }

    fn finish_release(&mut self, round: &QuorumRound) {
        self.emit(if round.has_quorum(&self.config) || !self.config.release_needs_quorum {
            LockEvent::Released
        } else {
            LockEvent::ReleaseFailed { reason: round.failure_reason(&self.config) }
        });
    }

    fn check(&mut self, now: LocalTime) {
        assert!(self.state.is_idle(), "LockClient rule 2: `Check` while another operation is in progress");
        let Some(number) = self.holds.last().map(|hold| hold.number) else {
            return self.emit(LockEvent::OwnershipChecked { is_owner: false });
        };
        let round = self.start_round(now, Operation::Check, number, self.config.nodes_from(0));
        self.state = State::Checking(round);
    }

    fn start_round(&mut self, now: LocalTime, operation: Operation, number: u32, nodes: Vec<NodeId>) -> QuorumRound {
        let mut round = QuorumRound::new(&self.config, operation, number, nodes);
        self.send_requests(now, &mut round);
        round
    }

    /// Sends the round's command to all nodes, or to the next node in sequential mode.
    fn send_requests(&mut self, now: LocalTime, round: &mut QuorumRound) {
        while round.sent_count < round.nodes.len() && (self.config.parallel || round.pending.is_empty()) {
            let node = round.nodes[round.sent_count];
            round.sent_count += 1;
            let (phase, code, command) =
                (round.operation.phase(), round.operation.source_line(), round.command.clone());
            let request = self.outbox.send(node, phase, code, command);
            round.pending.push(PendingRequest { request, node, sent_at: now.monotonic });
        }
    }

    fn cancel(&mut self, round: &QuorumRound) {
        round.pending.iter().for_each(|pending| self.outbox.cancel(pending.request));
    }

    fn on_response(
        &mut self,
        now: LocalTime,
        request: LockRequestId,
        vote: impl FnOnce(&Config, &QuorumRound) -> Vote,
    ) {
        let is_waiting = |round: Option<&QuorumRound>| round.is_some_and(|round| round.is_pending(request));
        if is_waiting(self.state.round()) {
            if let Some(round) = self.state.round_mut() {
                record_vote(&self.config, round, request, vote);
            }
            self.advance(now);
        } else if let Some(index) = self.holds.iter().position(|hold| is_waiting(hold.renewal.round())) {
            if let Some(round) = self.holds[index].renewal.round_mut() {
                record_vote(&self.config, round, request, vote);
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
            State::Releasing(round) => self.finish_release(&round),
            State::Checking(round) => {
                self.emit(LockEvent::OwnershipChecked { is_owner: round.has_quorum(&self.config) })
            }
            idle @ (State::Idle | State::ChoosingFirstNode(_) | State::ChoosingJitter(..) | State::BackingOff(..)) => {
                self.state = idle
            }
        }
    }

    /// Returns `true` if the round is complete. Otherwise sends its next request, if one is due.
    fn poll_round(&mut self, now: LocalTime, round: &mut QuorumRound) -> bool {
        if round.is_complete(&self.config) {
            return true;
        }
        self.send_requests(now, round);
        false
    }

    fn on_timer(&mut self, now: LocalTime) {
        if let Some(round) = self.state.round_mut() {
            if let Some(timeout) = self.config.params.timeout {
                let cancelled = round.expire_requests(now.monotonic, timeout);
                if !cancelled.is_empty() {
                    cancelled.into_iter().for_each(|request| self.outbox.cancel(request));
                    self.advance(now);
                }
            }
        } else if matches!(&self.state, State::BackingOff(_, at) if *at <= now.monotonic)
            && let State::BackingOff(attempt, _) = std::mem::take(&mut self.state)
        {
            self.start_attempt(now, attempt);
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
            State::BackingOff(_, at) => Some(*at),
            state => state.round().and_then(|round| round.timeout_at(self.config.params.timeout)),
        }
    }

    fn next_deadline(&self) -> Option<i64> {
        let holds = self.holds.iter().flat_map(|hold| [hold.expires_at, self.renewal_deadline(&hold.renewal)]);
        self.foreground_deadline().into_iter().chain(holds.flatten()).min()
    }
}

fn record_vote(
    config: &Config,
    round: &mut QuorumRound,
    request: LockRequestId,
    vote: impl FnOnce(&Config, &QuorumRound) -> Vote,
) {
    if let Some(node) = round.complete(request) {
        let vote = vote(config, round);
        round.add_vote(node, vote);
    }
}

impl LockClient for Redlock {
    fn handle(&mut self, now: LocalTime, input: Input) {
        match input {
            Input::Acquire { wait } => self.acquire(now, wait),
            Input::Release => self.release(now),
            Input::Check => self.check(now),
            Input::Reply { request, reply } => {
                self.on_response(now, request, |config, round| config.vote(round.operation, round.number, &reply));
            }
            Input::Disconnected { request } => {
                self.on_response(now, request, |_, _| Vote::Unknown(LockFailure::Disconnected))
            }
            Input::Timer => self.on_timer(now),
            Input::Chosen(index) => self.on_choice(now, index),
            // Redlock does not subscribe.
            Input::Push { .. } => {}
        }
    }

    fn poll(&mut self) -> Output {
        self.outbox.pop().unwrap_or_else(|| Output::Wait { until: self.next_deadline() })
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
