//! The generic client for locks on a single coordination service: etcd, ZooKeeper and Kubernetes.
//!
//! [`ServiceClient`] handles retries, timeouts and reentrancy. Each lock supplies its commands and interprets their
//! replies by implementing [`LockProtocol`], and also [`SessionProtocol`] if it depends on a session with heartbeats.
//!
//! A hold is the client's own record of a lock that it acquired. A watch is a request that the service answers only
//! when something changes, which is how a waiter learns of a release.

mod config;
mod pending;
mod protocol;
mod session;
mod state;

use std::sync::Arc;

pub use config::CommonConfig;
use pending::PendingRequest;
pub use protocol::{LockProtocol, Reentrancy, ServiceOperation};
pub use session::{Session, SessionProtocol};
pub use state::{AcquireAttempt, LocalHold, OperationState};

use locklab_history::time::Span;
use locklab_history::{LockEvent, LockFailure, Phase, Token};

use super::LockRequestId;
use super::machine::{Backoff, Context, Instant, Response, StateMachine, Unhashed, WaitDeadline, earliest};

/// A lock client that uses protocol `P`.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ServiceClient<P: LockProtocol> {
    pub(super) config: Unhashed<Arc<P>>,
    pending: Vec<PendingRequest<P::Operation>>,
    pub(super) protocol_state: P::State,
    pub(super) state: OperationState,
    pub(super) hold: Option<LocalHold>,
    acquisitions: u32,
}

impl<P: LockProtocol> ServiceClient<P> {
    /// Creates an idle client.
    pub fn new(config: P) -> ServiceClient<P> {
        ServiceClient {
            acquisitions: config.common().identity.acquisitions,
            config: Unhashed(Arc::new(config)),
            pending: Vec::new(),
            protocol_state: P::State::default(),
            state: OperationState::Idle,
            hold: None,
        }
    }

    /// Starts an attempt, or resumes it at its first incomplete step.
    pub fn try_acquire(&mut self, cx: &mut Context, attempt: AcquireAttempt) {
        self.state = OperationState::Acquiring(attempt);
        P::try_acquire(self, cx, attempt);
    }

    /// Records a successful acquire and notifies the application.
    pub fn finish_acquire(
        &mut self,
        cx: &mut Context,
        attempt: AcquireAttempt,
        token: Option<Token>,
        valid_for: Option<Span>,
    ) {
        self.state = OperationState::Idle;
        self.hold = Some(LocalHold { number: attempt.number, depth: 1, lost: false });
        cx.emit(LockEvent::Acquired { token, valid_for });
    }

    pub fn fail_acquire(&mut self, cx: &mut Context, reason: LockFailure) {
        self.state = OperationState::Idle;
        P::abort_acquire(self, cx);
        cx.emit(LockEvent::AcquireFailed { reason });
    }

    /// Schedules a retry, or fails the acquire if the retry would miss its deadline.
    pub fn schedule_retry(&mut self, cx: &mut Context, attempt: AcquireAttempt, reason: LockFailure) {
        if P::HAS_JITTER && !attempt.deadline.has_passed(cx.now) && cx.choose_jitter(&self.config.common().params) {
            self.state = OperationState::ChoosingJitter(attempt, reason);
        } else {
            self.back_off(cx, attempt, reason, 0);
        }
    }

    /// Waits for the retry delay plus `jitter` microseconds. These locks have no exponential backoff.
    fn back_off(&mut self, cx: &mut Context, attempt: AcquireAttempt, reason: LockFailure, jitter: u32) {
        let params = &self.config.common().params;
        let at = cx.now + Backoff(params.retry).advance(params, jitter);
        if attempt.deadline.allows(at) {
            self.state = OperationState::BackingOff(attempt, reason, at);
        } else {
            self.fail_acquire(cx, reason);
        }
    }

    /// Drops the hold, whether or not the release succeeded, and emits `outcome`.
    pub fn finish_release(&mut self, cx: &mut Context, outcome: LockEvent) {
        (self.state, self.hold) = (OperationState::Idle, None);
        cx.emit(outcome);
    }

    /// Marks the lock as lost and notifies the application, at most once per hold.
    pub fn mark_lost(&mut self, cx: &mut Context) {
        if self.holds_lock() {
            self.hold = self.hold.map(|hold| LocalHold { lost: true, ..hold });
            cx.emit(LockEvent::Lost);
        }
    }

    /// Passes a response to the protocol's handler for the operation's phase.
    pub fn dispatch_response(&mut self, cx: &mut Context, operation: P::Operation, response: &Response) {
        if response.ok().is_some() {
            P::on_success(self, cx);
        }
        match operation.phase() {
            Phase::Acquire => {
                if let OperationState::Acquiring(attempt) = self.state {
                    P::on_acquire_response(self, cx, attempt, operation, response);
                }
            }
            Phase::Renew => P::on_renew_response(self, cx, operation, response),
            Phase::Release => P::on_release_response(self, cx, operation, response),
            Phase::Check => {
                self.state = OperationState::Idle;
                cx.emit(LockEvent::OwnershipChecked { is_owner: P::confirms_ownership(self, cx, response) });
            }
            Phase::Resource => unreachable!("lock clients never access the resource"),
        }
    }

    /// Returns whether the client believes that it holds the lock and has not started to release it.
    pub fn holds_lock(&self) -> bool {
        self.hold.is_some_and(|hold| !hold.lost) && self.state != OperationState::Releasing
    }
}

impl<P: LockProtocol> StateMachine for ServiceClient<P> {
    fn acquire(&mut self, cx: &mut Context, wait: Option<Span>, _ttl: Option<Span>) {
        // A lost lock cannot be re-entered, so discard the hold and acquire from scratch.
        if self.hold.take_if(|hold| hold.lost).is_some() {
            P::clear_hold(&mut self.protocol_state);
        }
        if let (Some(hold), Reentrancy::Counted) = (&mut self.hold, P::REENTRANCY) {
            hold.depth += 1;
            return cx.emit(LockEvent::Reentered { count: hold.depth });
        }
        self.acquisitions += 1;
        self.try_acquire(cx, AcquireAttempt { number: self.acquisitions, deadline: WaitDeadline::after(cx.now, wait) });
    }

    fn waiter_renewal(&self) -> Option<Span> {
        self.config.waiter_renewal()
    }

    fn expires_by_client_clock(&self) -> bool {
        self.config.expires_by_client_clock()
    }

    fn release(&mut self, cx: &mut Context) {
        if self.hold.is_some() {
            self.cancel_where(cx, |operation| operation.phase() == Phase::Check);
        }
        cx.emit(LockEvent::Releasing);
        match &mut self.hold {
            None => cx.emit(LockEvent::ReleaseFailed { reason: LockFailure::NotHolder }),
            Some(hold) if P::REENTRANCY == Reentrancy::Counted && hold.depth > 1 => {
                hold.depth -= 1;
                self.state = OperationState::Idle;
                cx.emit(LockEvent::ReleasedNested { count: hold.depth });
            }
            Some(_) => {
                self.state = OperationState::Releasing;
                P::start_release(self, cx);
            }
        }
    }

    fn check(&mut self, cx: &mut Context) {
        self.state = OperationState::Checking;
        P::start_check(self, cx);
    }

    fn on_response(&mut self, cx: &mut Context, request: LockRequestId, response: &Response) {
        if let Some(index) = self.pending.iter().position(|pending| pending.id == request) {
            let operation = self.pending.remove(index).operation;
            self.dispatch_response(cx, operation, response);
        }
    }

    fn on_timer(&mut self, cx: &mut Context) {
        while let Some(operation) = self.pop_timed_out(cx) {
            self.dispatch_response(cx, operation, &Response::TimedOut);
        }
        if !cx.renewal_starved {
            P::on_renewal_timer(self, cx);
        }
        match self.state {
            // A watch has no request timeout, so the acquire's deadline must end it.
            OperationState::Acquiring(attempt)
                if attempt.deadline.has_passed(cx.now) && self.is_pending(P::Operation::is_watch) =>
            {
                self.fail_acquire(cx, LockFailure::Held);
            }
            OperationState::BackingOff(attempt, _, at) if at <= cx.now => self.try_acquire(cx, attempt),
            _ => {}
        }
    }

    fn on_choice(&mut self, cx: &mut Context, jitter: u32) {
        if let OperationState::ChoosingJitter(attempt, reason) = self.state.clone() {
            self.back_off(cx, attempt, reason, jitter);
        }
    }

    fn next_deadline(&self, cx: &Context) -> Option<Instant> {
        let foreground = match &self.state {
            OperationState::Acquiring(attempt) if self.is_pending(P::Operation::is_watch) => attempt.deadline.0,
            OperationState::BackingOff(_, _, at) => Some(*at),
            _ => None,
        };
        let renewal = if cx.renewal_starved { None } else { P::renewal_deadline(self) };
        earliest(self.pending.iter().map(|pending| pending.timeout_at).chain([foreground, renewal]))
    }

    fn memory(&self, now: Instant) -> Option<Span> {
        P::memory(self, now)
    }

    fn is_idle(&self) -> bool {
        self.state == OperationState::Idle
    }

    fn restart(&mut self) {
        *self = ServiceClient { acquisitions: self.acquisitions, ..ServiceClient::new(P::clone(&self.config)) };
    }

    fn ignored_params(&self) -> &'static [&'static str] {
        if P::HAS_JITTER { &["backoff"] } else { &["backoff", "jitter"] }
    }
}
