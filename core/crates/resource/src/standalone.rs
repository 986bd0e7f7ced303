//! The models of the [separate](crate::ResourceStore::Separate) store and of the third party.

use std::collections::BTreeSet;
use std::sync::Arc;

use locklab_guards::{Decision, Stored, Value};
use locklab_history::{Access, CellId, EffectId};

use crate::{Answer, CellSpec, KeyUse, Reading, ResourceRequest, next_value};

/// The state of the separate store and of the third party.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Standalone {
    /// Indexed by cell id. The entries of cells in other stores are unused.
    cells: Vec<Cell>,
    /// The calls that the third party has accepted, or `None` if it takes no idempotency key.
    calls: Option<BTreeSet<EffectId>>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Cell {
    value: Arc<str>,
    stamp: Value,
    keys: BTreeSet<Arc<str>>,
}

impl Standalone {
    /// Creates the initial state.
    pub fn new(specs: &[CellSpec], calls_are_idempotent: bool) -> Standalone {
        Standalone { cells: specs.iter().map(Cell::new).collect(), calls: calls_are_idempotent.then(BTreeSet::new) }
    }

    /// Returns the current value of a cell.
    pub fn value(&self, cell: CellId) -> Arc<str> {
        self.cells[usize::from(cell.0)].value.clone()
    }

    /// Removes the entry of a cache.
    pub fn expire(&mut self, cell: CellId) {
        self.cells[usize::from(cell.0)].value = Arc::default();
    }

    /// Executes a call, or a read or an update of the cell that `spec` describes.
    pub fn execute(&mut self, spec: &CellSpec, request: &ResourceRequest) -> Answer {
        let cell = &mut self.cells[usize::from(request.cell.0)];
        match request.access {
            Access::Call => {
                let is_new = self.calls.as_mut().zip(request.id).is_none_or(|(calls, id)| calls.insert(id));
                if is_new { Answer::Accepted(Reading::default()) } else { Answer::Repeated(Reading::default()) }
            }
            Access::Read => cell.read(spec, request),
            Access::Write | Access::Atomic | Access::Increment | Access::Replace => cell.update(spec, request),
            Access::Claim if cell.keys.insert(request.key.clone()) => Answer::Accepted(Reading::default()),
            Access::Claim => Answer::Refused,
            Access::Insert | Access::CheckedInsert => unreachable!("only a database has rows"),
            Access::Work => unreachable!("only a database runs work"),
            Access::Begin | Access::Commit | Access::Rollback => unreachable!("only a database has transactions"),
        }
    }
}

impl Cell {
    fn new(spec: &CellSpec) -> Cell {
        Cell { value: spec.initial.clone(), stamp: spec.initial_state().stamp, keys: BTreeSet::new() }
    }

    fn read(&mut self, spec: &CellSpec, request: &ResourceRequest) -> Answer {
        if spec.is_guarded_read(request) {
            match self.check_guard(spec, request) {
                Ok(stamp) => self.stamp = stamp,
                Err(rejection) => return rejection,
            }
        }
        Answer::Accepted(Reading { is_recorded: self.keys.contains(&request.key), ..self.reading(spec, request) })
    }

    /// Checks the key, the guard and the limit, in that order. An update that fails one of them changes nothing.
    fn update(&mut self, spec: &CellSpec, request: &ResourceRequest) -> Answer {
        if self.keys.contains(&request.key) {
            match spec.keys {
                KeyUse::Idempotent => return Answer::Repeated(self.reading(spec, request)),
                KeyUse::Unique => return Answer::Rejected(request.key.clone()),
                KeyUse::Ignored | KeyUse::Recorded => {}
            }
        }
        let stamp = match self.check_guard(spec, request) {
            Ok(stamp) => stamp,
            Err(rejection) => return rejection,
        };
        self.value = match request.access {
            _ if spec.refuses(request, &self.value) => return Answer::Refused,
            Access::Atomic | Access::Increment => next_value(spec.kind, &self.value, &request.value, request.amount),
            _ => request.value.clone(),
        };
        self.stamp = stamp;
        if spec.keys != KeyUse::Ignored {
            self.keys.insert(request.key.clone());
        }
        Answer::Accepted(self.reading(spec, request))
    }

    /// Returns the stamp that the request stores if it succeeds, or else its rejection.
    fn check_guard(&self, spec: &CellSpec, request: &ResourceRequest) -> Result<Value, Answer> {
        let stored = Stored { value: spec.typed(&self.value), stamp: self.stamp.clone() };
        match spec.guard.check(&stored, &spec.guard_request(request)) {
            Decision::Accept => Ok(stored.stamp),
            Decision::AcceptAndStamp(stamp) => Ok(stamp),
            Decision::Reject => Err(Answer::Rejected(spec.conflict(&stored))),
        }
    }

    fn reading(&self, spec: &CellSpec, request: &ResourceRequest) -> Reading {
        spec.reading(request, self.value.clone(), &self.stamp)
    }
}
