//! Durations in proportion to the TTL.

use locklab_history::time::Span;

/// A factor that scales a duration, so that one plan suits every TTL.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Fraction {
    numerator: u64,
    denominator: u64,
}

impl Fraction {
    /// Creates the fraction `numerator / denominator`.
    pub const fn new(numerator: u64, denominator: u64) -> Fraction {
        Fraction { numerator, denominator }
    }

    /// Creates the fraction `percent / 100`.
    pub const fn percent(percent: u64) -> Fraction {
        Fraction::new(percent, 100)
    }

    /// Creates a whole multiple.
    pub const fn times(factor: u64) -> Fraction {
        Fraction::new(factor, 1)
    }

    /// Returns this fraction of `whole`, rounded down to milliseconds.
    pub const fn of(self, whole: Span) -> Span {
        Span::from_millis(whole.as_millis() * self.numerator / self.denominator)
    }
}
