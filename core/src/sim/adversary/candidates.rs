//! What an adversary may let strike, and whom: told to an offer, one by one.

use smallvec::SmallVec;

use super::budget::FaultClass;
use super::{Offer, Point};
use crate::history::{Machine, Trouble};
use crate::scenario::{FaultKind, Leg};
use crate::sim::Parts;
use crate::sim::sink::Sink;
use crate::sim::state::{ForClient, Lift, Pending};
use crate::sim::world::World;
use crate::time::{Span, Time};
use crate::wire::{ClientId, NodeId};

impl<P: Parts, S: Sink> World<P, S> {
    /// Tells what may strike by the clock before what happens next: only what that could notice.
    pub(in crate::sim) fn harm_before(&self, ends_first: bool, offer: &mut Offer<'_>) {
        // Hardly ever is one by the clock due already.
        let is_due = self.placed_faults().last().is_some_and(|last| last.by_clock && last.at >= self.now);
        if !is_due {
            return self.harm_by_clock(ends_first, offer);
        }
        self.harm_by_clock(ends_first, &mut |class, kind| {
            if !self.contradicts_due(&kind) {
                offer(class, kind);
            }
        });
    }

    fn harm_by_clock(&self, ends_first: bool, offer: &mut Offer<'_>) {
        let happens = |noticed: &dyn Fn(&Pending) -> bool| !ends_first && self.queue.at_next_time().any(noticed);
        for client in (0..self.clients.len()).map(|client| ClientId(client as u16)) {
            if happens(&|item| matches!(item, Pending::ForClient { client: of, .. } if *of == client)) {
                self.harm_to_client(client, offer);
            }
        }
        for node in (0..self.nodes.len()).map(|node| NodeId(node as u8)) {
            if ends_first || happens(&|item| self.is_noticed_by(node, item)) {
                self.harm_to_node(node, offer);
            } else if happens(&|item| self.may_lead_to(node, item)) {
                self.death_of_node(node, offer);
            }
        }
    }

    /// Whether a fault and one that is about to strike by the clock strike the same machine, of which one of them is the end: a scenario takes no such pair.
    fn contradicts_due(&self, kind: &FaultKind) -> bool {
        self.queue.iter().any(|(_, _, item)| match item {
            Pending::Strike(index) => self.placed(*index).is_some_and(|due| {
                due.victim() == kind.victim() && kind.victim().is_some() && (due.kills() || kind.kills())
            }),
            _ => false,
        })
    }

    /// Whether a server has to do with what is about to happen.
    fn is_noticed_by(&self, node: NodeId, item: &Pending) -> bool {
        match item {
            Pending::ForClient { item: ForClient::Reply { node: of, .. }, .. }
            | Pending::Request { node: of, .. }
            | Pending::HangUp { node: of, .. }
            | Pending::BlockedTooLong { node: of, .. }
            | Pending::Due(of) => *of == node,
            Pending::Replicate { replica, .. } => node == *replica || node == self.master,
            Pending::ForClient { .. } | Pending::Ask { .. } | Pending::Strike(_) | Pending::Lift(_) => false,
        }
    }

    /// Whether a server may be asked at the very instant of what is about to happen: who wakes up or hears something sends the next command, and a link may take no time.
    fn may_lead_to(&self, node: NodeId, item: &Pending) -> bool {
        let (Pending::ForClient { client, .. } | Pending::Lift(Lift::Restart(client) | Lift::Resume(client))) = item
        else {
            return false;
        };
        self.plan.link(Machine::Client(*client), Machine::Node(node)).latency == Span::ZERO
    }

    /// Tells what may strike behind an event.
    pub(in crate::sim) fn harm_at(&self, point: Point, offer: &mut Offer<'_>) {
        match point {
            Point::Nowhere => {}
            Point::Client(client) => {
                self.harm_to_client(client, offer);
                // Where a message takes time, a server may be gone long before it is next asked.
                self.servers_in_reach().for_each(|node| self.harm_to_node(node, offer));
            }
            Point::Got(client) => self.harm_to_client(client, offer),
            Point::BeforeAsk(client) => {
                self.harm_to_client(client, offer);
                if self.plan.home.is_none() {
                    self.harm_to_message(client, offer);
                }
            }
            Point::Sent(client) => {
                self.harm_to_client(client, offer);
                self.harm_to_message(client, offer);
                // A clock that jumps here does what it does just before the message arrives.
                self.servers_in_reach().for_each(|node| self.death_of_node(node, offer));
            }
            Point::Executed(client, node) => {
                self.harm_to_client(client, offer);
                self.harm_to_node(node, offer);
            }
        }
    }

    fn fixed(&self, class: FaultClass) -> Option<Span> {
        self.adversary.as_ref().and_then(|adversary| adversary.lengths.of(class)).map(|(_, most)| most)
    }

    fn allows(&self, class: FaultClass) -> bool {
        self.adversary.as_ref().is_some_and(|adversary| adversary.left.of(class) > 0)
    }

    fn harm_to_client(&self, client: ClientId, offer: &mut Offer<'_>) {
        if !self.runs(client) {
            return;
        }
        if self.allows(FaultClass::Pause) {
            offer(FaultClass::Pause, FaultKind::Pause { client, task: false, length: None });
        }
        if self.allows(FaultClass::Crash) {
            offer(FaultClass::Crash, FaultKind::Crash { client, restart: None });
        }
        if self.allows(FaultClass::Partition) {
            for node in (0..self.nodes.len()).map(|node| Machine::Node(NodeId(node as u8))) {
                let from = Machine::Client(client);
                if !self.is_cut(from, node) {
                    offer(FaultClass::Partition, FaultKind::Cut { from, to: node, length: None });
                }
            }
        }
        self.steps(Machine::Client(client), offer);
    }

    fn harm_to_message(&self, client: ClientId, offer: &mut Offer<'_>) {
        if !self.runs(client) {
            return;
        }
        let mut message = |class, leg, trouble| {
            if self.allows(class) {
                offer(class, FaultKind::Message { client, leg, trouble });
            }
        };
        message(FaultClass::LostRequest, Leg::Request, Trouble::Lost);
        message(FaultClass::LostReply, Leg::Reply, Trouble::Lost);
        message(FaultClass::Duplicate, Leg::Request, Trouble::Doubled);
        let by = self.fixed(FaultClass::Delay).unwrap_or(self.far());
        if self.allows(FaultClass::Delay) && by > Span::ZERO {
            message(FaultClass::Delay, Leg::Request, Trouble::Delayed(by));
            message(FaultClass::Delay, Leg::Reply, Trouble::Delayed(by));
        }
    }

    /// All servers, while anything is left that strikes one.
    fn servers_in_reach(&self) -> impl Iterator<Item = NodeId> + use<P, S> {
        let strikes = [FaultClass::ClockStep, FaultClass::Failover, FaultClass::Restart, FaultClass::RestartEmpty];
        let count = if strikes.into_iter().any(|class| self.allows(class)) { self.nodes.len() } else { 0 };
        (0..count).map(|node| NodeId(node as u8))
    }

    fn harm_to_node(&self, node: NodeId, offer: &mut Offer<'_>) {
        self.steps(Machine::Node(node), offer);
        self.death_of_node(node, offer);
    }

    fn death_of_node(&self, node: NodeId, offer: &mut Offer<'_>) {
        if !self.nodes[usize::from(node.0)].up {
            return;
        }
        for (class, data_kept) in [(FaultClass::Restart, true), (FaultClass::RestartEmpty, false)] {
            if self.allows(class) {
                offer(class, FaultKind::Down { node, restart: None, data_kept: Some(data_kept) });
            }
        }
        if node == self.master && self.plan.is_replicated && self.allows(FaultClass::Failover) {
            let replicas = (0..self.nodes.len()).filter(|index| self.nodes[*index].is_replica && self.nodes[*index].up);
            for to in replicas.map(|index| NodeId(index as u8)) {
                offer(FaultClass::Failover, FaultKind::Failover { to, after: Span::ZERO });
            }
        }
    }

    /// The clock steps of a machine: up to just before, at and just after each pending end of a lease, and far in both directions.
    fn steps(&self, machine: Machine, offer: &mut Offer<'_>) {
        if !self.allows(FaultClass::ClockStep) {
            return;
        }
        let is_told = self.adversary.as_ref().is_some_and(|adversary| adversary.wall_clocks_are_told);
        let last = self.last_ending(machine);
        // Where nobody looks at a wall clock, only a server's records end by it.
        if !is_told && last.is_none() {
            return;
        }
        let fixed = self.fixed(FaultClass::ClockStep);
        let far = fixed.unwrap_or(self.far()).0 as i64;
        // Past all that ends, each step is like the farthest.
        let most = last.filter(|_| !is_told).map_or(i64::MAX, |last| last.since(self.now).0 as i64);
        let mut steps: SmallVec<[i64; 8]> = SmallVec::new();
        let mut add = |by: i64| {
            // The smallest first.
            let place = steps.iter().position(|other| (other.unsigned_abs(), *other) >= (by.unsigned_abs(), by));
            if by != 0 && place.is_none_or(|place| steps[place] != by) {
                steps.insert(place.unwrap_or(steps.len()), by);
            }
        };
        add(far);
        add(-far);
        for ends in self.endings().filter(|_| fixed.is_none()) {
            let left = ends.since(self.now).0 as i64;
            [left - 1_000, left, left + 1_000].into_iter().filter(|by| *by < most).for_each(&mut add);
        }
        steps.into_iter().for_each(|by| offer(FaultClass::ClockStep, FaultKind::Step { machine, by }));
    }

    /// When the last of a server's records ends that do; `None` for any other machine too.
    fn last_ending(&self, machine: Machine) -> Option<Time> {
        let Machine::Node(node) = machine else { return None };
        self.nodes[usize::from(node.0)].records.values().filter_map(|record| record.gone_at).max()
    }

    pub(in crate::sim) fn endings(&self) -> impl Iterator<Item = Time> + '_ {
        let leases = self.grants.iter().flat_map(|grants| grants.live().filter_map(|(_, holding)| holding.ends));
        leases.filter(|ends| *ends > self.now)
    }

    /// Longer than any lease, so that whatever is pending is over: twice the time to live.
    fn far(&self) -> Span {
        Span(self.plan.params.iter().map(|params| params.ttl.0).max().unwrap_or(0).saturating_mul(2))
    }
}
