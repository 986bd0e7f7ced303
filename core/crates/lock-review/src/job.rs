//! A review as a [`Job`]: hands out the trials, the review of the reference lock and the fixes as tasks.
//!
//! The fault-free trials run first. The [`ReviewExtent`] says how many of these stages follow:
//!
//! 1. `Sweep` injects faults at the commands that the fault-free runs sent.
//! 2. `Coverage` adds each trial's *follow-ups*: its variations, and faults at any new commands that it revealed.
//! 3. `Searches` adds model checking.

use std::sync::Arc;

use locklab_api::{Checkpoint, Error, Job, StopReason, TaskProgress, run_job};

use super::assembly::assemble;
use super::evidence::TrialRun;
use super::extent::ReviewExtent;
use super::fix::{Fix, FixTarget};
use super::program::{Program, TrialError};
use super::reference::{self, Limits};
use super::report::ReviewReport;
use super::request::ReviewRequest;
use super::runner::Runner;
use super::state::Review;
use super::{candidate, errors, messages, planning, recheck};

/// A review. Its unit of work is one run of a trial.
pub struct ReviewJob {
    review: Review,
    /// Set once the trials have run, if the review looks for fixes.
    report_without_fixes: Option<ReviewReport>,
    fixes: Vec<Fix>,
    /// How far the review of an edited definition goes.
    fix_extent: ReviewExtent,
    /// The number of tasks handed out so far.
    scheduled: u64,
}

/// A unit of work.
pub struct ReviewTask(Task);

#[derive(Clone, Copy)]
enum Task {
    /// Runs the trial with this index once.
    Trial(usize),
    /// Reviews the reference lock, a correct lock that shows which harm is unavoidable.
    Reference,
    /// Looks for a verified fix.
    Fix(FixTarget),
}

/// The result of a [`ReviewTask`].
pub struct ReviewOutput {
    output: Output,
    is_stopped: bool,
}

enum Output {
    Trial { index: usize, result: Result<TrialRun, TrialError> },
    Reference(Result<Limits, Error>),
    Fix(Option<Box<Fix>>),
}

impl ReviewJob {
    /// Prepares the review of a built-in lock or a definition.
    ///
    /// # Errors
    /// Fails if the lock or a setting is invalid, or if the subject is a program.
    pub fn new(request: &ReviewRequest) -> Result<ReviewJob, Error> {
        let lock = request.lock()?.ok_or_else(errors::program_not_supplied)?;
        let settings = request.settings(Some(&lock))?;
        let runner = Runner::simulator(lock, &request.overrides);
        ReviewJob::start(Review::new(request, settings, runner, ReviewExtent::Searches)?)
    }

    /// Prepares the review of a real program.
    ///
    /// # Errors
    /// Fails if a setting is invalid.
    pub fn for_program(request: &ReviewRequest, program: Arc<dyn Program>) -> Result<ReviewJob, Error> {
        let settings = request.settings(None)?;
        let runner = Runner::program(program, settings.nodes);
        ReviewJob::start(Review::new(request, settings, runner, ReviewExtent::Searches)?)
    }

    /// Runs only the trials within `extent`. The report then has no fixes or replay codes.
    #[must_use]
    pub fn limited_to(mut self, extent: ReviewExtent) -> ReviewJob {
        self.review.extent = extent.min(self.review.extent);
        self.review.omits_fixes_and_replay_codes = true;
        self
    }

    /// Looks for fixes even after [`Self::limited_to`]. The review that verifies a fix stops at `extent`.
    #[must_use]
    pub fn with_fixes(mut self, extent: ReviewExtent) -> ReviewJob {
        self.fix_extent = extent;
        self.review.omits_fixes_and_replay_codes = false;
        self
    }

    fn start(review: Review) -> Result<ReviewJob, Error> {
        if review.request.patches && review.patchable_definition().is_none() {
            return Err(errors::not_patchable());
        }
        let fix_extent = ReviewExtent::Searches;
        Ok(ReviewJob { review, report_without_fixes: None, fixes: Vec::new(), fix_extent, scheduled: 0 })
    }

    /// Returns whether the first batch, the fault-free trials, has been handed out.
    fn is_past_fault_free_runs(&self) -> bool {
        self.scheduled > 0
    }

    /// Returns the tasks of the first stage that has any: new trials, repeated trials, or fixes.
    fn next_tasks(&mut self) -> Vec<Task> {
        self.plan();
        let mut tasks = self.first_runs();
        let has_reviewed_reference = self.review.reference_harm.is_some();
        if !has_reviewed_reference && self.is_past_fault_free_runs() {
            tasks.push(Task::Reference);
        }
        if tasks.is_empty() {
            tasks = self.confirmation_runs();
        }
        if tasks.is_empty() {
            tasks = self.start_fixes();
        }
        tasks
    }

    /// Plans more trials: the sweep after the fault-free runs, which sets `profile`, and later the follow-ups.
    fn plan(&mut self) {
        let has_new_trials = self.review.next_to_follow_up < self.review.entries.len();
        let needs_follow_ups = self.review.extent > ReviewExtent::Sweep && has_new_trials;
        match self.review.profile {
            None if self.is_past_fault_free_runs() => planning::plan_sweep(&mut self.review),
            Some(profile) if needs_follow_ups => planning::plan_follow_ups(&mut self.review, &profile),
            _ => {}
        }
    }

    /// Returns a task for each trial that has not run. The searches take longest, so they come first.
    fn first_runs(&self) -> Vec<Task> {
        let entries = &self.review.entries;
        let pending = (0..entries.len()).filter(|index| entries[*index].runs.is_empty());
        let (searches, scripted): (Vec<usize>, Vec<usize>) =
            pending.partition(|index| entries[*index].trial.is_search());
        searches.into_iter().chain(scripted).map(Task::Trial).collect()
    }

    /// Returns the further runs that confirm or dismiss the findings of a program.
    fn confirmation_runs(&self) -> Vec<Task> {
        match &self.review.reference_harm {
            Some(harm) if self.review.runner.is_program() => {
                candidate::trials_to_rerun(&self.review.entries, harm).into_iter().map(Task::Trial).collect()
            }
            _ => Vec::new(),
        }
    }

    /// Stores the report so far, and returns the tasks that look for fixes. A second call returns no tasks.
    fn start_fixes(&mut self) -> Vec<Task> {
        let has_started = self.report_without_fixes.is_some();
        if self.review.omits_fixes_and_replay_codes || has_started || self.review.patchable_definition().is_none() {
            return Vec::new();
        }
        let report = assemble(&self.review);
        let tasks = if self.review.request.patches {
            vec![Task::Fix(FixTarget::All)]
        } else {
            let failing = (0..report.findings.len()).filter(|index| report.fails(&report.findings[*index]));
            failing.map(|index| Task::Fix(FixTarget::Finding(index))).collect()
        };
        self.report_without_fixes = Some(report);
        tasks
    }

    /// Runs the sweep on the reference lock, and returns what harmed it: the inherent [`Limits`] of such a lock.
    ///
    /// This cannot be stopped, because a partial report would then blame the lock for those limits.
    fn review_reference(&self) -> Result<Limits, Error> {
        let request = reference::request(self.review.runner.simulated(), self.review.settings);
        // With `None`, the nested review would review the reference lock too, and so on without end.
        let no_known_harm = Some(Limits::default());
        let reference = run_nested(&request, ReviewExtent::Sweep, no_known_harm, &mut |_| None)?;
        Ok(Limits::from_runs(&reference.entries))
    }

    fn find_fix(&self, target: FixTarget, checkpoint: Checkpoint<'_>) -> Option<Fix> {
        Fix::find(&self.review, self.report_without_fixes.as_ref()?, target, &mut |request| {
            run_nested(request, self.fix_extent, self.review.reference_harm.clone(), checkpoint).ok()
        })
    }
}

impl Job for ReviewJob {
    type Task = ReviewTask;
    type Output = ReviewOutput;
    type Report = ReviewReport;

    fn next_batch(&mut self) -> Vec<ReviewTask> {
        if self.review.error.is_some() {
            return Vec::new();
        }
        let tasks = self.next_tasks();
        self.scheduled += tasks.len() as u64;
        // Planning fails if a filter matches no trial.
        if self.review.error.is_some() {
            return Vec::new();
        }
        tasks.into_iter().map(ReviewTask).collect()
    }

    fn execute(&self, ReviewTask(task): ReviewTask, checkpoint: Checkpoint<'_>) -> ReviewOutput {
        let stop_reason = checkpoint(TaskProgress::new(0));
        let mut output = match task {
            Task::Trial(index) => {
                let result = if stop_reason.is_some() {
                    Err(TrialError::Inconclusive(messages::stopped()))
                } else {
                    self.review.runner.run(&self.review.entries[index].trial, checkpoint)
                };
                Output::Trial { index, result }
            }
            Task::Reference => Output::Reference(self.review_reference()),
            Task::Fix(target) => Output::Fix(self.find_fix(target, checkpoint).map(Box::new)),
        };
        let stop_reason = checkpoint(TaskProgress::new(1));
        // Ctrl-C also reaches a program's servers, so the run may show failures that are not the lock's.
        if let (Some(StopReason::Interrupted), Output::Trial { result, .. }) = (stop_reason, &mut output) {
            *result = Err(TrialError::Inconclusive(messages::stopped()));
        }
        ReviewOutput { output, is_stopped: matches!(stop_reason, Some(StopReason::Interrupted | StopReason::Time)) }
    }

    fn record(&mut self, ReviewOutput { output, is_stopped }: ReviewOutput) {
        self.review.is_stopped |= is_stopped;
        match output {
            Output::Trial { result: Err(TrialError::Fatal(error)), .. } | Output::Reference(Err(error)) => {
                self.review.error.get_or_insert(error);
            }
            Output::Trial { index, result } => self.review.entries[index].runs.push(result),
            Output::Reference(Ok(harm)) => self.review.reference_harm = Some(harm),
            Output::Fix(Some(fix)) => self.fixes.push(*fix),
            Output::Fix(None) => {}
        }
    }

    fn report(&self) -> Result<ReviewReport, Error> {
        if let Some(error) = &self.review.error {
            return Err(error.clone());
        }
        let mut report = self.report_without_fixes.clone().unwrap_or_else(|| assemble(&self.review));
        report.coverage.is_stopped = self.review.is_stopped;
        for fix in &self.fixes {
            fix.add_to(&mut report);
        }
        // A finding that may only follow from another defect is listed apart, to be checked after that one is fixed.
        recheck::set_aside_consequences(&self.review, &self.fixes, &mut report);
        Ok(report)
    }

    /// The total is known once the sweep is planned, and grows as trials lead to others.
    fn total_work(&self) -> Option<u64> {
        let is_sweep_planned = self.review.profile.is_some();
        if is_sweep_planned { Some(self.scheduled) } else { None }
    }
}

/// Runs a whole review inside one task, without counting its work as progress. If `reference_harm` is given, the
/// nested review does not review the reference lock again.
fn run_nested(
    request: &ReviewRequest,
    extent: ReviewExtent,
    reference_harm: Option<Limits>,
    checkpoint: Checkpoint<'_>,
) -> Result<Review, Error> {
    let mut job = ReviewJob::new(request)?.limited_to(extent);
    job.review.reference_harm = reference_harm;
    run_job(&mut job, &mut |_| checkpoint(TaskProgress::new(0)));
    match job.review.error {
        Some(error) => Err(error),
        None => Ok(job.review),
    }
}
