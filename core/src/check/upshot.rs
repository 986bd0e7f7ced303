//! What a run amounts to, in a word: the same for everyone who reports it.

use super::{Property, Totals, Unstruck, Verdict};
use crate::history::Header;
use crate::i18n::Text;
use crate::tr;

/// What a run amounts to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Upshot {
    /// A promise was broken.
    Broken,
    /// Nothing broke as far as one can tell, and of some promise one cannot.
    Unknown,
    /// Nobody ever got the lock: then it could not break anything.
    NeverGot,
    /// Nothing broke.
    Held {
        /// The faults that did nothing, as they follow the word; empty where all struck.
        without: Text,
    },
}

impl Upshot {
    pub(super) fn of(
        header: &Header,
        verdicts: &[(Property, Verdict)],
        totals: &Totals,
        unstruck: &[Unstruck],
    ) -> Upshot {
        let is_any = |of: fn(&Verdict) -> bool| verdicts.iter().any(|(_, verdict)| of(verdict));
        if is_any(Verdict::is_broken) {
            Upshot::Broken
        } else if is_any(|verdict| *verdict == Verdict::Unknown) {
            Upshot::Unknown
        } else if header.promises.exclusion && totals.grants == 0 {
            Upshot::NeverGot
        } else {
            Upshot::Held { without: Unstruck::without(unstruck) }
        }
    }

    /// In a word.
    pub fn title(&self) -> Text {
        match self {
            Upshot::Broken => tr!("Broken", "被破坏"),
            Upshot::Unknown => tr!("Unknown", "无法判定"),
            Upshot::NeverGot => tr!("Not tested", "未经检验"),
            Upshot::Held { .. } => tr!("Held", "守住了"),
        }
    }

    /// The word and what belongs to it.
    pub fn said(&self) -> Text {
        tr!("{title}{proviso}", "{title}{proviso}", title = self.title(), proviso = self.proviso())
    }

    /// What belongs to the word, as it follows it; empty where it says everything.
    pub fn proviso(&self) -> Text {
        match self {
            Upshot::Broken | Upshot::Unknown => Text::default(),
            Upshot::NeverGot => tr!(": nobody ever got the lock", "：始终没有人得到锁"),
            Upshot::Held { without } => without.clone(),
        }
    }
}
