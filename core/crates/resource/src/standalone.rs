//! The models of the [separate](crate::ResourceStore::Separate) store and of the third party.

use std::collections::BTreeSet;
use std::sync::Arc;

use locklab_history::{Access, CellId, EffectId, Guard, Token};

use crate::{Answer, CellSpec, KeyUse, Reading, ResourceRequest, initial_value, is_sold_out, next_value};

/// The state of the separate store and of the third party.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Standalone {
    /// Indexed by cell id. The entries of cells in other stores are unused.
    cells: Vec<Cell>,
    /// The calls that the third party has accepted, or `None` if it takes no idempotency key.
    calls: Option<BTreeSet<EffectId>>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Cell {
    value: Arc<str>,
    /// The modification time under the timestamp guard, and otherwise the number of updates.
    stamp: i64,
    max_token: Option<Token>,
    keys: BTreeSet<Arc<str>>,
}

impl Standalone {
    /// Creates the initial state.
    pub fn new(specs: &[CellSpec], calls_are_idempotent: bool) -> Standalone {
        let cell = |spec: &CellSpec| Cell { value: initial_value(spec.kind, spec.initial), ..Cell::default() };
        Standalone { cells: specs.iter().map(cell).collect(), calls: calls_are_idempotent.then(BTreeSet::new) }
    }

    /// Returns the current value of a cell.
    pub fn value(&self, cell: CellId) -> Arc<str> {
        self.cells[usize::from(cell.0)].value.clone()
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
            Access::Write | Access::Atomic | Access::Replace => cell.update(spec, request),
            Access::Begin | Access::Commit | Access::Rollback => unreachable!("only a database has transactions"),
        }
    }
}

impl Cell {
    fn read(&mut self, spec: &CellSpec, request: &ResourceRequest) -> Answer {
        if spec.guard == Guard::Fencing
            && spec.fence_reads
            && let Some(conflict) = self.fence(request.token.as_ref())
        {
            return Answer::Rejected(conflict);
        }
        Answer::Accepted(Reading { is_recorded: self.keys.contains(&request.key), ..self.reading() })
    }

    fn update(&mut self, spec: &CellSpec, request: &ResourceRequest) -> Answer {
        if self.keys.contains(&request.key) {
            match spec.keys {
                KeyUse::Idempotent => return Answer::Repeated(self.reading()),
                KeyUse::Unique => return Answer::Rejected(request.key.clone()),
                KeyUse::Ignored | KeyUse::Recorded => {}
            }
        }
        if let Some(conflict) = self.check_guard(spec, request) {
            return Answer::Rejected(conflict);
        }
        self.value = match request.access {
            Access::Atomic if is_sold_out(spec.kind, &self.value) => return Answer::SoldOut,
            Access::Atomic => next_value(spec.kind, &self.value, &request.value, request.amount),
            _ => request.value.clone(),
        };
        self.stamp = if spec.guard == Guard::Timestamp { request.now_ms } else { self.stamp + 1 };
        if spec.keys != KeyUse::Ignored {
            self.keys.insert(request.key.clone());
        }
        Answer::Accepted(self.reading())
    }

    /// Returns the conflicting value if the guard rejects the update.
    fn check_guard(&mut self, spec: &CellSpec, request: &ResourceRequest) -> Option<Arc<str>> {
        match spec.guard {
            Guard::None | Guard::UniqueKey => None,
            Guard::Fencing => self.fence(request.token.as_ref()),
            Guard::Timestamp => (self.stamp > spec.unchanged_since_ms(request)?).then(|| self.stamp.to_string().into()),
            Guard::Version => (self.stamp != request.base.as_ref()?.stamp).then(|| self.stamp.to_string().into()),
            // The only transition is from new to done, so only the first update is valid.
            Guard::StateMachine => (self.stamp > 0).then(|| Arc::from("done")),
        }
    }

    /// Stores a fencing token as the highest seen. If the token is missing or too low, returns the conflict instead.
    fn fence(&mut self, token: Option<&Token>) -> Option<Arc<str>> {
        match (&self.max_token, token) {
            (_, None) => Some(Arc::from("no token")),
            (Some(max_token), Some(token)) if token < max_token => Some(match max_token {
                Token::Fencing(number) => Arc::from(number.to_string()),
                Token::Opaque(text) => text.clone(),
            }),
            (_, Some(token)) => {
                self.max_token = Some(token.clone());
                None
            }
        }
    }

    fn reading(&self) -> Reading {
        Reading { value: self.value.clone(), stamp: self.stamp, is_recorded: false }
    }
}
