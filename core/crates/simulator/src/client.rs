//! Drives the clients: inputs, outputs and timers.
//!
//! A client's *incarnation* counts the starts of its process, so that a restarted client does not get the messages of
//! its predecessor. `inject_at` and `inject_triggered` inject faults, after which the client may be paused or down.

use std::sync::Arc;

use locklab_application::{WorkerInput, WorkerOutput};
use locklab_history::time::{Span, Time};
use locklab_history::wire::{ClientId, NodeId, RequestId};
use locklab_history::{
    ClientEvent, ClientStep, CodeLocation, DeadEntry, EventKind, FaultEvent, LockEvent, LossReason, Machine,
};

use super::Backend;
use super::adversary::InjectionPoint;
use super::sink::Sink;
use super::state::{ClientItem, Message, Paused, Pending};
use super::world::World;

impl<B: Backend, S: Sink> World<B, S> {
    /// Delivers an item to a client. Buffers it during a pause, and drops it if that incarnation has crashed.
    pub(super) fn deliver_to_client(
        &mut self,
        client: ClientId,
        incarnation: u32,
        item: ClientItem,
    ) -> Result<(), B::Error> {
        let state = self.client(client);
        if !state.up || state.incarnation != incarnation {
            return Ok(());
        }
        if state.paused == Paused::Process {
            state.backlog.push(item);
            return Ok(());
        }
        self.handle_client_item(client, item)
    }

    fn handle_client_item(&mut self, client: ClientId, item: ClientItem) -> Result<(), B::Error> {
        let state = self.client(client);
        let input = match item {
            ClientItem::Timer { generation } if generation == state.timer_generation => {
                state.wake_at = None;
                state.has_queued_timer = false;
                WorkerInput::Timer
            }
            ClientItem::Timer { .. } => return Ok(()),
            // The match guard marks the request as complete. If it already was, the item is late or a duplicate.
            ClientItem::Reply { request, .. }
            | ClientItem::ResourceReply { request, .. }
            | ClientItem::Disconnected { request }
            | ClientItem::Refused { request }
                if !state.complete_request(request) =>
            {
                return Ok(());
            }
            ClientItem::Reply { node, request, phase, reply } => {
                self.emit(EventKind::Received { client, node, request, phase, reply: reply.reply.clone() });
                if self.follow_redirect(client, node, request, phase) {
                    return Ok(());
                }
                self.inject_at(InjectionPoint::Received(client))?;
                if !self.is_running(client) {
                    // A fault hit between the reply's arrival and its handling. Defer the reply until a resume.
                    self.client(client).backlog.push(ClientItem::DeferredReply { node, phase, request, reply });
                    return Ok(());
                }
                reply.into_input(request)
            }
            ClientItem::ResourceReply { request, response, .. } => {
                WorkerInput::ResourceReply { request, response: Arc::unwrap_or_clone(response) }
            }
            ClientItem::Push { node, message } => {
                self.emit(EventKind::Pushed { client, node, message: message.clone() });
                WorkerInput::Push { from: node, message: Arc::unwrap_or_clone(message) }
            }
            ClientItem::Disconnected { request } => WorkerInput::Disconnected { request },
            ClientItem::Refused { request } => WorkerInput::Refused { request },
            ClientItem::Local(input) => Arc::unwrap_or_clone(input),
            ClientItem::DeferredReply { request, reply, .. } => reply.into_input(request),
        };
        self.feed_input(client, input)
    }

    /// Passes an input to a running client and processes all of its outputs.
    pub(super) fn feed_input(&mut self, client: ClientId, input: WorkerInput) -> Result<(), B::Error> {
        assert!(self.is_running(client), "only a running client receives input");
        self.drain(client, Some(input))
    }

    /// Processes a client's outputs until it waits, or until a fault pauses or crashes it.
    pub(super) fn drain(&mut self, client: ClientId, mut input: Option<WorkerInput>) -> Result<(), B::Error> {
        loop {
            if !self.is_running(client) {
                self.client(client).interrupted = true;
                return Ok(());
            }
            // Matching the `Result` in place avoids the copy of the output that `?` makes on this hot path.
            match self.backend.drive(client, self.local_time(client), input.take()) {
                Err(error) => return Err(error),
                Ok(WorkerOutput::Send { to, request, phase, code: location, command }) => {
                    self.send_command(client, to, location, Message { request, phase, command, data: None })?;
                }
                Ok(WorkerOutput::ResourceRequest { request, resource_request }) => {
                    self.send_data_request(client, request, resource_request)?;
                }
                Ok(WorkerOutput::Cancel { request, reason }) => self.cancel(client, request, reason)?,
                Ok(WorkerOutput::ShareToken { lock, token }) => self.share_token(client, lock, token)?,
                Ok(WorkerOutput::Acknowledge) => self.acknowledge(client),
                Ok(WorkerOutput::StepFailed) => {
                    self.client(client).pending_errors -= 1;
                    self.emit(EventKind::Fault(FaultEvent::StepFailed { client }));
                }
                Ok(WorkerOutput::Event(event)) => {
                    self.track_client_event(client, &event);
                    // Only a search's adversary, which chooses its own faults, needs the injection point.
                    let point = self.adversary.is_some().then(|| InjectionPoint::after(client, &event));
                    let may_be_late = self.may_be_late(client, &event);
                    let is_step = matches!(event, ClientEvent::Step { .. });
                    if let ClientEvent::Step { step } = event {
                        let state = self.client(client);
                        let is_unlock = matches!(step, ClientStep::Unlock { .. });
                        state.passing_errors = if is_unlock { state.pending_errors } else { 0 };
                    }
                    self.emit(EventKind::Client { client, event });
                    self.inject_at(point.unwrap_or(InjectionPoint::None))?;
                    if may_be_late {
                        self.choose_late_answer(client)?;
                    }
                    if is_step {
                        input = self.pending_error(client);
                    }
                }
                Ok(WorkerOutput::Choose { label, count }) => {
                    input = Some(WorkerInput::Chosen(self.choices.choose(label, count)));
                }
                Ok(WorkerOutput::Wait { until }) => {
                    self.set_timer(client, until);
                    return Ok(());
                }
            }
        }
    }

    /// Returns the input that makes the client's announced step fail, if an error waits for it.
    pub(super) fn pending_error(&mut self, client: ClientId) -> Option<WorkerInput> {
        let state = self.client(client);
        (state.pending_errors > state.passing_errors).then_some(WorkerInput::FailStep)
    }

    /// Records that a client sends a command, injects the faults at that point, and sends it.
    pub(super) fn send_command(
        &mut self,
        client: ClientId,
        to: NodeId,
        location: Option<CodeLocation>,
        message: Message,
    ) -> Result<(), B::Error> {
        let Message { request, phase, ref command, ref data } = message;
        let node = self.route(client, to, phase, command);
        self.emit(EventKind::Sent { client, node, request, phase, location, command: command.clone() });
        if let Some(body) = data {
            self.emit_data_request(client, request, body);
        }
        // A fault that breaks the connection here sets `just_reset`, which makes `send` fail. A crash
        // reads `sending_to`, and leaves that connection open so that the command still goes out.
        self.client(client).just_reset = 0;
        self.client(client).sending_to = Some(Machine::Node(node));
        self.inject_at(InjectionPoint::Sent(client))?;
        self.client(client).sending_to = None;
        self.send(client, node, message);
        if self.client(client).up { Ok(()) } else { self.close_connection(client, node) }
    }

    fn cancel(&mut self, client: ClientId, request: RequestId, reason: LossReason) -> Result<(), B::Error> {
        let outstanding = self.client(client).outstanding.iter().find(|(id, _)| *id == request);
        let Some((_, peer)) = outstanding.copied() else { return Ok(()) };
        self.client(client).complete_request(request);
        self.drop_abandoned_messages(client);
        let Machine::Node(node) = peer else { return self.close_data_connection(client, peer) };
        self.emit(EventKind::RequestFailed { client, node, request, reason });
        // In Redis, every blocked command other than WAIT (which has `replicas`) is a list pop such as BLPOP.
        let mut pops = self.nodes[usize::from(node.0)].blocked.iter().filter(|blocked| blocked.replicas.is_none());
        let is_blocked_pop =
            self.plan.topology.is_redis() && pops.any(|pop| (pop.client, pop.request) == (client, request));
        // Close the connection to end its session, or to keep an abandoned pop from taking an element. A real program
        // has already closed the pop's connection itself, and its other connections must stay open.
        if self.plan.has_sessions || (is_blocked_pop && !self.backend.runs_programs()) {
            self.client(client).connected.retain(|connected| *connected != node);
            self.close_connection(client, node)?;
        }
        Ok(())
    }

    /// Tracks the client's critical sections and whether it has finished.
    fn track_client_event(&mut self, client: ClientId, event: &ClientEvent) {
        let state = self.client(client);
        state.progress.step(event);
        match event {
            ClientEvent::Entered { lock, hold, .. } => {
                state.critical_sections.push((*lock, *hold));
                state.holds = state.holds.max(*hold);
            }
            ClientEvent::Left { lock, hold, .. } => {
                state.critical_sections.retain(|section| section != &(*lock, *hold))
            }
            ClientEvent::Started { .. } => {
                state.finished = false;
                self.start_visibility_timeout(client);
            }
            ClientEvent::Lock { lock, event: LockEvent::AcquireFailed { .. } } => {
                self.abandon_entries(client, *lock, DeadEntry::GaveUp);
            }
            ClientEvent::Finished { .. } => state.finished = true,
            _ => {}
        }
    }

    /// Replaces the client's timer. `until` is in microseconds on its monotonic clock, and `None` cancels the timer.
    fn set_timer(&mut self, client: ClientId, until: Option<i64>) {
        let now = self.now;
        let state = self.client(client);
        if state.wake_at == until {
            return;
        }
        state.wake_at = until;
        state.timer_generation += 1;
        let (generation, clock) = (state.timer_generation, state.clock);
        let has_old_timer = std::mem::replace(&mut state.has_queued_timer, until.is_some());
        if has_old_timer {
            self.queue.retain(|item| !is_timer_of(item, client));
        }
        if let Some(until) = until {
            let at = clock.time_at_monotonic(now, until);
            self.schedule_for_client(client, at, ClientItem::Timer { generation });
        }
    }

    /// Returns the times at which running clients finish their current work or sleep, and the database theirs.
    pub(super) fn busy_until(&self) -> impl Iterator<Item = Time> + '_ {
        let running = (0..).map(ClientId).zip(&self.clients).filter(|(client, _)| self.is_running(*client));
        let sleeps = running.filter_map(|(client, state)| {
            Some(state.clock.time_at_monotonic(self.now, self.backend.busy_until(client)?))
        });
        sleeps.chain(self.ends_of_work().map(|(_, end)| end))
    }

    /// Reschedules a client's timer after a clock change. A periodic client wakes now, to reread its wall clock.
    pub(super) fn reset_timer(&mut self, client: ClientId) {
        let is_periodic = self.plan.clients[usize::from(client.0)].worker.every > Span::ZERO;
        let now = self.local_time(client).monotonic;
        let until = self.client(client).wake_at.take().map(|until| if is_periodic { now } else { until });
        self.set_timer(client, until);
    }
}

fn is_timer_of(item: &Pending, client: ClientId) -> bool {
    matches!(item, Pending::Client { client: owner, item: ClientItem::Timer { .. }, .. } if *owner == client)
}
