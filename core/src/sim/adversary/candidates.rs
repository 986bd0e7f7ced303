//! Enumerates the faults that the adversary may inject at a choice point.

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
    /// Offers the timed faults that could affect the next event. `expiry_first` is set if that event is an expiry.
    pub(in crate::sim) fn harm_before(&self, ends_first: bool, offer: &mut Offer<'_>) {
        // Fast path: there is rarely a scheduled fault to conflict with.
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

    /// Returns whether `kind` and a scheduled fault target the same machine and either of them kills it. Scenarios
    /// reject such a pair, so the counterexample could not be replayed.
    fn contradicts_due(&self, kind: &FaultKind) -> bool {
        self.queue.iter().any(|(_, _, item)| match item {
            Pending::Strike(index) => self.placed(*index).is_some_and(|due| {
                due.victim() == kind.victim() && kind.victim().is_some() && (due.kills() || kind.kills())
            }),
            _ => false,
        })
    }

    /// Returns whether the pending event involves `node`.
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

    /// Returns whether the pending event can make a client reach `node` at the same instant, over a zero-latency link.
    fn may_lead_to(&self, node: NodeId, item: &Pending) -> bool {
        let (Pending::ForClient { client, .. } | Pending::Lift(Lift::Restart(client) | Lift::Resume(client))) = item
        else {
            return false;
        };
        self.plan.link(Machine::Client(*client), Machine::Node(node)).latency == Span::ZERO
    }

    /// Offers the faults that may be injected immediately after an event.
    pub(in crate::sim) fn harm_at(&self, point: Point, offer: &mut Offer<'_>) {
        match point {
            Point::Nowhere => {}
            Point::Client(client) => {
                self.harm_to_client(client, offer);
                // With network latency, a server can fail long before the next request reaches it.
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
                // Skip server clock steps: they are equivalent to a step just before the message arrives.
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
        let by = self.fixed(FaultClass::Delay).unwrap_or(self.plan.max_delay_and_clock_step());
        if self.allows(FaultClass::Delay) && by > Span::ZERO {
            message(FaultClass::Delay, Leg::Request, Trouble::Delayed(by));
            message(FaultClass::Delay, Leg::Reply, Trouble::Delayed(by));
        }
    }

    /// Returns all servers, or none if the budget has no server faults left.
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

    /// Offers clock steps for `machine`: the maximum step in both directions and, unless the size is fixed, steps to 1
    /// ms before, exactly at and 1 ms after each pending lease expiry.
    fn steps(&self, machine: Machine, offer: &mut Offer<'_>) {
        if !self.allows(FaultClass::ClockStep) {
            return;
        }
        let is_told = self.adversary.as_ref().is_some_and(|adversary| adversary.wall_clocks_are_told);
        let last = self.last_ending(machine);
        // If wall-clock values are not observable, a step can only affect the expiry of a server's records.
        if !is_told && last.is_none() {
            return;
        }
        let fixed = self.fixed(FaultClass::ClockStep);
        let far = fixed.unwrap_or(self.plan.max_delay_and_clock_step()).0 as i64;
        // In that case, every step beyond the last expiry is equivalent to the maximum step.
        let most = last.filter(|_| !is_told).map_or(i64::MAX, |last| last.since(self.now).0 as i64);
        let mut steps: SmallVec<[i64; 8]> = SmallVec::new();
        let mut add = |by: i64| {
            // Keep the steps unique and sorted by magnitude.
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

    /// Returns the latest record expiry on `machine`, or `None` if there is none or the machine is not a server.
    fn last_ending(&self, machine: Machine) -> Option<Time> {
        let Machine::Node(node) = machine else { return None };
        self.nodes[usize::from(node.0)].records.values().filter_map(|record| record.gone_at).max()
    }

    pub(in crate::sim) fn endings(&self) -> impl Iterator<Item = Time> + '_ {
        let leases = self.grants.iter().flat_map(|grants| grants.live().filter_map(|(_, holding)| holding.ends));
        leases.filter(|ends| *ends > self.now)
    }
}
//@ harm_before offer_timed_faults, harm_by_clock offer_faults_affecting_next, ends_first expiry_first, is_due has_scheduled_fault, happens any_next, noticed predicate, contradicts_due conflicts_with_scheduled, due scheduled, is_noticed_by involves_node, may_lead_to may_reach_immediately, harm_at offer_faults_at, fixed fixed_size, harm_to_client offer_client_faults, harm_to_message offer_message_faults, servers_in_reach faultable_nodes, strikes classes, harm_to_node offer_node_faults, death_of_node offer_node_failures, World.steps offer_clock_steps, is_told is_observable, far max_step, left remaining, last_ending last_record_expiry, endings lease_expiries, ends expiry, of target, place position
//@ most max, trouble message_fault, length duration
