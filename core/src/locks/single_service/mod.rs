//! The generic client for locks on a single coordination service: etcd, ZooKeeper and Kubernetes.
//!
//! [`ServiceClient`] handles retries, timeouts and reentrancy. Each lock supplies its commands and interprets their
//! replies by implementing [`Protocol`], and also [`SessionProtocol`] if it depends on a session with heartbeats.

mod config;
mod pending;
mod protocol;
mod session;
mod state;

use std::hash::{Hash, Hasher};
use std::sync::Arc;

pub use config::CommonConfig;
pub use pending::{PendingRequests, Response};
pub use protocol::{Protocol, ProtocolState, Reentrancy, ServiceOperation};
pub use session::{Session, SessionProtocol};
pub use state::{Attempt, Hold, State};

use super::{Input, LockClient, Output};
use crate::choices::ChoiceKind;
use crate::history::{LockEvent, LockFailure, Phase, Token};
use crate::time::{LocalTime, Span, add_span};

/// A lock client that uses protocol `P`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServiceClient<P: Protocol> {
    pub(super) config: Arc<P>,
    pub(super) pending: PendingRequests<P::Operation>,
    pub(super) protocol_state: P::State,
    pub(super) state: State,
    pub(super) hold: Option<Hold>,
    acquisitions: u32,
    renewal_starved: bool,
}

impl<P: Protocol> ServiceClient<P> {
    /// Creates an idle client.
    pub fn new(config: P) -> ServiceClient<P> {
        let acquisitions = config.common().identity.acquisitions;
        ServiceClient::idle(Arc::new(config), acquisitions)
    }

    /// Returns the state after a crash and restart. Only the acquisition counter survives, to keep tokens unique.
    pub fn restarted(&self) -> ServiceClient<P> {
        ServiceClient::idle(self.config.clone(), self.acquisitions)
    }

    fn idle(config: Arc<P>, acquisitions: u32) -> ServiceClient<P> {
        let pending = PendingRequests::new(&config.common().params);
        ServiceClient {
            config,
            pending,
            protocol_state: P::State::default(),
            state: State::Idle,
            hold: None,
            acquisitions,
            renewal_starved: false,
        }
    }

    /// Hashes the state relative to `now`. See [`Client::hash_state`](super::Client::hash_state).
    pub fn hash_state(&self, now: LocalTime, hasher: &mut impl Hasher) {
        let ServiceClient {
            config: _, // Constant.
            pending,
            protocol_state,
            state,
            hold,
            acquisitions,
            renewal_starved,
        } = self;
        (acquisitions, renewal_starved).hash(hasher);
        pending.hash_state(now, hasher);
        protocol_state.hash_state(now, hasher);
        state.hash_state(now.monotonic, hasher);
        hold.hash(hasher);
    }

    /// Returns the number of requests sent so far.
    pub fn requests_sent(&self) -> u32 {
        self.pending.requests_sent()
    }

    fn acquire(&mut self, now: LocalTime, wait: Option<Span>) {
        assert!(self.state == State::Idle, "LockClient rule 2: `Acquire` while another operation is in progress");
        self.pending.emit(LockEvent::Acquiring);
        if self.hold.is_some_and(|hold| hold.lost) {
            self.hold = None;
            self.protocol_state.clear_hold();
        }
        if let (Some(hold), Reentrancy::Counted) = (&mut self.hold, P::REENTRANCY) {
            hold.depth += 1;
            return self.pending.emit(LockEvent::Reentered { count: hold.depth });
        }
        self.acquisitions += 1;
        let deadline = wait.map(|wait| add_span(now.monotonic, wait));
        self.try_acquire(now, Attempt { number: self.acquisitions, deadline });
    }

    /// Starts an attempt, or resumes it at its first incomplete step.
    pub fn try_acquire(&mut self, now: LocalTime, attempt: Attempt) {
        self.state = State::Acquiring(attempt);
        P::try_acquire(self, now, attempt);
    }

    /// Records a successful acquire and notifies the application.
    pub fn finish_acquire(&mut self, attempt: Attempt, token: Option<Token>, valid_for: Option<Span>) {
        self.state = State::Idle;
        self.hold = Some(Hold { number: attempt.number, depth: 1, lost: false });
        self.pending.emit(LockEvent::Acquired { token, valid_for });
    }

    pub fn fail_acquire(&mut self, now: LocalTime, reason: LockFailure) {
        self.state = State::Idle;
        P::abort_acquire(self, now);
        self.pending.emit(LockEvent::AcquireFailed { reason });
    }

    /// Schedules a retry, or fails the acquire if the retry would miss its deadline.
    pub fn schedule_retry(&mut self, now: LocalTime, attempt: Attempt, reason: LockFailure) {
        let jitter = self.config.jitter_micros();
        if jitter == 0 || attempt.deadline_passed(now.monotonic) {
            return self.schedule_retry_with_jitter(now, attempt, reason, 0);
        }
        self.pending.choose(ChoiceKind::Jitter, jitter + 1);
        self.state = State::ChoosingJitter(attempt, reason);
    }

    fn schedule_retry_with_jitter(&mut self, now: LocalTime, attempt: Attempt, reason: LockFailure, jitter: u32) {
        let retry = self.config.common().params.retry.max(Span(1));
        let at = add_span(now.monotonic, retry + Span(u64::from(jitter)));
        if attempt.deadline.is_some_and(|deadline| at > deadline) {
            return self.fail_acquire(now, reason);
        }
        self.state = State::BackingOff(attempt, reason, at);
    }

    fn release(&mut self, now: LocalTime) {
        let Some(hold) = &mut self.hold else {
            self.pending.emit(LockEvent::Releasing);
            return self.pending.emit(LockEvent::ReleaseFailed { reason: LockFailure::NotHolder });
        };
        self.pending.cancel_where(|operation| operation.phase() == Phase::Check);
        self.pending.emit(LockEvent::Releasing);
        if P::REENTRANCY == Reentrancy::Counted && hold.depth > 1 {
            hold.depth -= 1;
            let count = hold.depth;
            self.state = State::Idle;
            return self.pending.emit(LockEvent::ReleasedNested { count });
        }
        self.state = State::Releasing;
        P::start_release(self, now);
    }

    /// Drops the hold, whether or not the release succeeded, and emits `outcome`.
    pub fn finish_release(&mut self, outcome: LockEvent) {
        (self.state, self.hold) = (State::Idle, None);
        self.pending.emit(outcome);
    }

    /// Marks the lock as lost and notifies the application, at most once per hold.
    pub fn mark_lost(&mut self) {
        if self.holds_lock() {
            self.hold = self.hold.map(|hold| Hold { lost: true, ..hold });
            self.pending.emit(LockEvent::Lost);
        }
    }

    fn check(&mut self, now: LocalTime) {
        assert!(self.state == State::Idle, "LockClient rule 2: `Check` while another operation is in progress");
        self.state = State::Checking;
        P::start_check(self, now);
    }

    /// Dispatches a response to the protocol's handler for the operation's phase.
    pub fn on_response(&mut self, now: LocalTime, operation: P::Operation, response: &Response) {
        if response.ok().is_some() {
            P::on_success(self, now);
        }
        match operation.phase() {
            Phase::Acquire => {
                if let State::Acquiring(attempt) = self.state {
                    P::on_acquire_response(self, now, attempt, operation, response);
                }
            }
            Phase::Renew => P::on_renew_response(self, now, operation, response),
            Phase::Release => P::on_release_response(self, now, operation, response),
            Phase::Check => {
                self.state = State::Idle;
                let is_owner = P::confirms_ownership(self, now, response);
                self.pending.emit(LockEvent::OwnershipChecked { is_owner });
            }
            Phase::Resource => unreachable!("lock clients never access the resource"),
        }
    }

    fn on_timer(&mut self, now: LocalTime) {
        while let Some(operation) = self.pending.pop_timed_out(now) {
            self.on_response(now, operation, &Response::NoReply(LockFailure::TimedOut));
        }
        if !self.renewal_starved {
            P::on_renewal_timer(self, now);
        }
        match self.state {
            State::Acquiring(attempt) if attempt.deadline_passed(now.monotonic) && self.pending.is_watching() => {
                self.fail_acquire(now, LockFailure::Held);
            }
            State::BackingOff(attempt, _, at) if at <= now.monotonic => self.try_acquire(now, attempt),
            _ => {}
        }
    }

    fn on_choice(&mut self, now: LocalTime, index: u32) {
        match std::mem::take(&mut self.state) {
            State::ChoosingJitter(attempt, reason) => self.schedule_retry_with_jitter(now, attempt, reason, index),
            state => self.state = state,
        }
    }

    /// Returns whether the client believes that it holds the lock and has not started to release it.
    pub fn holds_lock(&self) -> bool {
        self.hold.is_some_and(|hold| !hold.lost) && self.state != State::Releasing
    }

    fn next_deadline(&self) -> Option<i64> {
        let foreground = match &self.state {
            State::Acquiring(attempt) if self.pending.is_watching() => attempt.deadline,
            State::BackingOff(_, _, at) => Some(*at),
            _ => None,
        };
        let renewal = P::renewal_deadline(self).filter(|_| !self.renewal_starved);
        [self.pending.timeout_at(), foreground, renewal].into_iter().flatten().min()
    }
}

impl<P: Protocol> LockClient for ServiceClient<P> {
    fn handle(&mut self, now: LocalTime, input: Input) {
        let (request, response) = match input {
            Input::Acquire { wait, ttl: _ } => return self.acquire(now, wait),
            Input::StarveRenewal(starved) => {
                self.renewal_starved = starved;
                return;
            }
            Input::Extend { .. } | Input::Cancel | Input::SharedToken(_) => {
                unreachable!("LockClient rule 2: missing capability")
            }
            Input::Release => return self.release(now),
            Input::Check => return self.check(now),
            Input::Timer => return self.on_timer(now),
            Input::Chosen(index) => return self.on_choice(now, index),
            Input::Reply { request, reply } => (request, Response::Reply(reply)),
            Input::Disconnected { request } => (request, Response::NoReply(LockFailure::Disconnected)),
            Input::TimedOut { request } => (request, Response::NoReply(LockFailure::TimedOut)),
            // Watch notifications arrive as replies, not as pushed messages.
            Input::Push { .. } => return,
        };
        if let Some(operation) = self.pending.complete(request) {
            self.on_response(now, operation, &response);
        }
    }

    fn poll(&mut self) -> Output {
        self.pending.pop_output().unwrap_or_else(|| Output::Wait { until: self.next_deadline() })
    }
}

impl<P: Protocol> Hash for ServiceClient<P> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.requests_sent().hash(hasher);
        self.hash_state(LocalTime::default(), hasher);
    }
}
