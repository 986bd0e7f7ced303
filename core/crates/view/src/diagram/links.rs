//! The lines between machines in the state diagram: connections, replication, partitions and messages.
//!
//! The diagram shows one instant of a run, whose state is the *snapshot*. Messages come from the *scene*, which is the
//! timeline of the whole run: each of its [`Exchange`]s is a request with its reply.
//!
//! Every message in flight is drawn, but only a few of those that have arrived. If the diagram has a *focus* (the
//! events that a lesson's slide is about), these are the requests behind those events. Otherwise it is the request of
//! the current *step*, the row of the timeline that playback has reached.

use std::collections::BTreeMap;

use locklab_explain::names;
use locklab_history::time::Time;
use locklab_history::wire::{ClientId, NodeId};
use locklab_history::{ActiveFault, Header, Machine};
use locklab_i18n::{Text, tr};

use super::Diagram;
use crate::{Element, Exchange, Focus, LaneId, LaneOwner, Point, Tone};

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
    /// The percentage of the message's travel time that has passed.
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
    /// Returns the links in drawing order. The messages that have arrived are last, so that they are on top.
    pub(super) fn links(&self) -> Vec<Link> {
        let clients = (0..self.header.clients.len()).map(|id| Machine::Client(ClientId(id as u16)));
        let connect = |to| clients.clone().map(move |from| Link { from, to, kind: LinkKind::Connection });
        let mut links: Vec<Link> = connect(Machine::Resource).collect();
        if self.snapshot.third_party.is_some() {
            links.extend(connect(Machine::ThirdParty));
        }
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
        links.extend(self.scene.exchanges.iter().filter_map(|exchange| self.message_in_flight(exchange)));
        let shown = if self.focus.is_empty() { self.exchanges_of_step() } else { self.exchanges_in_focus() };
        links.extend(shown.into_iter().filter_map(|exchange| self.arrived_or_lost_request(exchange)));
        links
    }

    /// Returns the node that `id` replicates, if it is a replica.
    pub(super) fn master_of(&self, id: NodeId) -> Option<NodeId> {
        let is_replica = self.snapshot.nodes[usize::from(id.0)].is_replica;
        if is_replica { self.snapshot.faults.master(id) } else { None }
    }

    /// Returns whether the event at `point` has happened by the instant that the diagram shows.
    fn has_happened(&self, point: Point) -> bool {
        (point.event as usize) < self.snapshot.events
    }

    /// Returns the request or reply of `exchange` if it has been sent and arrives later.
    fn message_in_flight(&self, exchange: &Exchange) -> Option<Link> {
        let progress_between = |sent: Point, arrival: Time| {
            let is_under_way = self.has_happened(sent) && self.snapshot.at < arrival;
            let elapsed = self.snapshot.at.since(sent.time).0;
            let latency = arrival.since(sent.time).0;
            is_under_way.then(|| Progress::InFlight((u128::from(elapsed) * 100 / u128::from(latency.max(1))) as i64))
        };
        let executed = exchange.executed?;
        if let Some(progress) = progress_between(exchange.sent, executed.time) {
            // The label of a resource request states its result, which is not known yet, so show the request itself.
            let label = if exchange.is_command() { &exchange.label } else { &exchange.request };
            return self.message((exchange.client, exchange.server), exchange.tone, label.clone(), progress);
        }
        // The server has not answered a command that blocks, so no reply is in flight.
        if exchange.blocked_description.is_some() {
            return None;
        }
        // A delayed reply has an arrival time even if its client is no longer there to receive it.
        let arrival = exchange.received.map(|at| at.time).or(exchange.reply_due)?;
        let progress = progress_between(executed, arrival)?;
        let label = tr!("reply: {reply}", reply = exchange.reply.as_ref()?);
        self.message((exchange.server, exchange.client), exchange.tone, label, progress)
    }

    /// Returns the requests in focus, unless their client has since sent another one to the same machine.
    fn exchanges_in_focus(&self) -> Vec<&Exchange> {
        let focus = Focus::new(self.scene, self.focus);
        let exchanges = (0..).map(Element::Exchange).zip(&self.scene.exchanges);
        let past = exchanges.filter(|(_, exchange)| self.has_happened(exchange.sent));
        // For each client and server, a later request overwrites an earlier one.
        let latest: BTreeMap<_, _> =
            past.map(|entry @ (_, exchange)| ((exchange.client, exchange.server), entry)).collect();
        latest.into_values().filter(|(element, _)| focus.contains(*element)).map(|(_, exchange)| exchange).collect()
    }

    /// Returns the request that the current step describes. A server command is preceded by the last resource request
    /// of the same instant, if any, so that a write is still visible beside the release that follows it.
    fn exchanges_of_step(&self) -> Vec<&Exchange> {
        let step = self.step.filter(|step| step.at.time == self.snapshot.at);
        let Some(Element::Exchange(index)) = step.and_then(|step| step.element) else { return Vec::new() };
        let Some((current, earlier)) = self.scene.exchanges[..=index as usize].split_last() else { return Vec::new() };
        if !current.is_command() {
            return vec![current];
        }
        let mut same_instant = earlier.iter().rev().take_while(|other| other.sent.time == self.snapshot.at);
        same_instant.find(|other| !other.is_command()).into_iter().chain([current]).collect()
    }

    /// Returns the request of `exchange` if it has arrived or is lost.
    fn arrived_or_lost_request(&self, exchange: &Exchange) -> Option<Link> {
        let has_reply = exchange.received.is_some_and(|at| self.has_happened(at));
        let is_blocked = exchange.blocked_description.is_some() && !has_reply;
        let (label, progress) = match exchange.executed {
            None => (exchange.label.clone(), Progress::Lost),
            Some(executed) if !self.has_happened(executed) => return None,
            // After the instant of the execution, the reply in flight is drawn instead of the request.
            Some(executed) if executed.time != self.snapshot.at && self.message_in_flight(exchange).is_some() => {
                return None;
            }
            // A resource request's label already states the result, and a blocked command has no reply to show yet.
            Some(_) if !exchange.is_command() || is_blocked => (exchange.label.clone(), Progress::Arrived),
            Some(_) => (exchange.label_with_reply(), Progress::Arrived),
        };
        // A fan is the copies of one request to the nodes of a quorum. In a diagram with a focus, the copies share the
        // fan's label, such as `SET NX 3/5 OK`.
        let fan = if self.focus.is_empty() { None } else { exchange.fan };
        let Some(fan) = fan else {
            return self.message((exchange.client, exchange.server), exchange.tone, label, progress);
        };
        if matches!(progress, Progress::Lost) {
            // A node that cannot be reached already has a cut link or is shown as down, so it needs no arrow.
            return None;
        }
        // A node on which the request changed no key, for example because it refused, gets a gray arrow.
        let tone = if exchange.changed_key { exchange.tone } else { Tone::Plain };
        self.message((exchange.client, exchange.server), tone, self.scene.fans[fan as usize].label.clone(), progress)
    }

    /// Returns a message between the machines of two timeline lanes, or `None` if a lane is not that of a machine.
    fn message(&self, (from, to): (LaneId, LaneId), tone: Tone, label: Text, progress: Progress) -> Option<Link> {
        let machine = |lane: LaneId| match self.scene.lanes[usize::from(lane.0)].owner {
            LaneOwner::Client(client) => Some(Machine::Client(client)),
            LaneOwner::Node(node) => Some(Machine::Node(node)),
            LaneOwner::Resource(_) => Some(Machine::Resource),
            LaneOwner::ThirdParty => Some(Machine::ThirdParty),
            LaneOwner::Faults | LaneOwner::Lock(_) => None,
        };
        Some(Link { from: machine(from)?, to: machine(to)?, kind: LinkKind::Message { tone, label, progress } })
    }
}
