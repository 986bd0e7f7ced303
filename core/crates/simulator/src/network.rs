//! The simulated network: latency, message faults and partitions.
//!
//! A *session* is a connection that carries state, as with a database or a Redis transaction. Its messages stay in
//! order. See [`Plan::has_sessions`](super::Plan::has_sessions).

use locklab_history::choices::ChoiceKind;
use locklab_history::time::{Span, Time};
use locklab_history::wire::{ClientId, Command, NodeId, RequestId};
use locklab_history::{EventKind, FaultEvent, LossReason, Machine, MessageFault};
use locklab_scenario::{LinkSettings, Topology};

use super::Backend;
use super::adversary::DelayedMessage;
use super::partition::in_flight;
use super::queue::Rank;
use super::sink::Sink;
use super::state::{ClientItem, DisconnectKind, Message, Pending};
use super::world::World;

impl<B: Backend, S: Sink> World<B, S> {
    /// Sends a command to a server.
    pub(super) fn send(&mut self, client: ClientId, node: NodeId, message: Message) {
        // A fault may just have crashed the sender. The command still goes out, but nobody waits for its reply.
        let request = message.request;
        if self.client(client).up {
            self.client(client).outstanding.push((request, Machine::Node(node)));
        }
        let peer = Machine::Node(node);
        let broke_while_idle = self.detect_broken_connection(client, node);
        let is_refused = self.refuses_connections(client, peer);
        if broke_while_idle || is_refused || self.client(client).was_just_reset(node) {
            self.emit(EventKind::RequestFailed { client, node, request, reason: LossReason::Disconnected });
            let item = if is_refused { ClientItem::Refused { request } } else { ClientItem::Disconnected { request } };
            self.schedule_for_client(client, self.now, item);
            return;
        }
        if self.plan.has_sessions && self.client(client).up {
            self.track_connection(client, node, &message.command);
        }
        let message_fault = self.client(client).request_fault.take();
        let Some(arrivals) = self.transmit(client, peer, request, message_fault, true) else { return };
        let arrivals = self.enforce_fifo(client, peer, arrivals);
        let incarnation = self.client(client).incarnation;
        // The two restart counters keep a restarted server from getting the command, and a restarted client the reply.
        let boot = self.nodes[usize::from(node.0)].boot;
        self.schedule_arrivals(
            client,
            arrivals,
            Pending::Request { client, incarnation, node, boot, message, delay_elapsed: false },
        );
    }

    /// Keeps a session FIFO: a command cannot overtake a delayed one. Clients without sessions retry on
    /// a new connection, so their messages may be reordered.
    pub(super) fn enforce_fifo(
        &self,
        client: ClientId,
        peer: Machine,
        Arrivals { at, duplicate_at }: Arrivals,
    ) -> Arrivals {
        let earliest = self.last_session_arrival(client, peer).unwrap_or(at);
        Arrivals { at: at.max(earliest), duplicate_at: duplicate_at.map(|duplicate_at| duplicate_at.max(earliest)) }
    }

    /// Returns the arrival time of the last in-flight message of a session: `NEVER` during a silent partition.
    pub(super) fn last_session_arrival(&self, client: ClientId, peer: Machine) -> Option<Time> {
        if !self.plan.has_session_with(peer) {
            return None;
        }
        if self.is_silent(client, peer) {
            return Some(Time::NEVER);
        }
        let requests = self.queue.iter().filter(|(_, _, item)| !matches!(item, Pending::Client { .. }));
        let is_own = |item| in_flight(item).is_some_and(|(sender, to, _)| (sender, to) == (client, peer));
        requests.filter(|(_, _, item)| is_own(item)).map(|(at, ..)| at).max()
    }

    /// Closes a client's connection. The server processes a session's in-flight commands before it ends it.
    pub(super) fn close_connection(&mut self, client: ClientId, node: NodeId) -> Result<(), B::Error> {
        self.close_after(client, node, self.last_session_arrival(client, Machine::Node(node)), false)
    }

    /// Handles a close that reaches a server. A slow server first finishes the commands that arrived before it.
    pub(super) fn handle_close(&mut self, client: ClientId, node: NodeId) -> Result<(), B::Error> {
        // A request with `delay_elapsed` has arrived, and was queued again for when the slow server executes it.
        let unfinished = self.queue.iter().filter_map(|(at, _, item)| match item {
            Pending::Request { client: sender, node: to, delay_elapsed: true, .. } => {
                ((*sender, *to) == (client, node)).then_some(at)
            }
            _ => None,
        });
        let last = unfinished.max();
        self.close_after(client, node, last, true)
    }

    /// Closes the connection now if `last` is `None`. Otherwise schedules the close behind the command due at `last`.
    /// `has_arrived` is set if the close has already reached the server, and only waits for that command to execute.
    fn close_after(
        &mut self,
        client: ClientId,
        node: NodeId,
        last: Option<Time>,
        has_arrived: bool,
    ) -> Result<(), B::Error> {
        let Some(at) = last else { return self.handle_disconnect(client, node, DisconnectKind::Closed) };
        self.queue.push(at, Rank::client(client), Pending::CloseConnection { client, node, has_arrived });
        Ok(())
    }

    /// Returns whether the client's session broke while it was idle, and clears that mark, so only one command fails.
    fn detect_broken_connection(&mut self, client: ClientId, node: NodeId) -> bool {
        let broken = &mut self.client(client).broken;
        let Some(position) = broken.iter().position(|other| *other == node) else { return false };
        broken.remove(position);
        true
    }

    /// Records whether the client has a session after `command`: always with a database, and from `MULTI` to `EXEC`
    /// with Redis. Without a session, a client replaces a broken connection and notices nothing.
    fn track_connection(&mut self, client: ClientId, node: NodeId, command: &Command) {
        let starts_session = self.plan.topology == Topology::Database || command.arg(0) == Some("MULTI");
        let connected = &mut self.client(client).connected;
        if starts_session && !connected.contains(&node) {
            connected.push(node);
        } else if matches!(command.arg(0), Some("EXEC" | "DISCARD")) {
            connected.retain(|other| *other != node);
        }
    }

    /// Applies latency and faults to a message between `client` and `peer`. Returns `None` if the message is lost.
    pub(super) fn transmit(
        &mut self,
        client: ClientId,
        peer: Machine,
        request: RequestId,
        message_fault: Option<MessageFault>,
        is_request: bool,
    ) -> Option<Arrivals> {
        let link = self.plan.link(Machine::Client(client), peer);
        let mut at = self.now + self.choose_latency(link);
        if let Some(fault) = message_fault {
            self.emit(EventKind::Fault(if is_request {
                FaultEvent::Request { client, to: peer, request, fault }
            } else {
                FaultEvent::Reply { client, to: peer, request, fault }
            }));
        }
        let by_chance = |world: &mut Self, ppm: u32, kind| ppm > 0 && world.chance(ppm, kind);
        match message_fault {
            Some(MessageFault::Lost) => return self.drop_message(client, peer, request, is_request),
            Some(MessageFault::Delayed(delay)) => {
                at = self.delay_message(DelayedMessage { client, request }, is_request, at, delay)
            }
            Some(MessageFault::Duplicated) => {
                return Some(Arrivals { at, duplicate_at: Some(at + self.choose_latency(link)) });
            }
            None if by_chance(self, link.loss_ppm, ChoiceKind::Loss) => {
                return self.drop_message(client, peer, request, is_request);
            }
            None if by_chance(self, link.duplicate_ppm, ChoiceKind::Duplicate) => {
                return Some(Arrivals { at, duplicate_at: Some(at + self.choose_latency(link)) });
            }
            None => {}
        }
        Some(Arrivals { at, duplicate_at: None })
    }

    /// Enqueues a message once for each arrival time.
    pub(super) fn schedule_arrivals(&mut self, client: ClientId, arrivals: Arrivals, message: Pending) {
        let rank = Rank::client(client);
        if let Some(duplicate_at) = arrivals.duplicate_at {
            self.queue.push(duplicate_at, rank, message.clone());
        }
        self.queue.push(arrivals.at, rank, message);
    }

    fn drop_message(
        &mut self,
        client: ClientId,
        peer: Machine,
        request: RequestId,
        is_request: bool,
    ) -> Option<Arrivals> {
        let reason = if is_request { LossReason::RequestLost } else { LossReason::ReplyLost };
        if let Machine::Node(node) = peer {
            self.emit(EventKind::RequestFailed { client, node, request, reason });
        }
        None
    }

    fn choose_latency(&mut self, link: LinkSettings) -> Span {
        let range = link.latency_max.0.saturating_sub(link.latency.0);
        if range == 0 {
            return link.latency;
        }
        let count = u32::try_from(range).unwrap_or(u32::MAX - 1) + 1;
        link.latency + Span(u64::from(self.choices.choose(ChoiceKind::Delay, count)))
    }

    /// Returns `true` with a probability of `ppm` parts per million. The highest indices mean `true`, so that the
    /// default choice causes no fault.
    fn chance(&mut self, ppm: u32, kind: ChoiceKind) -> bool {
        const MILLION: u32 = 1_000_000;
        self.choices.choose(kind, MILLION) >= MILLION - ppm.min(MILLION)
    }

    /// Returns whether two machines are partitioned. Partitions are symmetric.
    pub(super) fn is_partitioned(&self, from: Machine, to: Machine) -> bool {
        !self.partitions.is_empty()
            && self.partitions.iter().any(|partition| *partition == (from, to) || *partition == (to, from))
    }

    /// Partitions two connected machines.
    pub(super) fn partition(&mut self, from: Machine, to: Machine, silent: bool) -> Result<(), B::Error> {
        self.emit(EventKind::Fault(FaultEvent::Partitioned { from, to, silent }));
        self.partitions.push((from, to));
        match (from, to) {
            (Machine::Client(client), peer) | (peer, Machine::Client(client)) => match silent {
                true => self.silence(client, peer),
                false => self.break_connection(client, peer, DisconnectKind::Partitioned)?,
            },
            (Machine::Node(from), Machine::Node(to)) => self.set_server_link(from, to, false)?,
            _ => {}
        }
        Ok(())
    }

    /// Heals a partition and lets replicas catch up.
    pub(super) fn heal(&mut self, from: Machine, to: Machine) -> Result<(), B::Error> {
        let before = self.partitions.len();
        self.partitions.retain(|partition| *partition != (from, to) && *partition != (to, from));
        if self.partitions.len() == before {
            return Ok(());
        }
        self.emit(EventKind::Fault(FaultEvent::Healed { from, to }));
        match (from, to) {
            (Machine::Node(from), Machine::Node(to)) => self.set_server_link(from, to, true),
            (Machine::Client(client), peer) | (peer, Machine::Client(client)) => self.end_silence(client, peer),
            _ => Ok(()),
        }
    }

    fn set_server_link(&mut self, from: NodeId, to: NodeId, is_up: bool) -> Result<(), B::Error> {
        self.backend.set_server_link(from, to, is_up)?;
        self.on_topology_change()
    }
}

/// The arrival times of a message and of its duplicate, if any.
pub(super) struct Arrivals {
    at: Time,
    duplicate_at: Option<Time>,
}
