//! Reviews one lock against the [contract](crate::explain::Rule), and reports each mistake once. See `docs/review.md`.
//!
//! A *trial* is one test case, in which client A takes the lock and client B usually waits for it. The *baseline*
//! trials have no fault and show which commands the lock sends. The *sweep* then injects faults at those commands.
//!
//! ```text
//! baseline --> points --> one trial per point and fault --> variations --> findings --> verified fixes
//!                ^                    |                         |
//!                +--- commands that these trials reveal --------+
//! ```
//!
//! Every trial is an ordinary scenario. The simulator runs it for a built-in lock or a definition, and the caller's
//! [`Program`] runs it for real code. A simulated lock is also model-checked. A real program takes real time and is not
//! deterministic, so it gets the most informative trials within a budget, and each finding is confirmed by repetition.

mod budget;
mod client_settings;
mod consequences;
mod deployment;
mod document;
mod evidence;
mod findings;
mod fix;
mod messages;
mod patch;
mod point;
mod reference;
mod report;
mod request;
mod runner;
mod search;
mod situation;
mod sweep;
mod thresholds;
mod timing;
mod trial;
mod variations;
mod workloads;

pub(crate) use document::write_timeline;
pub use reference::REFERENCE_LOCK;
pub(crate) use report::finding_key;
pub use report::{
    Fencing, Finding, FindingClass, Patched, Repeats, ReviewCoverage, ReviewReport, ReviewVerdict, TrialReport,
    TrialStatus,
};
pub(crate) use request::quote;
pub use request::{Deployment, ReviewRequest, Settings, Subject};
pub use runner::{OptionalCalls, Program, ProgramRun, TrialError};
pub use thresholds::Thresholds;

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use self::budget::Budget;
use self::evidence::{Entry, TrialRun, permits};
use self::fix::Reviewed;
use self::point::{Operation, Points};
use self::reference::Limits;
use self::runner::Runner;
use self::sweep::{Baseline, Sweep};
use self::trial::{Measurement, Trial};
use super::{Checkpoint, Error, Job, Step, run_job};
use crate::history::History;
use crate::locks::{Defaults, Implementation, LockSpec};

/// A review. Its unit of work is one run of a trial.
pub struct ReviewJob {
    request: ReviewRequest,
    settings: Settings,
    runner: Runner,
    extent: Extent,
    /// Whether the review serves another one, and so needs no fixes or replay codes.
    is_nested: bool,
    entries: Vec<Entry>,
    /// The plan, once the baseline has run.
    sweep: Option<Sweep>,
    points: Points,
    budget: Budget,
    /// The number of entries whose variations and new commands have been planned.
    followed: usize,
    /// What harms the reference lock, once it has been reviewed.
    limits: Option<Limits>,
    /// The report without fixes, once the trials have run, and the fixes by the index of their finding.
    reviewed: Option<Reviewed>,
    fixes: Vec<(Option<usize>, Reviewed)>,
    /// The number of tasks handed out so far.
    scheduled: u64,
    error: Option<Error>,
}

/// How far a review goes. Each extent includes the earlier ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Extent {
    /// One fault at each command of the fault-free runs.
    Sweep,
    /// Variations of each trial, faults at the commands that they reveal, and a program's own workloads.
    Coverage,
    /// Model checking.
    Searches,
}

/// A unit of work.
pub struct ReviewTask(Task);

#[derive(Clone, Copy)]
enum Task {
    /// Runs the trial with this index once.
    Trial(usize),
    /// Reviews the reference lock.
    Reference,
    /// Fixes the finding with this index, or all of them.
    Fix(Option<usize>),
}

/// The result of a [`ReviewTask`].
pub struct ReviewOutput(Output);

enum Output {
    Trial(usize, Result<TrialRun, TrialError>),
    Reference(Result<Limits, Error>),
    Fix(Option<usize>, Option<Box<Reviewed>>),
}

impl ReviewJob {
    /// Prepares the review of a built-in lock or a definition.
    ///
    /// # Errors
    /// Fails if the lock or a setting is invalid, or if the subject is a program.
    pub fn new(request: &ReviewRequest) -> Result<ReviewJob, Error> {
        let lock = request.lock()?.ok_or_else(messages::program_not_supplied)?;
        let settings = request.settings(Some(&lock))?;
        ReviewJob::with_runner(request, settings, Runner::simulator(lock, &request.overrides), Extent::Searches)
    }

    /// Prepares the review of a real program.
    ///
    /// # Errors
    /// Fails if a setting is invalid.
    pub fn for_program(request: &ReviewRequest, program: Arc<dyn Program>) -> Result<ReviewJob, Error> {
        let settings = request.settings(None)?;
        ReviewJob::with_runner(request, settings, Runner::program(program, settings.nodes), Extent::Coverage)
    }

    /// Limits the trials, and omits the fixes.
    #[must_use]
    pub fn limited_to(self, extent: Extent) -> ReviewJob {
        ReviewJob { extent: extent.min(self.extent), is_nested: true, ..self }
    }

    fn with_runner(
        request: &ReviewRequest,
        settings: Settings,
        runner: Runner,
        extent: Extent,
    ) -> Result<ReviewJob, Error> {
        let baseline = workloads::baseline(settings);
        runner.validate(&baseline[1])?;
        let (sweep, points, followed, limits, reviewed, fixes, scheduled, error) = Default::default();
        let (entries, request) = (baseline.map(|trial| Entry::new(trial, request)).into(), request.clone());
        let job = ReviewJob {
            budget: Budget::new(settings.ttl, !request.is_thorough && request.only.is_empty()),
            request,
            settings,
            runner,
            extent,
            is_nested: false,
            entries,
            sweep,
            points,
            followed,
            limits,
            reviewed,
            fixes,
            scheduled,
            error,
        };
        if job.request.patches && job.patchable().is_none() { Err(messages::not_patchable()) } else { Ok(job) }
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

    /// Returns the definition, if a patched copy would get the same trials. A library's client settings are not in it.
    fn patchable(&self) -> Option<&str> {
        let lock = self.runner.simulated().filter(|_| self.request.only.is_empty())?;
        let Implementation::Interpreted(definition) = &lock.implementation else { return None };
        (definition.quorum || Defaults { ttl: lock.defaults.ttl, ..Defaults::default() } == lock.defaults)
            .then_some(&*lock.source)
    }

    /// Adds the trials that depend on the baseline. There are none if a baseline trial gave no history.
    fn plan(&mut self) {
        let Some(baseline) = self.baseline() else { return };
        let (lock, points) = (self.runner.simulated(), baseline.points());
        let sweep = Sweep {
            settings: self.settings,
            is_redis: self.runner.is_redis(),
            is_simulated: lock.is_some(),
            has_own_client: lock.is_none_or(|lock| lock.defaults.connection.is_active()),
            renews: points.all.iter().any(|point| point.operation == Operation::Renew),
            server: baseline.server(),
            calls: self.runner.optional_calls(&self.entries[0].trial),
        };
        let mut trials = sweep.trials(&baseline, &points.all);
        if self.runner.extends_manually() {
            trials.extend(workloads::extensions(self.settings));
        }
        trials.extend(permits(&baseline.alone.header).map(|permits| workloads::full_semaphore(self.settings, permits)));
        let has_readers = |lock: &&LockSpec| {
            !lock.is_no_op() && lock.has_shared_mode(&lock.default_params("lock".into(), Vec::new()))
        };
        trials.extend(lock.filter(has_readers).map(|_| workloads::readers(self.settings)));
        if self.extent == Extent::Searches {
            trials.extend(search::trials(self.settings));
        }
        let histories = [baseline.alone, baseline.contended, baseline.long_work];
        let has_timeout = self.request.overrides.iter().any(|setting| setting.key.ends_with("timeout"));
        let assumes_timeout = !has_timeout && lock.is_some_and(|lock| client_settings::needs_timeout(lock, histories));
        // A filter that selects none of these trials may name one that follows from them.
        let selects_any = |filter: &String| {
            let mut all = self.entries.iter().map(|entry| &entry.trial).chain(&trials);
            all.any(|trial| request::matches_filter(&trial.id, filter))
        };
        if !self.request.only.is_empty() && self.request.only.iter().all(selects_any) {
            self.extent = Extent::Sweep;
        }
        // If every filter names a variation, only the trials that they vary have to run.
        let has_parent = |filter: &String| trials.iter().any(|trial| request::names_variation(&trial.id, filter));
        if !self.request.only.is_empty() && self.request.only.iter().all(has_parent) {
            trials.retain(|trial| self.request.selects_variation_of(&trial.id));
        }
        let ids: Vec<String> = trials.iter().map(|trial| trial.id.clone()).collect();
        let is_named = |call: &&str| self.request.only.iter().any(|filter| filter.split('/').any(|part| part == *call));
        let undeclared = sweep.calls.undeclared().find(is_named).filter(|_| !sweep.is_simulated);
        (self.sweep, self.points, self.runner.assumes_timeout) = (Some(sweep), points, assumes_timeout);
        self.add(trials);
        if let Some(call) = undeclared {
            self.error = Some(messages::undeclared_call(call));
        } else if self.extent == Extent::Sweep {
            self.reject_unknown_filter(&ids);
        }
    }

    /// Adds the variations of the trials that have run since the last call, and faults at the commands they revealed.
    fn follow_up(&mut self, sweep: Sweep) {
        let key =
            self.baseline().filter(|_| sweep.is_redis && self.settings.nodes == 1).and_then(|runs| runs.lease_key());
        let mut trials = Vec::new();
        for entry in self.entries[self.followed..].iter().filter(|entry| entry.trial.search.is_none()) {
            let Some(history) = entry.history() else { continue };
            trials.extend(variations::variations(&entry.trial, history, sweep, key.as_ref()));
            // A program's further trials depend on the budget, so a point that they revealed could not be named again.
            if sweep.is_simulated || entry.trial.extent == Extent::Sweep || entry.trial.measurement.is_some() {
                let points = self.points.add_revealed(&entry.trial, history);
                trials.extend(points.iter().flat_map(|point| sweep.faults_at(point)));
            }
        }
        if !sweep.is_simulated {
            let is_wanted =
                |trial: &Trial| self.request.selects(&trial.id) || self.request.selects_variation_of(&trial.id);
            trials = self.budget.select(trials.into_iter().filter(is_wanted).collect());
        }
        self.followed = self.entries.len();
        if trials.is_empty() {
            self.reject_unknown_filter(&[]);
        }
        self.add(trials);
    }

    /// Adds the selected trials, and those from which selected ones may follow.
    fn add(&mut self, trials: Vec<Trial>) {
        let entries = trials.into_iter().map(|trial| Entry::new(trial, &self.request));
        let may_lead_on = |entry: &Entry| self.extent > Extent::Sweep && entry.trial.search.is_none();
        self.entries.extend(entries.filter(|entry| entry.is_selected || may_lead_on(entry)));
    }

    fn reject_unknown_filter(&mut self, other_ids: &[String]) {
        let ids: Vec<&str> =
            self.entries.iter().map(|entry| &entry.trial.id).chain(other_ids).map(String::as_str).collect();
        let is_unknown = |filter: &&String| !ids.iter().any(|id| request::matches_filter(id, filter));
        self.error = self.request.only.iter().find(is_unknown).map(|filter| messages::unknown_trial(filter, &ids));
    }

    fn next_tasks(&mut self) -> Vec<Task> {
        match self.sweep {
            None if self.scheduled > 0 => self.plan(),
            Some(sweep) if self.extent > Extent::Sweep && self.followed < self.entries.len() => self.follow_up(sweep),
            _ => {}
        }
        let mut tasks: Vec<Task> =
            (0..self.entries.len()).filter(|index| self.entries[*index].runs.is_empty()).map(Task::Trial).collect();
        // The searches take longest, so they start first.
        tasks.sort_by_key(|task| !matches!(task, Task::Trial(index) if self.entries[*index].trial.search.is_some()));
        tasks.extend((self.limits.is_none() && self.scheduled > 0).then_some(Task::Reference));
        if let (Some(limits), None, true) = (&self.limits, self.runner.simulated(), tasks.is_empty()) {
            tasks.extend(evidence::trials_to_rerun(&self.entries, limits).into_iter().map(Task::Trial));
        }
        let Some(text) = self.patchable().filter(|_| tasks.is_empty() && !self.is_nested && self.reviewed.is_none())
        else {
            return tasks;
        };
        let report = self.assemble();
        let failing = (0..report.findings.len()).filter(|index| report.fails(&report.findings[*index])).map(Some);
        let tasks = if self.request.patches { vec![Task::Fix(None)] } else { failing.map(Task::Fix).collect() };
        self.reviewed = Some(Reviewed { text: text.to_owned(), report });
        tasks
    }

    /// Runs the sweep on the reference lock.
    fn reference_limits(&self, checkpoint: Checkpoint<'_>) -> Result<Limits, Error> {
        let request = reference::request(self.runner.simulated(), self.settings);
        let mut job =
            ReviewJob { limits: Some(Limits::default()), ..ReviewJob::new(&request)?.limited_to(Extent::Sweep) };
        run_job(&mut job, &mut |_| checkpoint(Step::new(0)));
        let mut limits = Limits::default();
        for entry in &job.entries {
            entry
                .witnesses()
                .flat_map(|witness| &witness.causes)
                .for_each(|cause| limits.add(cause.kind, &entry.trial));
        }
        job.error.map_or(Ok(limits), Err)
    }
}

impl Job for ReviewJob {
    type Task = ReviewTask;
    type Output = ReviewOutput;
    type Report = ReviewReport;

    fn next_batch(&mut self) -> Vec<ReviewTask> {
        let tasks = if self.error.is_none() { self.next_tasks() } else { Vec::new() };
        self.scheduled += tasks.len() as u64;
        tasks.into_iter().filter(|_| self.error.is_none()).map(ReviewTask).collect()
    }

    fn execute(&self, ReviewTask(task): ReviewTask, checkpoint: Checkpoint<'_>) -> ReviewOutput {
        let is_stopped = checkpoint(Step::new(0)).is_some();
        let output = match (task, &self.reviewed) {
            (Task::Trial(index), _) if is_stopped => {
                Output::Trial(index, Err(TrialError::Inconclusive(messages::stopped())))
            }
            (Task::Trial(index), _) => Output::Trial(index, self.runner.run(&self.entries[index].trial, checkpoint)),
            (Task::Reference, _) => Output::Reference(self.reference_limits(checkpoint)),
            (Task::Fix(Some(index)), Some(original)) => {
                Output::Fix(Some(index), self.fix(original, &original.report.findings[index], checkpoint).map(Box::new))
            }
            (Task::Fix(_), original) => {
                Output::Fix(None, original.clone().map(|original| Box::new(self.fix_all(original, checkpoint))))
            }
        };
        checkpoint(Step::new(1));
        ReviewOutput(output)
    }

    fn record(&mut self, ReviewOutput(output): ReviewOutput) {
        match output {
            Output::Trial(_, Err(TrialError::Fatal(error))) | Output::Reference(Err(error)) => {
                self.error.get_or_insert(error);
            }
            Output::Trial(index, result) => self.entries[index].runs.push(result),
            Output::Reference(Ok(limits)) => self.limits = Some(limits),
            Output::Fix(index, fixed) => self.fixes.extend(fixed.map(|fixed| (index, *fixed))),
        }
    }

    fn report(&self) -> Result<ReviewReport, Error> {
        if let Some(error) = &self.error {
            return Err(error.clone());
        }
        let Some(Reviewed { text, mut report }) = self.reviewed.clone() else { return Ok(self.assemble()) };
        for (index, fixed) in &self.fixes {
            let failing = fixed.report.findings.iter().filter(|finding| fixed.report.fails(finding));
            match index {
                Some(index) => {
                    let finding = &mut report.findings[*index];
                    (finding.patch, finding.patched) = (Some(fix::diff(&text, &fixed.text)), Some(fixed.text.clone()));
                }
                None => {
                    report.patched =
                        Some(Patched { definition: fixed.text.clone(), remaining: failing.map(Finding::key).collect() })
                }
            }
        }
        Ok(report)
    }

    /// The total is known once the sweep is planned, and grows as trials lead to others.
    fn total_work(&self) -> Option<u64> {
        self.sweep.map(|_| self.scheduled)
    }
}
