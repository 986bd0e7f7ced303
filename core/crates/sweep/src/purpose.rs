//! What the runs of a sweep are for. All that differs between a review and a comparison follows from this.

/// The question that a design is tested for.
///
/// | | `Review` | `Baseline` | `StandardComparison` | `FileComparison` |
/// | --- | --- | --- | --- | --- |
/// | A hung task and a duplicate | if the file states one | yes | yes | yes |
/// | Durations around the lock's timers, and what a pass has cost | no | no | yes | yes |
/// | The model checker | yes | yes | no | yes |
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// Is this design safe?
    Review,
    /// Is the new file worse than the old one? The caller selects the faults that either states.
    Baseline,
    /// Which lock survives which fault, in the built-in workload?
    StandardComparison,
    /// The same for the user's file, whose own design is the first row.
    FileComparison,
}

impl Purpose {
    /// Returns whether a hung task and a duplicate are injected even if the file states none.
    pub fn has_unstated_faults(self) -> bool {
        self != Purpose::Review
    }

    /// Returns whether the results fill a table of locks and faults, in which every cell needs an answer.
    pub fn is_comparison(self) -> bool {
        matches!(self, Purpose::StandardComparison | Purpose::FileComparison)
    }

    /// Returns whether the model checker attacks what the ordinary runs have passed.
    pub fn has_model_checker(self) -> bool {
        self != Purpose::StandardComparison
    }
}
