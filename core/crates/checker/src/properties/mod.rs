//! One monitor per property. Each monitor's doc comment is the exact definition of its property.
//!
//! A property is *exercised* once a run has given its monitor something to check. Until then it cannot hold.

pub mod available;
pub mod continuity;
pub mod exactly_once;
pub mod fairness;
pub mod false_success;
pub mod fencing_monotonic;
pub mod foreign_release;
mod job_runs;
pub mod leak;
pub mod lost_update;
pub mod missed_run;
pub mod mutual_exclusion;
pub mod no_deadlock;
pub mod overrun;
pub mod oversell;
pub mod progress;
pub mod stale_write;
