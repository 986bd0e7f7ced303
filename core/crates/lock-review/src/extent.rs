//! The stages of a review.

use serde::{Deserialize, Serialize};

/// The last stage that a review runs. Each extent includes the earlier ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ReviewExtent {
    /// One fault at each command of the fault-free runs.
    Sweep,
    /// Variations of each trial, faults at commands that only later trials send, and extra workloads for real programs.
    Coverage,
    /// Model checking.
    Searches,
}
