//! The lines between machines in the state diagram: connections, replication, partitions and messages.
//!
//! Messages come from the scene's [`Exchange`]s, each of which is a request with its reply.

use std::collections::BTreeMap;

use locklab_explain::names;
use locklab_history::time::Time;
use locklab_history::wire::{ClientId, NodeId};
use locklab_history::{ActiveFault, Header, Machine};
use locklab_i18n::{Text, tr};

use super::Diagram;
use crate::{Element, Exchange, ExchangeTarget, Focus, LaneId, LaneOwner, Point, Tone};

pub(super) struct Link {
    pub from: Machine,
    pub to: Machine,
    pub kind: LinkKind,
}

pub(super) enum LinkKind {
    Connection,
    Replication,
    Partition,
    Message { tone: Tone, label: Text, progress: Progress },
}

#[derive(Clone, Copy)]
pub(super) enum Progress {
    /// The percentage of its latency that has passed.
    InFlight(i64),
    Arrived,
    Lost,
}

impl Link {
    pub fn describe(&self, header: &Header) -> Option<Text> {
        let state = match &self.kind {
            LinkKind::Connection => return None,
            LinkKind::Replication => tr!("replication"),
            LinkKind::Partition => tr!("network partition"),
            LinkKind::Message { label, progress: Progress::Arrived, .. } => label.clone(),
            LinkKind::Message { label, progress: Progress::InFlight(_), .. } => {
                tr!("{label} (in flight)", label)
            }
            LinkKind::Message { label, progress: Progress::Lost, .. } => {
                tr!("{label} (not delivered)", label)
            }
        };
        let (from, to) = (names::machine(header, self.from), names::machine(header, self.to));
        Some(tr!("{from} to {to}: {state}", from, to, state))
    }
}

impl Diagram<'_> {
    /// Returns the links from back to front. The message of the current step is last.
    pub(super) fn links(&self) -> Vec<Link> {
        let clients = (0..self.header.clients.len()).map(|id| Machine::Client(ClientId(id as u16)));
        let connect = |to| clients.clone().map(move |from| Link { from, to, kind: LinkKind::Connection });
        let mut links: Vec<Link> = connect(Machine::Resource).collect();
        for id in (0..=u8::MAX).map(NodeId).take(self.header.nodes.len()).filter(|id| !self.snapshot.is_down(*id)) {
            match self.master_of(id) {
                Some(master) if self.snapshot.is_down(master) => {}
                Some(master) => {
                    links.push(Link { from: Machine::Node(master), to: Machine::Node(id), kind: LinkKind::Replication })
                }
                None => links.extend(connect(Machine::Node(id))),
            }
        }
        links.retain(|link| !self.snapshot.faults.contains(ActiveFault::partition(link.from, link.to)));
        for fault in self.snapshot.faults.iter() {
            if let ActiveFault::Partition(from, to) = fault {
                links.push(Link { from, to, kind: LinkKind::Partition });
            }
        }
        links.extend(self.scene.exchanges.iter().filter_map(|exchange| self.in_flight(exchange)));
        let shown = if self.focus.is_empty() { self.current_exchanges() } else { self.exchanges_in_focus() };
        links.extend(shown.into_iter().filter_map(|exchange| self.arrived(exchange)));
        links
    }

    /// Returns the node that `id` replicates, if it is a replica.
    pub(super) fn master_of(&self, id: NodeId) -> Option<NodeId> {
        self.snapshot.faults.master(id).filter(|_| self.snapshot.nodes[usize::from(id.0)].is_replica)
    }

    /// Returns the request or reply of `exchange` if it has been sent and arrives later.
    fn in_flight(&self, exchange: &Exchange) -> Option<Link> {
        let progress = |from: Point, until: Time| {
            let is_under_way = (from.event as usize) < self.snapshot.events && self.snapshot.at < until;
            let elapsed = self.snapshot.at.since(from.time).0;
            let latency = until.since(from.time).0;
            is_under_way.then(|| Progress::InFlight((u128::from(elapsed) * 100 / u128::from(latency.max(1))) as i64))
        };
        let executed = exchange.executed?;
        if let Some(progress) = progress(exchange.sent, executed.time) {
            // The label of a resource request is its result, which is not known yet.
            let label =
                if matches!(exchange.target, ExchangeTarget::Service(_)) { &exchange.label } else { &exchange.request };
            return self.message((exchange.client, exchange.server), exchange.tone, label.clone(), progress);
        }
        // The server has not answered a command that blocks.
        if exchange.blocked_description.is_some() {
            return None;
        }
        let progress = progress(executed, exchange.received.map(|at| at.time).or(exchange.reply_due)?)?;
        let label = tr!("reply: {reply}", reply = exchange.reply.as_ref()?);
        self.message((exchange.server, exchange.client), exchange.tone, label, progress)
    }

    /// Returns the requests in focus, unless their client has since sent another one to the same machine.
    fn exchanges_in_focus(&self) -> Vec<&Exchange> {
        let focus = Focus::new(self.scene, self.focus);
        let exchanges = (0..).map(Element::Exchange).zip(&self.scene.exchanges);
        let past = exchanges.filter(|(_, exchange)| (exchange.sent.event as usize) < self.snapshot.events);
        let latest: BTreeMap<_, _> =
            past.map(|entry @ (_, exchange)| ((exchange.client, exchange.server), entry)).collect();
        latest.into_values().filter(|(element, _)| focus.contains(*element)).map(|(_, exchange)| exchange).collect()
    }

    /// Returns the request that the current step describes. A server command is preceded by the last resource request
    /// of the same instant, if any, so that a write is still visible beside the release that follows it.
    fn current_exchanges(&self) -> Vec<&Exchange> {
        let step = self.step.filter(|step| step.at.time == self.snapshot.at);
        let Some(Element::Exchange(index)) = step.and_then(|step| step.element) else { return Vec::new() };
        let Some((current, earlier)) = self.scene.exchanges[..=index as usize].split_last() else { return Vec::new() };
        let is_access = |exchange: &&Exchange| !matches!(exchange.target, ExchangeTarget::Service(_));
        let same_instant = earlier.iter().rev().take_while(|other| other.sent.time == self.snapshot.at);
        same_instant.filter(is_access).take(usize::from(!is_access(&current))).chain([current]).collect()
    }

    /// Returns the request of `exchange` if it has arrived or is lost.
    fn arrived(&self, exchange: &Exchange) -> Option<Link> {
        let has_reply = exchange.received.is_some_and(|at| (at.event as usize) < self.snapshot.events);
        let (label, progress) = match (exchange.executed, exchange.target) {
            (None, ..) => (exchange.label.clone(), Progress::Lost),
            (Some(executed), ..) if executed.event as usize >= self.snapshot.events => return None,
            (Some(executed), ..) if executed.time != self.snapshot.at && self.in_flight(exchange).is_some() => {
                return None;
            }
            (_, ExchangeTarget::Service(_)) if exchange.blocked_description.is_none() || has_reply => {
                (exchange.label_with_reply(), Progress::Arrived)
            }
            _ => (exchange.label.clone(), Progress::Arrived),
        };
        // In a picture with a focus, the copies of a request to a quorum share one label, such as `SET NX 3/5 OK`.
        let Some(fan) = exchange.fan.filter(|_| !self.focus.is_empty()) else {
            return self.message((exchange.client, exchange.server), exchange.tone, label, progress);
        };
        if matches!(progress, Progress::Lost) {
            // A node that cannot be reached already has a cut link, or is shown as down.
            return None;
        }
        // The nodes that refused get a gray arrow.
        let tone = if exchange.changed_key { exchange.tone } else { Tone::Plain };
        self.message((exchange.client, exchange.server), tone, self.scene.fans[fan as usize].label.clone(), progress)
    }

    fn message(&self, (from, to): (LaneId, LaneId), tone: Tone, label: Text, progress: Progress) -> Option<Link> {
        let machine = |lane: LaneId| match self.scene.lanes[usize::from(lane.0)].owner {
            LaneOwner::Client(client) => Some(Machine::Client(client)),
            LaneOwner::Node(node) => Some(Machine::Node(node)),
            LaneOwner::Resource => Some(Machine::Resource),
            LaneOwner::Faults | LaneOwner::Lock(_) => None,
        };
        Some(Link { from: machine(from)?, to: machine(to)?, kind: LinkKind::Message { tone, label, progress } })
    }
}
