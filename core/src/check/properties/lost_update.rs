//! `no-lost-update`: the final value reflects every accepted update.

use std::hash::{Hash, Hasher};

use crate::check::monitor::{PropertyMonitor, Status, status};
use crate::check::state::RunState;
use crate::check::{Property, Violation};
use crate::history::{CellId, Event, EventKind, Operation, Outcome, WriteId};
use crate::time::Time;
use crate::wire::ClientId;

/// Violated if an accepted update is missing from a cell's final value, so that no serial order of the updates explains
/// the value.
///
/// Each update has a base version: the one its client read or, for an atomic update, the current one. An update is lost
/// if it is not in the chain of bases that leads to the current version. A later write based on it restores it. A
/// duplicated write is one update, and its second delivery loses only the updates in between. Third-party calls are
/// ignored.
///
/// Exercised once two updates, accepted or rejected, reach the same cell. Applies with or without a lock.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Monitor {
    cells: Vec<Cell>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Cell {
    cell: CellId,
    attempts: u32,
    /// The accepted updates. Index 0 produced version 1.
    updates: Vec<Update>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Update {
    base: u32,
    client: ClientId,
    write_id: Option<WriteId>,
    at: Time,
    event: usize,
}

impl Monitor {
    /// Returns the number of updates that are currently lost.
    pub fn lost(&self) -> u32 {
        self.cells.iter().map(Cell::lost).sum()
    }

    fn cell(&mut self, cell: CellId) -> &mut Cell {
        let index = match self.cells.iter().position(|known| known.cell == cell) {
            Some(index) => index,
            None => {
                self.cells.push(Cell { cell, attempts: 0, updates: Vec::new() });
                self.cells.len() - 1
            }
        };
        &mut self.cells[index]
    }
}

impl Cell {
    fn version(&self) -> u32 {
        self.updates.len() as u32
    }

    /// Returns `version` and its chain of base versions, newest first.
    fn ancestry(&self, version: u32) -> impl Iterator<Item = u32> + '_ {
        // Terminates because a base is always older than its update.
        std::iter::successors(Some(version), |version| {
            Some(self.updates.get((*version as usize).checked_sub(1)?)?.base)
        })
        .take_while(|version| *version > 0)
    }

    fn lost(&self) -> u32 {
        self.version() - self.ancestry(self.version()).count() as u32
    }

    /// Returns one violation per lost update, attributed to the first write that omitted it.
    fn violations(&self) -> impl Iterator<Item = Violation> + '_ {
        let kept: Vec<u32> = self.ancestry(self.version()).collect();
        let lost = (1..=self.version()).filter(move |version| !kept.contains(version));
        lost.filter_map(|version| {
            let culprit = (version + 1..=self.version()).find(|later| !self.ancestry(*later).any(|v| v == version))?;
            let (culprit, victim) = (self.updates[culprit as usize - 1], self.updates[version as usize - 1]);
            let clients = vec![culprit.client, victim.client];
            Some(Violation::at(Property::NoLostUpdate, culprit.at, culprit.event, clients).with_cell(self.cell))
        })
    }
}

impl PropertyMonitor for Monitor {
    fn step(&mut self, before: &RunState, event: &Event) {
        let EventKind::Effect(effect) = &event.kind else { return };
        if !matches!(effect.operation, Operation::Write | Operation::Atomic) {
            return;
        }
        let cell = self.cell(effect.cell);
        cell.attempts = (cell.attempts + 1).min(2);
        if let Outcome::Accepted(accepted) = &effect.outcome {
            let write_id = effect.write_id();
            let is_duplicate = |(_, update): &(u32, &Update)| write_id.is_some() && update.write_id == write_id;
            let original = (1..).zip(&cell.updates).find(is_duplicate).map(|(version, _)| version);
            let base = original.unwrap_or(accepted.base).min(cell.version());
            cell.updates.push(Update {
                base,
                client: effect.client,
                write_id,
                at: event.at,
                event: before.event_count,
            });
        }
    }

    fn status(&self) -> Status {
        status(self.lost() > 0, self.cells.iter().any(|cell| cell.attempts > 1))
    }

    fn violations(&self) -> Vec<Violation> {
        let mut violations: Vec<Violation> = self.cells.iter().flat_map(Cell::violations).collect();
        violations.sort_by_key(|violation| (violation.from, violation.event));
        violations
    }

    fn hash_state<H: Hasher>(&self, _: &RunState, hasher: &mut H) {
        for cell in &self.cells {
            (cell.cell, cell.attempts, cell.lost()).hash(hasher);
            for (version, update) in (1..).zip(&cell.updates) {
                (version - update.base).hash(hasher);
            }
        }
    }
}
