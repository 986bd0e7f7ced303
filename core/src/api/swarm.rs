//! Looks for counterexamples in random runs (swarm testing). A random search cannot show that a property holds.

use std::ops::Range;

use serde::{Deserialize, Serialize};

use super::counterexample::StoredCounterexample;
use super::explore::ExploreRequest;
use super::job::take_runs;
use super::shrink::ShrinkRequest;
use super::{Checkpoint, Error, Job, LoadedScenario, Step, StopReason};
use crate::check::Property;
use crate::explore::{Swarm, SwarmRun};
use crate::i18n::Text;
use crate::scenario::{Execution, IgnoredSetting};

/// A random search. Its unit of work is a run.
#[derive(Debug)]
pub struct SwarmJob {
    loaded: LoadedScenario,
    swarm: Swarm,
    /// The numbers of the runs that have not been handed out as tasks.
    remaining: Range<u64>,
    /// The properties that have no counterexample yet.
    unviolated: Vec<Property>,
    report: SwarmReport,
    /// Set if a run used a command that is not modelled, which ends the job.
    error: Option<Error>,
}

/// The result of a random search.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SwarmReport {
    /// The scenario's name.
    pub scenario: String,
    /// The scenario's title.
    pub title: Text,
    /// The lock's canonical name.
    pub lock: String,
    /// The number of runs checked.
    pub runs: u64,
    /// The number of those runs that were abandoned after [`Swarm::MAX_STEPS`] steps.
    pub truncated: u64,
    /// The number of the first run that violates each property, with a request to shrink that run.
    pub counterexamples: Vec<(u64, ShrinkRequest)>,
    /// The settings of the scenario that had no effect.
    pub ignored_settings: Vec<IgnoredSetting>,
    /// The reason why the search stopped early, if it did.
    pub stopped: Option<StopReason>,
}

impl SwarmJob {
    /// Prepares up to `runs` random runs. The job ends early once every property has a counterexample.
    ///
    /// # Errors
    /// Fails if the spec is invalid, or if the lock or the faults are incompatible with the scenario.
    pub fn new(request: &ExploreRequest, runs: u64, seed: u64) -> Result<SwarmJob, Error> {
        let (loaded, lock) = request.load()?;
        let (budget, unviolated) = request.resolve(&loaded)?;
        let swarm = Swarm::new(&loaded.scenario, &lock, budget, request.arrivals, seed)?;
        swarm.plan().check_decidable(&unviolated)?;
        let report = SwarmReport {
            scenario: loaded.scenario.name.to_string(),
            title: loaded.scenario.title.clone(),
            lock: lock.name.to_string(),
            runs: 0,
            truncated: 0,
            counterexamples: Vec::new(),
            ignored_settings: loaded.ignored_settings(&lock, Execution::Search),
            stopped: None,
        };
        Ok(SwarmJob { loaded, swarm, remaining: 0..runs, unviolated, report, error: None })
    }

    fn is_decided(&self) -> bool {
        self.unviolated.is_empty() || self.error.is_some()
    }

    fn record_run(&mut self, run: u64, result: Result<SwarmRun, Error>) {
        if self.is_decided() {
            return;
        }
        let Ok(SwarmRun { counterexamples, is_truncated }) = result else {
            self.error = result.err();
            return;
        };
        self.report.runs += 1;
        self.report.truncated += u64::from(is_truncated);
        for counterexample in counterexamples {
            let Some(index) = self.unviolated.iter().position(|other| *other == counterexample.property) else {
                continue;
            };
            let property = Some(self.unviolated.remove(index));
            let (plan, loaded) = (self.swarm.plan(), &self.loaded);
            let spec = StoredCounterexample::new(&counterexample, &loaded.scenario, plan, loaded).spec;
            self.report.counterexamples.push((run, ShrinkRequest { spec, property }));
        }
    }
}

impl Job for SwarmJob {
    type Task = Range<u64>;
    /// The number and the result of each run, or the reason that the task was stopped before it ran.
    type Output = Result<Vec<(u64, Result<SwarmRun, Error>)>, StopReason>;
    type Report = SwarmReport;

    fn next_batch(&mut self) -> Vec<Range<u64>> {
        if self.is_decided() || self.report.stopped.is_some() {
            return Vec::new();
        }
        take_runs(&mut self.remaining)
    }

    fn execute(&self, runs: Range<u64>, checkpoint: Checkpoint<'_>) -> Self::Output {
        match checkpoint(Step::new(runs.end - runs.start)) {
            Some(reason) => Err(reason),
            None => Ok(runs.map(|run| (run, self.swarm.run(run, &self.unviolated).map_err(Error::from))).collect()),
        }
    }

    fn record(&mut self, output: Self::Output) {
        match output {
            Ok(runs) => runs.into_iter().for_each(|(run, result)| self.record_run(run, result)),
            Err(reason) => self.report.stopped = Some(reason),
        }
    }

    fn report(&self) -> Result<SwarmReport, Error> {
        self.error.clone().map_or_else(|| Ok(self.report.clone()), Err)
    }

    fn total_work(&self) -> Option<u64> {
        Some(self.remaining.end)
    }
}
