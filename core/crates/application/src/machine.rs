//! The worker state machine.
//!
//! A *run* is one pass through the client's steps, such as lock, read, work, write, unlock. The worker has one [`Slot`]
//! for each lock that it uses. A *hold* is one stay in a critical section; each client numbers its own from 1.

use std::collections::VecDeque;
use std::sync::Arc;

use locklab_history::time::{LocalTime, Span, add_span, span_between};
use locklab_history::wire::RequestId;
use locklab_history::{Access, ClientEvent, ClientStep, LeaveReason, LockEvent, LossReason};
use locklab_locks::LockClient;

use super::attempt::{Abort, Attempt};
use super::connection::{Connection, Failure};
use super::requests::StepRequest;
use super::slot::{Cancellation, RESOURCE_SLOT, Slot, request_id, split_request};
use super::{Progress, Reaction, WorkerInput, WorkerOutput, WorkerPlan};

/// The worker's progress within the current step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum State {
    /// Not started, or finished.
    Idle,
    /// Ready to emit the event that announces the next step.
    Ready,
    /// Ready to execute the announced step. A fault can be injected in between.
    Announced,
    /// Waiting for a lock client to complete an operation, at most until the local monotonic time `cancel_at`.
    AwaitingLock { slot: usize, cancel_at: Option<i64> },
    /// Waiting for a local monotonic time: the end of work, of a retry delay or of the interval between runs.
    Sleeping { at: i64, then: AfterSleep },
    /// Waiting for the resource to reply.
    AwaitingResource { request: RequestId, sent: StepRequest, deadline: Option<i64> },
}

/// The action that follows a sleep.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum AfterSleep {
    NextStep,
    SameStep,
    NextRun,
    Redelivery,
}

/// Executes a client's steps using lock clients of type `L`.
///
/// The contract is that of [`LockClient`], except that `poll` also takes the local time. It needs the time because the
/// client may be paused between two outputs, and the next step must then start after the pause.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Worker<L> {
    pub(super) plan: Arc<WorkerPlan>,
    pub(super) slots: Vec<Slot<L>>,
    pub(super) state: State,
    pub(super) progress: Progress,
    pub(super) attempt: Attempt,
    /// See [`WorkerInput::Suspend`].
    pub(super) suspended: bool,
    /// The index of the current step.
    pub(super) step_index: usize,
    /// When the next periodic run is due, in microseconds on the client's wall clock.
    pub(super) next_run_due: i64,
    /// The number of critical sections entered so far, across restarts.
    pub(super) holds: u32,
    /// The number of the next request to the resource.
    pub(super) next_request: u32,
    pub(super) outputs: VecDeque<WorkerOutput>,
    /// The slot that is waiting for [`WorkerInput::Chosen`].
    pub(super) choosing: Option<usize>,
}

impl<L: LockClient> Worker<L> {
    /// Creates a worker that waits for [`WorkerInput::Start`]. `holds` is the number of critical sections that earlier
    /// incarnations of this client entered.
    ///
    /// # Panics
    ///
    /// Panics unless `locks` has one client for each lock in the plan, and at most 15.
    pub fn new(plan: Arc<WorkerPlan>, locks: Vec<L>, holds: u32) -> Worker<L> {
        assert_eq!(plan.locks.len(), locks.len(), "a worker has one lock client for each slot");
        assert!(locks.len() <= RESOURCE_SLOT, "a worker has at most 15 locks");
        let connection = plan.connection.is_active().then(|| Box::new(Connection::new(plan.connection, plan.ttl)));
        let slots = plan
            .locks
            .iter()
            .zip(locks)
            .map(|((lock, mode), client)| Slot::new(*lock, *mode, client, connection.clone()))
            .collect();
        Worker {
            plan,
            slots,
            state: State::Idle,
            progress: Progress::default(),
            attempt: Attempt::default(),
            suspended: false,
            step_index: 0,
            next_run_due: 0,
            holds,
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
    pub fn handle(&mut self, now: LocalTime, input: WorkerInput) {
        match input {
            WorkerInput::Start(progress) => {
                self.start(now, progress);
                self.on_timer(now);
            }
            WorkerInput::Reply { request, reply } => {
                let (slot, request) = split_request(request);
                self.slots[slot].on_reply(now, request, reply);
            }
            WorkerInput::Disconnected { request } => self.on_failure(now, request, Failure::Reset),
            WorkerInput::Refused { request } => self.on_failure(now, request, Failure::Refused),
            WorkerInput::StarveRenewal(starved) => {
                self.slots.iter_mut().for_each(|slot| slot.handle(now, locklab_locks::Input::StarveRenewal(starved)));
            }
            WorkerInput::SharedToken { lock, token } => {
                let shared = self.slots.iter_mut().filter(|slot| self.plan.shares_token && slot.lock == lock);
                shared.for_each(|slot| slot.handle(now, locklab_locks::Input::SharedToken(token.clone())));
            }
            WorkerInput::ResourceReply { request, response } => self.on_resource_reply(now, request, response),
            WorkerInput::Push { from, message } => {
                for slot in 0..self.slots.len() {
                    self.slots[slot].handle(now, locklab_locks::Input::Push { from, message: message.clone() });
                }
            }
            WorkerInput::Suspend(suspended) => {
                self.suspended = suspended;
                self.on_timer(now);
            }
            WorkerInput::Timer => {
                for slot in 0..self.slots.len() {
                    if self.slots[slot].until.is_some_and(|until| until <= now.monotonic) {
                        self.slots[slot].handle(now, locklab_locks::Input::Timer);
                    }
                }
                self.on_timer(now);
            }
            WorkerInput::Chosen(index) => {
                let slot = self.choosing.take().expect("Input::Chosen follows Output::Choose");
                self.slots[slot].handle(now, locklab_locks::Input::Chosen(index));
            }
        }
    }

    fn on_failure(&mut self, now: LocalTime, request: RequestId, failure: Failure) {
        match split_request(request) {
            (RESOURCE_SLOT, _) => self.on_resource_failure(now, request),
            (slot, request) => self.slots[slot].on_failure(now, request, failure),
        }
    }

    /// Returns the next output.
    pub fn poll(&mut self, now: LocalTime) -> WorkerOutput {
        loop {
            if let Some(output) = self.outputs.pop_front() {
                return output;
            }
            if let Some(slot) = self.slots.iter().position(|slot| !slot.drained) {
                if let Some(output) = self.poll_slot(slot, now) {
                    return output;
                }
                continue;
            }
            let ready = matches!(self.state, State::Ready | State::Announced);
            if !ready || self.suspended {
                self.follow_wall_clock(now);
                return WorkerOutput::Wait { until: self.next_timer() };
            }
            self.advance(now);
        }
    }

    /// Polls a lock client once and translates its output. Returns `None` if the driver has nothing to do for it.
    /// A lock event is returned ahead of the worker events that it causes, which are queued.
    fn poll_slot(&mut self, slot: usize, now: LocalTime) -> Option<WorkerOutput> {
        let cancellation = self.slots[slot].cancellation;
        match self.slots[slot].poll(now) {
            locklab_locks::Output::Send { .. } if cancellation == Some(Cancellation::BeforeSending) => None,
            locklab_locks::Output::Send { to, request, phase, code, command } => {
                Some(WorkerOutput::Send { to, request: request_id(slot, request), phase, code, command })
            }
            locklab_locks::Output::Cancel { request } => {
                let reason = if cancellation.is_some() { LossReason::Cancelled } else { LossReason::TimedOut };
                Some(WorkerOutput::Cancel { request: request_id(slot, request), reason })
            }
            locklab_locks::Output::Event(event) => {
                self.on_lock_event(slot, &event, now);
                let lock = self.slots[slot].lock;
                Some(WorkerOutput::Event(ClientEvent::Lock { lock, event }))
            }
            locklab_locks::Output::Choose { label, count } => {
                self.choosing = Some(slot);
                Some(WorkerOutput::Choose { label, count })
            }
            locklab_locks::Output::Wait { until } => {
                self.slots[slot].until = until;
                self.slots[slot].drained = true;
                self.slots[slot].cancellation = None;
                None
            }
        }
    }

    fn on_lock_event(&mut self, slot: usize, event: &LockEvent, now: LocalTime) {
        // A watchdog renews in the background too. Only a renewal that an `extend` step waits for completes a step.
        let is_awaited = matches!(self.state, State::AwaitingLock { slot: awaited, .. } if awaited == slot);
        let is_extending =
            is_awaited && self.attempt.abort.is_none() && matches!(self.current_step(), ClientStep::Extend { .. });
        match event {
            LockEvent::Acquired { token, .. } => {
                self.slots[slot].token = token.clone();
                if self.plan.shares_token
                    && let Some(token) = self.slots[slot].client.owner_token()
                {
                    self.outputs.push_back(WorkerOutput::ShareToken { lock: self.slots[slot].lock, token });
                }
                self.enter(slot);
                self.next_step();
            }
            LockEvent::Reentered { count } => {
                self.slots[slot].depth = *count;
                self.next_step();
            }
            LockEvent::AcquireFailed { .. } => {
                self.on_acquire_failed(slot);
                // A busy try-lock is an answer, unless an earlier delivery may have left work undone.
                let is_final = self.plan.wait == Some(Span::ZERO) && self.progress.delivery == 1;
                self.react(
                    self.plan.on_acquire_failure,
                    if is_final { Abort::Failed } else { Abort::Interrupted },
                    now,
                );
            }
            LockEvent::OwnershipChecked { is_owner: true } if is_awaited => self.next_step(),
            LockEvent::OwnershipChecked { is_owner: false } if is_awaited => {
                self.leave(slot, LeaveReason::Aborted);
                self.abort(Abort::Interrupted);
            }
            LockEvent::Lost if self.plan.on_lock_lost != Reaction::Continue && self.slots[slot].hold.is_some() => {
                self.leave(slot, LeaveReason::Aborted);
                self.abort(Abort::Interrupted);
            }
            LockEvent::RenewFailed { .. } if is_extending && self.plan.on_lock_lost != Reaction::Continue => {
                self.abort(Abort::Interrupted)
            }
            LockEvent::Renewed { .. } | LockEvent::RenewFailed { .. } | LockEvent::Lost if is_extending => {
                self.next_step()
            }
            LockEvent::Released | LockEvent::ReleasedNested { .. } | LockEvent::ReleaseFailed { .. } => {
                self.slots[slot].depth = self.slots[slot].depth.saturating_sub(1);
                if !matches!(event, LockEvent::ReleasedNested { .. }) {
                    self.end_lock_transaction(*event == LockEvent::Released);
                }
                self.next_step();
            }
            LockEvent::Acquiring
            | LockEvent::ValidityChecked
            | LockEvent::InvalidValue(_)
            | LockEvent::OwnershipChecked { .. }
            | LockEvent::Renewed { .. }
            | LockEvent::RenewFailed { .. }
            | LockEvent::Lost
            | LockEvent::Releasing => {}
        }
    }

    /// Updates the slot for the plan's [`Reaction`] to a failed acquire: `Continue` enters the critical section without
    /// the lock, and both `Continue` and `Unlock` send an unlock later.
    fn on_acquire_failed(&mut self, slot: usize) {
        // A failed nested acquire leaves the outer hold as it is.
        if self.slots[slot].hold.is_some() {
            return;
        }
        if self.plan.on_acquire_failure == Reaction::Continue {
            self.enter(slot);
        }
        self.slots[slot].without_lock = matches!(self.plan.on_acquire_failure, Reaction::Continue | Reaction::Unlock);
    }

    fn enter(&mut self, slot: usize) {
        // An earlier entry without the lock does not count towards the reentrancy depth.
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
        self.outputs.push_back(WorkerOutput::Event(ClientEvent::Entered { lock, hold, mode }));
    }

    pub(super) fn leave(&mut self, slot: usize, reason: LeaveReason) {
        self.slots[slot].without_lock = false;
        let Some(hold) = self.slots[slot].hold.take() else { return };
        self.slots[slot].depth = 0;
        let lock = self.slots[slot].lock;
        self.outputs.push_back(WorkerOutput::Event(ClientEvent::Left { lock, hold, reason }));
    }

    /// Announces the next step, or executes it if it has been announced.
    fn advance(&mut self, now: LocalTime) {
        if self.attempt.abort.is_some() {
            return self.unlock_or_finish(now);
        }
        let Some(step) = self.plan.steps.get(self.step_index).copied() else {
            return self.finish(now);
        };
        let is_begun = step == ClientStep::Begin && self.attempt.transaction.is_some();
        if is_begun || self.attempt.completed.contains(&self.step_index) {
            return self.next_step();
        }
        if self.state == State::Ready {
            self.state = State::Announced;
            self.outputs.push_back(WorkerOutput::Event(ClientEvent::Step { step }));
            return;
        }
        match step {
            ClientStep::Lock { slot, ttl, cancel } => {
                self.call_lock(slot.into(), now, locklab_locks::Input::Acquire { wait: self.plan.wait, ttl }, cancel)
            }
            ClientStep::Check { slot } => self.call_lock(slot.into(), now, locklab_locks::Input::Check, None),
            ClientStep::Extend { slot, ttl } => {
                self.call_lock(slot.into(), now, locklab_locks::Input::Extend { ttl }, None)
            }
            ClientStep::Unlock { slot, cancel } if self.slots[usize::from(slot)].needs_release() => {
                self.release(slot.into(), now, cancel)
            }
            // The lock was lost or already released, so there is nothing to release.
            ClientStep::Unlock { .. } => self.next_step(),
            ClientStep::Work(span) => {
                self.state =
                    State::Sleeping { at: now.monotonic.saturating_add(span.0 as i64), then: AfterSleep::NextStep };
            }
            ClientStep::Read { .. }
            | ClientStep::Write { .. }
            | ClientStep::Atomic { .. }
            | ClientStep::Call
            | ClientStep::Begin
            | ClientStep::Commit => self.execute_request_step(now),
        }
    }

    /// Starts a lock operation, which is cancelled unless it completes within `cancel`.
    fn call_lock(&mut self, slot: usize, now: LocalTime, input: locklab_locks::Input, cancel: Option<Span>) {
        self.state = State::AwaitingLock { slot, cancel_at: cancel.map(|after| add_span(now.monotonic, after)) };
        self.slots[slot].handle(now, input);
        if cancel == Some(Span::ZERO) {
            self.slots[slot].cancel(now, Cancellation::BeforeSending);
        }
    }

    fn release(&mut self, slot: usize, now: LocalTime, cancel: Option<Span>) {
        // Only the outermost release of a reentrant lock ends the critical section.
        if self.slots[slot].depth <= 1 {
            self.leave(slot, LeaveReason::Releasing);
        }
        self.call_lock(slot, now, locklab_locks::Input::Release, cancel);
    }

    /// While aborting, rolls back, releases the held locks in reverse slot order and then finishes.
    fn unlock_or_finish(&mut self, now: LocalTime) {
        if self.attempt.transaction.is_some() {
            return self.send_request(self.plan.requests.transaction_control(Access::Rollback), now);
        }
        match self.slots.iter().rposition(Slot::needs_release) {
            Some(slot) => self.release(slot, now, None),
            None => self.finish(now),
        }
    }

    /// Moves the timer of the next periodic run to its time on the wall clock, which may have jumped.
    fn follow_wall_clock(&mut self, now: LocalTime) {
        if let State::Sleeping { at, then: AfterSleep::NextRun } = &mut self.state
            && self.plan.every > Span::ZERO
        {
            *at = add_span(now.monotonic, span_between(now.wall, self.next_run_due));
        }
    }

    pub(super) fn next_step(&mut self) {
        if self.attempt.abort.is_none() {
            self.step_index += 1;
        }
        self.state = State::Ready;
    }

    pub(super) fn abort(&mut self, reason: Abort) {
        self.attempt.abort.get_or_insert(reason);
        // A request to the resource cannot be taken back, so its result is awaited before the locks are released.
        if !matches!(self.state, State::AwaitingResource { .. }) {
            self.state = State::Ready;
        }
    }

    /// Applies the configured reaction to a failed step.
    pub(super) fn react(&mut self, reaction: Reaction, reason: Abort, now: LocalTime) {
        self.state = State::Ready;
        match reaction {
            Reaction::Stop | Reaction::Unlock => self.abort(reason),
            Reaction::Continue => self.next_step(),
            Reaction::Retry => {
                let at = now.monotonic.saturating_add(self.plan.retry.0 as i64);
                self.state = State::Sleeping { at, then: AfterSleep::SameStep };
            }
        }
    }

    fn on_timer(&mut self, now: LocalTime) {
        if self.suspended {
            return;
        }
        self.follow_wall_clock(now);
        match self.state {
            State::Sleeping { at, then } if at <= now.monotonic => match then {
                AfterSleep::NextStep => self.next_step(),
                AfterSleep::SameStep => self.state = State::Ready,
                AfterSleep::NextRun => {
                    // Periodic runs follow a fixed-rate schedule, even after a late start.
                    self.next_run_due = add_span(self.next_run_due, self.plan.every);
                    self.start_operation();
                }
                AfterSleep::Redelivery => self.start_operation(),
            },
            State::AwaitingLock { slot, cancel_at: Some(at) } if at <= now.monotonic => {
                self.slots[slot].cancel(now, Cancellation::InFlight)
            }
            State::AwaitingResource { request, deadline: Some(deadline), .. } if deadline <= now.monotonic => {
                self.outputs.push_back(WorkerOutput::Cancel { request, reason: LossReason::TimedOut });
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
            State::AwaitingResource { deadline, .. } | State::AwaitingLock { cancel_at: deadline, .. }
                if !self.suspended =>
            {
                deadline
            }
            _ => self.busy_until(),
        };
        self.slots.iter().filter_map(|slot| slot.until).chain(worker_deadline).min()
    }

    /// Returns the hold number (0 if none) and fencing token of the innermost critical section.
    pub(super) fn hold_and_token(&self) -> (u32, Option<locklab_history::Token>) {
        let innermost = self.slots.iter().rev().find(|slot| slot.hold.is_some());
        // Outside a critical section, the client still sends the last token that it received.
        let source = innermost.or_else(|| self.slots.iter().rev().find(|slot| slot.token.is_some()));
        source.map_or((0, None), |slot| (slot.hold.unwrap_or(0), slot.token.clone()))
    }

    pub(super) fn current_step(&self) -> ClientStep {
        self.plan.steps[self.step_index]
    }
}
