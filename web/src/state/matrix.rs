//! State of the comparison matrix, which fills in as a worker evaluates its cells.

use std::collections::BTreeMap;
use std::rc::Rc;

use locklab_core::api::Error;
use locklab_core::api::compare::CompareCell;
use locklab_core::compare::{FailureMode, Mechanism, mechanisms};
use locklab_core::i18n::Language;

use super::{State, View};
use crate::worker::{CellKey, Job, Message};

/// The evaluated cells, the row filter and the expanded cell.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct MatrixState {
    entries: Rc<BTreeMap<CellKey, Rc<CompareCell>>>,
    /// A case-insensitive substring that a row's name or title must contain.
    pub filter: String,
    /// The cell whose details are shown.
    pub open: Option<CellKey>,
    /// The error that stopped the evaluation.
    pub error: Option<Error>,
}

/// An action in the matrix view.
#[derive(Clone, Debug, PartialEq)]
pub enum MatrixAction {
    /// Sets the row filter.
    Filter(String),
    /// Shows a cell's details. `None` or the currently open cell closes them.
    ToggleDetails(Option<CellKey>),
    /// Handles a message from the worker.
    Worker(Message),
}

impl MatrixState {
    /// Returns the rows that match the filter.
    pub fn rows(&self) -> Vec<Mechanism> {
        mechanisms().into_iter().filter(|row| self.matches(row)).collect()
    }

    /// Returns a row's cells, with `None` for those not yet evaluated.
    pub fn entries(&self, row: &Mechanism) -> Vec<Option<Rc<CompareCell>>> {
        let name = row.name();
        FailureMode::ALL.iter().map(|failure_mode| self.entry(&(name.clone(), *failure_mode)).cloned()).collect()
    }

    /// Returns a cell if it has been evaluated.
    pub fn entry(&self, key: &CellKey) -> Option<&Rc<CompareCell>> {
        self.entries.get(key)
    }

    /// Returns the number of evaluated cells and the total.
    pub fn progress(&self) -> (usize, usize) {
        (self.entries.len(), mechanisms().len() * FailureMode::ALL.len())
    }

    /// Returns the cells that remain to be evaluated, visible rows first.
    pub fn missing(&self) -> Vec<CellKey> {
        let (visible, hidden): (Vec<_>, Vec<_>) = mechanisms().into_iter().partition(|row| self.matches(row));
        let keys = visible
            .iter()
            .chain(&hidden)
            .flat_map(|row| FailureMode::ALL.map(|failure_mode| (row.name(), failure_mode)));
        keys.filter(|key| !self.entries.contains_key(key)).collect()
    }

    /// Returns the job that evaluates the remaining cells.
    pub fn job(&self) -> Job {
        Job::Compare(self.missing())
    }

    fn matches(&self, row: &Mechanism) -> bool {
        let query = self.filter.trim().to_ascii_lowercase();
        let contains = |text: &str| text.to_ascii_lowercase().contains(&query);
        let title = row.title();
        contains(&row.name()) || Language::ALL.into_iter().any(|language| contains(title.in_language(language)))
    }
}

impl State {
    /// Returns the filter if a matrix job should be running. A new filter restarts the job with new priorities.
    pub fn matrix_job_key(&self) -> Option<String> {
        let (done, total) = self.matrix.progress();
        (self.view == View::Matrix && self.matrix.error.is_none() && done < total).then(|| self.matrix.filter.clone())
    }

    pub(super) fn apply_matrix_action(mut self, action: MatrixAction) -> State {
        let matrix = &mut self.matrix;
        match action {
            MatrixAction::Filter(filter) => matrix.filter = filter,
            MatrixAction::ToggleDetails(key) => matrix.open = if matrix.open == key { None } else { key },
            MatrixAction::Worker(Message::Cells(cells)) => Rc::make_mut(&mut matrix.entries).extend(cells),
            MatrixAction::Worker(Message::Failed(error)) => matrix.error = Some(error),
            MatrixAction::Worker(_) => {}
        }
        self
    }
}
