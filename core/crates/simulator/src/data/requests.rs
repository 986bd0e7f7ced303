//! Sends a client's request to its host or to the third party, executes it there, and replies.

use std::sync::Arc;

use locklab_history::wire::{ClientId, Command, NodeId, RequestId};
use locklab_history::{ClientEvent, EventKind, Machine, Outcome, Phase};
use locklab_resource::{Answer, Procedure, ResourceRequest, ResourceResponse, ResourceStore, redis};

use super::{DataRequest, DataResult};
use crate::adversary::InjectionPoint;
use crate::state::{ClientItem, Message, Pending};
use crate::{Backend, ServerCall, ServerResponse, Sink, World};

impl<B: Backend, S: Sink> World<B, S> {
    /// Sends a request. One for a colocated cell travels as a command to the lock's server.
    pub(crate) fn send_data_request(
        &mut self,
        client: ClientId,
        id: RequestId,
        body: Arc<ResourceRequest>,
    ) -> Result<(), B::Error> {
        let peer = self.plan.data.destination(&body);
        if let Machine::Node(node) = peer {
            let spec = self.plan.data.spec(body.cell);
            let is_sql = spec.store == ResourceStore::Database;
            let command = if is_sql {
                Procedure::main_statement(spec, &body).command()
            } else {
                redis::command_for(spec, &body).command()
            };
            let message = Message { request: id, phase: Phase::Resource, command: Arc::new(command), data: Some(body) };
            return self.send_command(client, node, None, message);
        }
        self.emit_data_request(client, id, &body);
        self.client(client).sending_to = Some(peer);
        // A search injects the faults of other requests before their step. Only work can also outlive its client.
        self.inject_at(if body.work.is_some() { InjectionPoint::Sent(client) } else { InjectionPoint::None })?;
        self.client(client).sending_to = None;
        let incarnation = self.client(client).incarnation;
        self.transmit_data_request(peer, DataRequest { client, incarnation, id, body });
        if self.client(client).up { Ok(()) } else { self.close_data_connection(client, peer) }
    }

    pub(crate) fn emit_data_request(&mut self, client: ClientId, request: RequestId, body: &ResourceRequest) {
        let ResourceRequest { access, cell, id, .. } = *body;
        self.emit(EventKind::Client { client, event: ClientEvent::ResourceRequest { request, access, cell, id } });
    }

    fn transmit_data_request(&mut self, to: Machine, request: DataRequest) {
        let DataRequest { client, id, .. } = request;
        if self.client(client).up {
            self.client(client).outstanding.push((id, to));
        }
        if self.refuses_connections(client, to) {
            return self.schedule_for_client(client, self.now, ClientItem::Disconnected { request: id });
        }
        let message_fault = self.client(client).request_fault.take();
        let Some(arrivals) = self.transmit(client, to, id, message_fault, true) else { return };
        self.schedule_arrivals(
            client,
            self.enforce_fifo(client, to, arrivals),
            Pending::ResourceRequest { to, request },
        );
    }

    /// Executes a request at [`Machine::Resource`] or at the third party.
    pub(crate) fn handle_data_request(&mut self, at: Machine, request: &DataRequest) -> Result<(), B::Error> {
        let spec = self.plan.data.spec(request.body.cell);
        if at == Machine::Resource && spec.store == ResourceStore::Database {
            return self.handle_database_request(request);
        }
        let answer = Arc::make_mut(&mut self.data.standalone).execute(spec, &request.body);
        if request.body.access.is_update() {
            self.restart_lifetime(request.body.cell);
        }
        let response = self.record_answer(at, request, answer);
        self.send_data_reply(at, request, response);
        Ok(())
    }

    /// Executes a request for a colocated cell. The caller emits the effects, and applies the result.
    pub(crate) fn execute_on_node(
        &mut self,
        node: NodeId,
        request: &DataRequest,
        command: &Arc<Command>,
    ) -> Result<DataResult, B::Error> {
        let (host, body) = (Machine::Node(node), &request.body);
        self.report_stored_values();
        self.check_value_on(node, body.cell);
        if self.plan.data.database == Some(host) {
            return self.start_procedure(host, request);
        }
        let client = Some(request.client);
        let executed = self.with_backend(node, |backend, at| backend.execute(ServerCall { at, client, command }))?;
        let ServerResponse::Reply(reply) = &executed.response else { unreachable!("these commands never block") };
        let response = match redis::answer(self.plan.data.spec(body.cell), body, reply) {
            // A redirected request has not reached its cell.
            Answer::Failed(error) if reply.error_code() == Some("MOVED") => Arc::new(Outcome::Failed { error }.into()),
            answer => self.record_answer(host, request, answer),
        };
        Ok(DataResult { executed, response: Some(response) })
    }

    pub(super) fn record_answer(
        &mut self,
        host: Machine,
        request: &DataRequest,
        answer: Answer,
    ) -> Arc<ResourceResponse> {
        let spec = self.plan.data.spec(request.body.cell);
        Arc::new(self.data.versions_mut().on_answer(host, (request.client, request.id), spec, &request.body, answer))
    }

    /// Emits what the requests and transactions have done since the last call.
    pub(crate) fn emit_effects(&mut self) {
        if self.data.versions.has_effects() {
            for effect in self.data.versions_mut().take_effects() {
                self.emit(EventKind::Effect(Arc::new(effect)));
            }
        }
    }

    /// Emits the effects of a request to [`Machine::Resource`] or to the third party, and replies.
    pub(super) fn send_data_reply(&mut self, from: Machine, request: &DataRequest, response: Arc<ResourceResponse>) {
        self.emit_effects();
        let DataRequest { client, incarnation, id, .. } = *request;
        if self.client(client).incarnation != incarnation || self.refuses_connections(client, from) {
            return;
        }
        let message_fault = self.client(client).reply_fault.take();
        if let Some(arrivals) = self.transmit(client, from, id, message_fault, false) {
            let item = ClientItem::ResourceReply { from, request: id, response };
            self.schedule_arrivals(client, arrivals, Pending::Client { client, incarnation, item });
        }
    }
}
