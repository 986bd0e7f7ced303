//! Long-running jobs.
//!
//! A [`Job`] splits its work into batches of independent tasks. The caller executes each batch on any number of
//! threads, records the outputs in task order and asks for the next batch. It can suspend the job between batches, and
//! stop a running task at any [`Checkpoint`].
//!
//! The split depends only on the request. Unless a task is stopped, the report is therefore the same for every number
//! of threads and on every platform.

use locklab_i18n::Text;
use locklab_search::Cost;
use serde::{Deserialize, Serialize};

use super::Error;

/// A resumable computation that leaves threads, time and cancellation to its caller.
pub trait Job: Sync {
    /// A unit of work that is independent of the other tasks in its batch.
    type Task: Send;
    /// The result of one task.
    type Output: Send;
    /// The result of the job.
    type Report;

    /// Returns the next tasks, or none if the job has finished. The previous batch must have been recorded.
    fn next_batch(&mut self) -> Vec<Self::Task>;

    /// Executes a task until it finishes or `checkpoint` stops it.
    fn execute(&self, task: Self::Task, checkpoint: Checkpoint<'_>) -> Self::Output;

    /// Records the output of a task. Outputs must be recorded in task order.
    fn record(&mut self, output: Self::Output);

    /// Builds the report of a finished job.
    ///
    /// # Errors
    ///
    /// Fails if a scenario derived from the request, such as a counterexample, is invalid.
    fn report(&self) -> Result<Self::Report, Error>;

    /// Returns what to show during the current batch, in place of a count of work. Ask after [`Job::next_batch`].
    fn interim(&self) -> Option<Interim> {
        None
    }

    /// Returns the most that all [`TaskProgress::work`] adds up to, if that is known in advance.
    fn total_work(&self) -> Option<u64> {
        None
    }

    /// Returns the approximate memory use of the job in bytes, excluding running tasks.
    fn bytes(&self) -> usize {
        0
    }
}

/// What a job can say before its report. Each replaces the previous one, and the report replaces the last.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Interim {
    /// What the job is doing, in a few words.
    pub activity: Text,
    /// What it has found wrong, in a sentence.
    pub problem: Option<Text>,
    /// The answer so far, in a sentence that calls it provisional.
    pub answer: Option<Text>,
}

/// A callback that receives a task's progress every few milliseconds. Returning a reason stops the task.
pub type Checkpoint<'a> = &'a mut dyn FnMut(TaskProgress) -> Option<StopReason>;

/// A progress update that a task passes to its [`Checkpoint`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TaskProgress {
    /// The work done since the previous checkpoint, in the job's unit, such as states or runs.
    pub work: u64,
    /// The approximate memory use of the task in bytes.
    pub bytes: usize,
    /// The number of states that the search has yet to explore, or zero if the task is not a search.
    pub frontier: u64,
    /// The number of faults and scheduling changes in the runs being explored, or zero if the task is not a search.
    pub reached: Cost,
}

impl TaskProgress {
    /// Creates an update that reports only an amount of work.
    pub fn new(work: u64) -> TaskProgress {
        TaskProgress { work, ..TaskProgress::default() }
    }
}

/// The reason why a task was stopped early.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StopReason {
    /// The user cancelled the job.
    Interrupted,
    /// The time limit was reached.
    Time,
    /// The memory limit was reached.
    Memory,
}

/// Runs a job to completion on the current thread.
pub fn run_job(job: &mut impl Job, checkpoint: Checkpoint<'_>) {
    loop {
        let batch = job.next_batch();
        if batch.is_empty() {
            return;
        }
        let outputs: Vec<_> = batch.into_iter().map(|task| job.execute(task, checkpoint)).collect();
        outputs.into_iter().for_each(|output| job.record(output));
    }
}
