//! `no-stale-write`: after serving a newer holder, the resource accepts no write from an earlier one.

use std::hash::{Hash, Hasher};

use crate::check::evidence::Evidence;
use crate::check::monitor::{PropertyMonitor, Status, status};
use crate::check::state::RunState;
use crate::check::{Property, Violation};
use crate::history::{CellId, Effect, Event, GrantId, Header, Operation, Outcome, What};
use crate::wire::{ClientId, LockId};

/// Violated if a cell accepts a write, atomic update or call under one grant after accepting any request, including a
/// read, under a newer grant of the same lock.
///
/// A request belongs to the latest grant of its critical section. A critical section without a grant is older than
/// every grant.
///
/// Exercised once a cell has received requests, accepted or rejected, under two grants, including at least one write.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Monitor {
    applies: bool,
    cells: Vec<Seen>,
    rivals: bool,
    stale: u32,
    evidence: Evidence,
}

/// The requests that one cell has received under one lock.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Seen {
    cell: CellId,
    lock: LockId,
    /// The newest grant with an accepted request, and its holder.
    newest: Option<(GrantId, ClientId)>,
    first: GrantId,
    several: bool,
    changed: bool,
}

impl Monitor {
    pub fn new(header: &Header) -> Monitor {
        Monitor {
            applies: header.promises.exclusion,
            cells: Vec::new(),
            rivals: false,
            stale: 0,
            evidence: Evidence::default(),
        }
    }

    /// Returns the number of stale writes accepted.
    pub fn stale(&self) -> u32 {
        self.stale
    }

    fn effect(&mut self, state: &RunState, event: &Event, effect: &Effect) {
        let Some((lock, grant)) = state.hold(effect.client, effect.hold) else { return };
        let grant = grant.unwrap_or_default();
        let change = effect.operation != Operation::Read;
        let seen = self.seen(effect.cell, lock, grant);
        seen.several |= seen.first != grant;
        seen.changed |= change;
        let tested = seen.several && seen.changed;
        let newest = seen.newest;
        if matches!(effect.outcome, Outcome::Accepted(_)) {
            match newest {
                Some((newest, whose)) if newest > grant => {
                    if change {
                        self.stale += 1;
                        let clients = vec![effect.client, whose];
                        let violation = Violation::at(Property::NoStaleWrite, event.at, state.seen, clients);
                        self.evidence.add(violation.of_lock(lock).of_grant(Some(newest)).of_cell(effect.cell));
                    }
                }
                _ => seen.newest = Some((grant, effect.client)),
            }
        }
        self.rivals |= tested;
    }

    fn seen(&mut self, cell: CellId, lock: LockId, grant: GrantId) -> &mut Seen {
        let place = match self.cells.iter().position(|seen| seen.cell == cell && seen.lock == lock) {
            Some(place) => place,
            None => {
                self.cells.push(Seen { cell, lock, newest: None, first: grant, several: false, changed: false });
                self.cells.len() - 1
            }
        };
        &mut self.cells[place]
    }
}

impl PropertyMonitor for Monitor {
    fn step(&mut self, before: &RunState, event: &Event) {
        if let What::Effect(effect) = &event.what {
            self.effect(before, event, effect);
        }
    }

    fn status(&self) -> Status {
        status(self.applies && self.stale > 0, self.applies && self.rivals)
    }

    fn violations(&self) -> Vec<Violation> {
        self.evidence.sorted()
    }

    fn hash_state<H: Hasher>(&self, state: &RunState, hasher: &mut H) {
        (self.stale > 0, self.rivals).hash(hasher);
        for seen in &self.cells {
            let newest = seen.newest.map(|(grant, _)| state.age(seen.lock, grant));
            (seen.cell, seen.lock, newest, state.age(seen.lock, seen.first), seen.several, seen.changed).hash(hasher);
        }
    }
}
//@ Seen Accesses, Monitor.seen accesses, seen accesses, rivals tested, several multiple_grants, changed has_write, change is_write, whose newer_holder, place index, Monitor.effect on_effect, stale stale_writes
