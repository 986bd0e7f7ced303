//! Model-checks a scenario and reports a minimal counterexample for each violated property.
//!
//! The *frontier* is the set of states that are still to be explored. The search works through it in *rounds*. Each
//! round is one batch of the [`Job`], with a task for each [`SearchLane`] (a work queue with part of the frontier).
//!
//! If the search is divided among machines, every [`Shard`] runs the same rounds up to [`ExploreRequest::split_after`]
//! states; this is the *common* part. Each shard then keeps only its share of the frontier.

mod assumptions;
mod messages;
mod report;
mod request;

pub use assumptions::{LongerRetry, ScriptedRun};
pub use report::{ExploreReport, PropertyResult, SearchVerdict};
pub use request::ExploreRequest;

use locklab_checker::Property;
use locklab_locks::LockSpec;
use locklab_search::{Bound, Search, SearchLane, SearchOptions, Summary};
use serde::{Deserialize, Serialize};

use super::counterexample::StoredCounterexample;
use super::messages::inconsistent_shards;
use super::{Checkpoint, Error, Job, LoadedScenario, Shard, StopReason, TaskProgress};

/// Runs a search to completion on the current thread. For threads or limits, drive an [`ExploreJob`].
///
/// # Errors
/// Fails if the request is invalid, or if the lock sends a command that is not modelled.
pub fn explore(request: &ExploreRequest) -> Result<ExploreReport, Error> {
    let mut job = ExploreJob::new(request)?;
    super::run_job(&mut job, &mut |_| None);
    job.report()
}

/// An exhaustive search. Its unit of work is a state.
#[derive(Debug)]
pub struct ExploreJob {
    /// The scenario as it is written.
    written: LoadedScenario,
    /// The scenario that is searched, which may have more clients and a longer retry delay.
    loaded: LoadedScenario,
    lock: LockSpec,
    /// The properties that the user named.
    requested: Vec<Property>,
    /// Whether the fault budget is that of the scenario's own faults.
    has_default_budget: bool,
    split_after: u64,
    shard: Shard,
    threads: usize,
    search: Search,
    /// The results at the time when the frontier was divided among the shards.
    common: Option<Summary<StoredCounterexample>>,
    /// The number of states at the start of the round.
    states: u64,
    /// The memory use at the start of the round.
    bytes: usize,
    stopped: Option<StopReason>,
}

/// The result of one shard of a search.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExploreShard {
    /// The reason why the shard stopped early, if it did.
    pub stopped: Option<StopReason>,
    /// The results before the split, which are the same in all shards. `None` if the search ended earlier.
    common: Option<Summary<StoredCounterexample>>,
    /// The results at the end of this shard's search.
    summary: Summary<StoredCounterexample>,
}

impl ExploreShard {
    /// Returns whether the shard completed the common part of the search, which is required for merging.
    pub fn is_mergeable(&self) -> bool {
        self.stopped.is_none() || self.common.is_some()
    }
}

impl ExploreJob {
    /// Prepares a search.
    ///
    /// # Errors
    /// Fails if the spec is invalid, or if the lock or the faults are incompatible with the scenario.
    pub fn new(request: &ExploreRequest) -> Result<ExploreJob, Error> {
        let (written, lock) = request.spec.load()?;
        let loaded = request.adapt(&written, &lock)?;
        let scenario = loaded.adapted_to(&lock).scenario;
        let (budget, properties) = request.resolve(&scenario)?;
        Ok(ExploreJob {
            search: Search::with_options(
                &scenario,
                &lock,
                SearchOptions::with_budget(budget, request.arrivals),
                &properties,
            )?,
            written,
            loaded,
            lock,
            requested: request.properties.clone(),
            has_default_budget: request.faults.is_none(),
            split_after: request.split_after,
            shard: Shard::WHOLE,
            threads: 1,
            common: None,
            states: 0,
            bytes: 0,
            stopped: None,
        })
    }

    /// Restricts a new job to one shard.
    pub fn with_shard(mut self, shard: Shard) -> ExploreJob {
        if shard != Shard::WHOLE {
            self.search.await_shards();
        }
        ExploreJob { shard, ..self }
    }

    /// Divides a large search for this many threads. That can change its count of states, but not its answers.
    pub fn with_threads(self, threads: usize) -> ExploreJob {
        ExploreJob { threads, ..self }
    }

    /// Returns the bounds of the search. The job need not have run.
    pub fn bounds(&self) -> Vec<Bound> {
        self.search.bounds()
    }

    /// Returns the result of a finished shard.
    pub fn shard_result(&self) -> ExploreShard {
        ExploreShard { stopped: self.stopped, common: self.common.clone(), summary: self.summary() }
    }

    /// Builds the report from the results of all shards. The job itself need not have run.
    ///
    /// # Errors
    /// Fails if the shards disagree about the common part of the search, or if a command is not modelled.
    pub fn merge(&self, shards: &[&ExploreShard]) -> Result<ExploreReport, Error> {
        let first = shards.first().ok_or_else(inconsistent_shards)?;
        if shards.iter().any(|shard| shard.common != first.common) {
            return Err(inconsistent_shards());
        }
        let summaries: Vec<_> = shards.iter().map(|shard| shard.summary.clone()).collect();
        let summary = match first.common.clone() {
            Some(common) => common.merge(&summaries),
            // The search ended before the split, so every shard did the same work.
            None => first.summary.clone(),
        };
        if let Some(message) = summary.unsupported {
            return Err(Error::new(message));
        }
        let was_split = first.common.is_some();
        ExploreReport::new(self, summary, was_split, shards.iter().find_map(|shard| shard.stopped))
    }

    fn summary(&self) -> Summary<StoredCounterexample> {
        let (plan, loaded) = (self.search.plan(), &self.loaded);
        self.search.summary().map(|found| StoredCounterexample::new(&found, loaded, plan))
    }
}

impl Job for ExploreJob {
    type Task = (SearchLane, TaskProgress);
    type Output = (SearchLane, Option<StopReason>);
    type Report = ExploreReport;

    fn next_batch(&mut self) -> Vec<(SearchLane, TaskProgress)> {
        // If the frontier is empty, the search is complete even though one of the last round's tasks was stopped.
        if self.search.frontier_len() == 0 {
            self.stopped = None;
        }
        if self.stopped.is_some() {
            // Report the counterexamples found so far, although cheaper ones may exist.
            self.search.accept_best();
            return Vec::new();
        }
        let (states, frontier) = (self.search.states() as u64, self.search.frontier_len() as u64);
        let awaits_split = self.shard != Shard::WHOLE && self.common.is_none();
        if awaits_split && states >= self.split_after && frontier > 0 {
            self.common = Some(self.summary());
            self.search.keep_shard(self.shard.index - 1, self.shard.count);
        }
        // New states are counted only when a round's lanes are merged, so the first task of this round reports the
        // previous round's states as its work. The count drops if the search has gone back to an earlier point.
        let mut work = states.saturating_sub(self.states);
        (self.states, self.bytes) = (states, self.search.bytes());
        let progress = TaskProgress { frontier, reached: self.search.reached(), ..TaskProgress::default() };
        let lanes = self.search.start_round(self.threads).into_iter();
        lanes.map(|lane| (lane, TaskProgress { work: std::mem::take(&mut work), ..progress })).collect()
    }

    fn execute(&self, (mut lane, progress): (SearchLane, TaskProgress), checkpoint: Checkpoint<'_>) -> Self::Output {
        let stopped = checkpoint(progress);
        if stopped.is_none() {
            self.search.run_lane(&mut lane);
        }
        (lane, stopped)
    }

    fn record(&mut self, (lane, stopped): Self::Output) {
        self.search.merge_lane(lane);
        self.stopped = self.stopped.or(stopped);
    }

    fn report(&self) -> Result<ExploreReport, Error> {
        self.merge(&[&self.shard_result()])
    }

    fn bytes(&self) -> usize {
        self.bytes
    }
}
