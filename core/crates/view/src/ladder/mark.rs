//! The symbol and the color of a verdict.

use locklab_checker::{Headline, RunVerdict};

use crate::document::TextTone;

/// A [`RunVerdict`] as one symbol, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ResultMark {
    /// There was no damage.
    Passed,
    /// The lock failed, and the data is intact by luck, or the run shows nothing about it.
    Risky,
    /// The run was not judged.
    Unknown,
    /// There was harm.
    Failed,
}

/// The mark of one run, which goes with the words of its headline.
impl From<&Headline> for ResultMark {
    fn from(headline: &Headline) -> ResultMark {
        if headline.is_lucky { ResultMark::Risky } else { headline.verdict.into() }
    }
}

/// The mark of a search, or of several runs.
impl From<RunVerdict> for ResultMark {
    fn from(verdict: RunVerdict) -> ResultMark {
        match verdict {
            RunVerdict::DataCorrupted | RunVerdict::LockStuck | RunVerdict::WorkRepeated | RunVerdict::WorkNotDone => {
                ResultMark::Failed
            }
            RunVerdict::LockFailed => ResultMark::Risky,
            RunVerdict::NotJudged => ResultMark::Unknown,
            RunVerdict::NoDamage => ResultMark::Passed,
        }
    }
}

impl From<RunVerdict> for TextTone {
    fn from(verdict: RunVerdict) -> TextTone {
        ResultMark::from(verdict).tone()
    }
}

impl ResultMark {
    /// Returns the symbol.
    pub fn symbol(self) -> &'static str {
        match self {
            ResultMark::Passed => "✓",
            ResultMark::Risky => "!",
            ResultMark::Unknown => "?",
            ResultMark::Failed => "✗",
        }
    }

    /// Returns the color.
    pub fn tone(self) -> TextTone {
        match self {
            ResultMark::Passed => TextTone::Success,
            ResultMark::Risky | ResultMark::Unknown => TextTone::Warning,
            ResultMark::Failed => TextTone::Error,
        }
    }
}
