//! Tests of verdicts, metrics and explanations on hand-written histories.

mod causes;
mod explanations;
mod metrics;
mod mutations;
mod properties;
mod random;
mod run_verdict;
