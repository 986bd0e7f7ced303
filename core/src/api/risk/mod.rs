//! Estimates how often a property is violated, given the fault rates of a deployment.
//!
//! The job samples random runs in stages. The first stages make up the *main sample*, at the scenario's own TTL. Each
//! doubles the sample's size, to show how the estimate converges. Each later stage samples one alternative TTL.

mod messages;
mod report;

pub use report::{ConvergencePoint, PropertyRisk, RiskReport, StratumReport, TtlPoint};

use std::ops::Range;

use serde::{Deserialize, Serialize};

use super::job::take_runs;
use super::messages::inconsistent_shards;
use super::{Checkpoint, Error, Job, LoadedScenario, RunSpec, Shard, Step, StopReason, properties};
use crate::check::Property;
use crate::explore::risk::{RiskModel, Sampler, Tally};
use crate::locks::LockSpec;
use crate::scenario::Scenario;
use crate::sim::Plan;
use crate::time::Span;

/// The number of stages of the main sample. They end after 1/16, 1/8, 1/4, 1/2 and all of its runs.
const MAIN_STAGES: usize = 5;

/// An alternative TTL only adds a point to the chart, so it gets the main sample's size divided by this.
const OTHER_TTL_RUNS_DIVISOR: u64 = 4;

/// A request for a risk estimate.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RiskRequest {
    /// The scenario and lock. The scenario's faults and the spec's choices are ignored.
    pub spec: RunSpec,
    /// The TOML text of the risk model.
    pub model: String,
    /// The contents of the log of measured pauses, if the model refers to one.
    pub log: Option<String>,
    /// The properties to check, or [`Property::defaults_for`] if empty.
    pub properties: Vec<Property>,
    /// The size of the main sample. Each of up to four alternative TTLs adds a quarter as many runs.
    pub runs: u64,
    /// The random seed.
    pub seed: u64,
}

impl RiskRequest {
    /// The default for [`RiskRequest::runs`].
    pub const DEFAULT_RUNS: u64 = 100_000;

    /// Creates a request with the default options.
    pub fn new(spec: RunSpec, model: String) -> RiskRequest {
        RiskRequest { spec, model, log: None, properties: Vec::new(), runs: Self::DEFAULT_RUNS, seed: 1 }
    }
}

/// A Monte Carlo estimate. Its unit of work is a run.
#[derive(Debug)]
pub struct RiskJob {
    loaded: LoadedScenario,
    lock: LockSpec,
    model: RiskModel,
    /// The properties that the user named.
    requested: Vec<Property>,
    runs: u64,
    seed: u64,
    main: Sampler,
    other_ttls: Vec<(Span, Sampler)>,
    shard: Shard,
    /// The runs of the current stage that have not been handed out.
    remaining: Range<u64>,
    result: RiskShard,
}

/// The result of one shard of a risk estimate.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RiskShard {
    /// The reason why the shard stopped early, if it did.
    pub stopped: Option<StopReason>,
    /// The counts of runs and violations in each started stage. The last is partial if the shard was stopped.
    stages: Vec<Tally>,
    /// Set if a run used a command that is not modelled, which ends the job.
    error: Option<Error>,
}

impl RiskJob {
    /// Prepares an estimate.
    ///
    /// # Errors
    /// Fails if the spec or the model is invalid, if no client acquires the lock, or if the fault rates are too high.
    pub fn new(request: &RiskRequest) -> Result<RiskJob, Error> {
        let RiskRequest { runs, seed, .. } = *request;
        let (loaded, lock) = request.spec.load()?;
        let model =
            RiskModel::parse("model.toml", &request.model, |_| request.log.clone().ok_or_else(messages::missing_log))?;
        let defaults = Property::defaults_for(&Plan::new(&loaded.scenario, &lock)?.header);
        let properties = properties::select(&request.properties, &defaults);
        let sampler = |scenario: &Scenario| Sampler::new(scenario, &lock, model.clone(), &properties, seed);
        let main = sampler(&loaded.scenario).map_err(|error| Error::new(error.reason))?;
        // Skips TTLs that the lock does not support, such as fractions of a second.
        let with_ttl = |ttl: Span| {
            let mut scenario = loaded.scenario.clone();
            scenario.lock.ttl = ttl;
            Some((ttl, sampler(&scenario).ok()?))
        };
        let ttl = loaded.scenario.lock.ttl.0;
        let other_ttls = [ttl / 4, ttl / 2, ttl * 2, ttl * 4].into_iter().map(Span).filter_map(with_ttl).collect();
        let result = RiskShard::default();
        Ok(RiskJob {
            loaded,
            lock,
            model,
            requested: request.properties.clone(),
            runs,
            seed,
            main,
            other_ttls,
            shard: Shard::WHOLE,
            remaining: 0..0,
            result,
        })
    }

    /// Restricts a new job to one shard.
    pub fn with_shard(self, shard: Shard) -> RiskJob {
        RiskJob { shard, ..self }
    }

    /// Returns the result of a finished shard.
    pub fn shard_result(&self) -> RiskShard {
        self.result.clone()
    }

    /// Builds the report from the results of all shards. The job itself need not have run.
    ///
    /// An alternative TTL is omitted unless every shard finished it.
    ///
    /// # Errors
    /// Fails if a tally does not match the request, or a run used a command that is not modelled.
    pub fn merge(&self, shards: &[&RiskShard]) -> Result<RiskReport, Error> {
        if let Some(error) = shards.iter().find_map(|shard| shard.error.clone()) {
            return Err(error);
        }
        let mut stages: Vec<Tally> = Vec::new();
        for (stage, tally) in shards.iter().flat_map(|shard| shard.stages.iter().enumerate()) {
            if stage >= self.stage_count() || !self.sampler(stage).is_valid_tally(tally) {
                return Err(inconsistent_shards());
            }
            match stages.get_mut(stage) {
                Some(sum) => sum.add(tally),
                None => stages.push(tally.clone()),
            }
        }
        // The number of complete stages in each shard: the last stage of a stopped shard is partial.
        let finished = shards.iter().map(|shard| shard.stages.len().saturating_sub(shard.stopped.is_some().into()));
        stages.truncate(finished.min().ok_or_else(inconsistent_shards)?.max(MAIN_STAGES));
        let (main, other_ttls) = stages.split_at(MAIN_STAGES.min(stages.len()));
        RiskReport::new(self, main, other_ttls, shards.iter().find_map(|shard| shard.stopped))
    }

    fn stage_count(&self) -> usize {
        MAIN_STAGES + self.other_ttls.len()
    }

    fn sampler(&self, stage: usize) -> &Sampler {
        stage.checked_sub(MAIN_STAGES).map_or(&self.main, |index| &self.other_ttls[index].1)
    }

    /// Returns this shard's run numbers in a stage.
    fn stage_runs(&self, stage: usize) -> Range<u64> {
        let end = |stage: usize| self.runs >> (MAIN_STAGES - 1 - stage);
        self.shard.subrange(&match stage {
            0 => 0..end(0),
            1..MAIN_STAGES => end(stage - 1)..end(stage),
            // An alternative TTL needs at least one run for each stratum (a class of runs with the same faults).
            _ => 0..(self.runs / OTHER_TTL_RUNS_DIVISOR).max(self.sampler(stage).strata().len() as u64),
        })
    }
}

impl Job for RiskJob {
    type Task = Range<u64>;
    /// The outer error means that the task was stopped before it ran; the inner one, that sampling failed.
    type Output = Result<Result<Tally, Error>, StopReason>;
    type Report = RiskReport;

    fn next_batch(&mut self) -> Vec<Range<u64>> {
        if self.result.stopped.is_some() || self.result.error.is_some() {
            return Vec::new();
        }
        while self.remaining.is_empty() && self.result.stages.len() < self.stage_count() {
            let stage = self.result.stages.len();
            self.remaining = self.stage_runs(stage);
            self.result.stages.push(self.sampler(stage).empty_tally());
        }
        take_runs(&mut self.remaining)
    }

    fn execute(&self, runs: Range<u64>, checkpoint: Checkpoint<'_>) -> Self::Output {
        match checkpoint(Step::new(runs.end - runs.start)) {
            Some(reason) => Err(reason),
            None => Ok(self.sampler(self.result.stages.len() - 1).sample(runs).map_err(Error::from)),
        }
    }

    fn record(&mut self, output: Self::Output) {
        match output {
            Ok(Err(error)) => self.result.error = self.result.error.take().or(Some(error)),
            Ok(Ok(tally)) => self.result.stages.last_mut().expect("a stage has started").add(&tally),
            Err(reason) => self.result.stopped = Some(reason),
        }
    }

    fn report(&self) -> Result<RiskReport, Error> {
        self.merge(&[&self.result])
    }

    fn total_work(&self) -> Option<u64> {
        Some((0..self.stage_count()).map(|stage| self.stage_runs(stage)).map(|runs| runs.end - runs.start).sum())
    }
}
