//! The worker's inputs and outputs.
//!
//! [`Worker::handle`] passes an input to the lock client or the step that waits for it. [`Worker::poll`] takes outputs
//! from three sources, each only when those before it have none: the queue, the lock clients, and the next step. So a
//! history has `Acquired` and `Entered` before the step that follows `lock`.

use locklab_history::choices::ChoiceKind;
use locklab_history::time::LocalTime;
use locklab_history::wire::RequestId;
use locklab_history::{ClientEvent, LossReason};
use locklab_locks::{Input, LockClient, Output};

use super::connection::Failure;
use super::slot::{Cancellation, RESOURCE_SLOT, request_id, split_request};
use super::worker::{State, Worker};
use super::{WorkerInput, WorkerOutput};

impl<L: LockClient> Worker<L> {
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
                self.slots.iter_mut().for_each(|slot| slot.handle(now, Input::StarveRenewal(starved)));
            }
            WorkerInput::SharedToken { lock, token } => {
                let shared = self.slots.iter_mut().filter(|slot| self.plan.shares_token && slot.lock == lock);
                shared.for_each(|slot| slot.handle(now, Input::SharedToken(token.clone())));
            }
            WorkerInput::ResourceReply { request, response } => self.on_resource_reply(now, request, response),
            WorkerInput::Push { from, message } => {
                for slot in &mut self.slots {
                    slot.handle(now, Input::Push { from, message: message.clone() });
                }
            }
            WorkerInput::Suspend(suspended) => {
                self.suspended = suspended;
                self.on_timer(now);
            }
            WorkerInput::FailStep => self.fail_step(),
            WorkerInput::Timer => {
                for slot in &mut self.slots {
                    if slot.until.is_some_and(|until| until <= now.monotonic) {
                        slot.handle(now, Input::Timer);
                    }
                }
                self.on_timer(now);
            }
            WorkerInput::Chosen(index) => {
                let slot = self.choosing.take().expect("Input::Chosen follows Output::Choose");
                self.slots[slot].handle(now, Input::Chosen(index));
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
            Output::Send { .. } if cancellation == Some(Cancellation::BeforeSending) => None,
            Output::Send { to, request, phase, code, command } => {
                Some(WorkerOutput::Send { to, request: request_id(slot, request), phase, code, command })
            }
            Output::Cancel { request } => {
                let reason = if cancellation.is_some() { LossReason::Cancelled } else { LossReason::TimedOut };
                Some(WorkerOutput::Cancel { request: request_id(slot, request), reason })
            }
            Output::Event(event) => {
                self.on_lock_event(slot, &event, now);
                let lock = self.slots[slot].lock;
                Some(WorkerOutput::Event(ClientEvent::Lock { lock, event }))
            }
            Output::Choose { label, count } => {
                self.choosing = Some(slot);
                let is_irrelevant = label == ChoiceKind::LockAnswer && self.is_at_first_lock();
                Some(WorkerOutput::Choose { label, count: if is_irrelevant { 1 } else { count } })
            }
            Output::Wait { until } => {
                self.slots[slot].until = until;
                self.slots[slot].drained = true;
                self.slots[slot].cancellation = None;
                None
            }
        }
    }
}
