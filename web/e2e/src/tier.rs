//! Leaves further inputs of a test to `cargo xtask test --all`.

/// Returns whether the tests run under `cargo xtask test --all`.
pub(crate) fn is_full_tier() -> bool {
    std::env::var_os("LOCKLAB_TEST_ALL").is_some()
}

/// Returns the costly inputs that a test tries: all of them under `cargo xtask test --all`, and otherwise every third.
pub fn sample<T>(inputs: impl IntoIterator<Item = T>) -> impl Iterator<Item = T> {
    inputs.into_iter().step_by(if is_full_tier() { 1 } else { 3 })
}
