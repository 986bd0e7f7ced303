//! Model checking and related analyses.
//!
//! | Analysis | Result |
//! | --- | --- |
//! | [`Search`] | A minimal counterexample, or the verdict that a property holds within explicit [`Bound`]s |
//! | [`envelope`] | The parameter values at which a verdict changes |
//!
//! This crate contains the algorithms. `locklab-api` validates requests, schedules the work and builds reports.

mod budget;
mod cost;
mod counterexample;
pub mod envelope;
mod messages;
mod search;
mod sink;

pub use budget::{fault_class, scenario_budget, scenario_durations};
pub use cost::Cost;
pub use counterexample::Counterexample;
pub use search::{
    Answer, Arrivals, Bound, FaultModel, Lane, Progress, Reductions, Search, SearchCoverage, SearchOptions, Summary,
};

locklab_i18n::translations!();
