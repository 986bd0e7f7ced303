//! The life cycle of a client process. Starts, pauses and crashes affect all the clients that are its threads.
//!
//! An *incarnation* is one life of a process, from a start to a crash. The first is number 1.

use std::sync::Arc;

use locklab_application::{Progress, WorkerInput};
use locklab_history::time::{Span, add_span};
use locklab_history::wire::{ClientId, LockId, NodeId};
use locklab_history::{ClientEvent, DeadEntry, EventKind, FaultEvent, LeaveReason, Machine};

use super::Backend;
use super::plan::Threads;
use super::queue::Rank;
use super::sink::Sink;
use super::state::{ClientItem, Paused, Pending, Recovery};
use super::world::World;

impl<B: Backend, S: Sink> World<B, S> {
    /// Returns the clients in the same process as `client`, including itself.
    pub(super) fn threads(&self, client: ClientId) -> Threads {
        self.plan.clients[usize::from(client.0)].threads.clone()
    }

    /// Returns `machine` and the other threads that share its clock and network links.
    pub(super) fn colocated(&self, machine: Machine) -> Vec<Machine> {
        match machine {
            Machine::Client(client) => self.threads(client).into_iter().map(Machine::Client).collect(),
            Machine::Node(_) | Machine::Resource | Machine::ThirdParty => vec![machine],
        }
    }

    /// Starts or restarts a client's process.
    pub(super) fn start_client(&mut self, client: ClientId) -> Result<(), B::Error> {
        self.start_process(client, |_| true)
    }

    /// Replaces a crashed process. Only its threads with an unfinished operation get work.
    ///
    /// A queue does not bring back a schedule. A scheduled client that is due to restart gets the operation then, and
    /// one that is not makes no further runs.
    pub(super) fn redeliver(&mut self, client: ClientId) -> Result<(), B::Error> {
        let threads = self.threads(client);
        let scheduled = Vec::from_iter(threads.iter().copied().filter(|id| self.client(*id).first_run_due.is_some()));
        let is_restart =
            |item: &Pending| matches!(item, Pending::Recovery(Recovery::Restart(id)) if threads.contains(id));
        let awaits_restart = !scheduled.is_empty() && self.queue.iter().any(|(_, _, item)| is_restart(item));
        if awaits_restart || self.client(client).up {
            return Ok(());
        }
        for id in scheduled {
            let runs = self.plan.clients[usize::from(id.0)].worker.runs;
            self.client(id).progress.skip_until(runs);
        }
        self.start_process(client, Progress::is_requeued)
    }

    fn start_process(&mut self, client: ClientId, has_work: fn(Progress) -> bool) -> Result<(), B::Error> {
        if self.client(client).up {
            return Ok(());
        }
        let threads = self.threads(client);
        self.queue.retain(|item| !matches!(item, Pending::Recovery(Recovery::Redeliver(id)) if threads.contains(id)));
        for client in self.threads(client) {
            let is_busy = self.prepare_next_run(client) && has_work(self.client(client).progress);
            let state = self.client(client);
            state.up = true;
            state.incarnation += 1;
            state.paused = Paused::No;
            state.is_suspended = false;
            state.interrupted = false;
            state.finished = !is_busy;
            let (incarnation, holds) = (state.incarnation, state.holds);
            self.discover_masters(client);
            self.backend.spawn(client, incarnation, holds)?;
            if incarnation > 1 {
                self.emit(EventKind::Fault(FaultEvent::Restarted { client }));
            }
        }
        for thread in threads {
            let progress = self.client(thread).progress;
            if !self.client(thread).finished {
                self.notify(thread, WorkerInput::Start(progress))?;
            }
        }
        Ok(())
    }

    /// Decides where a new process begins, and returns whether it has a run left.
    ///
    /// Under a visibility timeout, the queue looks after the runs that have started, so the client skips them.
    fn prepare_next_run(&mut self, client: ClientId) -> bool {
        let worker = &self.plan.clients[usize::from(client.0)].worker;
        let now = self.local_time(client);
        let state = &mut self.clients[usize::from(client.0)];
        let progress = &mut state.progress;
        let has_schedule = worker.every > Span::ZERO;
        match state.first_run_due {
            Some(first_due) => progress.rejoin(first_due, worker.every, now.wall),
            None if has_schedule && !progress.is_requeued() => {
                state.first_run_due =
                    Some(add_span(now.monotonic, worker.start_delay).saturating_add(worker.schedule_shift));
            }
            None if worker.visibility_timeout().is_some() => {}
            None => progress.restart(),
        }
        progress.is_requeued() || progress.past_runs() < worker.runs
    }

    /// Crashes a client's process. Returns `false` if it was not up.
    pub(super) fn crash(&mut self, client: ClientId, restart: Option<Span>) -> Result<bool, B::Error> {
        if !self.client(client).up {
            return Ok(false);
        }
        self.threads(client).into_iter().try_for_each(|thread| self.kill_thread(thread))?;
        if let Some(restart) = restart {
            self.queue.push(self.now + restart, Rank::FAULT, Pending::Recovery(Recovery::Restart(client)));
        }
        Ok(true)
    }

    fn kill_thread(&mut self, client: ClientId) -> Result<(), B::Error> {
        self.emit(EventKind::Fault(FaultEvent::Crashed { client }));
        self.end_faults_of_process(Machine::Client(client));
        let state = self.client(client);
        state.up = false;
        state.backlog.clear();
        state.outstanding.clear();
        state.connected.clear();
        state.broken.clear();
        state.wake_at = None;
        for (lock, hold) in std::mem::take(&mut state.critical_sections) {
            let event = ClientEvent::Left { lock, hold, reason: LeaveReason::Crashed };
            self.emit(EventKind::Client { client, event });
        }
        self.requeue_operation(client);
        for lock in (0..self.grants.len() as u8).map(LockId) {
            self.abandon_entries(client, lock, DeadEntry::Crashed);
        }
        self.backend.kill(client)?;
        self.drop_abandoned_messages(client);
        // If the crash struck while a command was being sent, the command must go out before its connection closes.
        // The code that sends it therefore closes that connection, and only the others are closed here.
        let sending_to = self.client(client).sending_to;
        if sending_to != Some(Machine::Resource) {
            self.close_data_connection(client, Machine::Resource)?;
        }
        let mut others =
            (0..self.nodes.len() as u8).map(NodeId).filter(|node| Some(Machine::Node(*node)) != sending_to);
        others.try_for_each(|node| self.close_connection(client, node))
    }

    /// Schedules the redelivery of the operation that a crash has interrupted, if the client has redelivery.
    fn requeue_operation(&mut self, client: ClientId) {
        let Some(redelivery) = self.plan.clients[usize::from(client.0)].worker.redelivery_after_failure() else {
            return;
        };
        let state = self.client(client);
        if !state.finished
            && let Some(event) = state.progress.requeue(redelivery)
        {
            self.emit(EventKind::Client { client, event });
        }
        if self.client(client).progress.is_requeued() {
            self.queue.push(self.now + redelivery.after, Rank::FAULT, Pending::Recovery(Recovery::Redeliver(client)));
        }
    }

    /// Pauses a client's process or, if `worker_only`, just the client's steps while its renewals go on. Returns
    /// `false` if the client is down, or if a search has paused it already.
    pub(super) fn pause(
        &mut self,
        client: ClientId,
        worker_only: bool,
        duration: Option<Span>,
    ) -> Result<bool, B::Error> {
        let affected = if worker_only { Threads::from_slice(&[client]) } else { self.threads(client) };
        let is_paused = affected.iter().any(|thread| self.client(*thread).paused != Paused::No);
        if !self.client(client).up || (is_paused && self.adversary.is_some()) {
            return Ok(false);
        }
        if worker_only && !self.is_running(client) {
            // What is left of this pause applies when the process resumes.
            return Ok(true);
        }
        for client in affected {
            let was_running = self.is_running(client);
            self.client(client).paused = if worker_only { Paused::Task } else { Paused::Process };
            self.emit(EventKind::Fault(FaultEvent::Paused { client, worker_only, duration }));
            if worker_only {
                self.update_suspension(client)?;
            } else if was_running {
                self.backend.set_paused(client, true)?;
            }
        }
        Ok(true)
    }

    /// Tells a running worker to suspend or to continue its work, if that has changed.
    fn update_suspension(&mut self, client: ClientId) -> Result<(), B::Error> {
        let is_suspended = self.client(client).paused == Paused::Task;
        if !self.is_running(client) || self.client(client).is_suspended == is_suspended {
            return Ok(());
        }
        self.client(client).is_suspended = is_suspended;
        self.feed_input(client, WorkerInput::Suspend(is_suspended))
    }

    /// Ends either kind of pause.
    pub(super) fn resume(&mut self, client: ClientId) -> Result<(), B::Error> {
        let state = self.client(client);
        let paused = std::mem::replace(&mut state.paused, Paused::No);
        if !state.up || paused == Paused::No {
            return Ok(());
        }
        if paused == Paused::Task {
            self.emit(EventKind::Fault(FaultEvent::Resumed { client }));
            return self.update_suspension(client);
        }
        for client in self.threads(client) {
            self.client(client).paused = Paused::No;
            self.emit(EventKind::Fault(FaultEvent::Resumed { client }));
            self.backend.set_paused(client, false)?;
            for duration in Vec::from_iter(self.pauses_of_work(client)) {
                self.client(client).paused = Paused::Task;
                self.emit(EventKind::Fault(FaultEvent::Paused { client, worker_only: true, duration }));
            }
        }
        // `client` runs first, so a search can choose which thread wakes first by naming it in the fault.
        let others = self.threads(client).into_iter().filter(|thread| *thread != client);
        std::iter::once(client).chain(others).try_for_each(|thread| self.catch_up(thread))
    }

    /// Processes a client's outputs that the pause held up, and then the inputs that arrived during the pause.
    fn catch_up(&mut self, client: ClientId) -> Result<(), B::Error> {
        self.update_suspension(client)?;
        if std::mem::take(&mut self.client(client).interrupted) {
            let error = self.pending_error(client);
            self.drain(client, error)?;
        }
        let incarnation = self.client(client).incarnation;
        for item in std::mem::take(&mut self.client(client).backlog) {
            // If the client is paused again, this buffers the remaining items.
            self.deliver_to_client(client, incarnation, item)?;
        }
        Ok(())
    }

    /// Stops or resumes the renewal timers of a client's process. Returns `false` if it is down.
    pub(super) fn starve_renewal(&mut self, client: ClientId, active: bool) -> Result<bool, B::Error> {
        if !self.client(client).up {
            return Ok(false);
        }
        for client in self.threads(client) {
            self.emit(EventKind::Fault(FaultEvent::RenewalStarved { client, active }));
            self.notify(client, WorkerInput::StarveRenewal(active))?;
        }
        Ok(true)
    }

    /// Passes a client's new owner token to the other threads of its process.
    pub(super) fn share_token(&mut self, client: ClientId, lock: LockId, token: Arc<str>) -> Result<(), B::Error> {
        let mut others = self.threads(client).into_iter().filter(|thread| *thread != client);
        others.try_for_each(|thread| self.notify(thread, WorkerInput::SharedToken { lock, token: token.clone() }))
    }

    /// Delivers an input now or, if the client is paused, when it resumes.
    fn notify(&mut self, client: ClientId, input: WorkerInput) -> Result<(), B::Error> {
        let incarnation = self.client(client).incarnation;
        self.deliver_to_client(client, incarnation, ClientItem::Local(Arc::new(input)))
    }
}
