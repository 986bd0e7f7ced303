//! Model-checks a scenario and reports a minimal counterexample for each violated property.
//!
//! The job has at most two batches. The first is a single task, the root search. If it is still unfinished after
//! [`ExploreRequest::split_after`] states, the second batch searches its frontier in [`PARTS`] independent parts.

mod messages;
mod report;
mod request;

pub use report::{ExploreReport, PropertyResult, SearchVerdict};
pub use request::ExploreRequest;

use std::collections::BTreeMap;
use std::sync::OnceLock;

use serde::{Deserialize, Serialize};

use super::counterexample::StoredCounterexample;
use super::messages::inconsistent_shards;
use super::{Checkpoint, Error, Job, LoadedScenario, Shard, Step, StopReason};
use crate::explore::{Bound, PARTS, Progress, Search, Summary};
use crate::locks::LockSpec;

/// Kept small because a state can have hundreds of successors, and cancellation must be prompt.
const STATES_PER_CHECKPOINT: u64 = 16;

/// An exhaustive search. Its unit of work is a state.
#[derive(Debug)]
pub struct ExploreJob {
    loaded: LoadedScenario,
    lock: LockSpec,
    split_after: u64,
    shard: Shard,
    root: Search,
    pending: Vec<ExploreTask>,
    parts: BTreeMap<u32, Summary<StoredCounterexample>>,
    /// Stopping one part stops all of them.
    stopped: OnceLock<StopReason>,
}

/// A task of an [`ExploreJob`].
#[derive(Clone, Copy, Debug)]
pub enum ExploreTask {
    /// Searches from the initial state until the split.
    Root,
    /// Searches the part of the root's frontier with this index.
    Part(u32),
}

/// The output of an [`ExploreTask`].
#[derive(Debug)]
pub enum ExploreOutput {
    /// The root search at the split.
    Root(Box<Search>),
    /// The index and result of a part.
    Part(u32, Summary),
}

/// The result of one shard of a search.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExploreShard {
    /// The reason why the shard stopped early, if it did.
    pub stopped: Option<StopReason>,
    /// Every shard repeats the root search, so this is the same in all of them.
    root: Summary<StoredCounterexample>,
    parts: BTreeMap<u32, Summary<StoredCounterexample>>,
}

impl ExploreShard {
    /// Returns whether the shard completed the root search, which is required for merging.
    pub fn is_mergeable(&self) -> bool {
        self.stopped.is_none() || !self.parts.is_empty()
    }
}

impl ExploreJob {
    /// Prepares a search.
    ///
    /// # Errors
    /// Fails if the spec is invalid, or if the lock or the faults are incompatible with the scenario.
    pub fn new(request: &ExploreRequest) -> Result<ExploreJob, Error> {
        let (loaded, lock) = request.spec.load()?;
        let (budget, properties) = request.resolve(&loaded)?;
        Ok(ExploreJob {
            root: Search::new(&loaded.scenario, &lock, budget, &properties)?,
            loaded,
            lock,
            split_after: request.split_after,
            shard: Shard::WHOLE,
            pending: vec![ExploreTask::Root],
            parts: BTreeMap::new(),
            stopped: OnceLock::new(),
        })
    }

    /// Restricts a new job to one of at most [`PARTS`] shards.
    pub fn with_shard(self, shard: Shard) -> ExploreJob {
        ExploreJob { shard, ..self }
    }

    /// Returns the bounds of the search. The job need not have run.
    pub fn bounds(&self) -> Vec<Bound> {
        self.root.bounds()
    }

    /// Returns the result of a finished shard.
    pub fn shard_result(&self) -> ExploreShard {
        let root = self.serializable(self.root.summary());
        ExploreShard { stopped: self.stopped.get().copied(), root, parts: self.parts.clone() }
    }

    /// Builds the report from the results of all shards. The job itself need not have run.
    ///
    /// # Errors
    /// Fails if a part is missing, the shards disagree about the root search, or a command is not modelled.
    pub fn merge(&self, shards: &[&ExploreShard]) -> Result<ExploreReport, Error> {
        let root = &shards.first().ok_or_else(inconsistent_shards)?.root;
        let parts: BTreeMap<_, _> = shards.iter().flat_map(|shard| shard.parts.clone()).collect();
        let has_all_parts = parts.is_empty() || parts.keys().copied().eq(0..PARTS);
        if !has_all_parts || shards.iter().any(|shard| shard.root != *root) {
            return Err(inconsistent_shards());
        }
        let summary = root.clone().merge(&parts.into_values().collect::<Vec<_>>());
        if let Some(message) = summary.unsupported {
            return Err(Error::new(message));
        }
        ExploreReport::new(self, summary, shards.iter().find_map(|shard| shard.stopped))
    }

    fn serializable(&self, summary: Summary) -> Summary<StoredCounterexample> {
        summary
            .map(|counterexample| StoredCounterexample::new(&counterexample, self.root.plan(), &self.loaded.scenario))
    }
}

impl Job for ExploreJob {
    type Task = ExploreTask;
    type Output = ExploreOutput;
    type Report = ExploreReport;

    fn next_batch(&mut self) -> Vec<ExploreTask> {
        std::mem::take(&mut self.pending)
    }

    fn execute(&self, task: ExploreTask, checkpoint: Checkpoint<'_>) -> ExploreOutput {
        let mut shared_checkpoint = |step| match checkpoint(step) {
            Some(reason) => Some(*self.stopped.get_or_init(|| reason)),
            None => self.stopped.get().copied(),
        };
        match task {
            ExploreTask::Root => {
                let mut search = self.root.clone();
                advance_until(&mut search, self.split_after, &mut shared_checkpoint);
                ExploreOutput::Root(Box::new(search))
            }
            ExploreTask::Part(index) => {
                let mut search = self.root.part(index, PARTS);
                advance_until(&mut search, u64::MAX, &mut shared_checkpoint);
                ExploreOutput::Part(index, search.summary())
            }
        }
    }

    fn record(&mut self, output: ExploreOutput) {
        match output {
            ExploreOutput::Root(search) => {
                self.root = *search;
                if self.root.frontier_len() > 0 && self.stopped.get().is_none() {
                    self.pending
                        .extend(self.shard.indices(PARTS as usize).map(|index| ExploreTask::Part(index as u32)));
                }
            }
            ExploreOutput::Part(index, summary) => {
                self.parts.insert(index, self.serializable(summary));
            }
        }
    }

    fn report(&self) -> Result<ExploreReport, Error> {
        self.merge(&[&self.shard_result()])
    }

    fn bytes(&self) -> usize {
        self.root.bytes()
    }
}

/// Advances a search until it finishes, has expanded `max_states` states or is stopped.
pub(super) fn advance_until(search: &mut Search, max_states: u64, checkpoint: Checkpoint<'_>) -> Option<StopReason> {
    loop {
        let before = search.states();
        let states = STATES_PER_CHECKPOINT.min(max_states.saturating_sub(search.expanded()));
        if search.advance(states as usize) == Progress::Done {
            return None;
        }
        let step = Step {
            work: (search.states() - before) as u64,
            bytes: search.bytes(),
            frontier: search.frontier_len() as u64,
            reached: search.reached(),
        };
        if let Some(reason) = checkpoint(step) {
            search.accept_best();
            return Some(reason);
        }
        if search.expanded() >= max_states {
            return None;
        }
    }
}
