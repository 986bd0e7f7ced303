//! Connection resets, and the effect of partitions on a client's connections.
//!
//! An ordinary partition resets the connections and refuses new ones. A silent partition only drops packets. TCP
//! retransmits them, so the messages are *parked* in the queue at `Time::NEVER` and arrive when the partition heals,
//! unless the client has closed their connection by then. A client's *peer* is a server or the resource.

use locklab_history::time::Span;
use locklab_history::wire::{ClientId, NodeId, RequestId};
use locklab_history::{EventKind, FaultEvent, LossReason, Machine};
use locklab_scenario::Topology;

use super::Backend;
use super::queue::Rank;
use super::sink::Sink;
use super::state::{ClientItem, DisconnectKind, Pending, Recovery, SilentLink};
use super::world::World;

impl<B: Backend, S: Sink> World<B, S> {
    /// Returns whether a silent partition separates `client` from `peer`.
    pub(super) fn is_silent(&self, client: ClientId, peer: Machine) -> bool {
        self.clients[usize::from(client.0)].silent_links.iter().any(|link| link.peer == peer)
    }

    /// Returns whether the client's attempt to connect to `peer` fails immediately.
    pub(super) fn refuses_connections(&self, client: ClientId, peer: Machine) -> bool {
        (self.is_down(peer) || self.is_partitioned(Machine::Client(client), peer)) && !self.is_silent(client, peer)
    }

    pub(super) fn is_down(&self, peer: Machine) -> bool {
        matches!(peer, Machine::Node(node) if !self.nodes[usize::from(node.0)].is_available())
    }

    /// Returns the client of a message that a silent partition keeps from arriving.
    pub(super) fn silenced_client(&self, item: &Pending) -> Option<ClientId> {
        if self.partitions.is_empty() {
            return None;
        }
        let (client, peer, _) = in_flight(item)?;
        self.is_silent(client, peer).then_some(client)
    }

    /// Starts to drop the packets between a client and `peer`. A database's keep-alive later ends the session.
    pub(super) fn silence(&mut self, client: ClientId, peer: Machine) {
        let is_broken = self.is_down(peer);
        self.client(client).silent_links.push(SilentLink { peer, is_broken });
        let keep_alive = self.plan.data.keep_alive;
        let is_database = match peer {
            Machine::Node(_) => self.plan.topology == Topology::Database,
            _ => self.plan.has_session_with(peer),
        };
        if is_database && keep_alive > Span::ZERO {
            self.queue.push(self.now + keep_alive, Rank::FAULT, Pending::Recovery(Recovery::EndSession(client, peer)));
        }
    }

    /// Delivers the messages that a silent partition held back, or the reset if the connection is gone.
    pub(super) fn end_silence(&mut self, client: ClientId, peer: Machine) -> Result<(), B::Error> {
        let links = &mut self.client(client).silent_links;
        let Some(index) = links.iter().position(|link| link.peer == peer) else { return Ok(()) };
        let is_broken = links.remove(index).is_broken;
        let session_end = Recovery::EndSession(client, peer);
        self.queue.retain(|item| !matches!(item, Pending::Recovery(recovery) if *recovery == session_end));
        if is_broken {
            return self.break_connection(client, peer, DisconnectKind::Reset);
        }
        // A message that a search is delaying stays parked until the search chooses its arrival time.
        let delayed = self.delayed_requests(client);
        self.queue.unpark(self.now, |item| {
            in_flight(item).is_some_and(|(from, to, request)| {
                (from, to) == (client, peer) && request.is_none_or(|request| !delayed.contains(&request))
            })
        });
        Ok(())
    }

    /// Stops retransmitting the messages of requests that a silently partitioned client no longer waits for.
    pub(super) fn drop_abandoned_messages(&mut self, client: ClientId) {
        let state = &self.clients[usize::from(client.0)];
        for link in &state.silent_links {
            self.queue.retain(|item| match in_flight(item) {
                Some((from, to, Some(request))) if (from, to) == (client, link.peer) => {
                    state.outstanding.iter().any(|(id, _)| *id == request)
                }
                _ => true,
            });
        }
    }

    /// Resets a client process's connections to `node`, or to every server and the database of its data.
    /// Returns `false` if the client is down.
    pub(super) fn reset(&mut self, client: ClientId, node: Option<NodeId>) -> Result<bool, B::Error> {
        if !self.client(client).up {
            return Ok(false);
        }
        for client in self.threads(client) {
            self.emit(EventKind::Fault(FaultEvent::Reset { client, node }));
            for peer in (0..self.nodes.len() as u8).map(NodeId).filter(|peer| node.is_none_or(|node| node == *peer)) {
                self.break_connection(client, Machine::Node(peer), DisconnectKind::Reset)?;
            }
            if node.is_none() && self.plan.data.separate_database().is_some() {
                self.break_connection(client, Machine::Resource, DisconnectKind::Reset)?;
            }
        }
        Ok(true)
    }

    /// Breaks the connection between a client and `peer`. Drops in-flight messages and fails outstanding requests.
    pub(super) fn break_connection(
        &mut self,
        client: ClientId,
        peer: Machine,
        kind: DisconnectKind,
    ) -> Result<(), B::Error> {
        self.queue.retain(|item| in_flight(item).is_none_or(|(from, to, _)| (from, to) != (client, peer)));
        // Behind a silent partition, the client learns of the break only when the partition heals.
        match self.client(client).silent_links.iter_mut().find(|link| link.peer == peer) {
            Some(link) => link.is_broken = true,
            None => self.fail_outstanding(client, peer),
        }
        match peer {
            Machine::Node(node) => self.handle_disconnect(client, node, kind),
            Machine::Resource => self.receive_database_close(client, kind),
            Machine::Client(_) | Machine::ThirdParty => Ok(()),
        }
    }

    /// Tells a client that its connection to `target` is gone.
    fn fail_outstanding(&mut self, client: ClientId, target: Machine) {
        let failed: Vec<RequestId> = self
            .client(client)
            .outstanding
            .iter()
            .filter(|(_, to)| *to == target)
            .map(|(request, _)| *request)
            .collect();
        if let Machine::Node(node) = target {
            let state = self.client(client);
            // Setting the server's bit also fails a command that is being sent or executed at this moment.
            state.just_reset |= 1 << node.0;
            // `connected` lists the connections with state, such as a transaction, which cannot be replaced unnoticed.
            let was_connected = state.connected.contains(&node);
            state.connected.retain(|connected| *connected != node);
            // Without an outstanding request, the client notices nothing yet, so make its next command fail.
            if was_connected && failed.is_empty() && !state.broken.contains(&node) {
                state.broken.push(node);
            }
        }
        for request in failed {
            if let Machine::Node(node) = target {
                self.emit(EventKind::RequestFailed { client, node, request, reason: LossReason::Disconnected });
            }
            self.schedule_for_client(client, self.now, ClientItem::Disconnected { request });
        }
    }
}

/// Returns the client, its peer and the request of a message on the network. Returns `None` for any other event.
pub(super) fn in_flight(item: &Pending) -> Option<(ClientId, Machine, Option<RequestId>)> {
    Some(match item {
        Pending::Request { client, node, message, .. } => (*client, Machine::Node(*node), Some(message.request)),
        Pending::Client { client, item: ClientItem::Reply { node, request, .. }, .. } => {
            (*client, Machine::Node(*node), Some(*request))
        }
        Pending::CloseConnection { client, node, .. }
        | Pending::Client { client, item: ClientItem::Push { node, .. }, .. } => (*client, Machine::Node(*node), None),
        Pending::ResourceRequest { to, request } => (request.client, *to, Some(request.id)),
        Pending::Client { client, item: ClientItem::ResourceReply { from, request, .. }, .. } => {
            (*client, *from, Some(*request))
        }
        Pending::CloseDatabase(client) => (*client, Machine::Resource, None),
        _ => return None,
    })
}
