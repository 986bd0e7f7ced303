//! The report of a comparison.
//!
//! A [`Mechanism`] is a lock with a protection at the resource, such as `etcd+fencing`. A [`FailureMode`] is a kind of
//! fault, such as a pause. A *cell* is one mechanism under one failure mode.

mod lesson;
mod price;
mod tables;
pub use tables::CellStyle;

use locklab_api::StopReason;
use locklab_design_review::tone;
use locklab_history::time::Span;
use locklab_i18n::Text;
use locklab_locks::LockSpec;
use locklab_sweep::{CellResult, CellVerdict, FailureMode, Mechanism, Protection, Timing, Untested};
use locklab_view::document::Inline;
use serde::{Deserialize, Serialize};

use crate::Price;

/// The result of a comparison. See `docs/compare.md` for its JSON form.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CompareReport {
    /// The failure modes.
    pub faults: Vec<FailureMode>,
    /// The TTL and the work time.
    pub timing: Timing,
    /// The file whose workload all rows run.
    pub file: ComparedFile,
    /// The results, one per mechanism.
    pub rows: Vec<CompareRow>,
    /// The reason that some cells were skipped, if any were.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stopped: Option<StopReason>,
}

/// The workload of a comparison.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ComparedFile {
    /// The file's name, as the user gave it.
    pub name: String,
    /// Whether it is the built-in file. Otherwise the first row is the file's own design, and the model checker has
    /// run.
    pub is_standard: bool,
    /// The work in each operation that the prices were measured with.
    #[serde(rename = "priced_work_micros")]
    pub priced_work: Span,
    /// The number of clients that they were measured with.
    pub clients: u32,
    /// The longest time from a request to its reply.
    #[serde(rename = "round_trip_micros")]
    pub round_trip: Span,
    /// Sentences on the designs that could not run, or that differ in more than their name says.
    pub notes: Vec<Text>,
}

impl CompareReport {
    /// Returns the row of the user's own design, if there is a file, and the other rows.
    fn own_and_others(&self) -> (Option<&CompareRow>, &[CompareRow]) {
        let (own, others) = self.rows.split_at(usize::from(!self.file.is_standard));
        (own.first(), others)
    }

    /// Returns every cell with its row.
    pub fn cells(&self) -> impl Iterator<Item = (&CompareRow, &CompareCell)> {
        self.rows.iter().flat_map(|row| row.cells.iter().map(move |cell| (row, cell)))
    }
}

/// The results for one mechanism.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CompareRow {
    /// The mechanism's name, such as `fenced+fencing`.
    pub mechanism: String,
    /// The lock's canonical name.
    pub lock: String,
    /// The protection at the resource.
    pub resource: Protection,
    /// The service that keeps the fencing counter, if the resource checks fencing tokens.
    pub fencing_counter: Option<String>,
    /// A description of the mechanism.
    pub title: Text,
    /// What it costs, if that could be measured.
    pub price: Option<Price>,
    /// The verdict without a fault. If that is a failure, no fault is tested.
    pub without_fault: CellVerdict,
    /// The cells, in the order of [`CompareReport::faults`].
    pub cells: Vec<CompareCell>,
}

impl CompareRow {
    /// Creates the row of a mechanism, with skipped cells.
    pub fn new(mechanism: &Mechanism, faults: &[FailureMode]) -> CompareRow {
        CompareRow {
            mechanism: mechanism.name(),
            lock: mechanism.lock.name.to_string(),
            resource: mechanism.protection,
            fencing_counter: mechanism.fencing_counter().map(str::to_owned),
            title: mechanism.title(),
            price: None,
            without_fault: CellVerdict::Unknown,
            cells: faults.iter().copied().map(CompareCell::skipped).collect(),
        }
    }

    /// Returns whether the mechanism is known to fail or to be safe under any failure mode.
    pub fn has_verdict(&self) -> bool {
        self.without_fault.is_failure() || self.cells.iter().any(|cell| cell.result.verdict.is_decided())
    }

    fn can_corrupt(&self) -> bool {
        self.without_fault.has_wrong_data() || self.cells.iter().any(|cell| cell.result.verdict.has_wrong_data())
    }

    /// Returns whether the store checks nothing.
    fn is_alone(&self) -> bool {
        self.resource == Protection::NOTHING
    }

    fn has_lock(&self) -> bool {
        !locklab_locks::lookup(&self.lock).is_some_and(LockSpec::is_no_op)
    }
}

/// The result for one mechanism and one failure mode.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CompareCell {
    /// The failure mode.
    pub fault: FailureMode,
    /// The verdict, the statistics and the worst run.
    #[serde(flatten)]
    pub result: CellResult,
    /// The replay code of the worst run, if there is one.
    pub replay_code: Option<String>,
    /// The explanation of the worst run.
    #[serde(default)]
    pub explanation: Vec<Text>,
    /// Whether the model checker's search was cut short.
    #[serde(default)]
    pub is_search_cut_short: bool,
}

impl CompareCell {
    /// Returns its verdict as one word, in its color.
    pub fn word(&self) -> Inline {
        tone(&self.result.verdict).text(match &self.result.verdict {
            CellVerdict::NotTested { reason: Untested::FailsWithoutFault } => Text::same("-"),
            verdict => verdict.title(),
        })
    }

    /// Returns whether the job was stopped before it evaluated this cell.
    pub fn is_skipped(&self) -> bool {
        // An evaluated cell with an unknown verdict always has a reason in `undecided`.
        self.result.verdict == CellVerdict::Unknown && self.result.undecided.is_none()
    }

    /// Creates a cell that has not been tested yet.
    pub fn skipped(fault: FailureMode) -> CompareCell {
        let (result, replay_code, explanation, is_search_cut_short) = Default::default();
        CompareCell { fault, result, replay_code, explanation, is_search_cut_short }
    }
}
