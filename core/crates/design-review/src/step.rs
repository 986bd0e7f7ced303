//! The two steps of the advice.

/// A step of the advice.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Step {
    /// Frees a broken design of the harm in its first line.
    Fix,
    /// Frees the design, with that fix, of all harm that lowers its verdict.
    Safety,
}
