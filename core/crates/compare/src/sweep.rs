//! Injects the failure modes into a workload.
//!
//! Implement [`SweptWorkload`], and then for each failure mode:
//!
//! 1. Create a [`Setup`], and run a [`Baseline`] for each of its variants.
//! 2. [Run](Baseline::run_rescheduled) each baseline with each of its [injections](Baseline::injections).
//! 3. Add the outcomes to a [`Tally`], which gives the verdict.

pub use crate::baseline::{Baseline, run_once};
pub use crate::durations::LASTING;
pub use crate::outcome::{FAULTY_CLIENT, Goal, HEALTHY_CLIENT, Rank, RunOutcome};
pub use crate::setup::{Rejection, Setup, SweptWorkload, Variant};
pub use crate::tally::Tally;
pub use crate::timing::{FIRST_START, LONG_WORK};
