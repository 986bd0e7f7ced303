//! The options of a search.

use crate::sim::{FaultBudget, FaultDurations};

/// Whether to reduce the state space.
///
/// The reductions skip dominated states, reorderings of independent steps (partial-order reduction), states between
/// forced steps, and fault end times in repeated rounds of a retry loop.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reductions {
    /// Applies all reductions.
    On,
    /// Applies none. Several times slower, and used to test the reductions.
    Off,
}

/// The faults that a search considers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(clippy::large_enum_variant, reason = "there is only one value per search")]
pub enum FaultModel {
    /// The search injects faults up to a budget, and chooses every duration that is not fixed.
    Searched(FaultBudget, FaultDurations),
    /// The scenario's faults occur at their scripted times.
    Scripted,
}
