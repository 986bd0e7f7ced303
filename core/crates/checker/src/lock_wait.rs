//! Measures waits, and finds the *slow polls*: those that were long because the client slept while the lock was free.
//!
//! A waiter *sleeps* while it has no command under way. Here B has waited for 1 s, and overslept for 980 ms:
//!
//! ```text
//! A  ██ holds the lock for 20 ms
//! B  SET → nil ┄┄┄┄┄┄ sleeps for 1 s ┄┄┄┄┄┄ SET → OK
//! ```
//!
//! A sleep does not count if an attempt before or after it fails although the lock is free, as in a split vote, or
//! behind a dead waiter in a fair lock's queue. More attempts would then not help.

use std::collections::BTreeSet;

use litemap::LiteMap;
use locklab_history::time::{Span, Time};
use locklab_history::wire::{ClientId, LockId, NodeId, RequestId};
use locklab_history::{ActiveFault, ClientEvent, EventKind, FaultEvent, GrantEvent, History, LockEvent, Phase};

use crate::RunState;
use crate::state::Waiting;

/// Every lock that polls loses some time, so a slow poll loses at least this much.
const MIN_OVERSLEPT: Span = Span::from_millis(500);

/// A wait for a lock, from the request to the grant. It includes every acquire that the client repeats.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LockWait {
    /// The client.
    pub client: ClientId,
    /// The lock.
    pub lock: LockId,
    /// One bit for each lock that its statement needed, as far as is known. There can be more than `lock`.
    needed: u64,
    /// The time of the request.
    pub since: Time,
    /// How it ended.
    pub outcome: WaitOutcome,
    /// The length of the wait.
    pub waited: Span,
    /// The part of it in which the client slept and the lock was free.
    pub overslept: Span,
    /// Its longest sleep between two attempts.
    pub longest_sleep: Span,
    /// The index of the event at which it ended.
    pub end: usize,
}

/// How a [`LockWait`] ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WaitOutcome {
    /// The client got the lock.
    Granted,
    /// The lock was still taken when the client stopped asking.
    Refused,
    /// The acquire ended with an error or a timeout, or was cancelled.
    Failed,
    /// The client crashed, or went back to an earlier step.
    Interrupted,
    /// The client was still waiting when the run ended.
    Open,
}

impl LockWait {
    /// Returns all waits of a history, in the order in which they ended.
    pub fn find_all(history: &History) -> Vec<LockWait> {
        let mut tracker = Tracker { state: RunState::new(&history.header), waits: LiteMap::new(), found: Vec::new() };
        for event in &history.events {
            if event.at > tracker.state.now {
                tracker.elapse(event.at);
            }
            tracker.record(&event.kind);
            tracker.state.step(event);
            tracker.follow_waits(&event.kind);
        }
        tracker.found
    }

    /// Returns the slow poll that lost the most time.
    pub fn slowest_poll(waits: &[LockWait]) -> Option<LockWait> {
        waits.iter().copied().filter(LockWait::is_slow_poll).max_by_key(|wait| wait.overslept)
    }

    /// Returns whether the client had to get `lock` for this wait to end.
    pub fn needs(&self, lock: LockId) -> bool {
        lock == self.lock || self.needed & bit(lock) != 0
    }

    /// Returns the time at which it ended.
    pub fn until(&self) -> Time {
        self.since + self.waited
    }

    /// Returns whether the client overslept more than half of the wait, and at least 500 ms.
    pub fn is_slow_poll(&self) -> bool {
        self.overslept >= MIN_OVERSLEPT && self.overslept + self.overslept > self.waited
    }
}

/// A wait in progress.
#[derive(Default)]
struct Wait {
    lock: LockId,
    /// The locks that the wait has been granted, as in [`LockWait::needed`].
    granted: u64,
    /// The further locks behind which it was when time last passed.
    blocked_at: u64,
    since: Time,
    unanswered: BTreeSet<(NodeId, RequestId)>,
    /// Whether another client had the lock when a command of the last attempt arrived.
    has_met_holder: bool,
    /// How long the client has slept since its last command.
    sleep: Span,
    longest_sleep: Span,
    /// The time for which the lock has been free in the client's last sleep, until somebody shows that it can be had.
    unconfirmed: Span,
    overslept: Span,
}

struct Tracker {
    state: RunState,
    waits: LiteMap<ClientId, Wait>,
    found: Vec<LockWait>,
}

impl Tracker {
    fn elapse(&mut self, until: Time) {
        let state = &self.state;
        for (client, wait) in self.waits.iter_mut().filter(|(client, _)| !state.is_paused(**client)) {
            wait.note_blockers(state, *client);
            wait.elapse(until.since(state.now), is_free(state, wait.lock));
        }
        self.state.now = until;
    }

    fn record(&mut self, event: &EventKind) {
        match *event {
            EventKind::Sent { client, node, request, phase: Phase::Acquire, .. } => {
                self.waits.entry(client).and_modify(|wait| wait.send(node, request));
            }
            EventKind::Executed { client: Some(client), phase: Phase::Acquire, .. } => {
                self.waits
                    .entry(client)
                    .and_modify(|wait| wait.has_met_holder |= has_other_holder(&self.state, wait.lock, client));
            }
            EventKind::Received { client, node, request, .. }
            | EventKind::RequestFailed { client, node, request, .. } => {
                if let Some(wait) = self.waits.get_mut(&client) {
                    wait.unanswered.remove(&(node, request));
                }
            }
            EventKind::Client { event: ClientEvent::Lock { lock, event: LockEvent::Acquired { .. } }, .. } => {
                self.waits.iter_mut().filter(|(_, wait)| wait.lock == lock).for_each(|(_, wait)| wait.confirm());
            }
            // It has given up without another attempt, or a rival has just been quicker.
            EventKind::Client { client, event: ClientEvent::Lock { event: LockEvent::AcquireFailed { .. }, .. } } => {
                self.waits.get_mut(&client).filter(|wait| wait.has_met_holder).into_iter().for_each(Wait::confirm);
            }
            _ => {}
        }
    }

    /// Begins and ends waits to match the state after `event`.
    fn follow_waits(&mut self, event: &EventKind) {
        match *event {
            EventKind::Client { client, .. } | EventKind::Fault(FaultEvent::Crashed { client }) => {
                match self.state.client(client).and_then(|state| state.waiting) {
                    Some(Waiting { lock, since, .. }) => {
                        self.waits.entry(client).or_insert_with(|| Wait { lock, since, ..Wait::default() });
                    }
                    None => self.end(client, outcome_of(event)),
                }
            }
            EventKind::Grant { lock, event: GrantEvent::Granted { grant, holder, .. } } => {
                let requested = self.state.leases.find(lock, grant).map(|lease| lease.requested);
                let wait = self.waits.get_mut(&holder).filter(|wait| Some(wait.lock) == requested);
                wait.into_iter().for_each(|wait| wait.granted |= bit(lock));
            }
            EventKind::End(_) => {
                self.waits.iter_mut().for_each(|(client, wait)| wait.note_blockers(&self.state, *client));
                Vec::from_iter(self.waits.keys().copied()).into_iter().for_each(|it| self.end(it, WaitOutcome::Open));
            }
            _ => {}
        }
    }

    fn end(&mut self, client: ClientId, outcome: WaitOutcome) {
        let Some(Wait { lock, granted, blocked_at, since, overslept, longest_sleep, .. }) = self.waits.remove(&client)
        else {
            return;
        };
        let (waited, end) = (self.state.now.since(since), self.state.event_count - 1);
        let needed = if outcome == WaitOutcome::Granted { granted } else { granted | blocked_at };
        self.found.push(LockWait { client, lock, needed, since, outcome, waited, overslept, longest_sleep, end });
    }
}

impl Wait {
    fn note_blockers(&mut self, state: &RunState, client: ClientId) {
        let blockers = state.leases.iter().filter(|lease| state.is_blocked_at_further_row(client, lease));
        self.blocked_at = blockers.fold(0, |locks, lease| locks | bit(lease.lock));
    }

    fn send(&mut self, node: NodeId, request: RequestId) {
        self.unanswered.insert((node, request));
        let is_new_attempt = std::mem::take(&mut self.sleep) > Span::ZERO;
        self.has_met_holder &= !is_new_attempt;
    }

    fn elapse(&mut self, elapsed: Span, is_lock_free: bool) {
        if !self.unanswered.is_empty() {
            return;
        }
        if !self.has_met_holder {
            self.unconfirmed = Span::ZERO;
        } else if is_lock_free {
            self.unconfirmed += elapsed;
        }
        self.sleep += elapsed;
        self.longest_sleep = self.longest_sleep.max(self.sleep);
    }

    fn confirm(&mut self) {
        self.overslept += std::mem::take(&mut self.unconfirmed);
    }
}

fn bit(lock: LockId) -> u64 {
    1_u64.checked_shl(lock.0.into()).unwrap_or(0)
}

fn outcome_of(last_event: &EventKind) -> WaitOutcome {
    let EventKind::Client { event, .. } = last_event else { return WaitOutcome::Interrupted };
    match event {
        ClientEvent::Lock { event: LockEvent::AcquireFailed { reason }, .. } if reason.is_refusal() => {
            WaitOutcome::Refused
        }
        ClientEvent::Lock { event: LockEvent::AcquireFailed { .. }, .. } => WaitOutcome::Failed,
        ClientEvent::Lock { .. } | ClientEvent::Entered { .. } => WaitOutcome::Granted,
        _ => WaitOutcome::Interrupted,
    }
}

fn has_other_holder(state: &RunState, lock: LockId, client: ClientId) -> bool {
    state.leases.of(lock).iter().any(|lease| lease.holder != client && lease.is_valid(state.now))
}

/// During a fault of a server or the network, a lock without a holder may still be out of reach.
fn is_free(state: &RunState, lock: LockId) -> bool {
    !state.is_occupied(lock)
        && !state.leases.of(lock).iter().any(|lease| lease.is_valid(state.now))
        && state.faults.obstacles().all(|fault| matches!(fault, ActiveFault::Paused(_)))
}
