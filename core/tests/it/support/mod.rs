//! Helpers that parse and run scenarios, panicking on errors.

pub mod history_builder;

use expect_test::ExpectFile;
use locklab_core::choices::Choices;
use locklab_core::locks;
use locklab_core::scenario::Scenario;
use locklab_core::simulator::{self, Run};
use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::TestRunner;

pub fn scenario(name: &str, text: &str) -> Scenario {
    Scenario::parse(name, text).unwrap_or_else(|errors| panic!("{name}: {errors}\n{text}"))
}

/// Runs a scenario with a built-in lock and default choices.
pub fn run(scenario: &Scenario, lock: &str) -> Run {
    let lock = locks::find(lock).unwrap_or_else(|error| panic!("{error}"));
    simulator::run(scenario, lock, Choices::defaults())
        .unwrap_or_else(|refused| panic!("{} with {}: {}", scenario.name, lock.name, refused.reason.english()))
}

/// Draws one value.
pub fn pick<S: Strategy>(strategy: S, runner: &mut TestRunner) -> S::Value {
    strategy.new_tree(runner).unwrap().current()
}

/// Returns how many inputs a random test tries: `full` under `cargo xtask test --all`, and otherwise a quarter of it.
pub fn random_inputs(full: usize) -> usize {
    if is_full_tier() { full } else { full.div_ceil(4) }
}

/// Returns the costly inputs that a test tries: all of them under `cargo xtask test --all`, and otherwise every third.
pub fn sample<T>(inputs: impl IntoIterator<Item = T>) -> impl Iterator<Item = T> {
    inputs.into_iter().step_by(if is_full_tier() { 1 } else { 3 })
}

/// Compares a golden file with the `parts` that a [`sample`] of inputs gave. Only the full tier can update the file.
pub fn assert_golden_has(golden: &ExpectFile, parts: &[String]) {
    if is_full_tier() {
        return golden.assert_eq(&parts.concat());
    }
    let known = golden.data();
    let changed = Vec::from_iter(parts.iter().filter(|part| !known.contains(*part)).map(String::as_str)).concat();
    assert!(changed.is_empty(), "{changed}\nTo accept that, run `cargo xtask bless`.");
}

/// Returns whether the tests run under `cargo xtask test --all`.
pub fn is_full_tier() -> bool {
    std::env::var_os("LOCKLAB_TEST_ALL").is_some()
}
