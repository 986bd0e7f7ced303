//! Drives the servers: command execution, record tracking, expiry, replication and blocking commands.

use std::sync::Arc;

use super::adversary::Point;
use super::backend::{Answer, Call, Change, Delivery, Executed};
use super::queue::Rank;
use super::sink::Sink;
use super::state::{Blocked, ForClient, Message, Pending};
use super::world::World;
use super::{Instant, Parts};
use crate::history::{FaultEvent, GrantEvent, KeyChange, Machine, Phase, What};
use crate::locks::{ChangeCause, NodeRecords};
use crate::resource::Seen;
use crate::time::{Span, Time};
use crate::wire::{ClientId, Command, LockId, NodeId, Reply, RequestId};

/// The way a connection ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Ending {
    /// The client closed it or crashed, and the server is notified.
    Closed,
    /// The network drops all traffic, and the server is not notified.
    Cut,
}

impl<P: Parts, S: Sink> World<P, S> {
    /// Handles a command that arrives at a server.
    pub(super) fn arrive(
        &mut self,
        client: ClientId,
        life: u32,
        node: NodeId,
        boot: u32,
        message: Message,
        served: bool,
    ) -> Result<(), P::Error> {
        let state = self.node(node);
        if !state.serves() || state.boot != boot {
            return Ok(());
        }
        if state.slow > Span::ZERO && !served {
            let at = self.now + self.node(node).slow;
            let item = Pending::Request { client, life, node, boot, message, served: true };
            self.queue.push(at, Rank::client(client), item);
            return Ok(());
        }
        self.commands += 1;
        let Message { request, phase, command } = message;
        let executed =
            self.with_clock(node, |parts, at| parts.execute(Call { at, client: Some(client), command: &command }))?;
        let Executed { answer, changes, deliveries, offset } = executed;
        let (reply, blocks) = match answer {
            Answer::Reply(reply) => (Some(self.node(node).share(reply)), None),
            Answer::Replicas { count, offset, timeout } => (None, Some((Some((count, offset)), timeout))),
            Answer::Blocked { timeout } => (None, Some((None, timeout))),
        };
        self.emit(|| What::Executed {
            client: Some(client),
            node,
            request: Some(request),
            phase,
            command: command.clone(),
            reply: reply.clone(),
        });
        if let Some(reply) = &reply {
            self.resource_changed(client, request, phase, &command, reply);
        }
        self.changed(node, changes, ChangeCause::Command(Some(client)));
        self.written(node, offset);
        self.strike_at(Point::Executed(client, node))?;
        if let Some(reply) = reply {
            self.reply(client, life, node, request, phase, reply);
        }
        if let Some((replicas, timeout)) = blocks {
            self.block(node, Blocked { client, life, request, phase, command, replicas }, timeout);
            self.acknowledge(node)?;
        }
        self.deliver(node, deliveries);
        self.look_ahead(node)
    }

    /// Executes an operator command. `reported` is `false` for setup commands, which the history omits.
    pub(super) fn operator(&mut self, node: NodeId, command: &Arc<Command>, reported: bool) -> Result<(), P::Error> {
        let executed = self.with_clock(node, |parts, at| parts.execute(Call { at, client: None, command }))?;
        if reported && let Answer::Reply(reply) = executed.answer {
            let reply = Some(Arc::new(reply));
            let (command, phase) = (command.clone(), Phase::Check);
            self.emit(|| What::Executed { client: None, node, request: None, phase, command, reply });
        }
        // An operator command such as FLUSHALL can affect any key.
        self.reread(node, ChangeCause::Command(None))?;
        self.written(node, executed.offset);
        self.deliver(node, executed.deliveries);
        self.look_ahead(node)
    }

    fn resource_changed(
        &mut self,
        client: ClientId,
        request: RequestId,
        phase: Phase,
        command: &Command,
        reply: &Reply,
    ) {
        let Some(home) = &mut self.home else { return };
        let cell = self.plan.clients[usize::from(client.0)].cell;
        let hold = self.clients[usize::from(client.0)].inside.last().map_or(0, |(_, hold)| *hold);
        for effect in home.observe(Seen { client, hold, request, phase, cell, command, reply }) {
            self.emit(|| What::Effect(Arc::new(effect)));
        }
    }

    /// Sends a reply, unless the client has stopped waiting for it.
    pub(super) fn reply(
        &mut self,
        client: ClientId,
        life: u32,
        node: NodeId,
        request: RequestId,
        phase: Phase,
        reply: Arc<Reply>,
    ) {
        let state = self.client(client);
        let waits = state.life == life && state.outstanding.iter().any(|(waited, _)| *waited == request);
        if !waits {
            return;
        }
        let trouble = state.reply_trouble.take();
        if let Some(arrivals) = self.travel(client, Machine::Node(node), request, trouble, false) {
            let item = ForClient::Reply { node, request, phase, reply };
            self.arrives(client, arrivals, Pending::ForClient { client, life, item });
        }
    }

    fn deliver(&mut self, node: NodeId, deliveries: Vec<Delivery>) {
        for Delivery { client, message, answers } in deliveries {
            if answers {
                let blocked = &mut self.node(node).blocked;
                if let Some(place) = blocked.iter().position(|blocked| blocked.client == client) {
                    let Blocked { life, request, phase, command, .. } = blocked.remove(place);
                    self.resource_changed(client, request, phase, &command, &message);
                    self.reply(client, life, node, request, phase, Arc::new(message));
                }
                continue;
            }
            if let Some(arrivals) = self.travel(client, Machine::Node(node), RequestId::default(), None, false) {
                let life = self.client(client).life;
                let item = ForClient::Push { node, message: Arc::new(message) };
                self.arrives(client, arrivals, Pending::ForClient { client, life, item });
            }
        }
    }

    /// Applies record changes to the world's view of a server, emits them and updates the grants.
    pub(super) fn changed(&mut self, node: NodeId, mut changes: Vec<Change>, cause: ChangeCause) {
        if let ChangeCause::Command(_) = cause {
            // Do not attribute lazy expiry to the command. In real time, a key can expire earlier than scheduled.
            let ended = changes.extract_if(.., |change| change.change == KeyChange::Expired).collect();
            self.changed(node, ended, ChangeCause::Expired);
        }
        if changes.is_empty() {
            return;
        }
        // Use a canonical order, since a live run cannot observe the order of writes within a script.
        changes.sort_by(|one, other| one.key.cmp(&other.key));
        let by = match cause {
            ChangeCause::Command(by) => by,
            ChangeCause::Expired | ChangeCause::Vanished => None,
        };
        for Change { key, change, record } in changes {
            let record = record.map(Arc::new);
            let records = Arc::make_mut(&mut self.nodes[usize::from(node.0)].records);
            let before = match &record {
                Some(record) => records.insert(key.clone(), record.clone()),
                None => records.remove(key.as_ref()),
            };
            let change = match (before, &record) {
                (None, Some(_)) => KeyChange::Created,
                (None, None) => continue,
                // Overwriting a record with an identical one is not observable.
                (Some(before), Some(record)) if before == *record => continue,
                (Some(_), _) => change,
            };
            self.emit(|| What::Key { node, key, change, record, by });
        }
        self.observe(node, cause);
    }

    /// Reloads all records of a server after a restart, promotion or clock change. Removals are attributed to `cause`.
    pub(super) fn reread(&mut self, node: NodeId, cause: ChangeCause) -> Result<(), P::Error> {
        let lost = match cause {
            ChangeCause::Command(_) => KeyChange::Deleted,
            ChangeCause::Expired => KeyChange::Expired,
            ChangeCause::Vanished => KeyChange::Vanished,
        };
        let records = self.with_clock(node, |parts, at| parts.records(at))?;
        let old = std::mem::take(&mut self.node(node).records);
        let mut changes = Vec::new();
        for key in old.keys().filter(|key| !records.contains_key(key.as_ref())) {
            changes.push(Change { key: key.clone(), change: lost, record: None });
        }
        for (key, record) in records {
            let change = match old.get(key.as_str()) {
                Some(before) if **before == record => continue,
                Some(_) => KeyChange::Changed,
                None => KeyChange::Created,
            };
            changes.push(Change { key: key.into(), change, record: Some(record) });
        }
        self.node(node).records = old;
        self.changed(node, changes, cause);
        Ok(())
    }

    /// Recomputes the holders of every lock from the server records.
    pub(super) fn observe(&mut self, node: NodeId, cause: ChangeCause) {
        let state = self.node(node);
        state.next_gone = state.records.values().filter_map(|record| record.gone_at).min().unwrap_or(Time::NEVER);
        let mut events = Vec::new();
        for lock in 0..self.grants.len() {
            let boards: Vec<NodeRecords> = self
                .nodes
                .iter()
                .enumerate()
                .map(|(index, state)| {
                    let node = NodeId(index as u8);
                    NodeRecords { node, master: node == self.deciding, records: &state.records }
                })
                .collect();
            let reading = &self.plan.readings[lock];
            let mut holdings = reading.read(self.now, &boards, &self.plan.names);
            reading.attribute(&mut holdings, cause, &self.grants[lock]);
            self.grants[lock].observe(self.now, &holdings, cause, &mut events);
            self.granted(lock, &mut events);
        }
        self.look_for_ending();
    }

    /// Must be called after every change to a grant or record.
    fn look_for_ending(&mut self) {
        let gone = self.nodes.iter().map(|node| node.next_gone).min().unwrap_or(Time::NEVER);
        let ends = self.grants.iter().filter_map(|grants| grants.next_end()).min().unwrap_or(Time::NEVER);
        self.next_ending = gone.min(ends);
    }

    fn granted(&mut self, lock: usize, events: &mut Vec<GrantEvent>) {
        for event in events.drain(..) {
            self.emit(|| What::Grant { lock: LockId(lock as u8), event });
        }
    }

    /// Advances time to `to`, processing expiries in order. Stops early if an expiry schedules an earlier event.
    pub(super) fn pass(&mut self, mut to: Time) -> Result<(), P::Error> {
        loop {
            let next = self.next_ending;
            if next > to {
                self.now = self.parts.reach(self.now.max(to))?;
                if next > self.now {
                    return Ok(());
                }
                // A real-time backend overshot the next expiry.
                to = self.now;
            }
            self.now = self.parts.reach(self.now.max(next))?;
            for lock in 0..self.grants.len() {
                let mut events = Vec::new();
                self.grants[lock].advance(self.now, &mut events);
                self.granted(lock, &mut events);
            }
            self.look_for_ending();
            for index in 0..self.nodes.len() {
                if self.nodes[index].next_gone <= self.now {
                    self.expire(NodeId(index as u8))?;
                }
            }
            // The expiry may have unblocked a client, whose reply comes first.
            to = self.queue.next_time().map_or(to, |sooner| to.min(sooner).max(self.now));
        }
    }

    pub(super) fn expire(&mut self, node: NodeId) -> Result<(), P::Error> {
        // A server that is down cannot delete anything. Its expired records are dropped below.
        if self.node(node).up {
            let executed = self.with_clock(node, |parts, at| parts.expire(at))?;
            // A record without an expiry was ended by the server, with its session or transaction. For real servers,
            // the expiry is an upper bound.
            let records = &self.node(node).records;
            let timed = |change: &Change| {
                let record = records.get(change.key.as_ref());
                record.is_some_and(|record| record.gone_at.is_some())
            };
            let (expired, ended): (Vec<Change>, Vec<Change>) = executed.changes.into_iter().partition(timed);
            self.changed(node, expired, ChangeCause::Expired);
            self.changed(node, ended, ChangeCause::Vanished);
            self.written(node, executed.offset);
            self.deliver(node, executed.deliveries);
        }
        // Drop overdue records even if the server still has them, or the same expiry would be scheduled forever.
        let now = self.now;
        let state = self.node(node);
        let overdue: Vec<Arc<str>> = state
            .records
            .iter()
            .filter(|(_, record)| record.gone_at.is_some_and(|at| at <= now))
            .map(|(key, _)| key.clone())
            .collect();
        let changes = overdue.into_iter().map(|key| Change { key, change: KeyChange::Expired, record: None }).collect();
        self.changed(node, changes, ChangeCause::Expired);
        self.look_ahead(node)
    }

    /// Schedules the server's [next deadline](Backend::next_deadline), replacing the previous one.
    pub(super) fn look_ahead(&mut self, node: NodeId) -> Result<(), P::Error> {
        let due = self.with_clock(node, |parts, at| parts.due(at))?.filter(|_| self.nodes[usize::from(node.0)].up);
        if due == self.node(node).due {
            return Ok(());
        }
        self.node(node).due = due;
        self.queue.retain(|item| !matches!(item, Pending::Due(of) if *of == node));
        if let Some(at) = due {
            self.queue.push(at.max(self.now), Rank::SERVER, Pending::Due(node));
        }
        Ok(())
    }

    /// Records a server's replication offset and, on the master, replicates any new writes.
    fn written(&mut self, node: NodeId, offset: u64) {
        let state = self.node(node);
        if offset == state.offset {
            return;
        }
        state.offset = offset;
        if node == self.master && self.plan.is_replicated {
            self.stream();
        }
    }

    /// Schedules the unsent part of the replication stream for each reachable replica, after its lag.
    pub(super) fn stream(&mut self) {
        let (master, upto) = (self.master, self.node(self.master).offset);
        for index in 0..self.nodes.len() {
            let replica = NodeId(index as u8);
            let cut = self.is_cut(Machine::Node(master), Machine::Node(replica));
            let state = self.node(replica);
            if replica == master || !state.is_replica || !state.up || cut || state.asked >= upto {
                continue;
            }
            state.asked = upto;
            let boot = state.boot;
            let at = self.now + self.node(replica).lag;
            self.queue.push(at, Rank::SERVER, Pending::Replicate { replica, boot, upto });
        }
    }

    /// Applies the stream on a replica and completes the WAIT commands that this satisfies.
    pub(super) fn replicate(&mut self, replica: NodeId, boot: u32, upto: u64) -> Result<(), P::Error> {
        let master = self.master;
        let cut = self.is_cut(Machine::Node(master), Machine::Node(replica));
        let master_up = self.nodes[usize::from(master.0)].up;
        let state = self.node(replica);
        if !state.up || !state.is_replica || state.boot != boot {
            return Ok(());
        }
        if cut || !master_up {
            // The data in flight is lost. It is sent again when the partition heals.
            state.asked = state.applied;
            return Ok(());
        }
        state.applied = upto;
        let changes = self.with_clock(replica, |parts, at| parts.replicate(at, master, upto))?;
        self.changed(replica, changes, ChangeCause::Command(None));
        self.acknowledge(master)
    }

    fn block(&mut self, node: NodeId, blocked: Blocked, timeout: Option<Span>) {
        if let Some(timeout) = timeout {
            // Servers compare whole milliseconds and time out only once the timeout is exceeded.
            let state = self.node(node);
            let clock = state.clock;
            let due = (clock.read(self.now).monotonic.div_euclid(1_000) + timeout.as_millis() as i64 + 1) * 1_000;
            let at = clock.when_monotonic(self.now, due);
            let (client, request) = (blocked.client, blocked.request);
            self.queue.push(at, Rank::SERVER, Pending::BlockedTooLong { node, client, request });
        }
        self.node(node).blocked.push(blocked);
    }

    /// Completes the WAIT commands that have enough acknowledgements.
    fn acknowledge(&mut self, node: NodeId) -> Result<(), P::Error> {
        let mut place = 0;
        while place < self.node(node).blocked.len() {
            let enough = match self.node(node).blocked[place].replicas {
                Some((count, offset)) => self.acknowledged(node, offset) >= count,
                None => false,
            };
            if enough {
                let blocked = self.node(node).blocked.remove(place);
                self.unblock(node, blocked)?;
            } else {
                place += 1;
            }
        }
        Ok(())
    }

    fn acknowledged(&self, master: NodeId, offset: u64) -> u64 {
        let reached = |index: usize| {
            let state = &self.nodes[index];
            let cut = self.is_cut(Machine::Node(master), Machine::Node(NodeId(index as u8)));
            state.is_replica && state.up && !cut && state.applied >= offset
        };
        (0..self.nodes.len()).filter(|index| reached(*index)).count() as u64
    }

    fn unblock(&mut self, node: NodeId, blocked: Blocked) -> Result<(), P::Error> {
        let Blocked { client, life, request, phase, replicas, .. } = blocked;
        let acknowledged = replicas.map(|(_, offset)| self.acknowledged(node, offset));
        let reply = self.with_clock(node, |parts, at| parts.unblock(at, client, acknowledged))?;
        self.reply(client, life, node, request, phase, Arc::new(reply));
        Ok(())
    }

    pub(super) fn blocked_too_long(
        &mut self,
        node: NodeId,
        client: ClientId,
        request: RequestId,
    ) -> Result<(), P::Error> {
        let blocked = &mut self.node(node).blocked;
        let Some(place) = blocked.iter().position(|blocked| blocked.client == client && blocked.request == request)
        else {
            return Ok(());
        };
        let blocked = blocked.remove(place);
        self.unblock(node, blocked)
    }

    /// Handles a lost connection on the server side. Blocked commands, subscriptions and session state are released,
    /// although a service may take time to detect a partition.
    pub(super) fn lose_connection(&mut self, client: ClientId, node: NodeId, ending: Ending) -> Result<(), P::Error> {
        self.node(node).blocked.retain(|blocked| blocked.client != client);
        if let Some(home) = &mut self.home {
            home.forget(client);
        }
        let executed = self.with_clock(node, |parts, at| match ending {
            Ending::Closed => parts.disconnect(at, client),
            Ending::Cut => parts.cut_off(at, client),
        })?;
        let cause = match ending {
            Ending::Closed => ChangeCause::Command(Some(client)),
            Ending::Cut => ChangeCause::Vanished,
        };
        self.changed(node, executed.changes, cause);
        self.deliver(node, executed.deliveries);
        self.look_ahead(node)
    }

    /// Kills a server and resets its connections. Unless its data is kept, its records vanish immediately.
    pub(super) fn take_down(&mut self, node: NodeId, data_kept: bool) -> Result<(), P::Error> {
        self.emit(|| What::Fault(FaultEvent::Down { node }));
        self.node(node).up = false;
        self.node(node).blocked.clear();
        self.node(node).due = None;
        self.queue.retain(|item| !matches!(item, Pending::Due(of) if *of == node));
        let changes = self.with_clock(node, |parts, at: Instant<'_>| parts.down(at))?;
        self.changed(node, changes, ChangeCause::Vanished);
        for client in 0..self.clients.len() {
            self.sever(ClientId(client as u16), Machine::Node(node))?;
        }
        if data_kept {
            return Ok(());
        }
        let keys = self.node(node).records.keys();
        let changes = keys.map(|key| Change { key: key.clone(), change: KeyChange::Vanished, record: None }).collect();
        self.changed(node, changes, ChangeCause::Vanished);
        Ok(())
    }

    /// Restarts a server that is down.
    pub(super) fn bring_up(&mut self, node: NodeId, data_kept: bool) -> Result<(), P::Error> {
        if self.node(node).up {
            return Ok(());
        }
        self.emit(|| What::Fault(FaultEvent::Up { node, data_kept }));
        self.with_clock(node, |parts, at| parts.up(at, data_kept))?;
        let state = self.node(node);
        state.up = true;
        state.boot += 1;
        self.reread(node, ChangeCause::Vanished)?;
        self.look_ahead(node)?;
        self.synchronise(node)
    }

    /// Performs a full synchronization of `node`, or of all replicas if it is the master. Replicas lose any data that
    /// the master lacks.
    fn synchronise(&mut self, node: NodeId) -> Result<(), P::Error> {
        let master = self.master;
        if !self.plan.is_replicated || !self.nodes[usize::from(master.0)].up {
            return Ok(());
        }
        let offset = self.node(master).offset;
        for index in 0..self.nodes.len() {
            let replica = NodeId(index as u8);
            let cut = self.is_cut(Machine::Node(master), Machine::Node(replica));
            let state = self.node(replica);
            if !state.up || !state.is_replica || cut || (node != master && node != replica) {
                continue;
            }
            state.applied = offset;
            state.asked = offset;
            self.with_clock(replica, |parts, at| parts.synchronise(at, master))?;
            self.reread(replica, ChangeCause::Vanished)?;
        }
        Ok(())
    }

    /// Promotes a replica and routes clients to it. Returns `false` if the node is down or not a replica.
    pub(super) fn promote(&mut self, node: NodeId) -> Result<bool, P::Error> {
        if !self.node(node).up || !self.node(node).is_replica {
            return Ok(false);
        }
        self.emit(|| What::Fault(FaultEvent::Promoted { node }));
        self.with_clock(node, |parts, at| parts.promote(at))?;
        let state = self.node(node);
        state.is_replica = false;
        state.offset = state.applied;
        self.master = node;
        self.deciding = node;
        self.reread(node, ChangeCause::Vanished)?;
        self.synchronise(node)?;
        Ok(true)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::choices::Choices;
    use crate::history::GrantEnd;
    use crate::scenario::{Scenario, library};
    use crate::sim::{Model, Plan, Recorder};

    #[test]
    fn a_command_that_finds_a_lease_over_has_not_removed_it() {
        let text = library::find("expiry/gc-pause").expect("built-in scenario").text;
        let scenario = Scenario::parse("a lease", text).expect("valid scenario");
        let lock = crate::locks::find("token-lua").expect("built-in lock");
        let plan = Arc::new(Plan::new(&scenario, lock).expect("compatible lock"));
        let Ok(mut world) = World::new(plan.clone(), Model::new(plan), Recorder::default(), Choices::scripted());
        while world.grants[0].live().count() == 0 {
            let Ok(_) = world.step();
        }
        let key = world.nodes[0].records.keys().next().expect("a lease has a record").clone();
        let over = Change { key, change: KeyChange::Expired, record: None };
        world.changed(NodeId(0), vec![over], ChangeCause::Command(Some(ClientId(1))));
        let ends = |event: &crate::history::Event| match event.what {
            What::Grant { event: GrantEvent::Ended { why, by, .. }, .. } => Some((why, by)),
            _ => None,
        };
        let ended: Vec<_> = world.into_sink().events.iter().filter_map(ends).collect();
        assert_eq!(ended, [(GrantEnd::Expired, None)]);
    }
}
//@ Ending DisconnectKind, ending kind, Cut Partitioned, arrive handle_request, served delay_elapsed, answer response, operator execute_as_operator, resource_changed observe_resource, home observer, World.reply send_reply, waits is_outstanding, waited id, answers is_reply, changed apply_changes, reread reload_records, lost removal, observe update_grants, boards records, reading rule, look_for_ending update_next_expiry, gone record_expiry, look_for_ending.ends lease_expiry, granted emit_grant_events, pass advance_to, timed has_expiry, look_ahead schedule_deadline, due deadline, of owner, written update_offset, stream schedule_replication, cut is_partitioned, acknowledge complete_waits, World.acknowledged count_acks, blocked_too_long time_out_blocked, lose_connection handle_disconnect, take_down stop_server, bring_up start_server, synchronise full_sync, over expired, one a, other b, a_command_that_finds_a_lease_over_has_not_removed_it lazy_expiry_is_not_attributed_to_the_command
//@ place position, life incarnation, parts backend, trouble message_fault, upto up_to
