//! The model checker. A [`Search`] finds a minimal counterexample, or that a property holds within explicit [`Bound`]s.
//!
//! This crate contains the algorithms. `locklab-api` validates requests, schedules the work and builds reports.

mod budget;
mod cost;
mod counterexample;
mod messages;
mod search;
mod sink;

pub use budget::{fault_class, scenario_budget};
pub use cost::Cost;
pub use counterexample::Counterexample;
pub use search::{
    Arrivals, Bound, Reductions, Search, SearchAnswer, SearchCoverage, SearchLane, SearchOptions, SearchProgress,
    Summary,
};

locklab_i18n::translations!();
