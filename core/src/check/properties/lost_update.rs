//! `no-lost-update`: the final value reflects every accepted update.

use std::hash::{Hash, Hasher};

use crate::check::monitor::{PropertyMonitor, Status, status};
use crate::check::state::RunState;
use crate::check::{Property, Violation};
use crate::history::{CellId, Event, Header, Operation, Outcome, What, Written};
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
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Monitor {
    cells: Vec<Cell>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Cell {
    cell: CellId,
    asked: u32,
    /// The accepted updates. Index 0 produced version 1.
    updates: Vec<Update>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Update {
    base: u32,
    client: ClientId,
    written: Option<Written>,
    at: Time,
    event: usize,
}

impl Monitor {
    pub fn new(_: &Header) -> Monitor {
        Monitor { cells: Vec::new() }
    }

    /// Returns the number of updates that are currently lost.
    pub fn lost(&self) -> u32 {
        self.cells.iter().map(Cell::lost).sum()
    }

    fn cell(&mut self, cell: CellId) -> &mut Cell {
        let place = match self.cells.iter().position(|known| known.cell == cell) {
            Some(place) => place,
            None => {
                self.cells.push(Cell { cell, asked: 0, updates: Vec::new() });
                self.cells.len() - 1
            }
        };
        &mut self.cells[place]
    }
}

impl Cell {
    fn version(&self) -> u32 {
        self.updates.len() as u32
    }

    /// Returns `version` and its chain of base versions, newest first.
    fn inside(&self, version: u32) -> impl Iterator<Item = u32> + '_ {
        // Terminates because a base is always older than its update.
        std::iter::successors(Some(version), |version| {
            Some(self.updates.get((*version as usize).checked_sub(1)?)?.base)
        })
        .take_while(|version| *version > 0)
    }

    fn lost(&self) -> u32 {
        self.version() - self.inside(self.version()).count() as u32
    }

    /// Returns one violation per lost update, attributed to the first write that omitted it.
    fn violations(&self) -> impl Iterator<Item = Violation> + '_ {
        let kept: Vec<u32> = self.inside(self.version()).collect();
        let lost = (1..=self.version()).filter(move |version| !kept.contains(version));
        lost.filter_map(|version| {
            let culprit = (version + 1..=self.version()).find(|later| !self.inside(*later).any(|v| v == version))?;
            let (culprit, victim) = (self.updates[culprit as usize - 1], self.updates[version as usize - 1]);
            let clients = vec![culprit.client, victim.client];
            Some(Violation::at(Property::NoLostUpdate, culprit.at, culprit.event, clients).of_cell(self.cell))
        })
    }
}

impl PropertyMonitor for Monitor {
    fn step(&mut self, before: &RunState, event: &Event) {
        let What::Effect(effect) = &event.what else { return };
        if !matches!(effect.operation, Operation::Write | Operation::Atomic) {
            return;
        }
        let cell = self.cell(effect.cell);
        cell.asked = (cell.asked + 1).min(2);
        if let Outcome::Accepted(effected) = &effect.outcome {
            let written = effect.written();
            let is_again = |(_, update): &(u32, &Update)| written.is_some() && update.written == written;
            let again = (1..).zip(&cell.updates).find(is_again).map(|(version, _)| version);
            let base = again.unwrap_or(effected.base).min(cell.version());
            cell.updates.push(Update { base, client: effect.client, written, at: event.at, event: before.seen });
        }
    }

    fn status(&self) -> Status {
        status(self.lost() > 0, self.cells.iter().any(|cell| cell.asked > 1))
    }

    fn violations(&self) -> Vec<Violation> {
        let mut violations: Vec<Violation> = self.cells.iter().flat_map(Cell::violations).collect();
        violations.sort_by_key(|violation| (violation.from, violation.event));
        violations
    }

    fn hash_state<H: Hasher>(&self, _: &RunState, hasher: &mut H) {
        for cell in &self.cells {
            (cell.cell, cell.asked, cell.lost()).hash(hasher);
            for (version, update) in (1..).zip(&cell.updates) {
                (version - update.base).hash(hasher);
            }
        }
    }
}
//@ asked attempts, inside ancestry, place index, is_again is_duplicate, again original, effected accepted
