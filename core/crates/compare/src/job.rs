//! Divides a comparison into tasks, and puts their results together.

use std::collections::BTreeSet;

use locklab_api::{Checkpoint, Error, Job, Shard, StopReason, TaskProgress, inconsistent_shards};
use locklab_design_review::Adjustment;
use locklab_edits::Design;
use locklab_edits::wording::design_name;
use locklab_history::time::Span;
use locklab_i18n::{Text, tr};
use locklab_sweep::{CellResult, CellVerdict, FailureMode, Purpose, Timing, Untested};
use serde::{Deserialize, Serialize};

use crate::cell::Tests;
use crate::{CompareCell, CompareReport, CompareRequest, CompareRow, ComparedFile, Price, rows};

/// A comparison in progress. Its unit of work is one design with one adjustment, such as slow work.
#[derive(Debug)]
pub struct CompareJob {
    request: CompareRequest,
    /// The design in the file.
    own: Design,
    /// The design of each row.
    designs: Vec<Design>,
    shard: Shard,
    has_begun: bool,
    result: CompareShard,
}

/// The result of some of a comparison's tasks.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CompareShard {
    parts: Vec<RowPart>,
    /// The reason that the shard stopped early, if it did.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stopped: Option<StopReason>,
}

/// The result of one task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RowPart {
    row: usize,
    cells: Vec<CompareCell>,
    /// For the design without an adjustment: its verdict without a fault and its price, or why it cannot run.
    design: Option<Result<(CellVerdict, Option<Price>), Text>>,
}

impl CompareJob {
    /// Loads the scenario, and derives a design from it for each row.
    ///
    /// # Errors
    /// Fails if a lock is unknown, or if the file cannot be [reviewed](locklab_design_review::DesignJob::new).
    pub fn new(request: &CompareRequest) -> Result<CompareJob, Error> {
        let (own, designs) = rows::designs(request)?;
        let (request, result) = (request.clone(), CompareShard::default());
        Ok(CompareJob { request, own, designs, shard: Shard::WHOLE, has_begun: false, result })
    }

    /// Restricts a new job to one shard.
    pub fn with_shard(self, shard: Shard) -> CompareJob {
        CompareJob { shard, ..self }
    }

    /// Returns the number of cells in the table.
    pub fn cell_count(&self) -> usize {
        self.designs.len() * self.request.faults.len()
    }

    /// Returns the result of a finished shard.
    pub fn shard_result(&self) -> CompareShard {
        self.result.clone()
    }

    /// Combines the results of all shards into the report that an undivided job would produce.
    ///
    /// # Errors
    /// Fails if the user's own design or lock cannot run, or if a result is missing although no shard was stopped.
    pub fn merge(&self, shards: &[&CompareShard]) -> Result<CompareReport, Error> {
        let stopped = shards.iter().find_map(|shard| shard.stopped);
        let parts = Vec::from_iter(shards.iter().flat_map(|shard| &shard.parts));
        if stopped.is_none() && parts.len() != self.tasks().len() {
            return Err(inconsistent_shards());
        }
        let (mut rows, mut notes) = (Vec::new(), Vec::new());
        for (index, design) in self.designs.iter().enumerate() {
            let is_users =
                !design.lock.is_built_in() || (index == 0 && self.request.purpose() == Purpose::FileComparison);
            match row(design, &self.request.faults, parts.iter().copied().filter(|part| part.row == index)) {
                Ok(row) => {
                    notes.extend(rows::unsent_repeat(design, &row, &self.request.faults));
                    rows.push(row);
                }
                Err(reason) => {
                    let sentence = tr!("{name} cannot run: {reason}", name = design_name(design), reason);
                    if is_users {
                        return Err(Error::new(sentence));
                    }
                    notes.push(tr!("{result}.", result = sentence));
                }
            }
        }
        notes.extend(rows::notes(&self.own, &self.designs));
        notes.dedup();
        let (own, priced_work) = (&self.own, self.request.priced_work());
        Ok(CompareReport {
            faults: self.request.faults.clone(),
            timing: Timing::new(own.ttl(), own.longest_work()),
            file: ComparedFile {
                name: self.request.spec()?.scenario.label,
                is_standard: self.request.purpose() == Purpose::StandardComparison,
                priced_work: priced_work.unwrap_or(own.longest_work()),
                clients: priced_work.map_or(own.scenario.clients.len() as u32, |_| Price::CLIENTS.into()),
                round_trip: Span(2 * own.scenario.network.default.latency.0),
                notes,
            },
            rows,
            stopped,
        })
    }

    fn tasks(&self) -> Vec<(usize, Adjustment)> {
        let adjustments = self.request.faults.iter().map(|mode| Adjustment::of(*mode, &self.designs).0);
        let adjustments = BTreeSet::from_iter(adjustments.chain([Adjustment::None]));
        adjustments
            .into_iter()
            .flat_map(|adjustment| (0..self.designs.len()).map(move |row| (row, adjustment)))
            .collect()
    }

    fn part(&self, row: usize, adjustment: Adjustment, is_stopped: &mut dyn FnMut() -> bool) -> RowPart {
        let design = &self.designs[row];
        let columns = self.request.faults.iter().map(|mode| (*mode, Adjustment::of(*mode, &self.designs)));
        let columns = Vec::from_iter(columns.filter(|(_, it)| it.0 == adjustment).map(|(mode, it)| (mode, it.1)));
        let tests = Tests::run(design, adjustment, &columns, &self.request, is_stopped);
        let price = || match self.request.priced_work() {
            Some(work) => Price::of_standard_load(&design.scenario, &design.lock, work),
            None => Price::of(&design.scenario, &design.lock),
        };
        let with_price = |verdict: CellVerdict| (verdict.clone(), (!verdict.is_failure()).then(price).flatten());
        RowPart {
            row,
            cells: columns.iter().map(|(mode, condition)| tests.cell(*mode, *condition)).collect(),
            design: (adjustment == Adjustment::None).then(|| tests.without_fault().map(with_price)),
        }
    }
}

/// Puts a row together, or returns the reason that its design cannot run.
fn row<'a>(
    design: &Design,
    faults: &[FailureMode],
    parts: impl Iterator<Item = &'a RowPart>,
) -> Result<CompareRow, Text> {
    let mut row = CompareRow::new(&rows::mechanism(design), faults);
    for part in parts {
        if let Some(design) = part.design.clone() {
            (row.without_fault, row.price) = design?;
        }
        for cell in &mut row.cells {
            *cell = part.cells.iter().find(|it| it.fault == cell.fault).unwrap_or(cell).clone();
        }
    }
    if row.without_fault.is_failure() {
        let verdict = CellVerdict::NotTested { reason: Untested::FailsWithoutFault };
        let result = CellResult { verdict, ..CellResult::default() };
        // Work that is slow already is the failure itself.
        let is_cause =
            |cell: &CompareCell| cell.fault == FailureMode::LongWork && design.longest_work() >= design.ttl();
        for cell in row.cells.iter_mut().filter(|cell| !is_cause(cell)) {
            *cell = CompareCell { result: result.clone(), ..CompareCell::skipped(cell.fault) };
        }
    }
    Ok(row)
}

impl Job for CompareJob {
    /// The index of a task.
    type Task = usize;
    type Output = Result<RowPart, StopReason>;
    type Report = CompareReport;

    fn next_batch(&mut self) -> Vec<usize> {
        let has_begun = std::mem::replace(&mut self.has_begun, true);
        self.shard.indices(if has_begun { 0 } else { self.tasks().len() }).collect()
    }

    fn execute(&self, index: usize, checkpoint: Checkpoint<'_>) -> Self::Output {
        checkpoint(TaskProgress::new(0)).map_or(Ok(()), Err)?;
        let ((row, adjustment), mut stopped) = (self.tasks()[index], None);
        let part = self.part(row, adjustment, &mut || {
            stopped = stopped.or_else(|| checkpoint(TaskProgress::new(0)));
            stopped.is_some()
        });
        stopped.or_else(|| checkpoint(TaskProgress::new(1))).map_or(Ok(part), Err)
    }

    fn record(&mut self, output: Self::Output) {
        match output {
            Ok(part) => self.result.parts.push(part),
            Err(reason) => self.result.stopped = Some(reason),
        }
    }

    fn total_work(&self) -> Option<u64> {
        Some(self.shard.indices(self.tasks().len()).count() as u64)
    }

    fn report(&self) -> Result<CompareReport, Error> {
        self.merge(&[&self.result])
    }
}
