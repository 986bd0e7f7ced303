//! Drives the clients: inputs, outputs, timers, pauses and crashes.

use std::sync::Arc;

use super::Backend;
use super::adversary::InjectionPoint;
use super::queue::Rank;
use super::server::DisconnectKind;
use super::sink::Sink;
use super::state::{ClientItem, Message, Paused, Pending, Recovery};
use super::world::World;
use crate::history::{ClientEvent, EventKind, FaultEvent, LeaveReason, LossReason, Machine, Operation, Phase};
use crate::resource::{ResourceRequest, operation_of_statement};
use crate::scenario::Topology;
use crate::time::{Span, Time};
use crate::wire::{ClientId, Command, NodeId, Reply, RequestId};
use crate::worker::{Input, Output};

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
                Input::Timer
            }
            ClientItem::Timer { .. } => return Ok(()),
            ClientItem::Reply { request, .. }
            | ClientItem::ResourceReply { request, .. }
            | ClientItem::Disconnected { request }
                if !state.complete_request(request) =>
            {
                return Ok(());
            }
            ClientItem::Reply { node, request, phase, reply } => {
                self.emit(|| EventKind::Received { client, node, request, phase, reply: reply.clone() });
                if self.follow_redirect(client, node, request, phase) {
                    return Ok(());
                }
                self.inject_at(InjectionPoint::Received(client))?;
                if !self.is_running(client) {
                    // A fault hit between the reply's arrival and its handling. Defer the reply until the client
                    // resumes.
                    self.client(client).backlog.push(ClientItem::DeferredReply { request, reply });
                    return Ok(());
                }
                // The server's reply cache usually holds a reference, so trying to unwrap the `Arc` is pointless.
                Input::Reply { request, reply: Reply::clone(&reply) }
            }
            ClientItem::ResourceReply { request, outcome } => Input::ResourceReply { request, outcome },
            ClientItem::Push { node, message } => {
                self.emit(|| EventKind::Pushed { client, node, message: message.clone() });
                Input::Push { from: node, message: Arc::unwrap_or_clone(message) }
            }
            ClientItem::Disconnected { request } => Input::Disconnected { request },
            ClientItem::DeferredReply { request, reply } => {
                Input::Reply { request, reply: Arc::unwrap_or_clone(reply) }
            }
        };
        self.feed_input(client, input)
    }

    /// Passes an input to a running client and processes all of its outputs.
    pub(super) fn feed_input(&mut self, client: ClientId, input: Input) -> Result<(), B::Error> {
        debug_assert!(self.is_running(client), "only a running client receives input");
        self.drain(client, Some(input))
    }

    fn drain(&mut self, client: ClientId, mut input: Option<Input>) -> Result<(), B::Error> {
        loop {
            if !self.is_running(client) {
                self.client(client).interrupted = true;
                return Ok(());
            }
            // Matching the `Result` in place avoids the copy of the output that `?` makes on this hot path.
            match self.backend.drive(client, self.local_time(client), input.take()) {
                Err(error) => return Err(error),
                Ok(Output::Send { to, request, phase, code: location, command }) => {
                    let node = self.route(client, to, phase, &command);
                    self.emit(|| EventKind::Sent { client, node, request, phase, location, command: command.clone() });
                    if phase == Phase::Resource {
                        self.emit_resource_request(client, request, operation_of(&command));
                    }
                    self.inject_at(InjectionPoint::Sent(client))?;
                    self.send(client, node, Message { request, phase, command });
                }
                Ok(Output::ResourceRequest { request, resource_request }) => {
                    self.emit_resource_request(client, request, resource_request.operation);
                    self.inject_triggered()?;
                    self.send_to_resource(client, request, resource_request);
                }
                Ok(Output::Cancel { request }) => self.cancel(client, request)?,
                Ok(Output::Event(event)) => {
                    self.track_client_event(client, &event);
                    let point = self.adversary.is_some().then(|| InjectionPoint::after(client, &event));
                    self.emit(|| EventKind::Client { client, event });
                    self.inject_at(point.unwrap_or(InjectionPoint::None))?;
                }
                Ok(Output::Choose { label, count }) => {
                    input = Some(Input::Chosen(self.choices.choose(label, count)));
                }
                Ok(Output::Wait { until }) => {
                    self.set_timer(client, until);
                    return Ok(());
                }
            }
        }
    }

    fn emit_resource_request(&mut self, client: ClientId, request: RequestId, operation: Operation) {
        let cell = self.plan.clients[usize::from(client.0)].cell;
        self.emit(|| EventKind::Client { client, event: ClientEvent::ResourceRequest { request, operation, cell } });
    }

    fn cancel(&mut self, client: ClientId, request: RequestId) -> Result<(), B::Error> {
        let outstanding = self.client(client).outstanding.iter().find(|(id, _)| *id == request);
        let Some((_, node)) = outstanding.copied() else { return Ok(()) };
        self.client(client).complete_request(request);
        let Some(node) = node else { return Ok(()) };
        self.emit(|| EventKind::RequestFailed { client, node, request, reason: LossReason::TimedOut });
        // Cancelling a statement closes the connection, which ends the session and its lock waits.
        if self.plan.topology == Topology::Database {
            self.client(client).connected.retain(|connected| *connected != node);
            self.close_connection(client, node)?;
        }
        Ok(())
    }

    /// Tracks the client's critical sections and whether it has finished.
    fn track_client_event(&mut self, client: ClientId, event: &ClientEvent) {
        let state = self.client(client);
        match event {
            ClientEvent::Entered { lock, hold, .. } => {
                state.critical_sections.push((*lock, *hold));
                state.holds = state.holds.max(*hold);
            }
            ClientEvent::Left { lock, hold, .. } => {
                state.critical_sections.retain(|section| section != &(*lock, *hold))
            }
            ClientEvent::Started { .. } => state.finished = false,
            ClientEvent::Finished { .. } => state.finished = true,
            _ => {}
        }
    }

    fn set_timer(&mut self, client: ClientId, until: Option<i64>) {
        let now = self.now;
        let state = self.client(client);
        if state.wake_at == until {
            return;
        }
        state.wake_at = until;
        state.timer_generation += 1;
        let (generation, clock) = (state.timer_generation, state.clock);
        if std::mem::replace(&mut state.has_queued_timer, until.is_some()) {
            // Remove the superseded timer.
            self.queue.retain(|item| !is_timer_of(item, client));
        }
        if let Some(until) = until {
            let at = clock.time_at_monotonic(now, until);
            self.schedule_for_client(client, at, ClientItem::Timer { generation });
        }
    }

    /// Returns the times at which running clients finish their current work or sleep.
    pub(super) fn busy_until(&self) -> impl Iterator<Item = Time> + '_ {
        let running = (0..).map(ClientId).zip(&self.clients).filter(|(client, _)| self.is_running(*client));
        running.filter_map(|(client, state)| {
            Some(state.clock.time_at_monotonic(self.now, self.backend.busy_until(client)?))
        })
    }

    /// Reschedules a client's timer after its clock has changed.
    pub(super) fn reset_timer(&mut self, client: ClientId) {
        let until = self.client(client).wake_at.take();
        self.set_timer(client, until);
    }

    /// Starts or restarts a client process.
    pub(super) fn start_client(&mut self, client: ClientId) -> Result<(), B::Error> {
        let state = self.client(client);
        if state.up {
            return Ok(());
        }
        state.up = true;
        state.incarnation += 1;
        state.paused = Paused::No;
        state.interrupted = false;
        state.finished = false;
        let (incarnation, holds) = (state.incarnation, state.holds);
        self.discover_masters(client);
        self.backend.spawn(client, incarnation, holds)?;
        if incarnation > 1 {
            self.emit(|| EventKind::Fault(FaultEvent::Restarted { client }));
        }
        self.feed_input(client, Input::Start)
    }

    /// Crashes a client. Returns `false` if it was not up.
    pub(super) fn crash(&mut self, client: ClientId, restart: Option<Span>) -> Result<bool, B::Error> {
        if !self.client(client).up {
            return Ok(false);
        }
        self.emit(|| EventKind::Fault(FaultEvent::Crashed { client }));
        let state = self.client(client);
        state.up = false;
        state.backlog.clear();
        state.outstanding.clear();
        state.connected.clear();
        state.broken.clear();
        state.wake_at = None;
        for (lock, hold) in std::mem::take(&mut state.critical_sections) {
            self.emit(|| EventKind::Client {
                client,
                event: ClientEvent::Left { lock, hold, reason: LeaveReason::Crashed },
            });
        }
        self.backend.kill(client)?;
        for node in 0..self.nodes.len() {
            self.close_connection(client, NodeId(node as u8))?;
        }
        if let Some(restart) = restart {
            self.queue.push(self.now + restart, Rank::FAULT, Pending::Recovery(Recovery::Restart(client)));
        }
        Ok(true)
    }

    /// Pauses a client's process, or only its worker. Returns `false` if it is down or already paused.
    pub(super) fn pause(
        &mut self,
        client: ClientId,
        worker_only: bool,
        duration: Option<Span>,
    ) -> Result<bool, B::Error> {
        let state = self.client(client);
        if !state.up || state.paused != Paused::No {
            return Ok(false);
        }
        state.paused = if worker_only { Paused::Task } else { Paused::Process };
        self.emit(|| EventKind::Fault(FaultEvent::Paused { client, worker_only, duration }));
        if let Some(duration) = duration {
            self.queue.push(self.now + duration, Rank::FAULT, Pending::Recovery(Recovery::Resume(client)));
        }
        if worker_only {
            self.feed_input(client, Input::Suspend(true))?
        } else {
            self.backend.set_paused(client, true)?
        }
        Ok(true)
    }

    /// Resumes a client, which finishes its interrupted step before it handles the buffered inputs.
    pub(super) fn resume(&mut self, client: ClientId) -> Result<(), B::Error> {
        let state = self.client(client);
        let paused = std::mem::replace(&mut state.paused, Paused::No);
        if !state.up || paused == Paused::No {
            return Ok(());
        }
        self.emit(|| EventKind::Fault(FaultEvent::Resumed { client }));
        if paused == Paused::Task {
            return self.feed_input(client, Input::Suspend(false));
        }
        self.backend.set_paused(client, false)?;
        if std::mem::take(&mut self.client(client).interrupted) {
            self.drain(client, None)?;
        }
        let incarnation = self.client(client).incarnation;
        for item in std::mem::take(&mut self.client(client).backlog) {
            // If the client is paused again, this buffers the remaining items.
            self.deliver_to_client(client, incarnation, item)?;
        }
        Ok(())
    }

    /// Breaks the connection between a client and `peer`. Drops in-flight messages and fails outstanding requests.
    pub(super) fn break_connection(&mut self, client: ClientId, peer: Machine) -> Result<(), B::Error> {
        let target = match peer {
            Machine::Node(node) => Some(node),
            Machine::Resource | Machine::Client(_) => None,
        };
        self.queue.retain(|item| !is_in_flight(item, client, target));
        let failed: Vec<RequestId> = self
            .client(client)
            .outstanding
            .iter()
            .filter(|(_, to)| *to == target)
            .map(|(request, _)| *request)
            .collect();
        if let Some(node) = target {
            let state = self.client(client);
            let connection = state.connected.iter().position(|connected| *connected == node);
            // Without an outstanding request, the client only detects the failure on its next command.
            if connection.map(|position| state.connected.remove(position)).is_some()
                && failed.is_empty()
                && !state.broken.contains(&node)
            {
                state.broken.push(node);
            }
        }
        for request in failed {
            if let Some(node) = target {
                self.emit(|| EventKind::RequestFailed { client, node, request, reason: LossReason::Disconnected });
            }
            self.schedule_for_client(client, self.now, ClientItem::Disconnected { request });
        }
        match target {
            Some(node) => self.handle_disconnect(client, node, DisconnectKind::Partitioned),
            None => Ok(()),
        }
    }

    fn send_to_resource(&mut self, client: ClientId, request: RequestId, resource_request: Arc<ResourceRequest>) {
        self.client(client).outstanding.push((request, None));
        if self.is_partitioned(Machine::Client(client), Machine::Resource) {
            self.schedule_for_client(client, self.now, ClientItem::Disconnected { request });
            return;
        }
        let message_fault = self.client(client).request_fault.take();
        let Some(arrivals) = self.transmit(client, Machine::Resource, request, message_fault, true) else { return };
        let incarnation = self.client(client).incarnation;
        self.schedule_arrivals(
            client,
            arrivals,
            Pending::ResourceRequest { client, incarnation, request, resource_request },
        );
    }

    /// Executes a request on the resource and sends the reply.
    pub(super) fn arrive_at_resource(
        &mut self,
        client: ClientId,
        incarnation: u32,
        request: RequestId,
        resource_request: Arc<ResourceRequest>,
    ) -> Result<(), B::Error> {
        let outcome = self.backend.execute_on_resource(client, request, &resource_request)?;
        let effect = resource_request.effect(client, request, outcome.clone());
        self.emit(|| EventKind::Effect(Arc::new(effect)));
        self.inject_triggered()?;
        if self.client(client).incarnation != incarnation
            || self.is_partitioned(Machine::Client(client), Machine::Resource)
        {
            return Ok(());
        }
        let message_fault = self.client(client).reply_fault.take();
        if let Some(arrivals) = self.transmit(client, Machine::Resource, request, message_fault, false) {
            let item = ClientItem::ResourceReply { request, outcome };
            self.schedule_arrivals(client, arrivals, Pending::Client { client, incarnation, item });
        }
        Ok(())
    }
}

fn is_timer_of(item: &Pending, client: ClientId) -> bool {
    matches!(item, Pending::Client { client: owner, item: ClientItem::Timer { .. }, .. } if *owner == client)
}

/// Returns whether `item` is a message between `client` and `target`, where `None` is the resource.
fn is_in_flight(item: &Pending, client: ClientId, target: Option<NodeId>) -> bool {
    match item {
        Pending::Request { client: from, node, .. } | Pending::CloseConnection { client: from, node } => {
            *from == client && target == Some(*node)
        }
        Pending::ResourceRequest { client: from, .. } => *from == client && target.is_none(),
        Pending::Client { client: to, item, .. } => {
            *to == client
                && match item {
                    ClientItem::Reply { node, .. } | ClientItem::Push { node, .. } => target == Some(*node),
                    ClientItem::ResourceReply { .. } => target.is_none(),
                    ClientItem::Timer { .. } | ClientItem::Disconnected { .. } | ClientItem::DeferredReply { .. } => {
                        false
                    }
                }
        }
        Pending::Replicate { .. }
        | Pending::ServerDeadline(_)
        | Pending::BlockTimeout { .. }
        | Pending::Inject(_)
        | Pending::Recovery(_) => false,
    }
}

/// Classifies a command for a colocated resource.
fn operation_of(command: &Command) -> Operation {
    if let Some(operation) = operation_of_statement(command) {
        return operation;
    }
    match command.arg(0) {
        Some("GET") => Operation::Read,
        Some("SET") => Operation::Write,
        _ => Operation::Atomic,
    }
}
