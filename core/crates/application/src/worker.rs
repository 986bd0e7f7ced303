//! The state of a worker, and its basic transitions.
//!
//! A *run* is one pass through the client's steps, such as lock, read, work, write, unlock. Three values say where the
//! worker is: the index of its step, its [`State`] within that step, and its [`Course`], which decides what comes next.
//!
//! ```text
//!                                            ┌─▶ AwaitingLock ──────┐  lock, unlock, extend, check
//! Idle ─▶ Sleeping ─▶ Ready ─▶ Announced ────┼─▶ AwaitingResource ──┤  read, write, atomic, call, begin, commit
//!  ▲         ▲        │ │ ▲                  └─▶ Sleeping ──────────┤  work
//!  │         └────────┘ │ └─────────────────────────────────────────┘
//!  │         next run   │
//!  └────────────────────┘ after the last run
//! ```
//!
//! For example, take `lock, read, write, call, unlock` with a write that is rejected. The worker goes round the loop
//! three times, and the rejection changes its course to aborting. In `Ready` it now releases the lock without
//! announcing a step. When it is `Ready` again nothing is left to release, so the run ends without the call.

use std::collections::VecDeque;
use std::sync::Arc;

use locklab_history::time::{LocalTime, Span, add_span};
use locklab_history::wire::RequestId;
use locklab_history::{ClientEvent, ClientStep, WorkEvent, WorkPlace};
use locklab_locks::LockClient;

use super::attempt::{Abort, Attempt, Course};
use super::connection::Connection;
use super::requests::StepRequest;
use super::slot::{RESOURCE_SLOT, Slot};
use super::{Progress, Reaction, WorkerOutput, WorkerPlan};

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
    /// Like `NextStep`, after a part of the work that must not overlap.
    EndOfWork,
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
    /// Creates a worker that waits for [`WorkerInput::Start`](crate::WorkerInput::Start).
    ///
    /// `holds` is the number of critical sections that earlier incarnations of this client entered.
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

    pub(super) fn current_step(&self) -> ClientStep {
        self.plan.steps[self.step_index]
    }

    /// Returns the index in `slots` of the lock that a step's `slot` means in the current run.
    pub(super) fn slot_in_run(&self, slot: u8) -> usize {
        let per_run = &self.plan.slots_per_run;
        match (per_run.iter().position(|own| *own == slot), (self.progress.run as usize).checked_sub(2)) {
            (Some(place), Some(runs)) => usize::from(self.plan.slots_of_steps()) + runs * per_run.len() + place,
            _ => slot.into(),
        }
    }

    pub(super) fn emit(&mut self, event: ClientEvent) {
        self.outputs.push_back(WorkerOutput::Event(event));
    }

    /// Ends the current action. A rollback or an unlock that only cleans up is not a step, so the index then stays.
    pub(super) fn next_step(&mut self) {
        if self.attempt.course == Course::Forward {
            self.step_index += 1;
        }
        self.state = State::Ready;
    }

    pub(super) fn sleep(&mut self, now: LocalTime, duration: Span, then: AfterSleep) {
        self.state = State::Sleeping { at: add_span(now.monotonic, duration), then };
    }

    /// Reports the end of the work in this process, if there is any.
    pub(super) fn stop_work(&mut self) {
        if let State::Sleeping { then: AfterSleep::EndOfWork, .. } = self.state {
            self.emit(ClientEvent::Work(WorkEvent::Stopped { place: WorkPlace::Client }));
        }
    }

    /// Skips the remaining steps. If the cleanup fails too, the first reason stands.
    pub(super) fn abort(&mut self, reason: Abort) {
        self.stop_work();
        if !self.attempt.is_aborting() {
            self.attempt.course = Course::Aborting(reason);
        }
        // A request to the resource cannot be taken back, so its result is awaited before the locks are released.
        if !matches!(self.state, State::AwaitingResource { .. }) {
            self.state = State::Ready;
        }
    }

    /// Applies the configured reaction to a failed acquire or an unanswered request. A retry repeats only that step.
    pub(super) fn react(&mut self, reaction: Reaction, reason: Abort, now: LocalTime) {
        self.state = State::Ready;
        match reaction {
            Reaction::Stop | Reaction::Unlock | Reaction::Requeue => self.abort(reason),
            Reaction::Continue => self.next_step(),
            Reaction::Retry | Reaction::Restart => self.sleep(now, self.plan.retry, AfterSleep::SameStep),
        }
    }
}
