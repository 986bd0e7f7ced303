//! The Redis client between a lock and the network: applies a [`ConnectionPolicy`] to each command.
//!
//! *The lock* here is the [`LockClient`]. A *call* is one of its commands, and a *transmission* is one attempt to send
//! a call. Every transmission has its own request id, so the history shows a resend as a new command. The lock sees
//! only the final result. Times are microseconds on the client's monotonic clock.

use std::collections::VecDeque;
use std::hash::{Hash, Hasher};

use locklab_history::time::{LocalTime, Span, add_span};
use locklab_history::wire::{HashMark, NodeId, Reply};
use locklab_history::{LockEvent, Phase};
use locklab_locks::{ConnectionPolicy, Input, LockClient, LockRequestId, Output};

/// The unfinished commands of one lock client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Connection {
    policy: ConnectionPolicy,
    /// How long after its start a call may be retried: [`ConnectionPolicy::retry_percent`] of the TTL.
    retry_window: Option<Span>,
    calls: Vec<Call>,
    transmissions: u32,
    /// Whether release commands belong to an unlock, rather than to the rollback of a failed attempt.
    is_unlocking: bool,
    /// The servers on which the lock has an open transaction, that is, is between `MULTI` and `EXEC`.
    transactions: Vec<NodeId>,
    /// The timed-out transmissions whose connections have yet to be closed.
    timed_out: VecDeque<LockRequestId>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Call {
    /// The id by which the lock knows the command.
    request: LockRequestId,
    /// The lock's [`Output::Send`]. Its request id is zeroed, so that the id does not affect the state hash.
    send: Output,
    state: CallState,
    /// When the current state ends.
    deadline: Option<i64>,
    /// When the retry window closes. The call times out then, even if it has retries left.
    retry_until: Option<i64>,
    /// How many of the policy's `reconnects` and `resends` are used up.
    reconnects: u16,
    resends: u16,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum CallState {
    /// Transmitted with this id.
    InFlight(LockRequestId),
    /// Waiting to be transmitted.
    Queued,
    /// Waiting to report a timeout to the lock.
    TimingOut,
    /// Waiting to report a connection error to the lock.
    Disconnected,
}

/// The way in which a transmission failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Failure {
    Refused,
    Reset,
    TimedOut,
}

impl Connection {
    pub fn new(policy: ConnectionPolicy, ttl: Span) -> Connection {
        let retry_window = policy.retry_percent.map(|percent| Span(ttl.0 / 100 * u64::from(percent)));
        Connection {
            policy,
            retry_window,
            calls: Vec::new(),
            transmissions: 0,
            is_unlocking: false,
            transactions: Vec::new(),
            timed_out: VecDeque::new(),
        }
    }

    /// Returns the number of transmissions so far.
    pub fn requests_sent(&self) -> u32 {
        self.transmissions
    }

    /// Handles the reply to the transmission `sent`. Returns the lock's id for the call, or `None` if the call is
    /// retried or has been abandoned.
    pub fn on_reply(&mut self, now: i64, sent: LockRequestId, reply: &Reply) -> Option<LockRequestId> {
        let index = self.calls.iter().position(|call| call.state == CallState::InFlight(sent))?;
        let may_retry = self.policy.retries_no_replicas && self.calls[index].reconnects < self.policy.reconnects;
        if may_retry && reply.error_code() == Some("NOREPLICAS") {
            self.on_failure(now, sent, Failure::Refused);
            return None;
        }
        Some(self.calls.remove(index).request)
    }

    /// Schedules the retry of a failed transmission, or the report of its failure.
    pub fn on_failure(&mut self, now: i64, sent: LockRequestId, failure: Failure) {
        let Some(call) = self.calls.iter_mut().find(|call| call.state == CallState::InFlight(sent)) else { return };
        let retry_at = add_span(now, self.policy.delay(call.reconnects + call.resends));
        let is_subscribe = matches!(&call.send, Output::Send { command, .. } if command.name() == "SUBSCRIBE");
        let (retries, max) = match failure {
            Failure::Refused => (&mut call.reconnects, self.policy.reconnects),
            Failure::Reset | Failure::TimedOut => (&mut call.resends, self.policy.resends),
        };
        *retries += 1;
        let may_retry = *retries <= max;
        let (state, at) = match (failure, call.retry_until) {
            // The retry window closes before the next retry is due.
            (_, Some(until)) if may_retry && until <= retry_at => (CallState::TimingOut, until.max(now)),
            _ if may_retry => (CallState::Queued, retry_at),
            // Some Redis clients do not report a reset, so the call fails only when its read timeout expires.
            (Failure::Reset, _) if self.policy.waits_after_reset && !is_subscribe => {
                (CallState::TimingOut, call.deadline.unwrap_or(now))
            }
            (Failure::TimedOut, _) => (CallState::TimingOut, now),
            (Failure::Refused | Failure::Reset, _) => (CallState::Disconnected, now),
        };
        (call.state, call.deadline) = (state, Some(at));
    }

    /// Fails the transmissions whose read timeout has expired. This waits for a timer, so that a client that resumes
    /// from a pause first reads the replies that arrived in time.
    pub fn on_timer(&mut self, now: i64) {
        for index in 0..self.calls.len() {
            if let CallState::InFlight(sent) = self.calls[index].state
                && self.calls[index].is_due(now)
            {
                self.timed_out.push_back(sent);
                self.on_failure(now, sent, Failure::TimedOut);
            }
        }
    }

    /// Returns the next output of the lock or the connection.
    pub fn poll(&mut self, now: LocalTime, lock: &mut impl LockClient) -> Output {
        if let Some(request) = self.timed_out.pop_front() {
            return Output::Cancel { request };
        }
        loop {
            let output = match lock.poll() {
                send @ Output::Send { request, phase, .. } => {
                    Some(self.start_call(now.monotonic, request, phase, send))
                }
                Output::Cancel { request } => self.cancel(request),
                Output::Wait { until } => self.run_due_call(now, lock, until),
                Output::Event(event @ (LockEvent::Acquiring | LockEvent::Releasing)) => {
                    self.is_unlocking = event == LockEvent::Releasing;
                    Some(Output::Event(event))
                }
                other => Some(other),
            };
            if let Some(output) = output {
                return output;
            }
        }
    }

    fn start_call(&mut self, now: i64, request: LockRequestId, phase: Phase, send: Output) -> Output {
        // The retry window does not limit the retries of an unlock.
        let is_unlock = self.is_unlocking && phase == Phase::Release;
        let window = if is_unlock { None } else { self.retry_window };
        // A retry on a new connection would run outside the transaction, so such a call starts with no retries left.
        let is_in_transaction = self.track_transaction(&send);
        self.calls.push(Call {
            request,
            send: with_id(send, LockRequestId(0)),
            state: CallState::Queued,
            deadline: None,
            retry_until: window.map(|window| add_span(now, window)),
            reconnects: if is_in_transaction { self.policy.reconnects } else { 0 },
            resends: if is_in_transaction { self.policy.resends } else { 0 },
        });
        self.transmit(now, self.calls.len() - 1)
    }

    /// Tracks `MULTI` and its end, and returns whether `send` comes after a `MULTI`.
    fn track_transaction(&mut self, send: &Output) -> bool {
        let Output::Send { to, command, .. } = send else { return false };
        let was_open = self.transactions.contains(to);
        match command.arg(0) {
            Some("MULTI") if !was_open => self.transactions.push(*to),
            Some("EXEC" | "DISCARD") => self.transactions.retain(|node| node != to),
            _ => {}
        }
        was_open
    }

    /// Removes a call that got no reply, and returns its last state. Its connection closes, which ends any transaction.
    fn abandon(&mut self, index: usize) -> CallState {
        let call = self.calls.remove(index);
        self.transactions.retain(|node| !matches!(call.send, Output::Send { to, .. } if to == *node));
        call.state
    }

    fn transmit(&mut self, now: i64, index: usize) -> Output {
        let (call, id) = (&mut self.calls[index], LockRequestId(self.transmissions));
        self.transmissions += 1;
        call.state = CallState::InFlight(id);
        call.deadline = self.policy.read_timeout.map(|timeout| add_span(now, timeout));
        with_id(call.send.clone(), id)
    }

    fn cancel(&mut self, request: LockRequestId) -> Option<Output> {
        let index = self.calls.iter().position(|call| call.request == request)?;
        let CallState::InFlight(request) = self.abandon(index) else { return None };
        Some(Output::Cancel { request })
    }

    /// Retransmits or fails one call that is due. If none is due, returns a `Wait` for the earliest deadline, including
    /// the lock's own, `until`. Returns `None` if a failure was passed to the lock, which must then be polled again.
    fn run_due_call(&mut self, now: LocalTime, lock: &mut impl LockClient, until: Option<i64>) -> Option<Output> {
        for (index, call) in self.calls.iter().enumerate().filter(|(_, call)| call.is_due(now.monotonic)) {
            let input = match call.state {
                CallState::InFlight(_) => continue, // Left to `on_timer`.
                CallState::Queued => return Some(self.transmit(now.monotonic, index)),
                CallState::TimingOut => Input::TimedOut { request: call.request },
                CallState::Disconnected => Input::Disconnected { request: call.request },
            };
            self.abandon(index);
            lock.handle(now, input);
            return None;
        }
        Some(Output::Wait { until: self.calls.iter().filter_map(|call| call.deadline).chain(until).min() })
    }

    /// Hashes the state relative to `now` and to the lock's request counter, `requests`.
    pub fn hash_state(&self, now: i64, requests: u32, hasher: &mut impl Hasher) {
        // The policy and the window are constant.
        let Connection { policy: _, retry_window: _, calls, transmissions, is_unlocking, transactions, timed_out } =
            self;
        (is_unlocking, transactions, calls.len(), timed_out.len()).hash(hasher);
        timed_out.iter().for_each(|sent| HashMark::Request(transmissions - sent.0).hash(hasher));
        for Call { request, send, state, deadline, retry_until, reconnects, resends } in calls {
            let Output::Send { to, .. } = send else { unreachable!("a call starts with a send") };
            to.hash_part(hasher, |hasher| {
                let request = HashMark::Request(requests.wrapping_sub(request.0));
                (request, send, std::mem::discriminant(state), reconnects, resends).hash(hasher);
                [deadline, retry_until].map(|at| at.map(|at| (at - now).max(0))).hash(hasher);
                if let CallState::InFlight(sent) = state {
                    HashMark::Request(transmissions - sent.0).hash(hasher);
                }
            });
        }
    }
}

impl Call {
    fn is_due(&self, now: i64) -> bool {
        self.deadline.is_some_and(|deadline| deadline <= now)
    }
}

fn with_id(mut send: Output, id: LockRequestId) -> Output {
    if let Output::Send { request, .. } = &mut send {
        *request = id;
    }
    send
}
