//! When each client was running and connected. The contract's rules judge a client only while it was both.

use std::ops::Range;

use locklab_history::time::{Span, Time};
use locklab_history::wire::{ClientId, NodeId};
use locklab_history::{ActiveFault, ActiveFaults, EventKind, FaultEvent, Machine, MessageFault};

use super::index::{Trace, TracedFault};

impl Trace<'_> {
    /// Returns the periods within `range` in which the active faults satisfy `condition`. Adjacent periods are merged.
    pub fn periods(&self, range: Range<Time>, condition: impl Fn(&ActiveFaults) -> bool) -> Vec<Range<Time>> {
        let first = self.fault_states.partition_point(|state| state.since <= range.start).saturating_sub(1);
        let states = self.fault_states[first..].iter().take_while(|state| state.since <= range.end);
        let ends = self.fault_states[first + 1..].iter().map(|next| next.since).chain([Time::NEVER]);
        let mut periods: Vec<Range<Time>> = Vec::new();
        for (state, until) in states.zip(ends) {
            if !condition(&state.active) {
                continue;
            }
            let period = range.start.max(state.since)..range.end.min(until);
            match periods.last_mut() {
                Some(last) if last.end == period.start => last.end = period.end,
                _ => periods.push(period),
            }
        }
        periods
    }

    /// Returns whether the active faults satisfied `condition` between two positions, if only for an instant.
    pub fn was_ever(&self, range: Range<usize>, condition: impl Fn(&ActiveFaults) -> bool) -> bool {
        !self.periods(self.time(range.start)..self.time(range.end), condition).is_empty()
    }

    /// Returns for how long between two positions the active faults satisfied `condition`.
    pub fn time_with(&self, range: Range<usize>, condition: impl Fn(&ActiveFaults) -> bool) -> Span {
        let periods = self.periods(self.time(range.start)..self.time(range.end), condition);
        periods.iter().fold(Span::ZERO, |total, period| total + period.end.since(period.start))
    }

    /// Returns for how long between two positions a client was running and could use the lock service.
    pub fn healthy_time(&self, client: ClientId, range: Range<usize>) -> Span {
        self.time_with(range, |faults| self.is_healthy(faults, client))
    }

    /// Returns for how long between two positions a client or its watchdog did not run.
    pub fn stopped_time(&self, client: ClientId, range: Range<usize>) -> Span {
        self.time_with(range, |faults| is_stopped(faults, client))
    }

    /// Returns for how long between two positions a client's messages to the servers were held up.
    pub fn delayed_time(&self, delayed: ClientId, range: Range<usize>) -> Span {
        let mut total = Span::ZERO;
        for TracedFault { position, event } in self.faults(0..range.end) {
            if let FaultEvent::Request { client, to: Machine::Node(_), fault: MessageFault::Delayed(by), .. }
            | FaultEvent::Reply { client, to: Machine::Node(_), fault: MessageFault::Delayed(by), .. } = *event
                && client == delayed
            {
                let until = (self.time(position) + by).min(self.time(range.end));
                total += until.since(self.time(position.max(range.start)));
            }
        }
        total
    }

    /// Returns whether a client cannot use the server or, on a quorum, a majority of the nodes.
    pub fn is_cut_off(&self, faults: &ActiveFaults, client: ClientId) -> bool {
        let nodes = (0..self.header.nodes.len() as u8).map(NodeId);
        let faulty = nodes.filter(|node| is_unusable(faults, client, *node)).count();
        // A quorum tolerates the loss of a minority of its nodes. Any other service tolerates none.
        let tolerated = self.header.independent_nodes().saturating_sub(1) / 2;
        faulty > tolerated
    }

    /// Returns whether a client is running and can use the lock service.
    pub fn is_healthy(&self, faults: &ActiveFaults, client: ClientId) -> bool {
        !is_stopped(faults, client) && !self.is_cut_off(faults, client)
    }

    /// Returns whether a client is healthy at the end of the run.
    pub fn ends_healthy(&self, client: ClientId) -> bool {
        self.fault_states.last().is_some_and(|state| self.is_healthy(&state.active, client))
    }

    /// Returns how far a machine's wall clock was ahead before `position`, in microseconds.
    pub fn clock_offset(&self, owner: Machine, position: usize) -> i64 {
        self.events(0..position).fold(0, |current, (_, kind)| match *kind {
            EventKind::Clock { machine, offset } if machine == owner => offset,
            EventKind::Fault(FaultEvent::ClockJumped { machine, by }) if machine == owner => current.saturating_add(by),
            _ => current,
        })
    }

    /// Returns whether a node other than `master` was promoted before `position`.
    pub fn was_replaced(&self, master: NodeId, position: usize) -> bool {
        self.faults(0..position).any(|fault| matches!(fault.event, FaultEvent::Promoted { node } if *node != master))
    }

    /// Returns the last fault within `range` that can destroy what a server has stored.
    pub fn data_loss(&self, range: Range<usize>) -> Option<TracedFault<'_>> {
        self.faults(range).rfind(|fault| {
            matches!(fault.event, FaultEvent::Promoted { .. } | FaultEvent::Down { .. } | FaultEvent::Evicted { .. })
        })
    }
}

fn is_unusable(faults: &ActiveFaults, client: ClientId, node: NodeId) -> bool {
    faults.is_unreachable(client, node)
        || faults.obstacles().any(|fault| fault == ActiveFault::Slow(Machine::Node(node)))
}

fn is_stopped(faults: &ActiveFaults, client: ClientId) -> bool {
    [ActiveFault::Paused(client), ActiveFault::RenewalStarved(client), ActiveFault::Crashed(client)]
        .into_iter()
        .any(|fault| faults.contains(fault))
}
