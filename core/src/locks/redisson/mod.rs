//! Redisson's family of locks.
//!
//! The lock is a Redis hash that maps its owner (`client:thread`) to a hold count, which makes it reentrant. Unless the
//! caller specifies a lease time, a watchdog renews the key every TTL/3 for as long as the process runs. A failed
//! acquire returns the key's remaining TTL. The client then subscribes to release notifications, retries once, and
//! waits for a notification or for that TTL to elapse.
//!
//! One state machine runs the reentrant, fair, read/write, fenced and spin locks, which differ mainly in their scripts.
//! [`MultiLock`] combines several locks into one.
//!
//! The behavior follows the source code of Redisson 4. The Lua scripts are reimplementations.

mod config;
mod multi;
mod source;
mod spec;
mod state;

use std::hash::{Hash, Hasher};
use std::sync::Arc;

use config::{Config, Flavor, Operation, RequestContext, WatchdogStop};
pub use multi::MultiLock;
pub(super) use spec::specs;
use state::{Attempt, PendingRequest, State, Watchdog};

use super::outbox::Outbox;
use super::{Capability, Identity, Input, LockClient, LockRequestId, Output, Params};
use crate::history::{LockEvent, LockFailure, Token};
use crate::time::{LocalTime, Span, add_span, span_between};
use crate::wire::Reply;

/// The maximum number of attempts when no replica acknowledges the lock.
const MAX_SYNC_ATTEMPTS: u32 = 4;

/// Caps a spin lock's backoff at 2^7 = 128 ms.
const MAX_BACKOFF_EXPONENT: u32 = 7;

/// A client of one of Redisson's locks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Redisson {
    config: Arc<Config>,
    /// The number of releases so far, which gives each one a unique latch key.
    releases: u32,
    state: State,
    /// The reentrancy depth as seen by the application.
    holds: u32,
    /// Whether the client is subscribed to release notifications.
    is_subscribed: bool,
    /// Whether a notification arrived during a request. If so, the next failed attempt is retried immediately.
    notified: bool,
    watchdog: Watchdog,
    /// The number of holds registered with the watchdog.
    registered: u32,
    /// Overrides the lease time for one acquisition, or for a multi-lock's child.
    lease_ms: Option<i64>,
    renewal_starved: bool,
    outbox: Outbox,
}

/// The result of a request.
#[derive(Clone, Copy, Debug)]
enum Response<'a> {
    Reply(&'a Reply),
    Timeout,
    Disconnected,
}

impl Redisson {
    fn new(flavor: Flavor, params: &Params, identity: Identity) -> Redisson {
        Redisson::idle(Arc::new(Config::new(flavor, params, identity)))
    }

    /// Returns the state after a crash and restart: an idle client with a new owner ID.
    pub fn restarted(&self) -> Redisson {
        let mut config = Config::clone(&self.config);
        config.identity.acquisitions += 1;
        Redisson::idle(Arc::new(config))
    }

    fn idle(config: Arc<Config>) -> Redisson {
        Redisson {
            config,
            releases: 0,
            state: State::Idle,
            holds: 0,
            is_subscribed: false,
            notified: false,
            watchdog: Watchdog::Off,
            registered: 0,
            lease_ms: None,
            renewal_starved: false,
            outbox: Outbox::default(),
        }
    }

    /// Hashes the state relative to `now`. See [`Client::hash_state`](super::Client::hash_state).
    pub fn hash_state(&self, now: LocalTime, hasher: &mut impl Hasher) {
        let Redisson {
            config,
            releases,
            state,
            holds,
            is_subscribed,
            notified,
            watchdog,
            registered,
            lease_ms,
            renewal_starved,
            outbox,
        } = self;
        state.hash_state(now.monotonic, outbox.requests_sent(), hasher);
        watchdog.hash_state(now.monotonic, outbox.requests_sent(), hasher);
        (holds, is_subscribed, notified, registered, lease_ms, renewal_starved).hash(hasher);
        // The owner ID changes on a restart. The rest of the configuration is constant.
        config.identity.acquisitions.hash(hasher);
        if config.unlock_latch {
            releases.hash(hasher);
        }
        outbox.hash_state(hasher);
    }

    /// Returns the number of requests sent so far.
    pub fn requests_sent(&self) -> u32 {
        self.outbox.requests_sent()
    }

    /// Overrides the lease time of later requests. The watchdog does not renew such a lease.
    fn override_lease(&mut self, millis: Option<i64>) {
        self.lease_ms = millis;
    }

    fn acquire(&mut self, now: LocalTime, wait: Option<Span>, ttl: Option<Span>) {
        assert!(self.state.is_idle(), "LockClient rule 2: `Acquire` while another operation is in progress");
        self.emit(LockEvent::Acquiring);
        if !matches!(self.config.flavor, Flavor::MultiLockChild | Flavor::RedLockChild) {
            self.lease_ms = ttl.map(config::millis);
        }
        let deadline = wait.map(|wait| add_span(now.monotonic, wait));
        self.start_attempt(now, Attempt { deadline, started_at: now.monotonic, spin_count: 0, sync_failures: 0 });
    }

    fn start_attempt(&mut self, now: LocalTime, mut attempt: Attempt) {
        attempt.started_at = now.monotonic;
        self.state = State::Acquiring(attempt, self.send(now, Operation::Acquire));
    }

    fn on_acquire_response(&mut self, now: LocalTime, attempt: Attempt, response: Response) {
        match response {
            Response::Reply(Reply::Nil) => self.on_granted(now, attempt, None),
            Response::Reply(Reply::Array(items)) => match items.first().and_then(Reply::integer) {
                Some(token) => self.on_granted(now, attempt, u64::try_from(token).ok()),
                None => self.fail_acquire(now, failure_reason(response)),
            },
            Response::Reply(Reply::Integer(remaining)) => self.on_contention(now, attempt, *remaining),
            Response::Timeout if self.config.resends => self.start_attempt(now, attempt),
            _ => self.fail_acquire(now, failure_reason(response)),
        }
    }

    /// Handles a grant from the master, waiting for replication if that is configured.
    fn on_granted(&mut self, now: LocalTime, attempt: Attempt, token: Option<u64>) {
        if self.config.wait_replicas == 0 {
            return self.finish_acquire(now, attempt, token);
        }
        self.state = State::AwaitingReplicas(attempt, token, self.send(now, Operation::WaitForReplicas));
    }

    fn on_wait_response(&mut self, now: LocalTime, mut attempt: Attempt, token: Option<u64>, response: Response) {
        let replicas = match response {
            Response::Reply(reply) => reply.integer().unwrap_or(0),
            Response::Timeout | Response::Disconnected => 0,
        };
        // Redisson accepts a single acknowledgment, regardless of the number of replicas.
        if replicas > 0 || !self.config.check_sync {
            return self.finish_acquire(now, attempt, token);
        }
        attempt.sync_failures += 1;
        if self.config.sync_rollback {
            self.releases += 1;
            self.state = State::RollingBack(attempt, self.send(now, Operation::Release));
        } else {
            self.retry_unacknowledged(now, attempt);
        }
    }

    /// Schedules a retry after an attempt that no replica acknowledged.
    fn retry_unacknowledged(&mut self, now: LocalTime, attempt: Attempt) {
        if attempt.sync_failures >= MAX_SYNC_ATTEMPTS {
            return self.fail_acquire(now, LockFailure::TimedOut);
        }
        self.state = State::Waiting(attempt, Some(add_span(now.monotonic, self.config.sync_delay)));
    }

    fn finish_acquire(&mut self, now: LocalTime, attempt: Attempt, token: Option<u64>) {
        self.unsubscribe(now);
        self.holds += 1;
        if self.lease_ms.is_none() && self.config.lease.is_none() {
            self.registered += 1;
            if self.watchdog == Watchdog::Off {
                self.watchdog = Watchdog::Due(add_span(now.monotonic, self.config.renew_every()));
            }
        }
        let event = match self.holds {
            1 => LockEvent::Acquired {
                token: token.map(Token::Fencing),
                valid_for: Some(self.valid_for(attempt.started_at, now)),
            },
            count => LockEvent::Reentered { count },
        };
        self.emit(event);
    }

    /// Handles a lock held by another client. `remaining` is its TTL in milliseconds, or negative if it has none.
    fn on_contention(&mut self, now: LocalTime, mut attempt: Attempt, remaining: i64) {
        if attempt.deadline.is_some_and(|deadline| deadline <= now.monotonic) {
            return self.fail_acquire(now, LockFailure::Held);
        }
        if self.config.flavor == Flavor::Spin {
            let delay = Span::from_millis(1 << attempt.spin_count.min(MAX_BACKOFF_EXPONENT));
            attempt.spin_count = attempt.spin_count.saturating_add(1);
            return self.wait(attempt, Some(add_span(now.monotonic, delay)));
        }
        if !self.is_subscribed {
            self.state = State::Subscribing(attempt, self.send(now, Operation::Subscribe));
        } else if std::mem::take(&mut self.notified) {
            self.start_attempt(now, attempt);
        } else {
            let remaining = match u64::try_from(remaining) {
                // Avoid a busy loop.
                Ok(0) => Some(self.config.params.retry),
                Ok(remaining) => Some(Span::from_millis(remaining)),
                Err(_) => None,
            };
            self.wait(attempt, remaining.map(|remaining| add_span(now.monotonic, remaining)));
        }
    }

    fn wait(&mut self, attempt: Attempt, until: Option<i64>) {
        let until = [until, attempt.deadline].into_iter().flatten().min();
        self.state = State::Waiting(attempt, until);
    }

    fn on_subscribe_response(&mut self, now: LocalTime, attempt: Attempt, response: Response) {
        if matches!(response, Response::Disconnected) {
            // Redisson resubscribes after a connection error. Here, the next failed attempt does.
            return self.wait(attempt, Some(add_span(now.monotonic, self.config.params.retry.max(Span(1)))));
        }
        if matches!(response, Response::Timeout) && attempt.deadline.is_some_and(|deadline| deadline > now.monotonic) {
            // `tryLock` goes on waiting for the subscription, at most for the rest of its wait time.
            return self.wait(attempt, None);
        }
        if !matches!(response, Response::Reply(Reply::Array(_))) {
            return self.fail_acquire(now, failure_reason(response));
        }
        self.is_subscribed = true;
        self.notified = false;
        // Retry now, in case the lock was released before the subscription took effect.
        self.start_attempt(now, attempt);
    }

    /// Ends the wait after a notification or a timer.
    fn wake(&mut self, now: LocalTime, attempt: Attempt) {
        if attempt.deadline.is_some_and(|deadline| deadline <= now.monotonic) {
            return self.fail_acquire(now, LockFailure::Held);
        }
        self.start_attempt(now, attempt);
    }

    fn fail_acquire(&mut self, now: LocalTime, reason: LockFailure) {
        self.state = State::Idle;
        self.unsubscribe(now);
        if self.config.flavor == Flavor::Fair {
            self.state = State::LeavingQueue(reason, self.send(now, Operation::LeaveQueue));
        } else {
            self.emit(LockEvent::AcquireFailed { reason });
        }
    }

    fn unsubscribe(&mut self, now: LocalTime) {
        if std::mem::take(&mut self.is_subscribed) {
            // The response is ignored.
            self.send(now, Operation::Unsubscribe);
        }
    }

    fn release(&mut self, now: LocalTime) {
        if let State::Checking(sent) = std::mem::take(&mut self.state) {
            self.outbox.cancel(sent.request);
        }
        self.emit(LockEvent::Releasing);
        self.releases += 1;
        self.state = State::Releasing(self.send(now, Operation::Release));
    }

    fn on_release_response(&mut self, now: LocalTime, response: Response) {
        if self.config.resends && matches!(response, Response::Timeout) {
            self.state = State::Releasing(self.send(now, Operation::Release));
            return;
        }
        if self.config.unlock_latch && matches!(response, Response::Reply(_)) {
            self.send(now, Operation::DeleteLatch);
        }
        self.holds = self.holds.saturating_sub(1);
        self.unregister_hold(response);
        self.emit(match response {
            // The event reflects the local hold count, which may differ from the server's.
            Response::Reply(Reply::Integer(_)) if self.holds == 0 => LockEvent::Released,
            Response::Reply(Reply::Integer(_)) => LockEvent::ReleasedNested { count: self.holds },
            Response::Reply(Reply::Nil) => LockEvent::ReleaseFailed { reason: LockFailure::NotHolder },
            _ => LockEvent::ReleaseFailed { reason: failure_reason(response) },
        });
    }

    fn cancel(&mut self, now: LocalTime) {
        let state = std::mem::take(&mut self.state);
        if let Some(sent) = state.pending_request() {
            self.outbox.cancel(sent.request);
        }
        let reason = LockFailure::Cancelled;
        match state {
            State::Idle | State::Checking(_) => {}
            State::Releasing(_) => {
                self.holds = self.holds.saturating_sub(1);
                self.unregister_hold(Response::Disconnected);
                self.emit(LockEvent::ReleaseFailed { reason });
            }
            _ => {
                self.unsubscribe(now);
                self.emit(LockEvent::AcquireFailed { reason });
            }
        }
    }

    /// Unregisters a hold from the watchdog, and stops the watchdog when none remain.
    fn unregister_hold(&mut self, response: Response) {
        if self.config.unlocks_from_other_thread {
            return;
        }
        self.registered = match (self.config.stop_watchdog_on, response) {
            (WatchdogStop::Unlock, _) => self.registered.saturating_sub(1),
            (WatchdogStop::Free, Response::Reply(Reply::Integer(1))) => 0,
            (WatchdogStop::Free, _) => self.registered,
        };
        if self.registered == 0 && self.watchdog != Watchdog::Stale {
            self.watchdog = Watchdog::Off;
        }
    }

    fn check(&mut self, now: LocalTime) {
        assert!(self.state.is_idle(), "LockClient rule 2: `Check` while another operation is in progress");
        self.state = State::Checking(self.send(now, Operation::Check));
    }

    fn renew(&mut self, now: LocalTime) {
        let sent = self.send(now, Operation::Renew);
        self.watchdog = Watchdog::Running { sent, fired_at: now.monotonic };
    }

    fn on_renew_response(&mut self, now: LocalTime, fired_at: i64, response: Response) {
        let next = Watchdog::Due(add_span(fired_at, self.config.renew_every()).max(now.monotonic));
        let reason = match response {
            Response::Reply(Reply::Integer(1)) => {
                self.watchdog = next;
                // Do not report a renewal that completes during a release.
                if !matches!(self.state, State::Releasing(_)) {
                    let valid_for = Some(self.config.params.ttl - span_between(fired_at, now.monotonic));
                    self.emit(LockEvent::Renewed { valid_for });
                }
                return;
            }
            Response::Reply(Reply::Integer(_)) => {
                // The lock has expired or changed owner. Redisson stops renewing without reporting it as lost.
                self.registered = 0;
                self.watchdog = Watchdog::Off;
                LockFailure::NotHolder
            }
            _ => {
                self.watchdog = next;
                failure_reason(response)
            }
        };
        if self.config.stale_registration {
            self.watchdog = Watchdog::Stale;
        }
        self.emit(LockEvent::RenewFailed { reason });
    }

    fn on_response(&mut self, now: LocalTime, request: LockRequestId, response: Response) {
        if self.state.pending_request().is_some_and(|sent| sent.request == request) {
            return self.on_foreground_response(now, response);
        }
        if let Watchdog::Running { sent, fired_at } = self.watchdog
            && sent.request == request
        {
            self.on_renew_response(now, fired_at, response);
        }
    }

    fn on_foreground_response(&mut self, now: LocalTime, response: Response) {
        match std::mem::take(&mut self.state) {
            State::Acquiring(attempt, _) => self.on_acquire_response(now, attempt, response),
            State::Subscribing(attempt, _) => self.on_subscribe_response(now, attempt, response),
            State::AwaitingReplicas(attempt, token, _) => self.on_wait_response(now, attempt, token, response),
            State::RollingBack(attempt, _) => self.retry_unacknowledged(now, attempt),
            State::LeavingQueue(reason, _) => self.emit(LockEvent::AcquireFailed { reason }),
            State::Releasing(_) => self.on_release_response(now, response),
            State::Checking(_) => {
                let is_owner = matches!(response, Response::Reply(Reply::Integer(1)));
                self.emit(LockEvent::OwnershipChecked { is_owner });
            }
            idle @ (State::Idle | State::Waiting(..)) => self.state = idle,
        }
    }

    fn on_push(&mut self, now: LocalTime, message: &Reply) {
        let Reply::Array(items) = message else { return };
        let [message_type, channel, _] = items.as_slice() else { return };
        let is_notification = self.is_subscribed && message_type.text().as_deref() == Some("message");
        if !is_notification || channel.text() != self.config.channel() {
            return;
        }
        match self.state {
            State::Waiting(attempt, _) => self.wake(now, attempt),
            _ => self.notified = true,
        }
    }

    fn on_timer(&mut self, now: LocalTime) {
        match self.state {
            State::Waiting(attempt, Some(until)) if until <= now.monotonic => self.wake(now, attempt),
            _ => {
                if let Some(request) = self.timed_out(now, self.state.pending_request()) {
                    self.outbox.cancel(request);
                    self.on_foreground_response(now, Response::Timeout);
                }
            }
        }
        match self.watchdog {
            Watchdog::Due(at) if at <= now.monotonic && !self.renewal_starved => self.renew(now),
            Watchdog::Running { sent, fired_at } => {
                if let Some(request) = self.timed_out(now, Some(&sent)) {
                    self.outbox.cancel(request);
                    self.on_renew_response(now, fired_at, Response::Timeout);
                }
            }
            Watchdog::Off | Watchdog::Due(_) | Watchdog::Stale => {}
        }
    }

    fn send(&mut self, now: LocalTime, operation: Operation) -> PendingRequest {
        let other_thread = operation == Operation::Release && self.config.unlocks_from_other_thread;
        // The watchdog always renews with its own timeout.
        let lease_ms = self.lease_ms.filter(|_| operation != Operation::Renew);
        let context = RequestContext { now, lease_ms, other_thread, release_number: self.releases };
        let (code, command) = self.config.command(operation, &context).expect("the pseudocode defines this operation");
        let request = self.outbox.send(self.config.node(), operation.phase(), code, command);
        PendingRequest { request, sent_at: now.monotonic }
    }

    fn emit(&mut self, event: LockEvent) {
        self.outbox.emit(event);
    }

    /// Returns the remaining lease time, conservatively measured from when the command was sent.
    fn valid_for(&self, started_at: i64, now: LocalTime) -> Span {
        let lease = self.config.lease.unwrap_or(self.config.params.ttl);
        let lease = self.lease_ms.map_or(lease, |lease| Span::from_millis(u64::try_from(lease).unwrap_or(0)));
        lease - span_between(started_at, now.monotonic)
    }

    /// Returns the request's ID if it has timed out.
    fn timed_out(&self, now: LocalTime, sent: Option<&PendingRequest>) -> Option<LockRequestId> {
        sent.filter(|sent| self.timeout_at(sent).is_some_and(|at| at <= now.monotonic)).map(|sent| sent.request)
    }

    fn timeout_at(&self, sent: &PendingRequest) -> Option<i64> {
        self.config.params.timeout_at(sent.sent_at)
    }

    fn next_deadline(&self) -> Option<i64> {
        let foreground = match &self.state {
            State::Waiting(_, until) => *until,
            foreground => foreground.pending_request().and_then(|sent| self.timeout_at(sent)),
        };
        let watchdog = match &self.watchdog {
            Watchdog::Off | Watchdog::Stale => None,
            Watchdog::Due(at) => (!self.renewal_starved).then_some(*at),
            Watchdog::Running { sent, .. } => self.timeout_at(sent),
        };
        foreground.into_iter().chain(watchdog).min()
    }
}

impl LockClient for Redisson {
    fn handle(&mut self, now: LocalTime, input: Input) {
        match input {
            Input::Acquire { wait, ttl } => self.acquire(now, wait, ttl),
            Input::Cancel => self.cancel(now),
            Input::StarveRenewal(starved) => self.renewal_starved = starved,
            Input::Extend { .. } | Input::SharedToken(_) => unreachable!("LockClient rule 2: missing capability"),
            Input::Release => self.release(now),
            Input::Check => self.check(now),
            Input::Reply { request, reply } => self.on_response(now, request, Response::Reply(&reply)),
            Input::Disconnected { request } => self.on_response(now, request, Response::Disconnected),
            Input::TimedOut { request } => self.on_response(now, request, Response::Timeout),
            Input::Push { message, .. } => self.on_push(now, &message),
            Input::Timer => self.on_timer(now),
            // This client makes no random choices.
            Input::Chosen(_) => {}
        }
    }

    fn poll(&mut self) -> Output {
        self.outbox.pop().unwrap_or_else(|| Output::Wait { until: self.next_deadline() })
    }

    fn supports(&self, capability: Capability) -> bool {
        match capability {
            Capability::TtlPerAcquire | Capability::Cancel | Capability::Threads => true,
            Capability::Watchdog => self.config.lease.is_none(),
            Capability::Extend | Capability::SharedToken => false,
        }
    }
}

impl Hash for Redisson {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.requests_sent().hash(hasher);
        self.hash_state(LocalTime::default(), hasher);
    }
}

/// Converts an unexpected response into a failure reason.
fn failure_reason(response: Response) -> LockFailure {
    match response {
        Response::Reply(reply) => LockFailure::Error(reply.error_code().unwrap_or(LockFailure::UNEXPECTED).into()),
        Response::Timeout => LockFailure::TimedOut,
        Response::Disconnected => LockFailure::Disconnected,
    }
}

#[cfg(test)]
mod tests;
