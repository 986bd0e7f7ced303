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

use config::{Act, Call, Flavor, Setup, WatchdogStops};
pub use multi::Multi;
pub(super) use spec::kinds;
use state::{Attempt, Sent, Watchdog, Work};

use super::outbox::Outbox;
use super::{Identity, Input, LockClient, LockRequest, Output, Params};
use crate::history::{LockEvent, Refusal, Token};
use crate::time::{LocalTime, Span, between, later};
use crate::wire::Reply;

/// The maximum number of attempts when no replica acknowledges the lock.
const CONFIRMED_TRIES: u32 = 4;

/// Caps a spin lock's backoff at 2^7 = 128 ms.
const LONGEST_SPIN: u32 = 7;

/// A client of one of Redisson's locks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Redisson {
    setup: Arc<Setup>,
    /// The number of releases so far, which gives each one a unique latch key.
    releases: u32,
    work: Work,
    /// The reentrancy depth as seen by the application.
    holds: u32,
    /// Whether the client is subscribed to release notifications.
    listens: bool,
    /// Whether a notification arrived during a request. If so, the next failed attempt is retried immediately.
    woken: bool,
    watchdog: Watchdog,
    /// The number of holds registered with the watchdog.
    registered: u32,
    /// Overrides the lease time for a multi-lock's child.
    lease_ms: Option<i64>,
    outbox: Outbox,
}

/// The result of a request.
#[derive(Clone, Copy, Debug)]
enum Answer<'a> {
    Reply(&'a Reply),
    TimedOut,
    Disconnected,
}

impl Redisson {
    fn new(flavor: Flavor, params: &Params, identity: Identity) -> Redisson {
        Redisson::at_rest(Arc::new(Setup::new(flavor, params, identity)))
    }

    /// Returns the state after a crash and restart: an idle client with a new owner ID.
    pub fn restarted(&self) -> Redisson {
        let mut setup = Setup::clone(&self.setup);
        setup.identity.acquisitions += 1;
        Redisson::at_rest(Arc::new(setup))
    }

    fn at_rest(setup: Arc<Setup>) -> Redisson {
        Redisson {
            setup,
            releases: 0,
            work: Work::Idle,
            holds: 0,
            listens: false,
            woken: false,
            watchdog: Watchdog::Off,
            registered: 0,
            lease_ms: None,
            outbox: Outbox::default(),
        }
    }

    /// Hashes the state relative to `now`. See [`Client::hash_state`](super::Client::hash_state).
    pub fn hash_state(&self, now: LocalTime, hasher: &mut impl Hasher) {
        // The configuration is not hashed. Only its owner ID changes, and only on a restart.
        let Redisson { setup, releases, work, holds, listens, woken, watchdog, registered, lease_ms, outbox } = self;
        work.hash_state(now.monotonic, outbox.requests(), hasher);
        watchdog.hash_state(now.monotonic, outbox.requests(), hasher);
        (holds, listens, woken, registered, lease_ms).hash(hasher);
        if setup.latched {
            releases.hash(hasher);
        }
        outbox.hash_state(hasher);
    }

    /// Returns the number of requests sent so far.
    pub fn requests(&self) -> u32 {
        self.outbox.requests()
    }

    /// Overrides the lease time of later requests. The watchdog does not renew such a lease.
    fn ask_for_lease(&mut self, millis: Option<i64>) {
        self.lease_ms = millis;
    }

    fn acquire(&mut self, now: LocalTime, wait: Option<Span>) {
        assert!(self.work.is_idle(), "LockClient rule 2: `Acquire` while another operation is in progress");
        self.tell(LockEvent::Acquiring);
        let deadline = wait.map(|wait| later(now.monotonic, wait));
        self.ask(now, Attempt { deadline, began: now.monotonic, refused: 0, unconfirmed: 0 });
    }

    fn ask(&mut self, now: LocalTime, mut attempt: Attempt) {
        attempt.began = now.monotonic;
        self.work = Work::Asking(attempt, self.send(now, Act::Acquire));
    }

    fn asked(&mut self, now: LocalTime, attempt: Attempt, answer: Answer) {
        match answer {
            Answer::Reply(Reply::Nil) => self.given(now, attempt, None),
            Answer::Reply(Reply::Array(items)) => match items.first().and_then(Reply::integer) {
                Some(token) => self.given(now, attempt, u64::try_from(token).ok()),
                None => self.give_up(now, unexpected(answer)),
            },
            Answer::Reply(Reply::Integer(left)) => self.refused(now, attempt, *left),
            Answer::TimedOut if self.setup.resends => self.ask(now, attempt),
            _ => self.give_up(now, unexpected(answer)),
        }
    }

    /// Handles a grant from the master, waiting for replication if that is configured.
    fn given(&mut self, now: LocalTime, attempt: Attempt, token: Option<u64>) {
        if self.setup.replicas == 0 {
            return self.acquired(now, attempt, token);
        }
        self.work = Work::Confirming(attempt, token, self.send(now, Act::Confirm));
    }

    fn confirmed(&mut self, now: LocalTime, mut attempt: Attempt, token: Option<u64>, answer: Answer) {
        let replicas = match answer {
            Answer::Reply(reply) => reply.integer().unwrap_or(0),
            Answer::TimedOut | Answer::Disconnected => 0,
        };
        // Redisson accepts a single acknowledgment, regardless of the number of replicas.
        if replicas > 0 || !self.setup.sync_checked {
            return self.acquired(now, attempt, token);
        }
        attempt.unconfirmed += 1;
        if self.setup.sync_undone {
            self.releases += 1;
            self.work = Work::Undoing(attempt, self.send(now, Act::Release));
        } else {
            self.try_again(now, attempt);
        }
    }

    /// Schedules a retry after an attempt that no replica acknowledged.
    fn try_again(&mut self, now: LocalTime, attempt: Attempt) {
        if attempt.unconfirmed >= CONFIRMED_TRIES {
            return self.give_up(now, Refusal::TimedOut);
        }
        self.work = Work::Waiting(attempt, Some(later(now.monotonic, self.setup.sync_delay)));
    }

    fn acquired(&mut self, now: LocalTime, attempt: Attempt, token: Option<u64>) {
        self.stop_listening(now);
        self.holds += 1;
        if self.lease_ms.is_none() && self.setup.lease.is_none() {
            self.registered += 1;
            if self.watchdog == Watchdog::Off {
                self.watchdog = Watchdog::Due(later(now.monotonic, self.setup.renew_every()));
            }
        }
        let event = match self.holds {
            1 => {
                LockEvent::Acquired { token: token.map(Token::Number), valid_for: Some(self.left(attempt.began, now)) }
            }
            count => LockEvent::Reentered { count },
        };
        self.tell(event);
    }

    /// Handles a lock held by another client. `remaining` is its TTL in milliseconds, or negative if it has none.
    fn refused(&mut self, now: LocalTime, mut attempt: Attempt, left: i64) {
        if attempt.deadline.is_some_and(|deadline| deadline <= now.monotonic) {
            return self.give_up(now, Refusal::Held);
        }
        if self.setup.flavor == Flavor::Spin {
            let delay = Span::from_millis(1 << attempt.refused.min(LONGEST_SPIN));
            attempt.refused = attempt.refused.saturating_add(1);
            return self.wait(attempt, Some(later(now.monotonic, delay)));
        }
        if !self.listens {
            self.work = Work::Subscribing(attempt, self.send(now, Act::Subscribe));
        } else if std::mem::take(&mut self.woken) {
            self.ask(now, attempt);
        } else {
            let left = match u64::try_from(left) {
                // Avoid a busy loop.
                Ok(0) => Some(self.setup.params.retry),
                Ok(left) => Some(Span::from_millis(left)),
                Err(_) => None,
            };
            self.wait(attempt, left.map(|left| later(now.monotonic, left)));
        }
    }

    fn wait(&mut self, attempt: Attempt, until: Option<i64>) {
        let until = [until, attempt.deadline].into_iter().flatten().min();
        self.work = Work::Waiting(attempt, until);
    }

    fn subscribed(&mut self, now: LocalTime, attempt: Attempt, answer: Answer) {
        if !matches!(answer, Answer::Reply(Reply::Array(_))) {
            return self.give_up(now, unexpected(answer));
        }
        self.listens = true;
        self.woken = false;
        // Retry now, in case the lock was released before the subscription took effect.
        self.ask(now, attempt);
    }

    /// Ends the wait after a notification or a timer.
    fn wake(&mut self, now: LocalTime, attempt: Attempt) {
        if attempt.deadline.is_some_and(|deadline| deadline <= now.monotonic) {
            return self.give_up(now, Refusal::Held);
        }
        self.ask(now, attempt);
    }

    fn give_up(&mut self, now: LocalTime, why: Refusal) {
        self.work = Work::Idle;
        self.stop_listening(now);
        if self.setup.flavor == Flavor::Fair {
            self.work = Work::Leaving(why, self.send(now, Act::Leave));
        } else {
            self.tell(LockEvent::Refused { why });
        }
    }

    fn stop_listening(&mut self, now: LocalTime) {
        if std::mem::take(&mut self.listens) {
            // The response is ignored.
            self.send(now, Act::Unsubscribe);
        }
    }

    fn release(&mut self, now: LocalTime) {
        if let Work::Checking(sent) = std::mem::take(&mut self.work) {
            self.outbox.cancel(sent.request);
        }
        assert!(self.holds > 0, "LockClient rule 2: `Release` requires an earlier acquire");
        self.tell(LockEvent::Releasing);
        self.releases += 1;
        self.work = Work::Releasing(self.send(now, Act::Release));
    }

    fn released(&mut self, now: LocalTime, answer: Answer) {
        if self.setup.resends && matches!(answer, Answer::TimedOut) {
            self.work = Work::Releasing(self.send(now, Act::Release));
            return;
        }
        self.holds -= 1;
        self.count_down(answer);
        self.tell(match answer {
            // The event reflects the local hold count, which may differ from the server's.
            Answer::Reply(Reply::Integer(_)) if self.holds == 0 => LockEvent::Released,
            Answer::Reply(Reply::Integer(_)) => LockEvent::Descended { count: self.holds },
            Answer::Reply(Reply::Nil) => LockEvent::ReleaseFailed { why: Refusal::NotHolder },
            _ => LockEvent::ReleaseFailed { why: unexpected(answer) },
        });
    }

    /// Unregisters a hold from the watchdog, and stops the watchdog when none remain.
    fn count_down(&mut self, answer: Answer) {
        if self.setup.other_thread {
            return;
        }
        self.registered = match (self.setup.watchdog_stops, answer) {
            (WatchdogStops::Unlock, _) => self.registered.saturating_sub(1),
            (WatchdogStops::Free, Answer::Reply(Reply::Integer(1))) => 0,
            (WatchdogStops::Free, _) => self.registered,
        };
        if self.registered == 0 && self.watchdog != Watchdog::Stale {
            self.watchdog = Watchdog::Off;
        }
    }

    fn check(&mut self, now: LocalTime) {
        assert!(self.work.is_idle(), "LockClient rule 2: `Check` while another operation is in progress");
        self.work = Work::Checking(self.send(now, Act::Check));
    }

    fn renew(&mut self, now: LocalTime) {
        let sent = self.send(now, Act::Renew);
        self.watchdog = Watchdog::Running { sent, fired: now.monotonic };
    }

    fn renewed(&mut self, now: LocalTime, fired: i64, answer: Answer) {
        let next = Watchdog::Due(later(fired, self.setup.renew_every()).max(now.monotonic));
        let why = match answer {
            Answer::Reply(Reply::Integer(1)) => {
                self.watchdog = next;
                // Do not report a renewal that completes during a release.
                if !matches!(self.work, Work::Releasing(_)) {
                    let valid_for = Some(self.left(fired, now));
                    self.tell(LockEvent::Extended { valid_for });
                }
                return;
            }
            Answer::Reply(Reply::Integer(_)) => {
                // The lock has expired or changed owner. Redisson stops renewing without reporting it as lost.
                self.registered = 0;
                self.watchdog = Watchdog::Off;
                Refusal::NotHolder
            }
            _ => {
                self.watchdog = next;
                unexpected(answer)
            }
        };
        if self.setup.goes_stale {
            self.watchdog = Watchdog::Stale;
        }
        self.tell(LockEvent::ExtendFailed { why });
    }

    fn answered(&mut self, now: LocalTime, request: LockRequest, answer: Answer) {
        if self.work.sent().is_some_and(|sent| sent.request == request) {
            return self.work_answered(now, answer);
        }
        if let Watchdog::Running { sent, fired } = self.watchdog
            && sent.request == request
        {
            self.renewed(now, fired, answer);
        }
    }

    fn work_answered(&mut self, now: LocalTime, answer: Answer) {
        match std::mem::take(&mut self.work) {
            Work::Asking(attempt, _) => self.asked(now, attempt, answer),
            Work::Subscribing(attempt, _) => self.subscribed(now, attempt, answer),
            Work::Confirming(attempt, token, _) => self.confirmed(now, attempt, token, answer),
            Work::Undoing(attempt, _) => self.try_again(now, attempt),
            Work::Leaving(why, _) => self.tell(LockEvent::Refused { why }),
            Work::Releasing(_) => self.released(now, answer),
            Work::Checking(_) => {
                let mine = matches!(answer, Answer::Reply(Reply::Integer(1)));
                self.tell(LockEvent::Looked { mine });
            }
            idle @ (Work::Idle | Work::Waiting(..)) => self.work = idle,
        }
    }

    fn pushed(&mut self, now: LocalTime, message: &Reply) {
        let Reply::Array(items) = message else { return };
        let [kind, channel, _] = items.as_slice() else { return };
        let is_mine = self.listens && kind.text().as_deref() == Some("message");
        if !is_mine || channel.text() != self.setup.channel() {
            return;
        }
        match self.work {
            Work::Waiting(attempt, _) => self.wake(now, attempt),
            _ => self.woken = true,
        }
    }

    fn timer(&mut self, now: LocalTime) {
        match self.work {
            Work::Waiting(attempt, Some(until)) if until <= now.monotonic => self.wake(now, attempt),
            _ => {
                if let Some(request) = self.late(now, self.work.sent()) {
                    self.outbox.cancel(request);
                    self.work_answered(now, Answer::TimedOut);
                }
            }
        }
        match self.watchdog {
            Watchdog::Due(at) if at <= now.monotonic => self.renew(now),
            Watchdog::Running { sent, fired } => {
                if let Some(request) = self.late(now, Some(&sent)) {
                    self.outbox.cancel(request);
                    self.renewed(now, fired, Answer::TimedOut);
                }
            }
            Watchdog::Off | Watchdog::Due(_) | Watchdog::Stale => {}
        }
    }

    fn send(&mut self, now: LocalTime, act: Act) -> Sent {
        let other_thread = act == Act::Release && self.setup.other_thread;
        let call = Call { now, lease_ms: self.lease_ms, other_thread, number: self.releases };
        let (code, command) = self.setup.command(act, &call).expect("the pseudocode defines this operation");
        let request = self.outbox.send(self.setup.node(), act.phase(), code, command);
        Sent { request, at: now.monotonic }
    }

    fn tell(&mut self, event: LockEvent) {
        self.outbox.tell(event);
    }

    /// Returns the remaining lease time, conservatively measured from when the command was sent.
    fn left(&self, began: i64, now: LocalTime) -> Span {
        let lease = self.setup.lease.unwrap_or(self.setup.params.ttl);
        let lease = self.lease_ms.map_or(lease, |lease| Span::from_millis(u64::try_from(lease).unwrap_or(0)));
        lease - between(began, now.monotonic)
    }

    /// Returns the request's ID if it has timed out.
    fn late(&self, now: LocalTime, sent: Option<&Sent>) -> Option<LockRequest> {
        sent.filter(|sent| self.late_at(sent).is_some_and(|at| at <= now.monotonic)).map(|sent| sent.request)
    }

    fn late_at(&self, sent: &Sent) -> Option<i64> {
        self.setup.params.late_at(sent.at)
    }

    fn until(&self) -> Option<i64> {
        let work = match &self.work {
            Work::Waiting(_, until) => *until,
            work => work.sent().and_then(|sent| self.late_at(sent)),
        };
        let watchdog = match &self.watchdog {
            Watchdog::Off | Watchdog::Stale => None,
            Watchdog::Due(at) => Some(*at),
            Watchdog::Running { sent, .. } => self.late_at(sent),
        };
        work.into_iter().chain(watchdog).min()
    }
}

impl LockClient for Redisson {
    fn handle(&mut self, now: LocalTime, input: Input) {
        match input {
            Input::Acquire { wait } => self.acquire(now, wait),
            Input::Release => self.release(now),
            Input::Check => self.check(now),
            Input::Reply { request, reply } => self.answered(now, request, Answer::Reply(&reply)),
            Input::Disconnected { request } => self.answered(now, request, Answer::Disconnected),
            Input::Push { message, .. } => self.pushed(now, &message),
            Input::Timer => self.timer(now),
            // This client makes no random choices.
            Input::Chosen(_) => {}
        }
    }

    fn poll(&mut self) -> Output {
        self.outbox.take().unwrap_or_else(|| Output::Wait { until: self.until() })
    }
}

impl Hash for Redisson {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.requests().hash(hasher);
        self.hash_state(LocalTime::default(), hasher);
    }
}

/// Converts an unexpected response into a failure reason.
fn unexpected(answer: Answer) -> Refusal {
    match answer {
        Answer::Reply(reply) => Refusal::Error(reply.error_code().unwrap_or(Refusal::UNEXPECTED).into()),
        Answer::TimedOut => Refusal::TimedOut,
        Answer::Disconnected => Refusal::Disconnected,
    }
}

#[cfg(test)]
mod tests;
//@ CONFIRMED_TRIES MAX_SYNC_ATTEMPTS, LONGEST_SPIN MAX_BACKOFF_EXPONENT, listens is_subscribed, woken notified, ask_for_lease override_lease, ask start_attempt, asked on_acquire_response, given on_granted, confirmed on_wait_response, try_again retry_unacknowledged, acquired finish_acquire, refused on_contention, left remaining, subscribed on_subscribe_response, give_up fail_acquire, stop_listening unsubscribe, released on_release_response, count_down unregister_hold, renewed on_renew_response, pushed on_push, kind message_type, is_mine is_notification, late timed_out, Redisson.until next_deadline, unexpected failure_reason, call context, why reason, setup config, work state, tell emit, at_rest idle, answer response, Answer Response, act operation, began started_at, fired fired_at, late_at timeout_at, answered on_response, work_answered on_foreground_response, timer on_timer
