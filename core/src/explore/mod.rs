//! Model checking and related analyses.
//!
//! | Analysis | Result |
//! | --- | --- |
//! | [`Search`] | A minimal counterexample, or the verdict that a property holds within explicit [`Bound`]s |
//! | [`envelope`] | The parameter values at which a verdict changes |
//! | [`risk`] | The probability of a violation, given the fault rates of a deployment |
//! | [`Swarm`] | Counterexamples from random runs, for state spaces that are too large to search |
//! | [`shrink`] | A smaller version of a counterexample |
//!
//! This module contains the algorithms. [`api`](crate::api) validates requests, schedules the work and builds reports.

mod budget;
mod cost;
mod counterexample;
pub mod envelope;
mod messages;
pub mod risk;
mod search;
pub mod shrink;
mod sink;
mod swarm;

pub use budget::{BudgetError, fault_class, parse_budget, scenario_budget, scenario_durations};
pub use cost::Cost;
pub use counterexample::Counterexample;
pub use search::{
    Answer, Arrivals, Bound, FaultModel, Lane, Progress, Reductions, Search, SearchCoverage, SearchOptions, Summary,
};
pub use swarm::{Swarm, SwarmRun};
