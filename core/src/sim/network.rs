//! The simulated network: routing, latency, message faults and partitions.

use super::Parts;
use super::adversary::Late;
use super::queue::Rank;
use super::server::Ending;
use super::sink::Sink;
use super::state::{ForClient, Message, Pending};
use super::world::World;
use crate::choices::ChoiceLabel;
use crate::history::{FaultEvent, LossReason, Machine, Trouble, What};
use crate::scenario::{LinkSetting, Topology};
use crate::time::{Span, Time};
use crate::wire::{ClientId, NodeId, RequestId};

impl<P: Parts, S: Sink> World<P, S> {
    /// Resolves the destination of a request. With replication, node 0 means the current master, unless the client is
    /// partitioned from it and can still reach the old master.
    pub(super) fn route(&self, client: ClientId, to: NodeId) -> NodeId {
        let asks_master = self.plan.is_replicated && to == NodeId(0);
        if !asks_master || self.master == to {
            return to;
        }
        let reaches = |node: NodeId| !self.is_cut(Machine::Client(client), Machine::Node(node));
        let old_lives = self.nodes[usize::from(to.0)].serves() && !self.nodes[usize::from(to.0)].is_replica;
        if !reaches(self.master) && old_lives && reaches(to) { to } else { self.master }
    }

    /// Sends a command to a server.
    pub(super) fn send(&mut self, client: ClientId, node: NodeId, message: Message) {
        // The message is still sent if a fault crashed the sender at this injection point.
        let request = message.request;
        if self.client(client).up {
            self.client(client).outstanding.push((request, Some(node)));
        }
        let far = Machine::Node(node);
        let broken = self.is_broken(client, node);
        if broken || self.is_cut(Machine::Client(client), far) || !self.nodes[usize::from(node.0)].serves() {
            self.emit(|| What::Missed { client, node, request, why: LossReason::Disconnected });
            self.later(client, self.now, ForClient::Disconnected { request });
            return;
        }
        let trouble = self.client(client).request_trouble.take();
        let Some(arrivals) = self.travel(client, far, request, trouble, true) else { return };
        let arrivals = self.in_order(client, node, arrivals);
        let life = self.client(client).life;
        let boot = self.nodes[usize::from(node.0)].boot;
        self.arrives(client, arrivals, Pending::Request { client, life, node, boot, message, served: false });
        if !self.client(client).up {
            self.hang_up_behind(client, node);
        }
    }

    /// Keeps a database connection FIFO: a statement cannot overtake a delayed one. Clients of other services retry on
    /// a new connection, so their messages may be reordered.
    fn in_order(&self, client: ClientId, node: NodeId, Arrivals { at, again }: Arrivals) -> Arrivals {
        let earliest = self.last_on_session(client, node).unwrap_or(at);
        Arrivals { at: at.max(earliest), again: again.map(|again| again.max(earliest)) }
    }

    /// Returns the arrival time of the last in-flight message on a client's database connection, if any.
    fn last_on_session(&self, client: ClientId, node: NodeId) -> Option<Time> {
        if self.plan.topology != Topology::Database {
            return None;
        }
        let sent = self.queue.iter().filter_map(|(at, _, item)| match item {
            Pending::Request { client: by, node: to, .. } | Pending::HangUp { client: by, node: to } => {
                ((*by, *to) == (client, node)).then_some(at)
            }
            _ => None,
        });
        sent.max()
    }

    /// Closes a client's connection. A database processes the in-flight statements before it ends the session.
    pub(super) fn hang_up(&mut self, client: ClientId, node: NodeId) -> Result<(), P::Error> {
        if self.hang_up_behind(client, node) { Ok(()) } else { self.lose_connection(client, node, Ending::Closed) }
    }

    /// Schedules the close after the connection's in-flight messages. Returns `false` if there are none.
    fn hang_up_behind(&mut self, client: ClientId, node: NodeId) -> bool {
        let last = self.last_on_session(client, node);
        if let Some(at) = last {
            self.queue.push(at, Rank::client(client), Pending::HangUp { client, node });
        }
        last.is_some()
    }

    /// Returns `true` once if the client's database connection broke while idle; otherwise makes sure it is connected.
    /// Clients of other services reconnect transparently, which a transaction cannot survive.
    fn is_broken(&mut self, client: ClientId, node: NodeId) -> bool {
        if self.plan.topology != Topology::Database {
            return false;
        }
        let state = self.client(client);
        let broken = state.broken.iter().position(|lost| *lost == node);
        match broken {
            Some(place) => drop(state.broken.remove(place)),
            None if !state.connected.contains(&node) => state.connected.push(node),
            None => {}
        }
        broken.is_some()
    }

    /// Applies latency and faults to a message between `client` and `peer`. Returns `None` if the message is lost.
    pub(super) fn travel(
        &mut self,
        client: ClientId,
        far: Machine,
        request: RequestId,
        trouble: Option<Trouble>,
        there: bool,
    ) -> Option<Arrivals> {
        let link = self.plan.link(Machine::Client(client), far);
        let mut at = self.now + self.delay(link);
        if let Some(trouble) = trouble {
            self.emit(|| {
                What::Fault(if there {
                    FaultEvent::Request { client, to: far, request, trouble }
                } else {
                    FaultEvent::Reply { client, to: far, request, trouble }
                })
            });
        }
        let by_chance = |world: &mut Self, ppm: u32, label| ppm > 0 && world.chance(ppm, label);
        match trouble {
            Some(Trouble::Lost) => return self.lost(client, far, request, there),
            Some(Trouble::Delayed(by)) => at = self.come_late(Late { client, request }, there, at, by),
            Some(Trouble::Doubled) => return Some(Arrivals { at, again: Some(at + self.delay(link)) }),
            None if by_chance(self, link.loss_ppm, ChoiceLabel::Loss) => return self.lost(client, far, request, there),
            None if by_chance(self, link.duplicate_ppm, ChoiceLabel::Duplicate) => {
                return Some(Arrivals { at, again: Some(at + self.delay(link)) });
            }
            None => {}
        }
        Some(Arrivals { at, again: None })
    }

    /// Enqueues a message once for each arrival time.
    pub(super) fn arrives(&mut self, client: ClientId, arrivals: Arrivals, message: Pending) {
        let rank = Rank::client(client);
        if let Some(again) = arrivals.again {
            self.queue.push(again, rank, message.clone());
        }
        self.queue.push(arrivals.at, rank, message);
    }

    fn lost(&mut self, client: ClientId, far: Machine, request: RequestId, there: bool) -> Option<Arrivals> {
        let why = if there { LossReason::RequestLost } else { LossReason::ReplyLost };
        if let Machine::Node(node) = far {
            self.emit(|| What::Missed { client, node, request, why });
        }
        None
    }

    fn delay(&mut self, link: LinkSetting) -> Span {
        let range = link.latency_max.0.saturating_sub(link.latency.0);
        if range == 0 {
            return link.latency;
        }
        let count = u32::try_from(range).unwrap_or(u32::MAX - 1) + 1;
        link.latency + Span(u64::from(self.choices.choose(ChoiceLabel::Delay, count)))
    }

    /// Returns `true` with a probability of `ppm` parts per million. The highest indices mean `true`, so that the
    /// default choice causes no fault.
    fn chance(&mut self, ppm: u32, label: ChoiceLabel) -> bool {
        const MILLION: u32 = 1_000_000;
        self.choices.choose(label, MILLION) >= MILLION - ppm.min(MILLION)
    }

    /// Returns whether two machines are partitioned. Partitions are symmetric.
    pub(super) fn is_cut(&self, from: Machine, to: Machine) -> bool {
        !self.cuts.is_empty() && self.cuts.iter().any(|cut| *cut == (from, to) || *cut == (to, from))
    }

    /// Partitions two machines. Returns `false` if they were already partitioned.
    pub(super) fn cut(&mut self, from: Machine, to: Machine) -> Result<bool, P::Error> {
        if self.is_cut(from, to) {
            return Ok(false);
        }
        self.emit(|| What::Fault(FaultEvent::Cut { from, to }));
        self.cuts.push((from, to));
        match (from, to) {
            (Machine::Client(client), far) | (far, Machine::Client(client)) => self.sever(client, far)?,
            _ => {}
        }
        Ok(true)
    }

    /// Heals a partition and lets replicas catch up.
    pub(super) fn heal(&mut self, from: Machine, to: Machine) {
        let before = self.cuts.len();
        self.cuts.retain(|cut| *cut != (from, to) && *cut != (to, from));
        if self.cuts.len() == before {
            return;
        }
        self.emit(|| What::Fault(FaultEvent::Healed { from, to }));
        if let (Machine::Node(_), Machine::Node(_)) = (from, to) {
            self.stream();
        }
    }
}

/// The arrival times of a message and of its duplicate, if any.
pub(super) struct Arrivals {
    at: Time,
    again: Option<Time>,
}
//@ asks_master targets_master, old_lives old_master_is_up, far peer, in_order enforce_fifo, again duplicate_at, last_on_session last_session_arrival, hang_up close_connection, hang_up_behind schedule_close, is_broken detect_broken_connection, travel transmit, there is_request, arrives schedule_arrivals, World.lost drop_message, delay choose_latency, is_cut is_partitioned, cut partition, by sender, why reason
//@ place position, life incarnation, trouble message_fault
