//! The worker state machine.

use std::collections::VecDeque;
use std::sync::Arc;

use super::slot::{RESOURCE_SLOT, Slot, request_id, split_request};
use super::{Input, Output, Plan, Reaction, Step};
use crate::history::{ClientEvent, LeaveReason, LockEvent};
use crate::locks::{self, LockClient};
use crate::time::{LocalTime, Span};
use crate::wire::{Reply, RequestId};

/// The worker's progress within the current step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum State {
    /// Not started, or finished.
    Idle,
    /// Ready to emit the event that announces the next step.
    Ready,
    /// Ready to execute the announced step. A fault can be injected in between.
    Announced,
    /// Waiting for a lock client to acquire, release or check the lock.
    AwaitingLock { slot: usize },
    /// Waiting for a local monotonic time: the end of work, of a retry delay or of the interval between runs.
    Sleeping { at: i64, then: AfterSleep },
    /// Waiting for the resource to reply.
    AwaitingResource { request: RequestId, deadline: Option<i64> },
}

/// The action that follows a sleep.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum AfterSleep {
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
    pub(super) state: State,
    /// Whether the worker is skipping the remaining steps and only releasing its locks.
    pub(super) aborting: bool,
    /// See [`Input::Suspend`].
    pub(super) suspended: bool,
    /// The index of the current step.
    pub(super) step_index: usize,
    /// The number of the current run, starting at 1.
    pub(super) run: u32,
    /// When the current run started or, if periodic, was due, in microseconds on the client's monotonic clock.
    pub(super) run_started: i64,
    /// The number of critical sections entered so far, across restarts.
    pub(super) holds: u32,
    /// The number of rejected writes in this run.
    pub(super) rejected: u32,
    /// The version and value from the last read.
    pub(super) last_read: Option<(u32, Arc<str>)>,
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
        assert!(locks.len() <= RESOURCE_SLOT, "a worker has at most 15 locks");
        let slots =
            plan.locks.iter().zip(locks).map(|((lock, mode), client)| Slot::new(*lock, *mode, client)).collect();
        Worker {
            plan,
            slots,
            state: State::Idle,
            aborting: false,
            suspended: false,
            step_index: 0,
            run: 0,
            run_started: 0,
            holds,
            rejected: 0,
            last_read: None,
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
                (RESOURCE_SLOT, _) => self.on_colocated_reply(request, &reply),
                (slot, request) => self.forward_to_lock(slot, now, locks::Input::Reply { request, reply }),
            },
            Input::Disconnected { request } => match split_request(request) {
                (RESOURCE_SLOT, _) => self.on_resource_failure(now, request),
                (slot, request) => self.forward_to_lock(slot, now, locks::Input::Disconnected { request }),
            },
            Input::ResourceReply { request, outcome } => self.on_resource_reply(request, outcome),
            Input::Push { from, message } => {
                for slot in 0..self.slots.len() {
                    self.forward_to_lock(slot, now, locks::Input::Push { from, message: message.clone() });
                }
            }
            Input::Suspend(suspended) => {
                self.suspended = suspended;
                self.on_timer(now);
            }
            Input::Timer => {
                for slot in 0..self.slots.len() {
                    if self.slots[slot].until.is_some_and(|until| until <= now.monotonic) {
                        self.forward_to_lock(slot, now, locks::Input::Timer);
                    }
                }
                self.on_timer(now);
            }
            Input::Chosen(index) => {
                let slot = self.choosing.take().expect("Input::Chosen follows Output::Choose");
                self.forward_to_lock(slot, now, locks::Input::Chosen(index));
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
            let ready = matches!(self.state, State::Ready | State::Announced);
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
                self.on_lock_event(slot, &event, now);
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

    fn on_lock_event(&mut self, slot: usize, event: &LockEvent, now: LocalTime) {
        let is_awaited = self.state == State::AwaitingLock { slot };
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
            LockEvent::AcquireFailed { .. } => {
                self.on_acquire_failed(slot);
                self.react(self.plan.when_refused, now);
            }
            LockEvent::OwnershipChecked { is_owner: true } if is_awaited => self.next_step(),
            LockEvent::OwnershipChecked { is_owner: false } if is_awaited => {
                self.leave(slot, LeaveReason::Aborted);
                self.abort();
            }
            LockEvent::Lost if self.plan.when_lost != Reaction::Continue && self.slots[slot].hold.is_some() => {
                self.leave(slot, LeaveReason::Aborted);
                self.abort();
            }
            LockEvent::Released | LockEvent::ReleasedNested { .. } | LockEvent::ReleaseFailed { .. } => {
                self.slots[slot].depth = self.slots[slot].depth.saturating_sub(1);
                self.next_step();
            }
            LockEvent::Acquiring
            | LockEvent::ValidityChecked
            | LockEvent::OwnershipChecked { .. }
            | LockEvent::Renewed { .. }
            | LockEvent::RenewFailed { .. }
            | LockEvent::Lost
            | LockEvent::Releasing => {}
        }
    }

    /// A client that fails open enters the critical section without the lock.
    fn on_acquire_failed(&mut self, slot: usize) {
        if self.plan.when_refused == Reaction::Continue && self.slots[slot].hold.is_none() {
            self.enter(slot);
            self.slots[slot].without_lock = true;
        }
    }

    fn enter(&mut self, slot: usize) {
        if std::mem::take(&mut self.slots[slot].without_lock) {
            self.slots[slot].depth = 0;
        }
        self.slots[slot].depth += 1;
        if self.slots[slot].hold.is_some() {
            return;
        }
        self.holds += 1;
        self.slots[slot].hold = Some(self.holds);
        let (lock, hold, mode) = (self.slots[slot].lock, self.holds, self.slots[slot].mode);
        self.outputs.push_back(Output::Event(ClientEvent::Entered { lock, hold, mode }));
    }

    fn leave(&mut self, slot: usize, reason: LeaveReason) {
        let Some(hold) = self.slots[slot].hold.take() else { return };
        self.slots[slot].depth = 0;
        self.slots[slot].without_lock = false;
        let lock = self.slots[slot].lock;
        self.outputs.push_back(Output::Event(ClientEvent::Left { lock, hold, reason }));
    }

    /// Announces the next step, or executes it if it has been announced.
    fn advance(&mut self, now: LocalTime) {
        if self.aborting {
            return self.unlock_or_finish(now);
        }
        let Some(step) = self.plan.steps.get(self.step_index).copied() else {
            return self.finish(now);
        };
        if self.state == State::Ready {
            self.state = State::Announced;
            let step = self.plan.labels[self.step_index].clone();
            self.outputs.push_back(Output::Event(ClientEvent::Step { step }));
            return;
        }
        match step {
            Step::Lock { slot } => self.lock_step(slot, now, locks::Input::Acquire { wait: self.plan.wait }),
            Step::Check { slot } => self.lock_step(slot, now, locks::Input::Check),
            Step::Unlock { slot } if self.slots[usize::from(slot)].hold.is_some() => {
                self.release(usize::from(slot), now)
            }
            // The lock was lost or never acquired, so there is nothing to release.
            Step::Unlock { .. } => self.next_step(),
            Step::Work(span) => {
                self.state =
                    State::Sleeping { at: now.monotonic.saturating_add(span.0 as i64), then: AfterSleep::NextStep };
            }
            Step::Read | Step::Write | Step::Atomic | Step::Call => self.send_resource_request(step, now),
        }
    }

    fn lock_step(&mut self, slot: u8, now: LocalTime, input: locks::Input) {
        let slot = usize::from(slot);
        self.state = State::AwaitingLock { slot };
        self.forward_to_lock(slot, now, input);
    }

    fn release(&mut self, slot: usize, now: LocalTime) {
        if self.slots[slot].without_lock {
            self.leave(slot, LeaveReason::Releasing);
            return self.next_step();
        }
        if self.slots[slot].depth <= 1 {
            self.leave(slot, LeaveReason::Releasing);
        }
        self.state = State::AwaitingLock { slot };
        self.forward_to_lock(slot, now, locks::Input::Release);
    }

    /// While aborting, releases the held locks in reverse slot order and then finishes.
    fn unlock_or_finish(&mut self, now: LocalTime) {
        match self.slots.iter().rposition(|slot| slot.hold.is_some()) {
            Some(slot) => self.release(slot, now),
            None => self.finish(now),
        }
    }

    fn finish(&mut self, now: LocalTime) {
        for slot in 0..self.slots.len() {
            self.leave(slot, LeaveReason::Aborted);
        }
        self.outputs.push_back(Output::Event(ClientEvent::Finished { done: !self.aborting }));
        self.state = State::Idle;
        if self.run < self.plan.runs {
            let due = self.run_started.saturating_add(self.plan.every.0 as i64);
            self.state = State::Sleeping { at: due.max(now.monotonic), then: AfterSleep::NextRun };
        }
    }

    fn start_run(&mut self, now: LocalTime) {
        // Periodic runs follow a fixed-rate schedule, even after a late start.
        let due = self.run_started.saturating_add(self.plan.every.0 as i64);
        let is_periodic = self.run > 0 && self.plan.every > Span::ZERO;
        self.run_started = if is_periodic { due } else { now.monotonic };
        self.run += 1;
        self.step_index = 0;
        self.aborting = false;
        self.rejected = 0;
        self.last_read = None;
        self.state = State::Ready;
        self.outputs.push_back(Output::Event(ClientEvent::Started { run: self.run }));
    }

    pub(super) fn next_step(&mut self) {
        if !self.aborting {
            self.step_index += 1;
        }
        self.state = State::Ready;
    }

    pub(super) fn abort(&mut self) {
        self.aborting = true;
        if !matches!(self.state, State::AwaitingResource { .. }) {
            self.state = State::Ready;
        }
    }

    /// Applies the configured reaction to a failed step.
    pub(super) fn react(&mut self, reaction: Reaction, now: LocalTime) {
        self.state = State::Ready;
        match reaction {
            Reaction::Stop => self.abort(),
            Reaction::Continue => self.next_step(),
            Reaction::Retry => {
                let at = now.monotonic.saturating_add(self.plan.retry.0 as i64);
                self.state = State::Sleeping { at, then: AfterSleep::SameStep };
            }
        }
    }

    /// Rewinds to the most recent `read` step, or repeats the current step if there is none.
    pub(super) fn rewind_to_read(&mut self) {
        let before = &self.plan.steps[..=self.step_index];
        self.step_index = before.iter().rposition(|step| *step == Step::Read).unwrap_or(self.step_index);
        self.state = State::Ready;
    }

    fn on_timer(&mut self, now: LocalTime) {
        if self.suspended {
            return;
        }
        match self.state {
            State::Sleeping { at, then } if at <= now.monotonic => match then {
                AfterSleep::NextStep => self.next_step(),
                AfterSleep::SameStep => self.state = State::Ready,
                AfterSleep::NextRun => self.start_run(now),
            },
            State::AwaitingResource { request, deadline: Some(deadline) } if deadline <= now.monotonic => {
                self.outputs.push_back(Output::Cancel { request });
                self.on_resource_failure(now, request);
            }
            _ => {}
        }
    }

    /// Returns when the current work or sleep ends, in microseconds on the client's monotonic clock.
    pub fn busy_until(&self) -> Option<i64> {
        match self.state {
            State::Sleeping { at, .. } if !self.suspended => Some(at),
            _ => None,
        }
    }

    fn next_timer(&self) -> Option<i64> {
        let worker_deadline = match self.state {
            State::AwaitingResource { deadline, .. } if !self.suspended => deadline,
            _ => self.busy_until(),
        };
        self.slots.iter().filter_map(|slot| slot.until).chain(worker_deadline).min()
    }

    fn forward_to_lock(&mut self, slot: usize, now: LocalTime, input: locks::Input) {
        self.slots[slot].client.handle(now, input);
        self.slots[slot].drained = false;
    }

    /// Returns the hold number (0 if none) and fencing token of the innermost critical section.
    pub(super) fn hold_and_token(&self) -> (u32, Option<crate::history::Token>) {
        let innermost = self.slots.iter().rev().find(|slot| slot.hold.is_some());
        // Outside a critical section, the client still sends the last token that it received.
        let source = innermost.or_else(|| self.slots.iter().rev().find(|slot| slot.token.is_some()));
        source.map_or((0, None), |slot| (slot.hold.unwrap_or(0), slot.token.clone()))
    }

    /// Returns the number of the current run, starting at 1.
    pub(super) fn run(&self) -> u32 {
        self.run
    }

    pub(super) fn current_step(&self) -> Step {
        self.plan.steps[self.step_index]
    }

    fn on_colocated_reply(&mut self, request: RequestId, reply: &Reply) {
        let outcome = self.parse_outcome(reply);
        self.on_resource_reply(request, outcome);
    }
}
