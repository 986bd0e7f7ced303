//! Solves a game level by exhaustive search.

use locklab_core::i18n::Text;
use locklab_core::search::{SearchAnswer, SearchProgress};
use locklab_core::teach::game::LEVELS;
use serde::{Deserialize, Serialize};

use super::JobError;

/// The best possible result of a level.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Solution {
    /// A counterexample exists.
    Breakable {
        /// The number of faults in the minimal counterexample.
        faults: usize,
        /// Increasingly specific hints, ending with the counterexample itself.
        hints: Vec<Text>,
    },
    /// No counterexample exists within the level's fault budget.
    Unbreakable {
        /// The number of states explored.
        states: usize,
    },
}

/// Searches to completion. Level budgets are small enough to need no memory limit.
pub(super) fn solve(index: usize) -> Result<Solution, JobError> {
    let level = LEVELS.get(index).ok_or(JobError::UnknownLevel)?;
    let mut search = level.search();
    let states_per_call = 1_000;
    while search.advance(states_per_call) == SearchProgress::Running {}
    Ok(match search.answers().next() {
        Some((_, SearchAnswer::Violated(counterexample))) => Solution::Breakable {
            faults: counterexample.faults.len(),
            hints: level.hints(&counterexample, search.plan()),
        },
        _ => Solution::Unbreakable { states: search.states() },
    })
}
