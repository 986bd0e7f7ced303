//! `no-lost-update`: the final value reflects every accepted update.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{Hash, Hasher};

use locklab_history::time::Time;
use locklab_history::wire::ClientId;
use locklab_history::{CellId, Event, EventKind, Operation, Outcome, WriteId};

use crate::monitor::{MonitorStatus, PropertyMonitor, status};
use crate::state::RunState;
use crate::{Property, Violation};

/// Violated if an accepted update is missing from the final value of a cell (one value in the resource), so that no
/// serial order of the updates explains the value.
///
/// Each update has a base version: the one its client read or, for an atomic update, the current one. An update is lost
/// if it is not in the chain of bases that leads to the current version. For example, if versions 1 and 2 are both
/// based on version 0, then 1 is lost, unless a later write is based on 1. A duplicated write is one update, and its
/// second delivery loses only the updates in between. Third-party calls are ignored.
///
/// Exercised once two updates, accepted or rejected, reach the same cell. Applies with or without a lock.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LostUpdateMonitor {
    cells: Vec<Cell>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Cell {
    cell: CellId,
    /// The number of updates received, accepted or not. Capped at 2, which is enough to exercise the property.
    attempts: u32,
    /// The accepted updates. Index 0 produced version 1.
    updates: Vec<Update>,
    /// The version and base of each update that is not based on the version before it. These determine every chain of
    /// bases, so they are hashed instead of `updates`.
    forks: Vec<(u32, u32)>,
    /// The version that each write first produced.
    versions: BTreeMap<WriteId, u32>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Update {
    base: u32,
    /// The length of the chain of bases, including this update.
    depth: u32,
    client: ClientId,
    at: Time,
    event: usize,
}

impl LostUpdateMonitor {
    /// Returns the number of updates that are currently lost.
    pub fn lost(&self) -> u32 {
        self.cells.iter().map(Cell::lost).sum()
    }

    fn cell(&mut self, cell: CellId) -> &mut Cell {
        let index = match self.cells.iter().position(|known| known.cell == cell) {
            Some(index) => index,
            None => {
                let (updates, forks, versions) = Default::default();
                self.cells.push(Cell { cell, attempts: 0, updates, forks, versions });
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

    /// Returns the update that produced `version`, or `None` for the initial version.
    fn update(&self, version: u32) -> Option<&Update> {
        self.updates.get((version as usize).checked_sub(1)?)
    }

    /// Returns the number of updates that are not in the current version's chain of bases.
    fn lost(&self) -> u32 {
        self.version() - self.updates.last().map_or(0, |update| update.depth)
    }

    /// Returns one violation per lost update, attributed to the first write that omitted it.
    fn violations(&self) -> impl Iterator<Item = Violation> + '_ {
        // The current version's chain of bases. It is finite, because a base is always older than its update.
        let kept: BTreeSet<u32> =
            std::iter::successors(Some(self.version()), |version| Some(self.update(*version)?.base)).collect();
        let mut overwritten_by = BTreeMap::new();
        let mut not_yet_overwritten = Vec::new();
        for (version, update) in (1..).zip(&self.updates) {
            // An update overwrites every version that is newer than its base.
            while let Some(omitted) = not_yet_overwritten.pop_if(|earlier| *earlier > update.base) {
                overwritten_by.insert(omitted, update);
            }
            not_yet_overwritten.push(version);
        }
        overwritten_by.into_iter().filter(move |(version, _)| !kept.contains(version)).map(|(version, culprit)| {
            let clients = vec![culprit.client, self.updates[version as usize - 1].client];
            Violation::at(Property::NoLostUpdate, culprit.at, culprit.event, clients).with_cell(self.cell)
        })
    }
}

impl PropertyMonitor for LostUpdateMonitor {
    fn step(&mut self, before: &RunState, event: &Event) {
        let EventKind::Effect(effect) = &event.kind else { return };
        if !matches!(effect.operation, Operation::Write | Operation::Atomic) {
            return;
        }
        let cell = self.cell(effect.cell);
        cell.attempts = (cell.attempts + 1).min(2);
        if let Outcome::Accepted(accepted) = &effect.outcome {
            let version = cell.version() + 1;
            let first_version = effect.write_id().map_or(version, |id| *cell.versions.entry(id).or_insert(version));
            // A duplicate delivery is based on the version that its first delivery produced.
            let base = if first_version < version { first_version } else { accepted.base.min(version - 1) };
            if base != version - 1 {
                cell.forks.push((version, base));
            }
            let depth = cell.update(base).map_or(0, |update| update.depth) + 1;
            cell.updates.push(Update { base, depth, client: effect.client, at: event.at, event: before.event_count });
        }
    }

    fn status(&self) -> MonitorStatus {
        status(self.lost() > 0, self.cells.iter().any(|cell| cell.attempts > 1))
    }

    fn violations(&self) -> Vec<Violation> {
        let mut violations: Vec<Violation> = self.cells.iter().flat_map(Cell::violations).collect();
        violations.sort_by_key(|violation| (violation.from, violation.event));
        violations
    }

    fn hash_state<H: Hasher>(&self, _: &RunState, hasher: &mut H) {
        for cell in &self.cells {
            (cell.cell, cell.attempts, cell.version(), &cell.forks).hash(hasher);
        }
    }
}
