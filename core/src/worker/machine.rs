//! The worker state machine.

use std::collections::VecDeque;
use std::sync::Arc;

use super::slot::{OWN, Slot, request_id, split_request};
use super::{Input, Output, Plan, Reaction, Step};
use crate::history::{ClientEvent, LeaveReason, LockEvent};
use crate::locks::{self, LockClient};
use crate::time::{LocalTime, Span};
use crate::wire::{Reply, RequestId};

/// The worker's progress within the current step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Doing {
    /// Not started, or finished.
    Idle,
    /// Ready to emit the event that announces the next step.
    Ready,
    /// Ready to execute the announced step. A fault can be injected in between.
    Announced,
    /// Waiting for a lock client to acquire, release or check the lock.
    Lock { slot: usize },
    /// Waiting for a local monotonic time: the end of work, of a retry delay or of the interval between runs.
    Until { at: i64, then: Then },
    /// Waiting for the resource to reply.
    Asking { request: RequestId, deadline: Option<i64> },
}

/// The action that follows a sleep.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Then {
    NextStep,
    SameStep,
    NextRun,
}

/// Executes a client's steps using lock clients of type `L`.
///
/// The contract is that of [`LockClient`], except that `poll` also takes the local time. The client may be paused
/// between two outputs, and the next step then starts after the pause.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Worker<L> {
    pub(super) plan: Arc<Plan>,
    pub(super) slots: Vec<Slot<L>>,
    pub(super) doing: Doing,
    /// Whether the worker is skipping the remaining steps and only releasing its locks.
    pub(super) stopping: bool,
    /// See [`Input::Suspend`].
    pub(super) suspended: bool,
    pub(super) position: usize,
    pub(super) run: u32,
    pub(super) run_started: i64,
    pub(super) holds: u32,
    /// The number of rejected writes in this run.
    pub(super) rejected: u32,
    /// The version and value from the last read.
    pub(super) read: Option<(u32, Arc<str>)>,
    pub(super) next_request: u32,
    pub(super) outputs: VecDeque<Output>,
    /// The slot that is waiting for [`Input::Chosen`].
    pub(super) choosing: Option<usize>,
}

impl<L: LockClient> Worker<L> {
    /// Creates a worker that waits for [`Input::Start`]. `holds` is the number of critical sections that earlier
    /// incarnations of this client entered.
    ///
    /// # Panics
    ///
    /// Panics unless `locks` has one client for each lock in the plan, and at most 15.
    pub fn new(plan: Arc<Plan>, locks: Vec<L>, holds: u32) -> Worker<L> {
        assert_eq!(plan.locks.len(), locks.len(), "a worker has one lock client for each slot");
        assert!(locks.len() <= OWN, "a worker has at most 15 locks");
        let slots =
            plan.locks.iter().zip(locks).map(|((lock, mode), client)| Slot::new(*lock, *mode, client)).collect();
        Worker {
            plan,
            slots,
            doing: Doing::Idle,
            stopping: false,
            suspended: false,
            position: 0,
            run: 0,
            run_started: 0,
            holds,
            rejected: 0,
            read: None,
            next_request: 0,
            outputs: VecDeque::new(),
            choosing: None,
        }
    }

    /// Iterates over the lock clients in slot order.
    pub fn locks(&self) -> impl Iterator<Item = &L> {
        self.slots.iter().map(|slot| &slot.client)
    }

    /// Handles one input at the client's local time.
    pub fn handle(&mut self, now: LocalTime, input: Input) {
        match input {
            Input::Start => self.start_run(now),
            Input::Reply { request, reply } => match split_request(request) {
                (OWN, _) => self.service_answered(request, &reply),
                (slot, request) => self.tell(slot, now, locks::Input::Reply { request, reply }),
            },
            Input::Disconnected { request } => match split_request(request) {
                (OWN, _) => self.unanswered(now, request),
                (slot, request) => self.tell(slot, now, locks::Input::Disconnected { request }),
            },
            Input::Answer { request, outcome } => self.answered(request, outcome),
            Input::Push { from, message } => {
                for slot in 0..self.slots.len() {
                    self.tell(slot, now, locks::Input::Push { from, message: message.clone() });
                }
            }
            Input::Suspend(suspended) => {
                self.suspended = suspended;
                self.timer(now);
            }
            Input::Timer => {
                for slot in 0..self.slots.len() {
                    if self.slots[slot].until.is_some_and(|until| until <= now.monotonic) {
                        self.tell(slot, now, locks::Input::Timer);
                    }
                }
                self.timer(now);
            }
            Input::Chosen(index) => {
                let slot = self.choosing.take().expect("Input::Chosen follows Output::Choose");
                self.tell(slot, now, locks::Input::Chosen(index));
            }
        }
    }

    /// Returns the next output.
    pub fn poll(&mut self, now: LocalTime) -> Output {
        loop {
            if let Some(output) = self.outputs.pop_front() {
                return output;
            }
            if let Some(slot) = self.slots.iter().position(|slot| !slot.drained) {
                if let Some(output) = self.drain(slot, now) {
                    return output;
                }
                continue;
            }
            let ready = matches!(self.doing, Doing::Ready | Doing::Announced);
            if !ready || self.suspended {
                return Output::Wait { until: self.next_timer() };
            }
            self.advance(now);
        }
    }

    /// Polls a lock client, returning `None` once it waits. A lock event precedes the worker events that it causes.
    fn drain(&mut self, slot: usize, now: LocalTime) -> Option<Output> {
        match self.slots[slot].client.poll() {
            locks::Output::Send { to, request, phase, code, command } => {
                Some(Output::Send { to, request: request_id(slot, request), phase, code, command })
            }
            locks::Output::Cancel { request } => Some(Output::Cancel { request: request_id(slot, request) }),
            locks::Output::Event(event) => {
                self.lock_reported(slot, &event, now);
                let lock = self.slots[slot].lock;
                Some(Output::Event(ClientEvent::Lock { lock, event }))
            }
            locks::Output::Choose { label, count } => {
                self.choosing = Some(slot);
                Some(Output::Choose { label, count })
            }
            locks::Output::Wait { until } => {
                self.slots[slot].until = until;
                self.slots[slot].drained = true;
                None
            }
        }
    }

    fn lock_reported(&mut self, slot: usize, event: &LockEvent, now: LocalTime) {
        let waited_for = self.doing == Doing::Lock { slot };
        match event {
            LockEvent::Acquired { token, .. } => {
                self.slots[slot].token = token.clone();
                self.enter(slot);
                self.next_step();
            }
            LockEvent::Reentered { count } => {
                self.slots[slot].depth = *count;
                self.next_step();
            }
            LockEvent::Refused { .. } => {
                self.refused(slot);
                self.react(self.plan.when_refused, now);
            }
            LockEvent::Looked { mine: true } if waited_for => self.next_step(),
            LockEvent::Looked { mine: false } if waited_for => {
                self.leave(slot, LeaveReason::Stopped);
                self.stop();
            }
            LockEvent::Lost if self.plan.when_lost != Reaction::GoOn && self.slots[slot].inside.is_some() => {
                self.leave(slot, LeaveReason::Stopped);
                self.stop();
            }
            LockEvent::Released | LockEvent::Descended { .. } | LockEvent::ReleaseFailed { .. } => {
                self.slots[slot].depth = self.slots[slot].depth.saturating_sub(1);
                self.next_step();
            }
            LockEvent::Acquiring
            | LockEvent::Checked
            | LockEvent::Looked { .. }
            | LockEvent::Extended { .. }
            | LockEvent::ExtendFailed { .. }
            | LockEvent::Lost
            | LockEvent::Releasing => {}
        }
    }

    /// A client that fails open enters the critical section without the lock.
    fn refused(&mut self, slot: usize) {
        if self.plan.when_refused == Reaction::GoOn && self.slots[slot].inside.is_none() {
            self.enter(slot);
            self.slots[slot].without_lock = true;
        }
    }

    fn enter(&mut self, slot: usize) {
        if std::mem::take(&mut self.slots[slot].without_lock) {
            self.slots[slot].depth = 0;
        }
        self.slots[slot].depth += 1;
        if self.slots[slot].inside.is_some() {
            return;
        }
        self.holds += 1;
        self.slots[slot].inside = Some(self.holds);
        let (lock, hold, mode) = (self.slots[slot].lock, self.holds, self.slots[slot].mode);
        self.outputs.push_back(Output::Event(ClientEvent::Entered { lock, hold, mode }));
    }

    fn leave(&mut self, slot: usize, why: LeaveReason) {
        let Some(hold) = self.slots[slot].inside.take() else { return };
        self.slots[slot].depth = 0;
        self.slots[slot].without_lock = false;
        let lock = self.slots[slot].lock;
        self.outputs.push_back(Output::Event(ClientEvent::Left { lock, hold, why }));
    }

    /// Announces the next step, or executes it if it has been announced.
    fn advance(&mut self, now: LocalTime) {
        if self.stopping {
            return self.unlock_or_finish(now);
        }
        let Some(step) = self.plan.steps.get(self.position).copied() else {
            return self.finish(now);
        };
        if self.doing == Doing::Ready {
            self.doing = Doing::Announced;
            let step = self.plan.labels[self.position].clone();
            self.outputs.push_back(Output::Event(ClientEvent::Step { step }));
            return;
        }
        match step {
            Step::Lock { slot } => self.lock_step(slot, now, locks::Input::Acquire { wait: self.plan.wait }),
            Step::Check { slot } => self.lock_step(slot, now, locks::Input::Check),
            Step::Unlock { slot } if self.slots[usize::from(slot)].inside.is_some() => {
                self.release(usize::from(slot), now)
            }
            // The lock was lost or never acquired, so there is nothing to release.
            Step::Unlock { .. } => self.next_step(),
            Step::Work(span) => {
                self.doing = Doing::Until { at: now.monotonic.saturating_add(span.0 as i64), then: Then::NextStep };
            }
            Step::Read | Step::Write | Step::Atomic | Step::Call => self.ask(step, now),
        }
    }

    fn lock_step(&mut self, slot: u8, now: LocalTime, input: locks::Input) {
        let slot = usize::from(slot);
        self.doing = Doing::Lock { slot };
        self.tell(slot, now, input);
    }

    fn release(&mut self, slot: usize, now: LocalTime) {
        if self.slots[slot].without_lock {
            self.leave(slot, LeaveReason::Releasing);
            return self.next_step();
        }
        if self.slots[slot].depth <= 1 {
            self.leave(slot, LeaveReason::Releasing);
        }
        self.doing = Doing::Lock { slot };
        self.tell(slot, now, locks::Input::Release);
    }

    /// While aborting, releases the held locks in reverse slot order and then finishes.
    fn unlock_or_finish(&mut self, now: LocalTime) {
        match self.slots.iter().rposition(|slot| slot.inside.is_some()) {
            Some(slot) => self.release(slot, now),
            None => self.finish(now),
        }
    }

    fn finish(&mut self, now: LocalTime) {
        for slot in 0..self.slots.len() {
            self.leave(slot, LeaveReason::Stopped);
        }
        self.outputs.push_back(Output::Event(ClientEvent::Finished { done: !self.stopping }));
        self.doing = Doing::Idle;
        if self.run < self.plan.runs {
            let due = self.run_started.saturating_add(self.plan.every.0 as i64);
            self.doing = Doing::Until { at: due.max(now.monotonic), then: Then::NextRun };
        }
    }

    fn start_run(&mut self, now: LocalTime) {
        // Periodic runs follow a fixed-rate schedule, even after a late start.
        let due = self.run_started.saturating_add(self.plan.every.0 as i64);
        let on_beat = self.run > 0 && self.plan.every > Span::ZERO;
        self.run_started = if on_beat { due } else { now.monotonic };
        self.run += 1;
        self.position = 0;
        self.stopping = false;
        self.rejected = 0;
        self.read = None;
        self.doing = Doing::Ready;
        self.outputs.push_back(Output::Event(ClientEvent::Started { run: self.run }));
    }

    pub(super) fn next_step(&mut self) {
        if !self.stopping {
            self.position += 1;
        }
        self.doing = Doing::Ready;
    }

    pub(super) fn stop(&mut self) {
        self.stopping = true;
        if !matches!(self.doing, Doing::Asking { .. }) {
            self.doing = Doing::Ready;
        }
    }

    /// Applies the configured reaction to a failed step.
    pub(super) fn react(&mut self, reaction: Reaction, now: LocalTime) {
        self.doing = Doing::Ready;
        match reaction {
            Reaction::Stop => self.stop(),
            Reaction::GoOn => self.next_step(),
            Reaction::Retry => {
                let at = now.monotonic.saturating_add(self.plan.retry.0 as i64);
                self.doing = Doing::Until { at, then: Then::SameStep };
            }
        }
    }

    /// Rewinds to the most recent `read` step, or repeats the current step if there is none.
    pub(super) fn rewind_to_read(&mut self) {
        let before = &self.plan.steps[..=self.position];
        self.position = before.iter().rposition(|step| *step == Step::Read).unwrap_or(self.position);
        self.doing = Doing::Ready;
    }

    fn timer(&mut self, now: LocalTime) {
        if self.suspended {
            return;
        }
        match self.doing {
            Doing::Until { at, then } if at <= now.monotonic => match then {
                Then::NextStep => self.next_step(),
                Then::SameStep => self.doing = Doing::Ready,
                Then::NextRun => self.start_run(now),
            },
            Doing::Asking { request, deadline: Some(deadline) } if deadline <= now.monotonic => {
                self.outputs.push_back(Output::Cancel { request });
                self.unanswered(now, request);
            }
            _ => {}
        }
    }

    /// Returns when the current work or sleep ends, in microseconds on the client's monotonic clock.
    pub fn busy_until(&self) -> Option<i64> {
        match self.doing {
            Doing::Until { at, .. } if !self.suspended => Some(at),
            _ => None,
        }
    }

    fn next_timer(&self) -> Option<i64> {
        let own = match self.doing {
            Doing::Asking { deadline, .. } if !self.suspended => deadline,
            _ => self.busy_until(),
        };
        self.slots.iter().filter_map(|slot| slot.until).chain(own).min()
    }

    fn tell(&mut self, slot: usize, now: LocalTime, input: locks::Input) {
        self.slots[slot].client.handle(now, input);
        self.slots[slot].drained = false;
    }

    /// Returns the hold number (0 if none) and fencing token of the innermost critical section.
    pub(super) fn proof(&self) -> (u32, Option<crate::history::Token>) {
        let inside = self.slots.iter().rev().find(|slot| slot.inside.is_some());
        // Outside a critical section, the client still sends the last token that it received.
        let shown = inside.or_else(|| self.slots.iter().rev().find(|slot| slot.token.is_some()));
        shown.map_or((0, None), |slot| (slot.inside.unwrap_or(0), slot.token.clone()))
    }

    /// Returns the number of the current run, starting at 1.
    pub(super) fn run(&self) -> u32 {
        self.run
    }

    pub(super) fn step(&self) -> Step {
        self.plan.steps[self.position]
    }

    fn service_answered(&mut self, request: RequestId, reply: &Reply) {
        let outcome = self.outcome(reply);
        self.answered(request, outcome);
    }
}
//@ Doing State, doing state, Lock AwaitingLock, Until Sleeping, Asking AwaitingResource, Then AfterSleep, stopping aborting, stop abort, read last_read, lock_reported on_lock_event, waited_for is_awaited, refused on_acquire_failed, why reason, on_beat is_periodic, timer on_timer, own worker_deadline, tell forward_to_lock, proof hold_and_token, inside innermost, shown source, Worker.step current_step, service_answered on_colocated_reply
//@ most max
