//! Redisson's multi-lock, which needs all of its child locks, and the deprecated RedissonRedLock, which needs a
//! majority.
//!
//! Each child is an ordinary [`Redisson`] client, and the children are acquired in order. If too many fail, the rest
//! are released and a new round starts after a delay. There is no final validity check, so the first child may have
//! expired by the time the last one is acquired.

use std::collections::VecDeque;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use super::Redisson;
use super::config::{Config, Flavor, Operation, RequestContext, millis};
use crate::history::{LockEvent, LockFailure};
use crate::locks::{Identity, Input, LockClient, LockRequestId, Output, Params};
use crate::time::{LocalTime, Span, add_span, span_between};
use crate::wire::Reply;

/// The wait time per child in one round, if the caller sets no deadline.
const WAIT_PER_CHILD: Span = Span::from_millis(1_500);

/// A client that acquires several Redisson locks as a unit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MultiLock {
    policy: Policy,
    children: Vec<Child>,
    /// The number of `PEXPIRE` requests, which the multi-lock sends directly rather than through a child.
    requests: u32,
    /// The `PEXPIRE` requests in flight.
    pending: Vec<LockRequestId>,
    state: State,
    holds: u32,
    outputs: VecDeque<Output>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Policy {
    /// The number of children required to hold the lock.
    needed: usize,
    /// A red lock divides the remaining wait time among the children, and ignores their release errors.
    is_red_lock: bool,
    lease: Option<Span>,
    ttl: Span,
    /// The timeout for `PEXPIRE` requests.
    timeout: Option<Span>,
    /// The delay after a failed round.
    retry: Span,
    /// Reproduces an old bug that computed the provisional lease from a wait time of -1 ms (meaning "forever").
    negative_lease_bug: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Child {
    client: Redisson,
    config: Arc<Config>,
    /// The deadline of the child's last [`Output::Wait`].
    until: Option<i64>,
    /// Whether the child was acquired in the current round.
    acquired: bool,
}

/// The state of the foreground operation. Times are microseconds on the client's monotonic clock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum State {
    #[default]
    Idle,
    /// Acquiring the child at the given index.
    Acquiring { round: Round, child: usize },
    /// Releasing a child whose acquire timed out, and so may have been executed.
    Undoing { round: Round, child: usize },
    /// Applying the requested lease time to the children. The requests time out at `at`.
    SettingLease { round: Round, at: Option<i64> },
    /// Releasing the children acquired in a failed round.
    RollingBack { round: Round, after: AfterRollback, outstanding: usize },
    /// Waiting to start the next round at `at`.
    BackingOff { round: Round, at: i64 },
    /// Releasing the children, and counting the releases that fail.
    Releasing { outstanding: usize, failures: usize },
    /// Checking the children, and counting those that are still held.
    Checking { outstanding: usize, owned: usize },
}

/// One pass over the children.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Round {
    /// The deadline of the whole acquire.
    deadline: Option<i64>,
    /// The deadline of this round.
    until: i64,
    started_at: i64,
    /// The provisional lease time with which the children are acquired.
    lease_ms: Option<i64>,
    /// Whether another client held one of the children.
    contended: bool,
}

/// The action to take after rolling back a failed round.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum AfterRollback {
    /// Start another round.
    Retry,
    /// Fail because the deadline has passed.
    DeadlinePassed,
    /// Fail because a request timed out.
    TimedOut,
}

impl MultiLock {
    /// Creates a multi-lock client that needs all of `KEY:1`, `KEY:2`, ... on one server.
    pub(super) fn across_keys(params: &Params, identity: Identity) -> MultiLock {
        let children = keys(params).map(|key| Params { key, ..params.clone() }).collect::<Vec<_>>();
        let needed = children.len();
        MultiLock::new(Flavor::MultiLockChild, children, needed, params, &identity)
    }

    /// Creates a RedissonRedLock client that needs the same key on a majority of the nodes.
    pub(super) fn across_nodes(params: &Params, identity: Identity) -> MultiLock {
        let children: Vec<Params> =
            params.nodes.iter().map(|node| Params { nodes: vec![*node], ..params.clone() }).collect();
        let needed = children.len() / 2 + 1;
        MultiLock::new(Flavor::RedLockChild, children, needed, params, &identity)
    }

    fn new(flavor: Flavor, children: Vec<Params>, needed: usize, params: &Params, identity: &Identity) -> MultiLock {
        let child = |params: Params| {
            let client = Redisson::new(flavor, &params, identity.clone());
            Child { config: client.config.clone(), client, until: None, acquired: false }
        };
        let policy = Policy {
            needed,
            is_red_lock: flavor == Flavor::RedLockChild,
            lease: params.span("lease"),
            ttl: params.ttl,
            timeout: params.timeout,
            retry: params.retry.max(Span(1)),
            negative_lease_bug: params.flag("negative_lease_bug").unwrap_or(false),
        };
        let children = children.into_iter().map(child).collect();
        MultiLock {
            policy,
            children,
            requests: 0,
            pending: Vec::new(),
            state: State::Idle,
            holds: 0,
            outputs: VecDeque::new(),
        }
    }

    /// Returns the state after a crash and restart: an idle client with a new owner ID.
    pub fn restarted(&self) -> MultiLock {
        let child = |child: &Child| {
            let client = child.client.restarted();
            Child { config: client.config.clone(), client, until: None, acquired: false }
        };
        MultiLock {
            policy: self.policy.clone(),
            children: self.children.iter().map(child).collect(),
            requests: 0,
            pending: Vec::new(),
            state: State::Idle,
            holds: 0,
            outputs: VecDeque::new(),
        }
    }

    /// Hashes the state relative to `now`. See [`Client::hash_state`](crate::locks::Client::hash_state).
    pub fn hash_state(&self, now: LocalTime, hasher: &mut impl Hasher) {
        let MultiLock {
            policy: _, // Constant.
            requests,
            pending,
            children,
            state,
            holds,
            outputs,
        } = self;
        for child in children {
            let Child {
                config: _, // Shared with `client`.
                until: _,  // Derived from `client`.
                client,
                acquired,
            } = child;
            acquired.hash(hasher);
            client.hash_state(now, hasher);
        }
        state.hash_state(now.monotonic, hasher);
        let next_request = self.request_id(children.len(), *requests);
        pending.len().hash(hasher);
        pending.iter().for_each(|request| (next_request.0 - request.0).hash(hasher));
        holds.hash(hasher);
        outputs.hash(hasher);
    }

    /// Returns an upper bound on the request IDs used so far.
    pub fn requests_sent(&self) -> u32 {
        let max = self.children.iter().map(|child| child.client.requests_sent()).chain([self.requests]).max();
        self.request_id(self.children.len(), max.unwrap_or(0)).0
    }

    /// Interleaves the request IDs of all senders. `sender` is a child's index, or the number of children for the
    /// multi-lock's own requests.
    fn request_id(&self, sender: usize, request: u32) -> LockRequestId {
        LockRequestId(request * (self.children.len() as u32 + 1) + sender as u32)
    }

    fn acquire(&mut self, now: LocalTime, wait: Option<Span>) {
        assert!(self.state == State::Idle, "LockClient rule 2: `Acquire` while another operation is in progress");
        self.emit(LockEvent::Acquiring);
        self.start_round(now, wait.map(|wait| add_span(now.monotonic, wait)));
    }

    fn start_round(&mut self, now: LocalTime, deadline: Option<i64>) {
        let budget = Span(WAIT_PER_CHILD.micros() * self.children.len() as u64);
        let until = deadline.unwrap_or_else(|| add_span(now.monotonic, budget));
        let wait_ms = match deadline {
            None if self.policy.negative_lease_bug => -1,
            _ => (until - now.monotonic) / 1_000,
        };
        let lease_ms = self.policy.lease.map(|lease| if wait_ms == 0 { millis(lease) } else { 2 * wait_ms });
        for child in &mut self.children {
            child.acquired = false;
            child.client.override_lease(lease_ms);
        }
        self.acquire_child(now, Round { deadline, until, started_at: now.monotonic, lease_ms, contended: false }, 0);
    }

    fn acquire_child(&mut self, now: LocalTime, round: Round, child: usize) {
        let acquired = self.children.iter().filter(|child| child.acquired).count();
        let possible = acquired + self.children.len() - child;
        // Redisson stops at a failure once it has just enough children. Otherwise it checks the time after each child.
        let has_failed = child > 0 && !self.children[child - 1].acquired;
        if has_failed && acquired == self.policy.needed {
            return self.apply_lease(now, round);
        }
        if round.until > round.started_at && round.until <= now.monotonic {
            return self.fail_round(now, round);
        }
        if acquired >= self.policy.needed && child == self.children.len() {
            return self.apply_lease(now, round);
        }
        if possible < self.policy.needed {
            return self.fail_round(now, round);
        }
        let remaining = span_between(now.monotonic, round.until);
        let share = Span((remaining.micros() / self.children.len() as u64).max(1_000));
        let wait = if self.policy.is_red_lock { share } else { remaining };
        self.state = State::Acquiring { round, child };
        self.drive_child(now, child, Input::Acquire { wait: Some(wait), ttl: None });
    }

    /// Replaces the provisional leases with the requested lease time, once enough children are acquired.
    fn apply_lease(&mut self, now: LocalTime, round: Round) {
        let Some(lease) = self.policy.lease else { return self.finish_acquire(now, round) };
        let round = Round { started_at: now.monotonic, ..round };
        for child in 0..self.children.len() {
            self.children[child].client.override_lease(Some(millis(lease)));
            if self.children[child].acquired {
                self.send_expire(now, child, lease);
            }
        }
        let at = self.policy.timeout.map(|timeout| add_span(now.monotonic, timeout));
        self.state = State::SettingLease { round, at };
    }

    fn send_expire(&mut self, now: LocalTime, child: usize, lease: Span) {
        let config = &self.children[child].config;
        let context = RequestContext { now, lease_ms: Some(millis(lease)), ..RequestContext::default() };
        let (code, command) =
            config.command(Operation::Expire, &context).expect("multi-lock pseudocode has a PEXPIRE line");
        let (to, phase) = (config.node(), Operation::Expire.phase());
        let request = self.request_id(self.children.len(), self.requests);
        self.requests += 1;
        self.pending.push(request);
        self.outputs.push_back(Output::Send { to, request, phase, code: Some(code), command });
    }

    fn finish_acquire(&mut self, now: LocalTime, round: Round) {
        self.state = State::Idle;
        self.holds += 1;
        let lease = self.policy.lease.unwrap_or(self.policy.ttl);
        let elapsed = span_between(round.started_at, now.monotonic);
        self.emit(match self.holds {
            1 => LockEvent::Acquired { token: None, valid_for: Some(lease - elapsed) },
            count => LockEvent::Reentered { count },
        });
    }

    fn fail_round(&mut self, now: LocalTime, round: Round) {
        let deadline_passed = round.deadline.is_some_and(|deadline| deadline <= now.monotonic);
        self.roll_back(now, round, if deadline_passed { AfterRollback::DeadlinePassed } else { AfterRollback::Retry });
    }

    fn roll_back(&mut self, now: LocalTime, round: Round, after: AfterRollback) {
        let acquired = |child: &Child| child.acquired;
        if self.release_children(now, acquired, |outstanding| State::RollingBack { round, after, outstanding }) == 0 {
            self.finish_rollback(now, round, after);
        }
    }

    fn finish_rollback(&mut self, now: LocalTime, round: Round, after: AfterRollback) {
        let at = add_span(now.monotonic, self.policy.retry);
        let reason = match after {
            AfterRollback::Retry if round.deadline.is_none_or(|deadline| at <= deadline) => {
                self.state = State::BackingOff { round, at };
                return;
            }
            AfterRollback::Retry | AfterRollback::DeadlinePassed if round.contended => LockFailure::Held,
            AfterRollback::Retry | AfterRollback::DeadlinePassed | AfterRollback::TimedOut => LockFailure::TimedOut,
        };
        self.state = State::Idle;
        self.emit(LockEvent::AcquireFailed { reason });
    }

    fn release(&mut self, now: LocalTime) {
        self.state = State::Idle;
        self.emit(LockEvent::Releasing);
        if self.holds == 0 {
            return self.emit(LockEvent::ReleaseFailed { reason: LockFailure::NotHolder });
        }
        self.release_children(now, |_| true, |outstanding| State::Releasing { outstanding, failures: 0 });
    }

    /// Releases the children that satisfy `predicate`, and returns their number.
    fn release_children(
        &mut self,
        now: LocalTime,
        predicate: impl Fn(&Child) -> bool,
        state: impl FnOnce(usize) -> State,
    ) -> usize {
        let selected: Vec<usize> = (0..self.children.len()).filter(|child| predicate(&self.children[*child])).collect();
        self.state = state(selected.len());
        for child in &selected {
            self.drive_child(now, *child, Input::Release);
        }
        selected.len()
    }

    fn check(&mut self, now: LocalTime) {
        self.state = State::Checking { outstanding: self.children.len(), owned: 0 };
        for child in 0..self.children.len() {
            self.drive_child(now, child, Input::Check);
        }
    }

    /// Delivers an input to a child and processes its outputs.
    fn drive_child(&mut self, now: LocalTime, child: usize, input: Input) {
        self.children[child].client.handle(now, input);
        let mut events = Vec::new();
        loop {
            match self.children[child].client.poll() {
                Output::Send { to, request, phase, code, command } => {
                    let request = self.request_id(child, request.0);
                    self.outputs.push_back(Output::Send { to, request, phase, code, command });
                }
                Output::Cancel { request } => {
                    let request = self.request_id(child, request.0);
                    self.outputs.push_back(Output::Cancel { request });
                }
                Output::Event(event) => events.push(event),
                Output::Choose { .. } => unreachable!("child locks make no random choices"),
                Output::Wait { until } => {
                    self.children[child].until = until;
                    break;
                }
            }
        }
        for event in events {
            self.on_child_event(now, child, event);
        }
    }

    fn on_child_event(&mut self, now: LocalTime, child: usize, event: LockEvent) {
        match event {
            LockEvent::Acquired { .. } | LockEvent::Reentered { .. } => {
                self.children[child].acquired = true;
                if let State::Acquiring { round, .. } = self.state {
                    self.acquire_child(now, round, child + 1);
                }
            }
            LockEvent::AcquireFailed { reason } => {
                if let State::Acquiring { mut round, .. } = self.state {
                    if reason == LockFailure::TimedOut {
                        self.state = State::Undoing { round, child };
                        return self.drive_child(now, child, Input::Release);
                    }
                    round.contended |= reason == LockFailure::Held;
                    self.acquire_child(now, round, child + 1);
                }
            }
            LockEvent::Released | LockEvent::ReleasedNested { .. } => self.on_child_released(now, false),
            LockEvent::ReleaseFailed { .. } => self.on_child_released(now, true),
            LockEvent::OwnershipChecked { is_owner } => self.on_child_checked(is_owner),
            // A child's watchdog already runs while the others are being acquired.
            LockEvent::Renewed { .. } | LockEvent::RenewFailed { .. } if self.holds == 0 => {}
            event @ (LockEvent::Renewed { .. } | LockEvent::RenewFailed { .. }) => self.emit(event),
            LockEvent::Acquiring | LockEvent::Releasing | LockEvent::ValidityChecked | LockEvent::Lost => {}
        }
    }

    fn on_child_released(&mut self, now: LocalTime, failed: bool) {
        match &mut self.state {
            &mut State::Undoing { round, child } => self.acquire_child(now, round, child + 1),
            State::RollingBack { round, after, outstanding } => {
                *outstanding -= 1;
                if *outstanding == 0 {
                    let (round, after) = (*round, *after);
                    self.finish_rollback(now, round, after);
                }
            }
            State::Releasing { outstanding, failures } => {
                *outstanding -= 1;
                *failures += usize::from(failed && !self.policy.is_red_lock);
                if *outstanding > 0 {
                    return;
                }
                let failures = *failures;
                self.state = State::Idle;
                self.holds -= 1;
                self.emit(match (failures, self.holds) {
                    (0, 0) => LockEvent::Released,
                    (0, count) => LockEvent::ReleasedNested { count },
                    _ => LockEvent::ReleaseFailed { reason: LockFailure::NotHolder },
                });
            }
            _ => {}
        }
    }

    fn on_child_checked(&mut self, owns_child: bool) {
        let State::Checking { outstanding, owned } = &mut self.state else { return };
        *outstanding -= 1;
        *owned += usize::from(owns_child);
        if *outstanding == 0 {
            let is_owner = *owned >= self.policy.needed;
            self.state = State::Idle;
            self.emit(LockEvent::OwnershipChecked { is_owner });
        }
    }

    fn on_response(&mut self, now: LocalTime, request: LockRequestId, input: impl FnOnce(LockRequestId) -> Input) {
        let senders = self.children.len() as u32 + 1;
        let (number, sender) = (request.0 / senders, (request.0 % senders) as usize);
        if sender < self.children.len() {
            return self.drive_child(now, sender, input(LockRequestId(number)));
        }
        // The result of PEXPIRE is ignored, even if the child's key no longer exists.
        self.pending.retain(|pending| *pending != request);
        if let State::SettingLease { round, .. } = self.state
            && self.pending.is_empty()
        {
            self.finish_acquire(now, round);
        }
    }

    fn on_timer(&mut self, now: LocalTime) {
        for child in 0..self.children.len() {
            if self.children[child].until.is_some_and(|until| until <= now.monotonic) {
                self.drive_child(now, child, Input::Timer);
            }
        }
        match self.state {
            State::BackingOff { round, at } if at <= now.monotonic => self.start_round(now, round.deadline),
            State::SettingLease { at: Some(at), .. } if at <= now.monotonic => self.on_lease_timeout(now),
            _ => {}
        }
    }

    fn on_lease_timeout(&mut self, now: LocalTime) {
        let State::SettingLease { round, .. } = self.state else { return };
        self.outputs.extend(self.pending.drain(..).map(|request| Output::Cancel { request }));
        self.roll_back(now, round, AfterRollback::TimedOut);
    }

    fn emit(&mut self, event: LockEvent) {
        self.outputs.push_back(Output::Event(event));
    }
}

/// Returns the keys of a multi-lock's children.
pub(super) fn keys(params: &Params) -> impl Iterator<Item = Arc<str>> {
    let children = params.integer("children").unwrap_or(DEFAULT_CHILDREN);
    (1..=children).map(|child| Arc::from(format!("{}:{child}", params.key)))
}

pub(super) const DEFAULT_CHILDREN: i64 = 3;

impl LockClient for MultiLock {
    fn handle(&mut self, now: LocalTime, input: Input) {
        match input {
            Input::Acquire { wait, ttl: _ } => self.acquire(now, wait),
            Input::StarveRenewal(_) => {
                (0..self.children.len()).for_each(|child| self.drive_child(now, child, input.clone()))
            }
            Input::Extend { .. } | Input::Cancel | Input::SharedToken(_) => {
                unreachable!("LockClient rule 2: missing capability")
            }
            Input::Release => self.release(now),
            Input::Check => self.check(now),
            Input::Reply { request, reply } => {
                self.on_response(now, request, |request| Input::Reply { request, reply })
            }
            Input::Disconnected { request } => {
                self.on_response(now, request, |request| Input::Disconnected { request })
            }
            Input::TimedOut { request } if self.pending.contains(&request) => {
                self.pending.retain(|pending| *pending != request);
                self.on_lease_timeout(now);
            }
            Input::TimedOut { request } => self.on_response(now, request, |request| Input::TimedOut { request }),
            Input::Push { from, message } => {
                // Behind one address, a message can come from any shard or from a promoted replica.
                let has_one_node = self.children.windows(2).all(|pair| pair[0].config.node() == pair[1].config.node());
                for child in 0..self.children.len() {
                    if has_one_node || self.children[child].config.node() == from {
                        self.drive_child(now, child, Input::Push { from, message: Reply::clone(&message) });
                    }
                }
            }
            Input::Timer => self.on_timer(now),
            // Child locks make no random choices.
            Input::Chosen(_) => {}
        }
    }

    fn poll(&mut self) -> Output {
        self.outputs.pop_front().unwrap_or_else(|| {
            let deadline = match self.state {
                State::BackingOff { at, .. } => Some(at),
                State::SettingLease { at, .. } => at,
                _ => None,
            };
            Output::Wait { until: self.children.iter().filter_map(|child| child.until).chain(deadline).min() }
        })
    }
}

impl Hash for MultiLock {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.hash_state(LocalTime::default(), hasher);
    }
}

impl State {
    fn hash_state(&self, now: i64, hasher: &mut impl Hasher) {
        std::mem::discriminant(self).hash(hasher);
        match self {
            State::Idle => {}
            State::Acquiring { round, child } | State::Undoing { round, child } => {
                (round.relative(now), child).hash(hasher)
            }
            State::SettingLease { round, at } => (round.relative(now), at.map(|at| at - now)).hash(hasher),
            State::RollingBack { round, after, outstanding } => (round.relative(now), after, outstanding).hash(hasher),
            State::BackingOff { round, at } => (round.relative(now), at - now).hash(hasher),
            State::Releasing { outstanding, failures } => (outstanding, failures).hash(hasher),
            State::Checking { outstanding, owned } => (outstanding, owned).hash(hasher),
        }
    }
}

impl Round {
    fn relative(self, now: i64) -> Round {
        let Round { deadline, until, started_at, lease_ms, contended } = self;
        let deadline = deadline.map(|deadline| deadline.saturating_sub(now));
        Round {
            deadline,
            until: until.saturating_sub(now),
            started_at: started_at.saturating_sub(now),
            lease_ms,
            contended,
        }
    }
}
