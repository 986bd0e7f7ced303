//! The start and the end of a worker's operations, and their redelivery.

use locklab_history::time::{LocalTime, add_span};
use locklab_history::{ClientEvent, LeaveReason};
use locklab_locks::LockClient;
use serde::{Deserialize, Serialize};

use super::attempt::{Abort, Attempt};
use super::machine::{AfterSleep, State, Worker};
use super::{Redelivery, WorkerOutput};

/// How far a client has come with its operations. Like the state of a queue, this outlives the client's process.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Progress {
    /// The number of operations that the client has started.
    pub(crate) operations: u32,
    /// The number of the current run, from 1.
    pub(crate) run: u32,
    /// The number of the current operation's latest delivery, from 1.
    pub(crate) delivery: u32,
    is_requeued: bool,
}

impl Progress {
    /// Follows one of the client's events.
    pub fn step(&mut self, event: &ClientEvent) {
        match *event {
            ClientEvent::Started { run, .. } => self.start(run),
            ClientEvent::Requeued { delivery } => (self.delivery, self.is_requeued) = (delivery, true),
            _ => {}
        }
    }

    /// Returns whether the current operation is waiting to be delivered again.
    pub fn is_requeued(self) -> bool {
        self.is_requeued
    }

    /// Puts the current operation back into the queue. Returns `None` if it is there, or has no delivery left.
    pub fn requeue(&mut self, redelivery: Redelivery) -> Option<ClientEvent> {
        if self.is_requeued || !(1..redelivery.deliveries).contains(&self.delivery) {
            return None;
        }
        let event = ClientEvent::Requeued { delivery: self.delivery + 1 };
        self.step(&event);
        Some(event)
    }

    /// Prepares for a new process. It continues with a requeued operation, or else begins with run 1.
    pub fn restart(&mut self) {
        if !self.is_requeued {
            *self = Progress { operations: self.operations, ..Progress::default() };
        }
    }

    fn start(&mut self, run: u32) {
        if !std::mem::take(&mut self.is_requeued) {
            *self = Progress { operations: self.operations + 1, run, delivery: 1, is_requeued: false };
        }
    }
}

impl<L: LockClient> Worker<L> {
    /// Schedules the first run of a new process.
    pub(super) fn start(&mut self, now: LocalTime, progress: Progress) {
        let at = if progress.is_requeued { now.monotonic } else { add_span(now.monotonic, self.plan.start_delay) };
        self.progress = progress;
        self.next_run_due = at.saturating_add(self.plan.schedule_shift);
        self.state = State::Sleeping { at, then: AfterSleep::NextRun };
    }

    /// Starts the requeued operation, or else the next one.
    pub(super) fn start_operation(&mut self) {
        self.progress.start(self.progress.run + 1);
        self.step_index = 0;
        self.state = State::Ready;
        let operation = Some(self.plan.requests.operation(self.progress));
        self.outputs.push_back(WorkerOutput::Event(ClientEvent::Started { run: self.progress.run, operation }));
    }

    /// Ends a pass through the steps, and schedules what follows it.
    pub(super) fn finish(&mut self, now: LocalTime) {
        for slot in 0..self.slots.len() {
            self.leave(slot, LeaveReason::Aborted);
        }
        let Attempt { abort, completed, rejections, .. } = std::mem::take(&mut self.attempt);
        if abort == Some(Abort::Restart) {
            self.attempt = Attempt { completed, rejections, ..Attempt::default() };
            self.step_index = 0;
            self.state = State::Sleeping { at: add_span(now.monotonic, self.plan.retry), then: AfterSleep::SameStep };
            return;
        }
        self.state = State::Idle;
        if abort == Some(Abort::Interrupted)
            && let Some(redelivery) = self.plan.redelivery
            && let Some(event) = self.progress.requeue(redelivery)
        {
            self.outputs.push_back(WorkerOutput::Event(event));
            self.slots.iter_mut().for_each(|slot| slot.token = None);
            self.state =
                State::Sleeping { at: add_span(now.monotonic, redelivery.after), then: AfterSleep::Redelivery };
        } else if self.progress.run < self.plan.runs {
            self.state = State::Sleeping { at: now.monotonic, then: AfterSleep::NextRun };
        }
        let done = matches!(abort, None | Some(Abort::AlreadyDone));
        self.outputs.push_back(WorkerOutput::Event(ClientEvent::Finished { done }));
    }
}
