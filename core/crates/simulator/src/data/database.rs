//! Runs requests as SQL procedures, in the lock's database or in the *separate* one on [`Machine::Resource`].

use std::sync::Arc;

use locklab_history::wire::{ClientId, Command, Reply};
use locklab_history::{Access, Machine};
use locklab_resource::{Answer, Procedure};
use locklab_servers::database::sql::SqlStatement;

use super::{DataRequest, DataResult};
use crate::queue::Rank;
use crate::state::{DisconnectKind, Pending};
use crate::{Backend, DatabaseAction, Delivery, Executed, ServerCall, ServerResponse, Sink, World};

impl<B: Backend, S: Sink> World<B, S> {
    /// Creates the tables and rows of the separate database, if there is one.
    pub(crate) fn set_up_database(&mut self) -> Result<(), B::Error> {
        if self.plan.data.separate_database().is_some() {
            for statement in self.plan.data.setup_statements() {
                self.backend.drive_database(self.now, DatabaseAction::Execute(None, &statement))?;
            }
        }
        Ok(())
    }

    /// Handles a request that arrives at the separate database.
    pub(super) fn handle_database_request(&mut self, request: &DataRequest) -> Result<(), B::Error> {
        // This is a duplicate of the statement for which the session is waiting.
        if self.data.is_blocked(request.client) {
            return Ok(());
        }
        let result = self.start_procedure(Machine::Resource, request)?;
        self.apply_database_result(request, result)
    }

    /// Executes a request until it is answered or blocked.
    pub(super) fn start_procedure(&mut self, host: Machine, request: &DataRequest) -> Result<DataResult, B::Error> {
        let is_in_transaction = self.data.versions.is_in_transaction(request.client);
        // The transaction has ended with its session, and must not go on in a new one. A rollback is always allowed.
        if request.body.in_transaction && !is_in_transaction && request.body.access != Access::Rollback {
            let error = "08003 connection does not exist";
            let executed =
                Executed { response: ServerResponse::Reply(Reply::Error(error.into())), ..Executed::default() };
            return Ok(DataResult {
                executed,
                response: Some(self.record_answer(host, request, Answer::Failed(error.into()))),
            });
        }
        let plan = &self.plan.data;
        let procedure = Procedure::new(plan.spec(request.body.cell), &request.body, is_in_transaction, plan.may_block);
        self.run_procedure(host, request, procedure, None)
    }

    /// Continues the client's request with the reply that it was blocked for. Returns `None` if it has none on `host`.
    pub(crate) fn resume_procedure(
        &mut self,
        host: Machine,
        client: ClientId,
        reply: &Reply,
    ) -> Result<Option<(DataRequest, DataResult)>, B::Error> {
        let position = self.data.blocked.iter().position(|(request, _)| request.client == client);
        let Some(position) = position.filter(|_| self.plan.data.database == Some(host)) else { return Ok(None) };
        let (request, procedure) = self.data.blocked.remove(position);
        if request.body.work.is_some() {
            self.end_answered_work(&request);
        }
        let result = self.run_procedure(host, &request, procedure, Some(reply.clone()))?;
        Ok(Some((request, result)))
    }

    /// Follows a statement of the lock, which may begin or end the transaction of the client's updates. It has no
    /// `reply` while it is blocked.
    pub(crate) fn follow_statement(
        &mut self,
        server: Machine,
        client: ClientId,
        command: &Command,
        reply: Option<&Reply>,
    ) {
        if self.plan.data.database == Some(server) {
            // No statement is worth parsing unless it can take a snapshot.
            let is_plain_read = self.plan.data.database_config().uses_snapshot(true)
                && matches!(
                    SqlStatement::parse_shared(&command.to_string()).as_deref(),
                    Ok(SqlStatement::Select { locking: None, .. })
                );
            self.follow_transaction(server, client, is_plain_read, reply);
        }
    }

    fn follow_transaction(&mut self, server: Machine, client: ClientId, is_plain_read: bool, reply: Option<&Reply>) {
        let uses_snapshot = self.plan.data.database_config().uses_snapshot(is_plain_read);
        match reply {
            Some(reply) => self.data.versions_mut().on_statement(server, client, uses_snapshot, reply),
            None if uses_snapshot => self.data.versions_mut().take_snapshot(server, client),
            None => {}
        }
    }

    /// Discards the transaction and the blocked request of a client whose connection to `server` has ended.
    pub(crate) fn forget_session(&mut self, server: Machine, client: ClientId) {
        if self.plan.data.database == Some(server) {
            self.data.blocked.retain(|(request, _)| request.client != client);
            self.data.versions_mut().roll_back(client);
            self.emit_effects();
        }
    }

    /// Closes a client's connection to `peer`, if that is a session with the separate database. The requests in flight
    /// arrive first.
    pub(crate) fn close_data_connection(&mut self, client: ClientId, peer: Machine) -> Result<(), B::Error> {
        match self.last_session_arrival(client, peer) {
            _ if peer != Machine::Resource => {}
            Some(at) => self.queue.push(at, Rank::client(client), Pending::CloseDatabase(client)),
            None => self.receive_database_close(client, DisconnectKind::Closed)?,
        }
        Ok(())
    }

    /// Ends a client's session with the separate database, which rolls back its transaction. After a partition, its
    /// rows stay locked until the database notices.
    pub(crate) fn end_database_session(&mut self, client: ClientId, kind: DisconnectKind) -> Result<(), B::Error> {
        if !self.plan.data.has_sessions() {
            return Ok(());
        }
        self.mark_step_global();
        self.forget_session(Machine::Resource, client);
        self.drive_database(match kind {
            DisconnectKind::Closed | DisconnectKind::Reset => DatabaseAction::Disconnect(client),
            DisconnectKind::Partitioned => DatabaseAction::Partition(client),
        })
    }

    /// Passes an event to the separate database, and continues the requests that this unblocks.
    pub(crate) fn drive_database(&mut self, action: DatabaseAction<'_>) -> Result<(), B::Error> {
        let executed = self.backend.drive_database(self.now, action)?;
        self.deliver_from_database(executed.deliveries)
    }

    fn apply_database_result(&mut self, request: &DataRequest, result: DataResult) -> Result<(), B::Error> {
        if let Some(response) = result.response {
            self.send_data_reply(Machine::Resource, request, response);
        }
        self.deliver_from_database(result.executed.deliveries)
    }

    fn deliver_from_database(&mut self, deliveries: Vec<Delivery>) -> Result<(), B::Error> {
        for Delivery { client, message, .. } in deliveries {
            if let Some((request, result)) = self.resume_procedure(Machine::Resource, client, &message)? {
                self.apply_database_result(&request, result)?;
            }
        }
        if self.plan.data.has_sessions() {
            self.queue.retain(|item| !matches!(item, Pending::DatabaseDeadline));
            if let Some(at) = self.backend.database_deadline(self.now) {
                self.queue.push(at.max(self.now), Rank::SERVER, Pending::DatabaseDeadline);
            }
        }
        Ok(())
    }

    /// Executes statements, and combines their results. `delivered` is the reply to the first, if that has already run.
    fn run_procedure(
        &mut self,
        host: Machine,
        request: &DataRequest,
        mut procedure: Procedure,
        mut delivered: Option<Reply>,
    ) -> Result<DataResult, B::Error> {
        let cells = self.plan.data.cells.clone();
        let spec = &cells[usize::from(request.body.cell.0)];
        let mut executed = Executed::default();
        loop {
            let statement = procedure.statement(spec, &request.body);
            let response = match delivered.take() {
                Some(reply) => ServerResponse::Reply(reply),
                None => self.execute_statement(host, request.client, &Arc::new(statement.command()), &mut executed)?,
            };
            let ServerResponse::Reply(reply) = response else {
                if let Some(part) = request.body.work {
                    self.start_work(host, request, part);
                }
                self.follow_transaction(host, request.client, statement.is_plain_read(), None);
                self.data.blocked.push((request.clone(), procedure));
                return Ok(DataResult { executed: Executed { response, ..executed }, response: None });
            };
            self.follow_transaction(host, request.client, statement.is_plain_read(), Some(&reply));
            if !procedure.is_following_up(spec) {
                executed.response = ServerResponse::Reply(reply.clone());
            }
            if let Some(answer) = procedure.on_reply(spec, &request.body, &reply) {
                return Ok(DataResult { executed, response: Some(self.record_answer(host, request, answer)) });
            }
        }
    }

    /// Executes one statement, and adds its changes and deliveries to `total`.
    fn execute_statement(
        &mut self,
        host: Machine,
        client: ClientId,
        command: &Arc<Command>,
        total: &mut Executed,
    ) -> Result<ServerResponse, B::Error> {
        let client = Some(client);
        let Executed { response, changes, deliveries, .. } = match host {
            Machine::Node(node) => {
                self.with_backend(node, |backend, at| backend.execute(ServerCall { at, client, command }))?
            }
            _ => self.backend.drive_database(self.now, DatabaseAction::Execute(client, command))?,
        };
        total.changes.retain(|earlier| changes.iter().all(|change| change.key != earlier.key));
        total.changes.extend(changes);
        total.deliveries.extend(deliveries);
        Ok(response)
    }
}
