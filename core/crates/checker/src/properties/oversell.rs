//! `no-oversell`: sales never exceed the initial stock.

use std::hash::{Hash, Hasher};

use locklab_history::{CellId, Event, EventKind, Header, Operation, Outcome, ResourceKind, WriteId};

use crate::evidence::ViolationLog;
use crate::monitor::{MonitorStatus, PropertyMonitor, status};
use crate::state::RunState;
use crate::{Property, Violation};

/// Violated if the resource accepts more sales than the initial stock.
///
/// Each accepted write or atomic update sells one item, even if it overwrites another sale and leaves a plausible
/// count. A duplicated write stores the same count again and sells once.
///
/// Exercised once a request finds a cell sold out, because overselling is possible only if demand exceeds the stock.
/// Applies with or without a lock.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct OversellMonitor {
    /// The initial stock of each cell (one product), or `None` if the resource is not a stock.
    stock: Option<i64>,
    sold: Vec<(CellId, i64)>,
    /// The accepted writes, for detecting duplicates.
    accepted_writes: Vec<WriteId>,
    exercised: bool,
    evidence: ViolationLog,
}

impl OversellMonitor {
    pub fn new(header: &Header) -> OversellMonitor {
        // An imported history may claim any initial value, but a stock cannot have less than nothing to sell.
        let stock = (header.resource.kind == ResourceKind::Stock).then_some(header.resource.initial.max(0));
        OversellMonitor {
            stock,
            sold: Vec::new(),
            accepted_writes: Vec::new(),
            exercised: false,
            evidence: ViolationLog::default(),
        }
    }

    /// Returns the number of items sold beyond the initial stock.
    pub fn oversold(&self) -> u32 {
        let surplus = |(_, sold): &(CellId, i64)| (sold - self.stock.unwrap_or(*sold)).max(0) as u32;
        self.sold.iter().map(surplus).sum()
    }
}

impl PropertyMonitor for OversellMonitor {
    fn step(&mut self, before: &RunState, event: &Event) {
        let (EventKind::Effect(effect), Some(stock)) = (&event.kind, self.stock) else { return };
        let sold_before = self.sold.iter().find(|(cell, _)| *cell == effect.cell).map_or(0, |(_, sold)| *sold);
        self.exercised |= sold_before >= stock;
        if !matches!(effect.operation, Operation::Write | Operation::Atomic) {
            return;
        }
        let index = match self.sold.iter().position(|(cell, _)| *cell == effect.cell) {
            Some(index) => index,
            None => {
                self.sold.push((effect.cell, 0));
                self.sold.len() - 1
            }
        };
        let write_id = effect.write_id();
        let is_duplicate = write_id.is_some_and(|write_id| self.accepted_writes.contains(&write_id));
        if matches!(effect.outcome, Outcome::Accepted(_)) && !is_duplicate {
            self.accepted_writes.extend(write_id);
            self.sold[index].1 += 1;
            if self.sold[index].1 > stock {
                let violation = Violation::at(Property::NoOversell, event.at, before.event_count, vec![effect.client]);
                self.evidence.add(violation.with_cell(effect.cell));
            }
        }
    }

    fn status(&self) -> MonitorStatus {
        status(self.oversold() > 0, self.exercised)
    }

    fn violations(&self) -> Vec<Violation> {
        self.evidence.sorted()
    }

    fn hash_state<H: Hasher>(&self, _: &RunState, hasher: &mut H) {
        self.sold.hash(hasher);
    }
}
