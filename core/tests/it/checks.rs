//! Tests of verdicts, metrics and explanations on hand-written histories.

mod explanations;
mod metrics;
mod properties;
mod random;
mod run_verdict;
