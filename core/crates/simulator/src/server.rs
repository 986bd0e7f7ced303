//! Drives the servers: command execution, record tracking, expiry and blocking commands.
//!
//! A *record* is a snapshot of one key. The world keeps a copy of each server's records, and derives the *grants* from
//! them: which client holds which lock according to the servers.
//!
//! A client's `incarnation` and a server's `boot` increase with each restart, and so identify stale messages.

use std::sync::Arc;

use locklab_history::time::{Span, Time};
use locklab_history::wire::{ClientId, Command, LockId, NodeId, Reply, RequestId};
use locklab_history::{EventKind, FaultEvent, GrantEvent, KeyChange, Machine, Phase};
use locklab_locks::{ChangeCause, KeyWrite, NodeRecords, Observation};

use super::adversary::InjectionPoint;
use super::backend::{Delivery, Executed, RecordChange, ServerCall, ServerResponse};
use super::data::{DataRequest, DataResult};
use super::queue::Rank;
use super::remote::{Sender, Submission};
use super::sink::Sink;
use super::state::{Blocked, ClientItem, DisconnectKind, Message, Pending, ServerReply};
use super::world::World;
use super::{Backend, NodeContext};

/// What a command that got no immediate reply is waiting for.
struct Blocking {
    /// For WAIT, the required replica count and replication offset.
    replicas: Option<(u64, u64)>,
    timeout: Option<Span>,
}

impl<B: Backend, S: Sink> World<B, S> {
    /// Handles a command that arrives at a server. A slow server first requeues it, with `delay_elapsed` set.
    pub(super) fn handle_request(
        &mut self,
        client: ClientId,
        incarnation: u32,
        node: NodeId,
        boot: u32,
        message: Message,
        delay_elapsed: bool,
    ) -> Result<(), B::Error> {
        let state = self.node(node);
        if !state.is_available() || state.boot != boot {
            return Ok(());
        }
        if state.slowdown > Span::ZERO && !delay_elapsed {
            let at = self.now + self.node(node).slowdown;
            let item = Pending::Request { client, incarnation, node, boot, message, delay_elapsed: true };
            self.queue.push(at, Rank::client(client), item);
            return Ok(());
        }
        if B::IS_REMOTE {
            let command = message.command.clone();
            return self.backend.submit(Submission {
                node,
                command,
                sender: Sender::Client { client, incarnation, message },
            });
        }
        self.execute_request(client, incarnation, node, message)
    }

    /// Executes a client's command, records it and replies.
    pub(super) fn execute_request(
        &mut self,
        client: ClientId,
        incarnation: u32,
        node: NodeId,
        message: Message,
    ) -> Result<(), B::Error> {
        self.command_count += 1;
        let Message { request, phase, ref command, .. } = message;
        let DataResult { executed, response: data } = match message.data.clone() {
            // This is a duplicate of the statement for which the session is waiting.
            Some(_) if self.plan.data.database == Some(Machine::Node(node)) && self.data.is_blocked(client) => {
                return Ok(());
            }
            Some(body) => {
                self.execute_on_node(node, &DataRequest { client, incarnation, id: request, body }, command)?
            }
            None => DataResult { executed: self.execute_lock_command(client, node, command)?, response: None },
        };
        let Executed { response, changes, deliveries, offset } = executed;
        if self.backend.has_running_clocks() {
            self.catch_up_with_expiries(node, &changes);
        }
        let (reply, blocking) = match response {
            ServerResponse::Reply(reply) => (Some(self.node(node).intern_reply(reply)), None),
            ServerResponse::Replicas { count, offset, timeout } => {
                (None, Some(Blocking { replicas: Some((count, offset)), timeout }))
            }
            ServerResponse::Blocked { timeout } => (None, Some(Blocking { replicas: None, timeout })),
        };
        self.emit(EventKind::Executed {
            client: Some(client),
            node,
            request: Some(request),
            phase,
            command: command.clone(),
            reply: reply.clone(),
        });
        let is_moved = reply.as_ref().is_some_and(|reply| reply.error_code() == Some("MOVED"));
        self.emit_effects();
        self.apply_request_changes((client, incarnation, request), node, changes);
        self.update_offset(node, offset);
        // A fault may strike between the execution and the reply. Note the state before it, to see what it changes.
        self.client(client).just_reset = 0;
        let is_connected = |world: &Self| {
            world.clients[usize::from(client.0)].up && !world.refuses_connections(client, Machine::Node(node))
        };
        // Without sessions, a crashed sender's connection may have closed before this command arrived. It is closed
        // again below, so that the sender does not stay blocked or subscribed.
        let outlives_sender = !self.client(client).up && self.plan.topology.is_redis() && !self.plan.has_sessions;
        let blocks_connection = blocking.is_some() && !self.plan.topology.is_consensus() && is_connected(self);
        self.inject_at(InjectionPoint::Executed(client, node))?;
        // Redis and a database never answer a blocked command if the fault has just closed its connection.
        let is_forgotten = blocks_connection && !is_connected(self);
        if let Some(reply) = reply {
            // The modelled cluster client resends the command when MOVED arrives. A real one does that itself.
            if is_moved && self.plan.replication.is_cluster() && !self.clients_choose_servers() {
                self.client(client).redirected.push(message.clone());
            }
            self.send_reply(client, incarnation, node, request, phase, ServerReply { reply, data });
        }
        if let Some(Blocking { replicas, timeout }) = blocking
            && !is_forgotten
            && !self.client(client).was_just_reset(node)
        {
            self.block(
                node,
                Blocked { client, incarnation, request, phase, command: message.command, replicas },
                timeout,
            );
            self.complete_waits(node)?;
        }
        self.deliver(node, deliveries)?;
        if outlives_sender {
            self.handle_disconnect(client, node, DisconnectKind::Closed)?;
        }
        self.schedule_deadline(node)
    }

    /// A real server executes a command slightly after `now`. If it found keys expired, moves `now` to their expiry.
    fn catch_up_with_expiries(&mut self, node: NodeId, changes: &[RecordChange]) {
        let records = &self.nodes[usize::from(node.0)].records;
        let expired = changes.iter().filter(|change| change.change == KeyChange::Expired);
        let expiries = expired.filter_map(|change| records.get(change.key.as_ref())?.expires_at);
        self.now = expiries.fold(self.now, Time::max);
    }

    /// Executes a command that comes from no client. `reported` is `false` for setup commands, which the history omits.
    pub(super) fn execute_as_operator(
        &mut self,
        node: NodeId,
        command: &Arc<Command>,
        reported: bool,
    ) -> Result<ServerResponse, B::Error> {
        let executed =
            self.with_backend(node, |backend, at| backend.execute(ServerCall { at, client: None, command }))?;
        if reported && let ServerResponse::Reply(reply) = &executed.response {
            let reply = Some(Arc::new(reply.clone()));
            let (command, phase) = (command.clone(), Phase::Check);
            self.emit(EventKind::Executed { client: None, node, request: None, phase, command, reply });
        }
        // An operator command such as FLUSHALL can affect any key.
        self.reload_records(node, ChangeCause::Command(None))?;
        self.update_offset(node, executed.offset);
        self.deliver(node, executed.deliveries)?;
        self.schedule_deadline(node)?;
        Ok(executed.response)
    }

    fn execute_lock_command(
        &mut self,
        client: ClientId,
        node: NodeId,
        command: &Arc<Command>,
    ) -> Result<Executed, B::Error> {
        let mut executed =
            self.with_backend(node, |backend, at| backend.execute(ServerCall { at, client: Some(client), command }))?;
        if let Some(info) = self.replication_info(node, command) {
            executed.response = ServerResponse::Reply(info);
        }
        let reply = if let ServerResponse::Reply(reply) = &executed.response { Some(reply) } else { None };
        self.follow_statement(Machine::Node(node), client, command, reply);
        Ok(executed)
    }

    /// Sends a reply, unless the client has stopped waiting for it.
    pub(super) fn send_reply(
        &mut self,
        client: ClientId,
        incarnation: u32,
        node: NodeId,
        request: RequestId,
        phase: Phase,
        reply: ServerReply,
    ) {
        let state = self.client(client);
        let is_outstanding = state.incarnation == incarnation && state.outstanding.iter().any(|(id, _)| *id == request);
        if !is_outstanding {
            return;
        }
        let message_fault = state.reply_fault.take();
        if let Some(arrivals) = self.transmit(client, Machine::Node(node), request, message_fault, false) {
            let item = ClientItem::Reply { node, request, phase, reply };
            self.schedule_arrivals(client, arrivals, Pending::Client { client, incarnation, item });
        }
    }

    /// Sends the messages that a server produced on its own: replies to blocked commands, and pub/sub messages.
    pub(super) fn deliver(&mut self, node: NodeId, deliveries: Vec<Delivery>) -> Result<(), B::Error> {
        for Delivery { client, message, is_reply } in deliveries {
            // This step affects another client, so a search must not treat it as independent of that client's steps.
            self.mark_step_global();
            if is_reply {
                self.complete_blocked(node, client, message)?;
                continue;
            }
            if let Some(arrivals) = self.transmit(client, Machine::Node(node), RequestId::default(), None, false) {
                let incarnation = self.client(client).incarnation;
                let item = ClientItem::Push { node, message: Arc::new(message) };
                self.schedule_arrivals(client, arrivals, Pending::Client { client, incarnation, item });
            }
        }
        Ok(())
    }

    /// Passes on the reply to a client's blocked command. A request to a cell first runs its remaining statements.
    fn complete_blocked(&mut self, node: NodeId, client: ClientId, reply: Reply) -> Result<(), B::Error> {
        let Some(position) = self.node(node).blocked.iter().position(|blocked| blocked.client == client) else {
            return Ok(());
        };
        let blocked = self.node(node).blocked.remove(position);
        let Blocked { incarnation, request, phase, .. } = blocked;
        let Some((_, result)) = self.resume_procedure(Machine::Node(node), client, &reply)? else {
            self.follow_statement(Machine::Node(node), client, &blocked.command, Some(&reply));
            self.emit_effects();
            self.send_reply(client, incarnation, node, request, phase, reply.into());
            return Ok(());
        };
        self.emit_effects();
        self.apply_changes(node, result.executed.changes, ChangeCause::Command(Some(client)));
        match result.executed.response {
            ServerResponse::Reply(reply) => {
                let reply = ServerReply { data: result.response, ..reply.into() };
                self.send_reply(client, incarnation, node, request, phase, reply);
            }
            ServerResponse::Blocked { .. } | ServerResponse::Replicas { .. } => self.node(node).blocked.push(blocked),
        }
        self.deliver(node, result.executed.deliveries)
    }

    /// Applies record changes to the world's view of a server, emits them and updates the grants.
    pub(super) fn apply_changes(&mut self, node: NodeId, mut changes: Vec<RecordChange>, cause: ChangeCause) {
        if let ChangeCause::Command(_) = cause {
            // Redis removes an expired key when a command touches it. Report that as an expiry, not as a deletion.
            let expired = changes.extract_if(.., |change| change.change == KeyChange::Expired).collect();
            self.apply_changes(node, expired, ChangeCause::Expired);
        }
        if let ChangeCause::Command(Some(sender)) = cause {
            let lost = self.extract_lost_locks(node, sender, &mut changes);
            if !lost.is_empty() {
                self.apply_changes(node, changes, cause);
                return self.apply_changes(node, lost, ChangeCause::DataLoss);
            }
        }
        if changes.is_empty() {
            return;
        }
        // Use a canonical order, since a live run cannot observe the order of writes within a script.
        changes.sort_by(|a, b| a.key.cmp(&b.key));
        let by = match cause {
            ChangeCause::Command(by) => by,
            ChangeCause::Expired | ChangeCause::DataLoss => None,
        };
        for RecordChange { key, change, record } in changes {
            let record = record.map(Arc::new);
            let records = Arc::make_mut(&mut self.nodes[usize::from(node.0)].records);
            let before = match &record {
                Some(record) => records.insert(key.clone(), record.clone()),
                None => records.remove(key.as_ref()),
            };
            let write = KeyWrite { node, key: &key, before: before.as_deref(), after: record.as_deref(), by };
            for (grants, rule) in self.grants.iter_mut().zip(&self.plan.holder_rules) {
                grants.writers.record(rule, write, &self.plan.names);
            }
            let change = match (before, &record) {
                (None, Some(_)) => KeyChange::Created,
                (None, None) => continue,
                // Overwriting a record with an identical one is not observable.
                (Some(before), Some(record)) if before == *record => continue,
                (Some(_), _) => change,
            };
            self.emit(EventKind::Key { node, key, change, record, by });
        }
        self.update_grants(node, cause);
    }

    /// Reloads all records of a server after a restart, promotion or clock change. Removals are attributed to `cause`.
    pub(super) fn reload_records(&mut self, node: NodeId, cause: ChangeCause) -> Result<(), B::Error> {
        let removal = match cause {
            ChangeCause::Command(_) => KeyChange::Deleted,
            ChangeCause::Expired => KeyChange::Expired,
            ChangeCause::DataLoss => KeyChange::Lost,
        };
        let records = self.with_backend(node, |backend, at| backend.records(at))?;
        let old = std::mem::take(&mut self.node(node).records);
        let mut changes = Vec::new();
        for key in old.keys().filter(|key| !records.contains_key(key.as_ref())) {
            changes.push(RecordChange { key: key.clone(), change: removal, record: None });
        }
        for (key, record) in records {
            let change = match old.get(key.as_str()) {
                Some(before) if **before == record => continue,
                Some(_) => KeyChange::Changed,
                None => KeyChange::Created,
            };
            changes.push(RecordChange { key: key.into(), change, record: Some(record) });
        }
        self.node(node).records = old;
        self.apply_changes(node, changes, cause);
        Ok(())
    }

    /// Recomputes the holders of every lock from the server records.
    pub(super) fn update_grants(&mut self, node: NodeId, cause: ChangeCause) {
        let state = self.node(node);
        state.next_expiry = state.records.values().filter_map(|record| record.expires_at).min().unwrap_or(Time::NEVER);
        let mut events = Vec::new();
        for lock in 0..self.grants.len() {
            let records: Vec<NodeRecords> = self
                .nodes
                .iter()
                .enumerate()
                .map(|(index, state)| {
                    let node = NodeId(index as u8);
                    NodeRecords {
                        node,
                        clock: &state.clock,
                        serves_clients: node == self.shard(node).authority,
                        records: &state.records,
                    }
                })
                .collect();
            let seen =
                Observation { now: self.now, epoch: self.backend.epoch(), nodes: &records, names: &self.plan.names };
            self.grants[lock].update(&self.plan.holder_rules[lock], seen, cause, &mut events);
            self.emit_grant_events(lock, &mut events);
        }
        self.update_next_expiry();
    }

    /// Must be called after every change to a grant or record.
    pub(super) fn update_next_expiry(&mut self) {
        let record_expiry = self.nodes.iter().map(|node| node.next_expiry).min().unwrap_or(Time::NEVER);
        let lease_expiry = self.grants.iter().filter_map(|grants| grants.next_expiry()).min().unwrap_or(Time::NEVER);
        self.next_expiry = self.entry_expiries().fold(record_expiry.min(lease_expiry), Time::min);
    }

    fn emit_grant_events(&mut self, lock: usize, events: &mut Vec<GrantEvent>) {
        for mut event in events.drain(..) {
            self.mark_dead_entry(lock, &mut event);
            self.emit(EventKind::Grant { lock: LockId(lock as u8), event });
        }
    }

    /// Advances time to `to`, processing expiries in order. Stops early if an expiry schedules an earlier event.
    pub(super) fn advance_to(&mut self, mut to: Time) -> Result<(), B::Error> {
        loop {
            let next = self.next_expiry;
            if next > to {
                self.now = self.backend.advance_to(self.now.max(to))?;
                if next > self.now {
                    return Ok(());
                }
                // A real-time backend overshot the next expiry.
                to = self.now;
            }
            self.now = self.backend.advance_to(self.now.max(next))?;
            for lock in 0..self.grants.len() {
                let mut events = Vec::new();
                self.grants[lock].advance(self.now, &mut events);
                self.emit_grant_events(lock, &mut events);
            }
            // In a lock with a queue, an expiry grants the lock to the next waiter without changing any record.
            if self.plan.holder_rules.iter().any(|rule| rule.has_queue()) {
                self.update_grants(NodeId(0), ChangeCause::Expired);
            }
            self.update_next_expiry();
            for index in 0..self.nodes.len() {
                if self.nodes[index].next_expiry <= self.now {
                    self.expire(NodeId(index as u8))?;
                }
            }
            self.expire_entries();
            // The expiry may have unblocked a client, whose reply comes first.
            to = self.queue.next_time().map_or(to, |queued| to.min(queued).max(self.now));
        }
    }

    pub(super) fn expire(&mut self, node: NodeId) -> Result<(), B::Error> {
        // A server that is down cannot delete anything. Its expired records are dropped below.
        if self.node(node).up {
            let executed = self.with_backend(node, |backend, at| backend.expire(at))?;
            // A record without an expiry was lost with its session or transaction. Any other counts as expired, even
            // before its time, because the expiry that a real server reports is an upper bound.
            let records = &self.node(node).records;
            let has_expiry = |change: &RecordChange| {
                let record = records.get(change.key.as_ref());
                record.is_some_and(|record| record.expires_at.is_some())
            };
            let (expired, ended): (Vec<RecordChange>, Vec<RecordChange>) =
                executed.changes.into_iter().partition(has_expiry);
            self.apply_changes(node, expired, ChangeCause::Expired);
            self.apply_changes(node, ended, ChangeCause::DataLoss);
            self.update_offset(node, executed.offset);
            self.deliver(node, executed.deliveries)?;
        }
        // Drop overdue records even if the server still has them, or the same expiry would be scheduled forever.
        let now = self.now;
        let state = self.node(node);
        let overdue: Vec<Arc<str>> = state
            .records
            .iter()
            .filter(|(_, record)| record.expires_at.is_some_and(|at| at <= now))
            .map(|(key, _)| key.clone())
            .collect();
        let changes =
            overdue.into_iter().map(|key| RecordChange { key, change: KeyChange::Expired, record: None }).collect();
        self.apply_changes(node, changes, ChangeCause::Expired);
        self.schedule_deadline(node)
    }

    /// Schedules the server's [next deadline](Backend::next_deadline), replacing the previous one.
    pub(super) fn schedule_deadline(&mut self, node: NodeId) -> Result<(), B::Error> {
        let deadline = self.with_backend(node, |backend, at| backend.next_deadline(at))?;
        let deadline = if self.node(node).up { deadline } else { None };
        if deadline == self.node(node).deadline {
            return Ok(());
        }
        self.node(node).deadline = deadline;
        self.queue.retain(|item| !matches!(item, Pending::ServerDeadline(owner) if *owner == node));
        if let Some(at) = deadline {
            self.queue.push(at.max(self.now), Rank::SERVER, Pending::ServerDeadline(node));
        }
        Ok(())
    }

    /// Handles a lost connection on the server side. Blocked commands, subscriptions and session state are released,
    /// although a service may take time to detect a partition.
    pub(super) fn handle_disconnect(
        &mut self,
        client: ClientId,
        node: NodeId,
        kind: DisconnectKind,
    ) -> Result<(), B::Error> {
        self.node(node).blocked.retain(|blocked| blocked.client != client);
        self.mark_step_global();
        self.forget_session(Machine::Node(node), client);
        let executed = self.with_backend(node, |backend, at| match kind {
            DisconnectKind::Closed | DisconnectKind::Reset => backend.disconnect(at, client),
            DisconnectKind::Partitioned => backend.partition(at, client),
        })?;
        // Closing a connection counts as the client's own release. Otherwise the client loses what its session held.
        let cause = match kind {
            DisconnectKind::Closed => ChangeCause::Command(Some(client)),
            DisconnectKind::Partitioned | DisconnectKind::Reset => ChangeCause::DataLoss,
        };
        self.apply_changes(node, executed.changes, cause);
        self.deliver(node, executed.deliveries)?;
        self.schedule_deadline(node)
    }

    /// Kills a server and resets its connections. Unless its data is kept, its records vanish immediately.
    pub(super) fn stop_server(&mut self, node: NodeId, data_kept: bool) -> Result<(), B::Error> {
        // A fault that makes the server refuse writes ends with its process.
        self.end_faults_of_process(Machine::Node(node));
        self.refuse_writes(node, None)?;
        self.emit(EventKind::Fault(FaultEvent::Down { node }));
        self.end_work_on(Machine::Node(node));
        self.node(node).up = false;
        self.node(node).blocked.clear();
        self.node(node).deadline = None;
        self.queue.retain(|item| !matches!(item, Pending::ServerDeadline(owner) if *owner == node));
        let changes = self.with_backend(node, |backend, at: NodeContext<'_>| backend.stop_server(at))?;
        self.apply_changes(node, changes, ChangeCause::DataLoss);
        // `Partitioned` is the kind that does not notify the server, which is down.
        for client in 0..self.clients.len() {
            self.break_connection(ClientId(client as u16), Machine::Node(node), DisconnectKind::Partitioned)?;
        }
        self.on_topology_change()?;
        if data_kept {
            return Ok(());
        }
        let keys = self.node(node).records.keys();
        let changes =
            keys.map(|key| RecordChange { key: key.clone(), change: KeyChange::Lost, record: None }).collect();
        self.apply_changes(node, changes, ChangeCause::DataLoss);
        Ok(())
    }

    /// Restarts a server that is down.
    pub(super) fn start_server(&mut self, node: NodeId, data_kept: bool) -> Result<(), B::Error> {
        if self.node(node).up {
            return Ok(());
        }
        self.emit(EventKind::Fault(FaultEvent::Up { node, data_kept }));
        self.with_backend(node, |backend, at| backend.start_server(at, data_kept))?;
        let state = self.node(node);
        state.up = true;
        state.boot += 1;
        self.reload_records(node, ChangeCause::DataLoss)?;
        self.schedule_deadline(node)?;
        self.rejoin_after_restart(node, data_kept)
    }
}

#[cfg(test)]
mod tests {
    use locklab_history::GrantEnd;
    use locklab_history::choices::Choices;
    use locklab_scenario::{Scenario, library};

    use super::*;
    use crate::{Model, Plan, Recorder};

    #[test]
    fn lazy_expiry_is_not_attributed_to_the_command() {
        let text = library::find("expiry/gc-pause").expect("built-in scenario").text;
        let scenario = Scenario::parse("a lease", text).expect("valid scenario");
        let lock = locklab_locks::find("token-lua").expect("built-in lock");
        let plan = Arc::new(Plan::new(&scenario, lock).expect("compatible lock"));
        let Ok(mut world) = World::new(plan.clone(), Model::new(plan), Recorder::default(), Choices::defaults());
        while world.grants[0].active().count() == 0 {
            let Ok(_) = world.step();
        }
        let key = world.nodes[0].records.keys().next().expect("a lease has a record").clone();
        let expired = RecordChange { key, change: KeyChange::Expired, record: None };
        world.apply_changes(NodeId(0), vec![expired], ChangeCause::Command(Some(ClientId(1))));
        let ends = |event: &locklab_history::Event| match event.kind {
            EventKind::Grant { event: GrantEvent::Ended { reason, by, .. }, .. } => Some((reason, by)),
            _ => None,
        };
        let ended: Vec<_> = world.into_sink().events.iter().filter_map(ends).collect();
        assert_eq!(ended, [(GrantEnd::Expired, None)]);
    }
}
