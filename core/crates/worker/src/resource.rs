//! Builds a worker's resource requests and handles the replies.
//!
//! A *standalone* resource is a server of its own, which takes a [`ResourceRequest`]. A *colocated* resource is stored
//! in the lock's Redis or database, so each request is translated into a command for that server.
//! A *cell* is the part of the resource that this client works on, such as one order.

use std::sync::Arc;

use locklab_history::time::LocalTime;
use locklab_history::wire::{Command, NodeId, Reply, RequestId};
use locklab_history::{ClientEvent, ClientStep, Operation, Outcome, Phase, ResourceKind};
use locklab_locks::{LockClient, LockRequestId};
use locklab_resource::{
    CommandInputs, KnownCell, ResourceRequest, ResourceResponse, Timestamps, is_sold_out, next_value,
};

use super::machine::{State, Worker};
use super::slot::{RESOURCE_SLOT, request_id};
use super::{Reaction, ResourceLocation, WorkerOutput};

impl<L: LockClient> Worker<L> {
    /// Sends the request for a `read`, `write`, `atomic` or `call` step.
    pub(super) fn send_resource_request(&mut self, step: ClientStep, now: LocalTime) {
        let base = if step == ClientStep::Write { self.known.as_ref() } else { None };
        // There is nothing to write if the read failed, or if it showed that the stock is sold out.
        if step == ClientStep::Write && base.is_none_or(|base| is_sold_out(self.plan.kind, &base.value)) {
            return self.abort();
        }
        let resource_request = self.build_request(operation(step), base, now);
        let request = request_id(RESOURCE_SLOT, LockRequestId(self.next_request));
        self.next_request += 1;
        let deadline = self.plan.timeout.map(|timeout| now.monotonic.saturating_add(timeout.0 as i64));
        self.state = State::AwaitingResource { request, deadline };
        let output = match self.colocated_command(&resource_request) {
            Some((to, command)) => {
                self.written = cell_after_write(&resource_request);
                WorkerOutput::Send { to, request, phase: Phase::Resource, code: None, command: Arc::new(command) }
            }
            None => WorkerOutput::ResourceRequest { request, resource_request: Arc::new(resource_request) },
        };
        self.outputs.push_back(output);
    }

    /// Builds a request. `base` is what a write is computed from.
    fn build_request(&self, operation: Operation, base: Option<&KnownCell>, now: LocalTime) -> ResourceRequest {
        let plan = &self.plan;
        let (hold, token) = self.hold_and_token();
        let timestamps = plan.timestamp_resolution.map(|resolution| {
            let resolution = resolution.as_millis().max(1) as i64;
            let unchanged_since_ms = base.map(|base| base.changed_ms / resolution * resolution);
            Timestamps { now_ms: now.wall_millis(), unchanged_since_ms }
        });
        // Each run of a job must happen only once, so all clients use the same idempotency key, named after the cell.
        let (cell, cell_name) = &plan.cell;
        let prefix = if plan.kind == ResourceKind::Job { cell_name } else { &plan.name };
        ResourceRequest {
            hold,
            cell: *cell,
            operation,
            token,
            write: base.map(|base| (base.version, next_value(plan.kind, &base.value, &plan.name, plan.amount))),
            timestamps,
            amount: plan.amount,
            idempotency_key: Arc::from(format!("{prefix}-{}", self.run)),
        }
    }

    /// Returns the server and the command for a request, if it goes to the lock service.
    fn colocated_command(&self, request: &ResourceRequest) -> Option<(NodeId, Command)> {
        let access = CommandInputs { request, cell: &self.plan.cell.1, client: &self.plan.name, run: self.run };
        match self.plan.location {
            // A call goes to a third party, wherever the data is stored.
            _ if request.operation == Operation::Call => None,
            ResourceLocation::Standalone => None,
            ResourceLocation::Redis(node, commands) => Some((node, commands.command(access))),
            ResourceLocation::Database(node, statements) => Some((node, statements.command(access))),
        }
    }

    /// Handles the reply from a colocated resource, unless the request has been abandoned.
    pub(super) fn on_colocated_reply(&mut self, request: RequestId, reply: &Reply) {
        if !self.is_awaiting(request) {
            return;
        }
        let operation = operation(self.current_step());
        let response = match self.plan.location {
            ResourceLocation::Redis(_, commands) => commands.response(operation, reply),
            ResourceLocation::Database(_, statements) => statements.response(operation, self.run, reply),
            ResourceLocation::Standalone => unreachable!("a standalone resource gets no commands"),
        };
        self.on_resource_reply(request, response);
    }

    /// Handles the result of a resource request, unless the request has been abandoned.
    pub(super) fn on_resource_reply(&mut self, request: RequestId, response: ResourceResponse) {
        if !self.is_awaiting(request) {
            return;
        }
        self.state = State::Ready;
        let written = self.written.take();
        let accepted = matches!(response.outcome, Outcome::Accepted(_));
        self.outputs.push_back(WorkerOutput::Event(ClientEvent::ResourceReply { request, accepted }));
        match response.outcome {
            Outcome::Accepted(_) if self.current_step() == ClientStep::Call => self.next_step(),
            Outcome::Accepted(_) if self.plan.skip_if_done && response.is_run_recorded => self.skip_finished_job(),
            Outcome::Accepted(result) => {
                let returned =
                    KnownCell { value: result.value, version: result.version, changed_ms: response.changed_ms };
                self.known = written.or(Some(returned));
                self.next_step();
            }
            Outcome::SoldOut => self.abort(),
            Outcome::Rejected { .. } => match self.plan.on_write_rejected {
                Reaction::Stop | Reaction::Unlock => self.abort(),
                Reaction::Continue => self.next_step(),
                Reaction::Retry => self.retry_write(),
            },
        }
    }

    fn skip_finished_job(&mut self) {
        self.outputs.push_back(WorkerOutput::Event(ClientEvent::AlreadyDone { run: self.run }));
        self.is_already_done = true;
        self.abort();
    }

    fn retry_write(&mut self) {
        self.rejected += 1;
        match self.plan.write_attempts {
            Some(max) if self.rejected >= max => self.abort(),
            _ => self.rewind_to_read(),
        }
    }

    /// Handles a resource request that timed out or was disconnected.
    pub(super) fn on_resource_failure(&mut self, now: LocalTime, request: RequestId) {
        if !self.is_awaiting(request) {
            return;
        }
        self.written = None;
        self.outputs.push_back(WorkerOutput::Event(ClientEvent::ResourceTimeout { request }));
        self.react(self.plan.on_resource_timeout, now);
    }

    fn is_awaiting(&self, request: RequestId) -> bool {
        matches!(self.state, State::AwaitingResource { request: pending, .. } if pending == request)
    }
}

/// Returns what a request leaves in the cell if it is a write, and is accepted.
fn cell_after_write(request: &ResourceRequest) -> Option<KnownCell> {
    let (base_version, value) = request.write.clone()?;
    let changed_ms = request.timestamps.map_or(0, |timestamps| timestamps.now_ms);
    Some(KnownCell { value, version: base_version + 1, changed_ms })
}

/// Returns the operation of a `read`, `write`, `atomic` or `call` step. The result is meaningless for other steps.
fn operation(step: ClientStep) -> Operation {
    match step {
        ClientStep::Read => Operation::Read,
        ClientStep::Write => Operation::Write,
        ClientStep::Call => Operation::Call,
        ClientStep::Atomic
        | ClientStep::Lock { .. }
        | ClientStep::Unlock { .. }
        | ClientStep::Check { .. }
        | ClientStep::Extend { .. }
        | ClientStep::Work(_) => Operation::Atomic,
    }
}
