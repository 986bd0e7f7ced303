//! Counts the runs of a cell (one mechanism under one failure mode), and derives its verdict.

use locklab_simulator::NotApplicable;

use super::outcome::{Rank, RunOutcome};
use super::setup::Rejection;
use super::{CellResult, CellVerdict, Untested};

/// Accumulates the runs of a cell.
#[derive(Clone, Debug, Default)]
pub struct Tally {
    result: CellResult,
    /// The highest [`RunOutcome::rank`] so far.
    worst: Option<Rank>,
}

impl Tally {
    /// Adds a run into which `fault_count` faults were injected, and returns whether it was counted.
    ///
    /// A run is ignored if a fault had no effect, unless it failed under the others. So is one that tested nothing:
    /// an empty run, and a safe one whose clients never competed.
    pub fn add(&mut self, run: &RunOutcome, fault_count: usize) -> bool {
        let verdict = run.verdict();
        let missed = run.ineffective_faults.len();
        let is_effective = missed == 0 || (missed < fault_count && run.run_verdict.is_failure());
        if !is_effective || run.is_empty || (verdict == CellVerdict::Safe && !run.contended) {
            return false;
        }
        let result = &mut self.result;
        result.runs += 1;
        result.corrupted += u32::from(run.is_corrupted());
        result.half_done += u32::from(verdict == CellVerdict::HalfDone);
        result.unknown += u32::from(run.undecided.is_some());
        result.lock_failed += u32::from(verdict == CellVerdict::LockFailed);
        result.stuck += u32::from(verdict == CellVerdict::Stuck);
        result.unavailable += u32::from(verdict == CellVerdict::Unavailable);
        result.overlapped += u32::from(run.overlapped);
        result.rejected += u32::from(run.rejected);
        result.abandoned += u32::from(run.has_abandoned_work);
        result.completed += u32::from(run.completed);
        result.longest_wait = result.longest_wait.max(run.longest_wait);
        if result.verdict == CellVerdict::Unknown {
            result.undecided = result.undecided.take().or_else(|| run.undecided.clone());
        }
        if self.worst.is_none_or(|worst| run.rank() > worst) {
            self.worst = Some(run.rank());
            result.undecided = run.undecided.clone();
            result.verdict = verdict;
        }
        true
    }

    /// Returns the counts, with the verdict of the worst run.
    pub fn finish(&self) -> Result<CellResult, Rejection> {
        if self.result.runs == 0 { Err(Rejection::Untested(Untested::NotReached)) } else { Ok(self.result.clone()) }
    }
}

impl CellResult {
    /// Returns the result of a cell that has no runs to report. A command that is not modelled stays an error.
    pub fn without_runs(rejection: Rejection) -> Result<CellResult, NotApplicable> {
        let verdict = match rejection {
            Rejection::Inapplicable(reason) => CellVerdict::NotApplicable { reason },
            Rejection::Unmodelled(reason) => CellVerdict::NotModelled { reason },
            Rejection::Untested(reason) => CellVerdict::NotTested { reason },
            Rejection::Unsupported(error) => return Err(error),
        };
        Ok(CellResult { verdict, ..CellResult::default() })
    }
}
