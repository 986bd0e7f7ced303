//! The limits of a design review. They count work and not time, so the answer is the same on every machine.

use std::ops::AddAssign;

use serde::{Deserialize, Serialize};

/// The limit on the states of a search that has no hope of being complete: it has met a run that neither ends nor
/// repeats, or another search of the same design has run out of states. It still finds the simple counterexamples.
pub(super) const STATES_IF_INCOMPLETE: usize = 10_000;

/// The steps that a search may take for each state of its limit. This ends one that mostly revisits states.
const STEPS_PER_STATE: u64 = 10;

/// An amount of work.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Effort {
    /// Ordinary runs.
    pub runs: u64,
    /// States of the model checker.
    pub states: usize,
    /// Steps of the simulator in the model checker, including repeated ones.
    pub steps: u64,
}

/// The most work that a review may do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Budget {
    /// Once this many ordinary runs are made, the review starts no further test, and reports what it knows.
    pub runs: u64,
    /// The same limit for the states of the model checker.
    pub states: usize,
    /// The states for one design and one kind of fault. A search that needs more is cut short.
    pub states_per_fault: usize,
}

impl Effort {
    pub(super) const ONE_RUN: Effort = Effort { runs: 1, states: 0, steps: 0 };

    /// Returns whether this uses up a limit on states.
    pub(super) fn reaches(self, states: usize) -> bool {
        self.states >= states || self.steps >= states as u64 * STEPS_PER_STATE
    }
}

impl Budget {
    pub(super) fn allows(self, spent: Effort) -> bool {
        spent.runs < self.runs && spent.states < self.states
    }
}

/// These are safety limits, which an ordinary design does not reach.
impl Default for Budget {
    fn default() -> Budget {
        Budget { runs: 200_000, states: 20_000_000, states_per_fault: 300_000 }
    }
}

impl AddAssign for Effort {
    fn add_assign(&mut self, more: Effort) {
        self.runs += more.runs;
        self.states += more.states;
        self.steps += more.steps;
    }
}
