//! State of the comparison matrix, which fills in as a worker evaluates its cells.
//!
//! A row is a [`Mechanism`] (a lock, with or without a guard at the resource), and a column is a failure mode. By
//! default, a small table shows only the main locks and faults. Its cells are computed ahead of time.

use std::collections::BTreeMap;
use std::rc::Rc;

use locklab_core::api::Error;
use locklab_core::api::compare::CompareCell;
use locklab_core::compare::{FailureMode, Mechanism, find_mechanisms, mechanisms, trade_offs};
use locklab_core::i18n::{Language, Message as Label, Text};
use locklab_core::locks::ServerRequirement;
use locklab_core::msg;

use super::{State, View};
use crate::worker::{CellKey, JobRequest, WorkerMessage};

/// The rows of the small table, each with its label. `v1` to `v5` are versions of a Redis lock.
const MAIN_MECHANISMS: [(&str, Label); 9] = [
    ("v1", msg!("no expiry")),
    ("v2", msg!("a TTL in a second command")),
    ("v3", msg!("a TTL in the same command")),
    ("v4", msg!("release checks the owner")),
    ("v5", msg!("watchdog")),
    ("redlock", msg!("Redlock")),
    ("fenced+fencing", msg!("fencing tokens from Redis")),
    ("etcd+fencing", msg!("fencing tokens from etcd")),
    ("none+atomic", msg!("conditional UPDATE, no lock")),
];

/// The columns of the small table. They are chosen so that each of the locks v2 to v5 fails in fewer columns than the
/// version before it, as in the summary of `locklab compare`.
const MAIN_FAILURE_MODES: [FailureMode; 7] = [
    FailureMode::CrashHolding,
    FailureMode::CrashMidCall,
    FailureMode::Reset,
    FailureMode::DelayRelease,
    FailureMode::LongWork,
    FailureMode::Pause,
    FailureMode::Failover,
];

/// The cells of the small table, one on each line. This is the golden file of a test.
const MAIN_TABLE: &str = include_str!("main-table.jsonl");

/// The evaluated cells, the row filter and the expanded cell.
#[derive(Clone, Debug, PartialEq)]
pub struct MatrixState {
    entries: Rc<BTreeMap<CellKey, Rc<CompareCell>>>,
    /// Whether all locks and failure modes are shown instead of the small table.
    pub is_full: bool,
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
    Worker(WorkerMessage),
}

impl Default for MatrixState {
    fn default() -> MatrixState {
        thread_local! {
            // A cell that cannot be read is left to the worker.
            static CELLS: Rc<BTreeMap<CellKey, Rc<CompareCell>>> =
                Rc::new(MAIN_TABLE.lines().filter_map(|line| serde_json::from_str(line).ok()).collect());
        }
        let entries = CELLS.with(Rc::clone);
        MatrixState { entries, is_full: false, filter: String::new(), open: None, error: None }
    }
}

impl MatrixState {
    /// Returns the rows that match the filter.
    pub fn rows(&self) -> Vec<Mechanism<'static>> {
        self.all_rows().into_iter().filter(|row| self.matches(row)).collect()
    }

    /// Returns the failure modes that are shown.
    pub fn columns(&self) -> &'static [FailureMode] {
        if self.is_full { &FailureMode::ALL } else { &MAIN_FAILURE_MODES }
    }

    fn all_rows(&self) -> Vec<Mechanism<'static>> {
        match self.is_full {
            true => mechanisms(),
            false => {
                MAIN_MECHANISMS.iter().flat_map(|(name, _)| find_mechanisms(name).expect("built-in locks")).collect()
            }
        }
    }

    /// Returns a row's cells, with `None` for those not yet evaluated.
    pub fn entries(&self, row: &Mechanism) -> Vec<Option<Rc<CompareCell>>> {
        self.columns().iter().map(|failure_mode| self.entry(&self.shown_cell(row, *failure_mode)).cloned()).collect()
    }

    /// Returns the cell that a column shows. Independent masters have no failover, so in the small table one of them
    /// goes down instead, as on the ladder.
    pub fn shown_cell(&self, row: &Mechanism, column: FailureMode) -> CellKey {
        let is_quorum = matches!(row.lock.requires, ServerRequirement::IndependentRedis { .. });
        let is_replaced = !self.is_full && is_quorum && column == FailureMode::Failover;
        (row.name(), if is_replaced { FailureMode::CrashServer } else { column })
    }

    /// Returns a cell if it has been evaluated.
    pub fn entry(&self, key: &CellKey) -> Option<&Rc<CompareCell>> {
        self.entries.get(key)
    }

    /// Explains the visible cells in which a version of the Redis lock does worse than the one before it.
    pub fn trade_offs(&self) -> Vec<Text> {
        let visible: Vec<String> = self.rows().iter().map(Mechanism::name).collect();
        trade_offs(self.columns(), FailureMode::title, |name, failure_mode| {
            let name = visible.iter().find(|row| *row == name)?;
            Some(&self.entry(&(name.clone(), failure_mode))?.result.verdict)
        })
    }

    /// Returns the number of evaluated cells and the total.
    pub fn progress(&self) -> (usize, usize) {
        let total = self.all_rows().len() * self.columns().len();
        (total - self.missing().len(), total)
    }

    /// Returns the cells that remain to be evaluated, visible rows first.
    pub fn missing(&self) -> Vec<CellKey> {
        let (visible, hidden): (Vec<_>, Vec<_>) = self.all_rows().into_iter().partition(|row| self.matches(row));
        let keys = visible
            .iter()
            .chain(&hidden)
            .flat_map(|row| self.columns().iter().map(|failure_mode| self.shown_cell(row, *failure_mode)));
        keys.filter(|key| !self.entries.contains_key(key)).collect()
    }

    /// Returns the job that evaluates the remaining cells.
    pub fn job(&self) -> JobRequest {
        JobRequest::Compare(self.missing())
    }

    fn matches(&self, row: &Mechanism) -> bool {
        let query = self.filter.trim().to_ascii_lowercase();
        let contains = |text: &str| text.to_ascii_lowercase().contains(&query);
        let title = row.title();
        contains(&row.name()) || Language::ALL.into_iter().any(|language| contains(title.in_language(language)))
    }
}

impl State {
    /// Returns the description that replaces a row's name in the small table, for readers who do not know the locks.
    pub fn row_label(&self, row: usize) -> Option<Label> {
        let (_, label) = MAIN_MECHANISMS.get(row)?;
        (!self.matrix.is_full).then_some(*label)
    }

    /// Returns `is_full` and the filter if a job should be running. The job restarts when either changes, so that it
    /// evaluates the newly visible rows first.
    pub fn matrix_job_key(&self) -> Option<(bool, String)> {
        let is_needed = self.view == View::Compare && self.matrix.error.is_none() && !self.matrix.missing().is_empty();
        is_needed.then(|| (self.matrix.is_full, self.matrix.filter.clone()))
    }

    pub(super) fn navigate_to_matrix(mut self, is_full: bool) -> State {
        if !is_full {
            self.matrix.filter.clear();
        }
        self.matrix.is_full = is_full;
        State { view: View::Compare, playing: false, ..self }
    }

    pub(super) fn apply_matrix_action(mut self, action: MatrixAction) -> State {
        let matrix = &mut self.matrix;
        match action {
            MatrixAction::Filter(filter) => matrix.filter = filter,
            MatrixAction::ToggleDetails(key) => matrix.open = if matrix.open == key { None } else { key },
            MatrixAction::Worker(WorkerMessage::Cells(cells)) => Rc::make_mut(&mut matrix.entries).extend(cells),
            MatrixAction::Worker(WorkerMessage::Failed(error)) => matrix.error = Some(error),
            MatrixAction::Worker(_) => {}
        }
        self
    }
}
