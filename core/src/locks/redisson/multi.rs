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
use super::config::{Act, Call, Flavor, Setup, millis};
use crate::history::{LockEvent, Refusal};
use crate::locks::{Identity, Input, LockClient, LockRequest, Output, Params};
use crate::time::{LocalTime, Span, between, later};
use crate::wire::Reply;

/// The wait time per child in one round, if the caller sets no deadline.
const BUDGET: Span = Span::from_millis(1_500);

/// A client that acquires several Redisson locks as a unit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Multi {
    rules: Rules,
    children: Vec<Child>,
    /// The number of `PEXPIRE` requests, which the multi-lock sends directly rather than through a child.
    requests: u32,
    /// The `PEXPIRE` requests in flight.
    open: Vec<LockRequest>,
    work: Work,
    holds: u32,
    due: VecDeque<Output>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Rules {
    /// The number of children required to hold the lock.
    needed: usize,
    /// Whether the remaining wait time is divided among the children.
    shares_wait: bool,
    lease: Option<Span>,
    ttl: Span,
    /// The timeout for `PEXPIRE` requests.
    timeout: Option<Span>,
    /// The delay after a failed round.
    retry: Span,
    /// Reproduces an old bug that computed the provisional lease from a wait time of -1 ms (meaning "forever").
    minus_one: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Child {
    client: Redisson,
    setup: Arc<Setup>,
    until: Option<i64>,
    /// Whether the child was acquired in the current round.
    fresh: bool,
}

/// The state of the foreground operation. Times are microseconds on the client's monotonic clock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Work {
    #[default]
    Idle,
    /// Acquiring the child at the given index.
    Taking { round: Round, child: usize },
    /// Applying the requested lease time to the children. The requests time out at `at`.
    Expiring { round: Round, at: Option<i64> },
    /// Releasing the children acquired in a failed round.
    Undoing { round: Round, why: Why, missing: usize },
    /// Waiting to start the next round at `at`.
    Pausing { round: Round, at: i64 },
    /// Releasing the children, and counting the releases that fail.
    Releasing { missing: usize, strange: usize },
    /// Checking the children, and counting those that are still held.
    Checking { missing: usize, mine: usize },
}

/// One pass over the children.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Round {
    /// The deadline of the whole acquire.
    deadline: Option<i64>,
    /// The deadline of this round.
    until: i64,
    began: i64,
    /// The provisional lease time with which the children are acquired.
    lease_ms: Option<i64>,
}

/// The action to take after rolling back a failed round.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Why {
    /// Start another round.
    Again,
    /// Fail because the deadline has passed.
    Held,
    /// Fail because a request timed out.
    TimedOut,
}

impl Multi {
    /// Creates a multi-lock client that needs all of `KEY:1`, `KEY:2`, ... on one server.
    pub(super) fn of_keys(params: &Params, identity: Identity) -> Multi {
        let children = keys(params).map(|key| Params { key, ..params.clone() }).collect::<Vec<_>>();
        let needed = children.len();
        Multi::new(Flavor::MultiLockChild, children, needed, params, &identity)
    }

    /// Creates a RedissonRedLock client that needs the same key on a majority of the nodes.
    pub(super) fn of_nodes(params: &Params, identity: Identity) -> Multi {
        let children: Vec<Params> =
            params.nodes.iter().map(|node| Params { nodes: vec![*node], ..params.clone() }).collect();
        let needed = children.len() / 2 + 1;
        Multi::new(Flavor::RedLockChild, children, needed, params, &identity)
    }

    fn new(flavor: Flavor, children: Vec<Params>, needed: usize, params: &Params, identity: &Identity) -> Multi {
        let child = |params: Params| {
            let client = Redisson::new(flavor, &params, identity.clone());
            Child { setup: client.setup.clone(), client, until: None, fresh: false }
        };
        let rules = Rules {
            needed,
            shares_wait: flavor == Flavor::RedLockChild,
            lease: params.span("lease"),
            ttl: params.ttl,
            timeout: params.timeout,
            retry: params.retry.max(Span(1)),
            minus_one: params.word("unbounded_wait") == Some("minus-one"),
        };
        let children = children.into_iter().map(child).collect();
        Multi { rules, children, requests: 0, open: Vec::new(), work: Work::Idle, holds: 0, due: VecDeque::new() }
    }

    /// Returns the state after a crash and restart: an idle client with a new owner ID.
    pub fn restarted(&self) -> Multi {
        let child = |child: &Child| {
            let client = child.client.restarted();
            Child { setup: client.setup.clone(), client, until: None, fresh: false }
        };
        Multi {
            rules: self.rules.clone(),
            children: self.children.iter().map(child).collect(),
            requests: 0,
            open: Vec::new(),
            work: Work::Idle,
            holds: 0,
            due: VecDeque::new(),
        }
    }

    /// Hashes the state relative to `now`. See [`Client::hash_state`](crate::locks::Client::hash_state).
    pub fn hash_state(&self, now: LocalTime, hasher: &mut impl Hasher) {
        let Multi {
            rules: _,    // Constant.
            requests: _, // Only used to allocate request IDs.
            open: _,     // Covered only indirectly, by the driver's in-flight messages.
            children,
            work,
            holds,
            due,
        } = self;
        for child in children {
            let Child {
                setup: _, // Shared with `client`.
                until: _, // Derived from `client`.
                client,
                fresh,
            } = child;
            fresh.hash(hasher);
            client.hash_state(now, hasher);
        }
        work.hash_state(now.monotonic, hasher);
        holds.hash(hasher);
        due.hash(hasher);
    }

    /// Returns an upper bound on the request IDs used so far.
    pub fn requests(&self) -> u32 {
        let most = self.children.iter().map(|child| child.client.requests()).chain([self.requests]).max();
        self.number(self.children.len(), most.unwrap_or(0)).0
    }

    /// Interleaves the request IDs of all senders. `sender` is a child's index, or the number of children for the
    /// multi-lock's own requests.
    fn number(&self, column: usize, request: u32) -> LockRequest {
        LockRequest(request * (self.children.len() as u32 + 1) + column as u32)
    }

    fn acquire(&mut self, now: LocalTime, wait: Option<Span>) {
        assert!(self.work == Work::Idle, "LockClient rule 2: `Acquire` while another operation is in progress");
        self.tell(LockEvent::Acquiring);
        self.begin(now, wait.map(|wait| later(now.monotonic, wait)));
    }

    fn begin(&mut self, now: LocalTime, deadline: Option<i64>) {
        let budget = Span(BUDGET.micros() * self.children.len() as u64);
        let until = deadline.unwrap_or_else(|| later(now.monotonic, budget));
        let wait_ms = match deadline {
            None if self.rules.minus_one => -1,
            _ => (until - now.monotonic) / 1_000,
        };
        let lease_ms = self.rules.lease.map(|_| 2 * wait_ms);
        for child in &mut self.children {
            child.fresh = false;
            child.client.ask_for_lease(lease_ms);
        }
        self.take(now, Round { deadline, until, began: now.monotonic, lease_ms }, 0);
    }

    fn take(&mut self, now: LocalTime, round: Round, child: usize) {
        let taken = self.children.iter().filter(|child| child.fresh).count();
        let possible = taken + self.children.len() - child;
        if taken >= self.rules.needed && child == self.children.len() {
            return self.expire(now, round);
        }
        if possible < self.rules.needed {
            return self.undo(now, round);
        }
        let left = between(now.monotonic, round.until);
        let share = Span((left.micros() / self.children.len() as u64).max(1_000));
        let wait = if self.rules.shares_wait { share } else { left };
        self.work = Work::Taking { round, child };
        self.give(now, child, Input::Acquire { wait: Some(wait) });
    }

    /// Replaces the provisional leases with the requested lease time, once enough children are acquired.
    fn expire(&mut self, now: LocalTime, round: Round) {
        let Some(lease) = self.rules.lease else { return self.acquired(now, round) };
        let round = Round { began: now.monotonic, ..round };
        for child in 0..self.children.len() {
            self.children[child].client.ask_for_lease(Some(millis(lease)));
            if self.children[child].fresh {
                self.send_expire(now, child, lease);
            }
        }
        let at = self.rules.timeout.map(|timeout| later(now.monotonic, timeout));
        self.work = Work::Expiring { round, at };
    }

    fn send_expire(&mut self, now: LocalTime, child: usize, lease: Span) {
        let setup = &self.children[child].setup;
        let call = Call { now, lease_ms: Some(millis(lease)), ..Call::default() };
        let (code, command) = setup.command(Act::Expire, &call).expect("multi-lock pseudocode has a PEXPIRE line");
        let (to, phase) = (setup.node(), Act::Expire.phase());
        let request = self.number(self.children.len(), self.requests);
        self.requests += 1;
        self.open.push(request);
        self.due.push_back(Output::Send { to, request, phase, code: Some(code), command });
    }

    fn acquired(&mut self, now: LocalTime, round: Round) {
        self.work = Work::Idle;
        self.holds += 1;
        let lease = self.rules.lease.unwrap_or(self.rules.ttl);
        let elapsed = between(round.began, now.monotonic);
        self.tell(match self.holds {
            1 => LockEvent::Acquired { token: None, valid_for: Some(lease - elapsed) },
            count => LockEvent::Reentered { count },
        });
    }

    fn undo(&mut self, now: LocalTime, round: Round) {
        let over = round.deadline.is_some_and(|deadline| deadline <= now.monotonic);
        self.take_back(now, round, if over { Why::Held } else { Why::Again });
    }

    fn take_back(&mut self, now: LocalTime, round: Round, why: Why) {
        let fresh = |child: &Child| child.fresh;
        if self.release_children(now, fresh, |missing| Work::Undoing { round, why, missing }) == 0 {
            self.undone(now, round, why);
        }
    }

    fn undone(&mut self, now: LocalTime, round: Round, why: Why) {
        let at = later(now.monotonic, self.rules.retry);
        let why = match why {
            Why::Again if round.deadline.is_none_or(|deadline| at <= deadline) => {
                self.work = Work::Pausing { round, at };
                return;
            }
            Why::Again | Why::Held => Refusal::Held,
            Why::TimedOut => Refusal::TimedOut,
        };
        self.work = Work::Idle;
        self.tell(LockEvent::Refused { why });
    }

    fn release(&mut self, now: LocalTime) {
        self.work = Work::Idle;
        assert!(self.holds > 0, "LockClient rule 2: `Release` requires an earlier acquire");
        self.tell(LockEvent::Releasing);
        let held = |child: &Child| child.client.holds > 0;
        self.release_children(now, held, |missing| Work::Releasing { missing, strange: 0 });
    }

    /// Releases the children that satisfy `predicate`, all of which must be held, and returns their number.
    fn release_children(
        &mut self,
        now: LocalTime,
        which: impl Fn(&Child) -> bool,
        work: impl FnOnce(usize) -> Work,
    ) -> usize {
        let doomed: Vec<usize> = (0..self.children.len()).filter(|child| which(&self.children[*child])).collect();
        self.work = work(doomed.len());
        for child in &doomed {
            self.give(now, *child, Input::Release);
        }
        doomed.len()
    }

    fn check(&mut self, now: LocalTime) {
        self.work = Work::Checking { missing: self.children.len(), mine: 0 };
        for child in 0..self.children.len() {
            self.give(now, child, Input::Check);
        }
    }

    /// Delivers an input to a child and processes its outputs.
    fn give(&mut self, now: LocalTime, child: usize, input: Input) {
        self.children[child].client.handle(now, input);
        let mut reports = Vec::new();
        loop {
            match self.children[child].client.poll() {
                Output::Send { to, request, phase, code, command } => {
                    let request = self.number(child, request.0);
                    self.due.push_back(Output::Send { to, request, phase, code, command });
                }
                Output::Cancel { request } => {
                    let request = self.number(child, request.0);
                    self.due.push_back(Output::Cancel { request });
                }
                Output::Event(event) => reports.push(event),
                Output::Choose { .. } => unreachable!("child locks make no random choices"),
                Output::Wait { until } => {
                    self.children[child].until = until;
                    break;
                }
            }
        }
        for report in reports {
            self.reported(now, child, report);
        }
    }

    fn reported(&mut self, now: LocalTime, child: usize, event: LockEvent) {
        match event {
            LockEvent::Acquired { .. } | LockEvent::Reentered { .. } => {
                self.children[child].fresh = true;
                if let Work::Taking { round, .. } = self.work {
                    self.take(now, round, child + 1);
                }
            }
            LockEvent::Refused { .. } => {
                if let Work::Taking { round, .. } = self.work {
                    self.take(now, round, child + 1);
                }
            }
            LockEvent::Released | LockEvent::Descended { .. } => self.given_back(now, false),
            LockEvent::ReleaseFailed { .. } => self.given_back(now, true),
            LockEvent::Looked { mine: held } => self.looked(held),
            report @ (LockEvent::Extended { .. } | LockEvent::ExtendFailed { .. }) => self.tell(report),
            LockEvent::Acquiring | LockEvent::Releasing | LockEvent::Checked | LockEvent::Lost => {}
        }
    }

    fn given_back(&mut self, now: LocalTime, failed: bool) {
        match &mut self.work {
            Work::Undoing { round, why, missing } => {
                *missing -= 1;
                if *missing == 0 {
                    let (round, why) = (*round, *why);
                    self.undone(now, round, why);
                }
            }
            Work::Releasing { missing, strange } => {
                *missing -= 1;
                *strange += usize::from(failed);
                if *missing > 0 {
                    return;
                }
                let strange = *strange;
                self.work = Work::Idle;
                self.holds -= 1;
                self.tell(match (strange, self.holds) {
                    (0, 0) => LockEvent::Released,
                    (0, count) => LockEvent::Descended { count },
                    _ => LockEvent::ReleaseFailed { why: Refusal::NotHolder },
                });
            }
            _ => {}
        }
    }

    fn looked(&mut self, held: bool) {
        let Work::Checking { missing, mine } = &mut self.work else { return };
        *missing -= 1;
        *mine += usize::from(held);
        if *missing == 0 {
            let mine = *mine >= self.rules.needed;
            self.work = Work::Idle;
            self.tell(LockEvent::Looked { mine });
        }
    }

    fn answered(&mut self, now: LocalTime, request: LockRequest, input: impl FnOnce(LockRequest) -> Input) {
        let columns = self.children.len() as u32 + 1;
        let (number, column) = (request.0 / columns, (request.0 % columns) as usize);
        if column < self.children.len() {
            return self.give(now, column, input(LockRequest(number)));
        }
        // The result of PEXPIRE is ignored, even if the child's key no longer exists.
        self.open.retain(|open| *open != request);
        if let Work::Expiring { round, .. } = self.work
            && self.open.is_empty()
        {
            self.acquired(now, round);
        }
    }

    fn timer(&mut self, now: LocalTime) {
        for child in 0..self.children.len() {
            if self.children[child].until.is_some_and(|until| until <= now.monotonic) {
                self.give(now, child, Input::Timer);
            }
        }
        match self.work {
            Work::Pausing { round, at } if at <= now.monotonic => self.begin(now, round.deadline),
            Work::Expiring { round, at: Some(at) } if at <= now.monotonic => {
                let late = std::mem::take(&mut self.open);
                self.due.extend(late.into_iter().map(|request| Output::Cancel { request }));
                self.take_back(now, round, Why::TimedOut);
            }
            _ => {}
        }
    }

    fn tell(&mut self, event: LockEvent) {
        self.due.push_back(Output::Event(event));
    }
}

/// Returns the keys of a multi-lock's children.
pub(super) fn keys(params: &Params) -> impl Iterator<Item = Arc<str>> {
    let children = params.number("children").unwrap_or(CHILDREN);
    (1..=children).map(|child| Arc::from(format!("{}:{child}", params.key)))
}

pub(super) const CHILDREN: i64 = 3;

impl LockClient for Multi {
    fn handle(&mut self, now: LocalTime, input: Input) {
        match input {
            Input::Acquire { wait } => self.acquire(now, wait),
            Input::Release => self.release(now),
            Input::Check => self.check(now),
            Input::Reply { request, reply } => self.answered(now, request, |request| Input::Reply { request, reply }),
            Input::Disconnected { request } => self.answered(now, request, |request| Input::Disconnected { request }),
            Input::Push { from, message } => {
                for child in 0..self.children.len() {
                    if self.children[child].setup.node() == from {
                        self.give(now, child, Input::Push { from, message: Reply::clone(&message) });
                    }
                }
            }
            Input::Timer => self.timer(now),
            // Child locks make no random choices.
            Input::Chosen(_) => {}
        }
    }

    fn poll(&mut self) -> Output {
        self.due.pop_front().unwrap_or_else(|| {
            let own = match self.work {
                Work::Pausing { at, .. } => Some(at),
                Work::Expiring { at, .. } => at,
                _ => None,
            };
            Output::Wait { until: self.children.iter().filter_map(|child| child.until).chain(own).min() }
        })
    }
}

impl Hash for Multi {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.hash_state(LocalTime::default(), hasher);
    }
}

impl Work {
    fn hash_state(&self, now: i64, hasher: &mut impl Hasher) {
        std::mem::discriminant(self).hash(hasher);
        match self {
            Work::Idle => {}
            Work::Taking { round, child } => (round.relative(now), child).hash(hasher),
            Work::Expiring { round, at } => (round.relative(now), at.map(|at| at - now)).hash(hasher),
            Work::Undoing { round, why, missing } => (round.relative(now), why, missing).hash(hasher),
            Work::Pausing { round, at } => (round.relative(now), at - now).hash(hasher),
            Work::Releasing { missing, strange } => (missing, strange).hash(hasher),
            Work::Checking { missing, mine } => (missing, mine).hash(hasher),
        }
    }
}

impl Round {
    fn relative(self, now: i64) -> Round {
        let Round { deadline, until, began, lease_ms } = self;
        let deadline = deadline.map(|deadline| deadline.saturating_sub(now));
        Round { deadline, until: until.saturating_sub(now), began: began.saturating_sub(now), lease_ms }
    }
}
//@ Multi MultiLock, BUDGET WAIT_PER_CHILD, Rules Policy, rules policy, open pending, due outputs, minus_one negative_wait_bug, fresh acquired, Taking Acquiring, Expiring SettingLease, Pausing BackingOff, missing outstanding, strange failures, Why AfterRollback, Again Retry, of_keys across_keys, of_nodes across_nodes, Multi.number request_id, column sender, columns senders, begin start_round, take acquire_child, expire apply_lease, Multi.acquired finish_acquire, undo fail_round, over deadline_passed, take_back roll_back, undone finish_rollback, which predicate, doomed selected, give drive_child, reports events, reported on_child_event, given_back on_child_released, looked on_child_checked, CHILDREN DEFAULT_CHILDREN, own deadline, late timed_out, left remaining, call context, why reason, setup config, Work State, work state, tell emit, began started_at, Undoing RollingBack, most max, answered on_response, timer on_timer
