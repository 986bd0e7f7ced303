//! Sweeps a parameter to find the values at which a verdict changes. The range without violations is the *envelope*.
//!
//! Each task is a full search at one *point*: one value of the parameter. The first batch covers an initial grid of
//! points, and later batches bisect between neighbors with different verdicts.

mod messages;
mod report;
mod request;

pub use report::{AxisValue, EnvelopeReport, EnvelopeRow, PropertyIntervals, Threshold};
pub use request::{EnvelopeFaults, EnvelopeRequest, SecondAxis};

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Arc;

use locklab_checker::IneffectiveFault;
use locklab_history::choices::Choices;
use locklab_search::envelope::{Envelope, Outcome, candidate_thresholds};
use locklab_search::{Answer, Bound, Progress, Search, SearchCoverage, scenario_durations};
use locklab_simulator::{Plan, simulate};
use request::Sweep;

use super::{Checkpoint, Error, Job, Step, StopReason};

/// The [`Job::time_divisor`] of each attempt at a point: it may use 1/128, then 1/16, then 1/2 of the remaining time.
///
/// Points differ in cost by orders of magnitude. One that times out is retried with more time after the cheap ones.
const TIME_DIVISORS: [u32; 3] = [128, 16, 2];

/// A parameter sweep. Its unit of work is a point.
#[derive(Debug)]
pub struct EnvelopeJob {
    sweep: Sweep,
    /// The lowest and the highest value of the parameter.
    range: RangeInclusive<u64>,
    bounds: Vec<Bound>,
    coverage: SearchCoverage,
    rows: Vec<Row>,
    /// The points that timed out and will be searched again.
    retries: Vec<PointTask>,
    stopped: Option<StopReason>,
    error: Option<Error>,
}

/// The state of the sweep for one value of the second parameter.
#[derive(Debug)]
struct Row {
    second_axis: Option<AxisValue>,
    envelope: Envelope,
    /// The answer for each property at each searched value.
    answers: BTreeMap<u64, Vec<Answer>>,
}

/// The search at one point.
#[derive(Clone, Copy, Debug)]
pub struct PointTask {
    row: usize,
    value: u64,
    /// An index into [`TIME_DIVISORS`].
    attempt: usize,
}

/// The output of a [`PointTask`].
#[derive(Debug)]
pub struct PointOutput {
    task: PointTask,
    answers: Vec<Answer>,
    /// The limits that the search hit while it ran.
    caps: Vec<Bound>,
    coverage: SearchCoverage,
    stopped: Option<StopReason>,
}

impl EnvelopeJob {
    /// Prepares a sweep.
    ///
    /// # Errors
    /// Fails if the spec or a range is invalid, or if a parameter does not apply to the scenario.
    pub fn new(request: &EnvelopeRequest) -> Result<EnvelopeJob, Error> {
        let sweep = Sweep::new(request)?;
        let (from, to, step) = sweep.grid(request)?;
        let resolution = sweep.resolution(sweep.axis);
        let mut rows = Vec::new();
        for second_axis in sweep.rows(request.second_axis)? {
            // Reject out-of-range values before spending time on any search.
            sweep.search_at(second_axis, from)?;
            sweep.search_at(second_axis, to)?;
            let (scenario, search) = sweep.search(second_axis.as_slice())?;
            let candidates = candidate_thresholds(search.plan(), scenario_durations(&scenario));
            let envelope = Envelope::new(from, to, step, resolution, &candidates);
            rows.push(Row { second_axis, envelope, answers: BTreeMap::new() });
        }
        let bounds = sweep.bounds(from)?;
        Ok(EnvelopeJob {
            sweep,
            range: from..=to,
            bounds,
            coverage: SearchCoverage::default(),
            rows,
            retries: Vec::new(),
            stopped: None,
            error: None,
        })
    }

    /// Returns whether a scripted fault has no effect at a point, although the scenario does not expect that.
    fn has_ineffective_fault(&self, plan: &Plan) -> Result<bool, Error> {
        /// Cuts off a run in which a client retries forever. Such a run reports no ineffective faults.
        const MAX_STEPS: u64 = 20_000;
        if plan.faults.is_empty() {
            return Ok(false);
        }
        let history = simulate(Arc::new(plan.clone()), Choices::defaults(), MAX_STEPS)?.history;
        let expectation =
            self.sweep.loaded.scenario.expectations.iter().find(|expected| expected.lock == plan.lock.name);
        let is_expected = |fault| expectation.is_some_and(|expected| expected.ineffective_faults.contains(&fault));
        Ok(IneffectiveFault::find_all(&history).iter().any(|ineffective| !is_expected(ineffective.fault)))
    }

    fn record_point(&mut self, PointOutput { task, mut answers, caps, coverage, stopped }: PointOutput) {
        self.coverage = coverage.union(&self.coverage);
        self.bounds = Bound::union(std::mem::take(&mut self.bounds), caps);
        let row = &mut self.rows[task.row];
        // A retry can be stopped sooner than the previous attempt, so keep the answers that were already known.
        for (answer, previous) in answers.iter_mut().zip(row.answers.remove(&task.value).unwrap_or_default()) {
            if *answer == Answer::Unknown {
                *answer = previous;
            }
        }
        row.envelope.record(task.value, answers.iter().map(Outcome::from).collect());
        row.answers.insert(task.value, answers);
        if stopped == Some(StopReason::Time) && task.attempt + 1 < TIME_DIVISORS.len() {
            self.retries.push(PointTask { attempt: task.attempt + 1, ..task });
        } else {
            self.stopped = stopped.or(self.stopped);
        }
    }
}

impl Job for EnvelopeJob {
    type Task = PointTask;
    type Output = Result<PointOutput, Error>;
    type Report = EnvelopeReport;

    fn next_batch(&mut self) -> Vec<PointTask> {
        if self.error.is_some() {
            return Vec::new();
        }
        let mut tasks = Vec::new();
        for (row, Row { envelope, .. }) in self.rows.iter().enumerate() {
            tasks.extend(envelope.pending().into_iter().map(|value| PointTask { row, value, attempt: 0 }));
        }
        if tasks.is_empty() {
            let attempt = self.retries.iter().map(|task| task.attempt).min();
            tasks.extend(self.retries.extract_if(.., |task| Some(task.attempt) == attempt));
        }
        tasks
    }

    fn execute(&self, task: PointTask, checkpoint: Checkpoint<'_>) -> Self::Output {
        // A point counts as work only on its first attempt.
        let work = u64::from(task.attempt == 0);
        if let stopped @ Some(_) = checkpoint(Step::new(work)) {
            return Ok(PointOutput {
                task,
                answers: vec![Answer::Unknown; self.sweep.properties.len()],
                caps: Vec::new(),
                coverage: SearchCoverage::default(),
                stopped,
            });
        }
        let (_, mut search) = self.sweep.search_at(self.rows[task.row].second_axis, task.value)?;
        let stopped = run_search(&mut search, checkpoint);
        let summary = search.summary();
        if let Some(message) = summary.unsupported {
            return Err(Error::new(message));
        }
        let has_ineffective_fault = self.has_ineffective_fault(search.plan())?;
        let answers = summary.answers.into_iter().map(|(_, answer)| match answer {
            Answer::Holds if has_ineffective_fault => Answer::NotTested,
            answer => answer,
        });
        Ok(PointOutput { task, answers: answers.collect(), caps: summary.caps, coverage: summary.coverage, stopped })
    }

    fn record(&mut self, output: Self::Output) {
        match output {
            Ok(point) => self.record_point(point),
            Err(error) => self.error = Some(error),
        }
    }

    fn report(&self) -> Result<EnvelopeReport, Error> {
        self.error.clone().map_or_else(|| EnvelopeReport::new(self), Err)
    }

    fn time_divisor(&self, task: &PointTask) -> u32 {
        TIME_DIVISORS[task.attempt]
    }
}

/// Advances a search until it finishes or is stopped.
fn run_search(search: &mut Search, checkpoint: Checkpoint<'_>) -> Option<StopReason> {
    /// Kept small because a state can have hundreds of successors, and cancellation must be prompt.
    const STATES_PER_CHECKPOINT: usize = 16;
    while search.advance(STATES_PER_CHECKPOINT) == Progress::Running {
        let step = Step { bytes: search.bytes(), frontier: search.frontier_len() as u64, ..Step::default() };
        if let Some(reason) = checkpoint(step) {
            search.accept_best();
            return Some(reason);
        }
    }
    None
}
