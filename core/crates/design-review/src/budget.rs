//! The limits of a design review. They count work and not time, so the answer is the same on every machine.

use std::ops::AddAssign;

use serde::{Deserialize, Serialize};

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
    /// Once this many ordinary runs are made, the review starts no further test, and reports the best design so far.
    pub runs: u64,
    /// The same limit for the states of the model checker.
    pub states: usize,
    /// The states for one design and one kind of fault. A search that needs more is cut short.
    pub states_per_fault: usize,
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
