//! Reviews one lock: tests it against one fault at a time and reports each root cause once. See `docs/review.md`.
//!
//! A *trial* is one test case, in which client A takes the lock and client B usually waits for it. The *baseline*
//! trials have no fault and show which commands the lock sends. The *sweep* then injects faults at those commands.
//!
//! ```text
//! baseline trials --> their commands --> one trial per command and fault --> repeats --> report
//! ```
//!
//! Every trial is an ordinary scenario. The simulator runs it for a built-in lock or a definition, and the caller's
//! [`Program`] runs it for real code. A simulated lock is also model-checked. A real program is not deterministic, so
//! its trials are repeated to confirm each finding.

mod command;
mod document;
mod evidence;
mod findings;
mod messages;
mod observation;
mod report;
mod request;
mod runner;
mod sweep;
mod thresholds;
mod timing;
mod trial;
mod workloads;

pub use report::{Fencing, Finding, FindingClass, Repeats, ReviewReport, ReviewVerdict, TrialReport, TrialStatus};
pub use request::{ReviewRequest, Settings, Subject};
pub use runner::{Program, ProgramRun, TrialError};
pub use thresholds::Thresholds;

use std::sync::Arc;

use self::evidence::{Entry, TrialRun};
use self::runner::Runner;
use self::sweep::Baseline;
use self::trial::Measurement;
use super::{Checkpoint, Error, Job, Step};
use crate::history::History;

/// A review. Its unit of work is one run of a trial.
pub struct ReviewJob {
    request: ReviewRequest,
    settings: Settings,
    runner: Runner,
    /// The baseline trials, followed by the selected trials of the sweep.
    entries: Vec<Entry>,
    /// Whether the trials that follow the baseline have been added.
    is_planned: bool,
    /// Whether a simulated lock is also model-checked.
    searches: bool,
    /// The number of runs handed out so far.
    scheduled: u64,
    error: Option<Error>,
}

/// The result of running one trial once.
pub struct TrialOutput {
    /// The index of the trial.
    index: usize,
    result: Result<TrialRun, TrialError>,
}

impl ReviewJob {
    /// Prepares the review of a built-in lock or a definition.
    ///
    /// # Errors
    /// Fails if the lock or a setting is invalid, or if the subject is a program.
    pub fn new(request: &ReviewRequest) -> Result<ReviewJob, Error> {
        let lock = request.lock()?.ok_or_else(messages::program_not_supplied)?;
        ReviewJob::with_runner(request, request.settings(Some(&lock))?, Runner::Simulator(Box::new(lock)))
    }

    /// Prepares the review of a real program.
    ///
    /// # Errors
    /// Fails if a setting is invalid.
    pub fn for_program(request: &ReviewRequest, program: Arc<dyn Program>) -> Result<ReviewJob, Error> {
        ReviewJob::with_runner(request, request.settings(None)?, Runner::Program(program))
    }

    /// Omits the model-checking trials, which a real program does not get either.
    #[must_use]
    pub fn without_searches(self) -> ReviewJob {
        ReviewJob { searches: false, ..self }
    }

    fn with_runner(request: &ReviewRequest, settings: Settings, runner: Runner) -> Result<ReviewJob, Error> {
        let [alone, contended, long_work] = workloads::baseline(settings);
        runner.validate(&contended, &request.overrides)?;
        let entries = [alone, contended, long_work].map(|trial| Entry::new(trial, request)).into();
        Ok(ReviewJob {
            request: request.clone(),
            settings,
            runner,
            entries,
            is_planned: false,
            searches: true,
            scheduled: 0,
            error: None,
        })
    }

    fn baseline(&self) -> Option<Baseline<'_>> {
        Some(Baseline {
            alone: self.history(Measurement::Alone)?,
            contended: self.history(Measurement::Contended)?,
            long_work: self.history(Measurement::LongWork)?,
        })
    }

    fn entry(&self, measurement: Measurement) -> Option<&Entry> {
        self.entries.iter().find(|entry| entry.trial.measurement == Some(measurement))
    }

    fn history(&self, measurement: Measurement) -> Option<&History> {
        self.entry(measurement)?.history()
    }

    /// Adds the selected trials that depend on the baseline. There are none if a baseline trial gave no history.
    fn plan(&mut self) {
        let Some(baseline) = self.baseline() else { return };
        let mut trials = sweep::sweep(self.settings, &baseline, self.runner.is_redis());
        if self.runner.extends_manually() {
            trials.extend(workloads::extensions(self.settings));
        }
        if self.searches && self.runner.is_simulated() {
            trials.extend(workloads::searches(self.settings));
        }
        let all = self.entries.iter().map(|entry| &entry.trial).chain(&trials);
        let ids: Vec<&str> = all.map(|trial| trial.id.as_str()).collect();
        let is_unknown = |filter: &&String| !ids.iter().any(|id| request::matches_filter(id, filter));
        self.error = self.request.only.iter().find(is_unknown).map(|filter| messages::unknown_trial(filter, &ids));
        let entries = trials.into_iter().map(|trial| Entry::new(trial, &self.request));
        self.entries.extend(entries.filter(|entry| entry.is_selected));
    }
}

impl Job for ReviewJob {
    /// The index of the trial to run.
    type Task = usize;
    type Output = TrialOutput;
    type Report = ReviewReport;

    fn next_batch(&mut self) -> Vec<usize> {
        let has_run_baseline = self.scheduled > 0;
        if self.error.is_none() && has_run_baseline && !self.is_planned {
            self.is_planned = true;
            self.plan();
        }
        if self.error.is_some() {
            return Vec::new();
        }
        let mut batch: Vec<usize> =
            (0..self.entries.len()).filter(|index| self.entries[*index].runs.is_empty()).collect();
        if batch.is_empty() && !self.runner.is_simulated() {
            batch = evidence::trials_to_rerun(&self.entries);
        }
        self.scheduled += batch.len() as u64;
        batch
    }

    fn execute(&self, index: usize, checkpoint: Checkpoint<'_>) -> TrialOutput {
        if checkpoint(Step::new(0)).is_some() {
            return TrialOutput { index, result: Err(TrialError::Inconclusive(messages::stopped())) };
        }
        let result = self.runner.run(&self.entries[index].trial, &self.request.overrides, checkpoint);
        checkpoint(Step::new(1));
        TrialOutput { index, result }
    }

    fn record(&mut self, TrialOutput { index, result }: TrialOutput) {
        if let Err(TrialError::Fatal(error)) = &result {
            self.error.get_or_insert_with(|| error.clone());
        }
        self.entries[index].runs.push(result);
    }

    fn report(&self) -> Result<ReviewReport, Error> {
        self.error.clone().map_or_else(|| Ok(self.assemble()), Err)
    }

    /// The total is known once the sweep is planned, and grows when findings are repeated.
    fn total_work(&self) -> Option<u64> {
        self.is_planned.then_some(self.scheduled)
    }
}
