//! The verdict on one design under the faults of both files, which comes first in the order of two designs.

use locklab_history::time::Span;
use locklab_i18n::{Text, tr};

use crate::report::{Proviso, provisos};
use crate::{Assessment, Review, Verdict};

/// The tests of one of two designs.
#[derive(Clone, Copy)]
pub(crate) struct Side<'a> {
    /// As its file describes it.
    pub own: Tested<'a>,
    /// With the faults of the other file, if those are different and can happen to it.
    pub with_other_faults: Option<Tested<'a>>,
    pub with_slow_work: Option<Tested<'a>>,
    /// Whether a result counts only once the model checker has attacked it, and not after its ordinary runs.
    pub needs_searches: bool,
}

/// A design, and the review that has tested it.
#[derive(Clone, Copy)]
pub(crate) struct Tested<'a> {
    pub review: &'a Review,
    pub assessment: &'a Assessment,
}

/// A verdict, from worst to best.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Grade {
    Broken,
    AtRisk,
    SafeIf,
    Safe,
}

/// What can be said of a design as a whole.
pub(crate) struct Standing {
    pub verdict: Verdict,
    /// Empty unless it is safe.
    provisos: Vec<Proviso>,
    /// How long a crashed holder keeps the lock, unless that is not up to a lease.
    pub wait_after_crash: Option<Span>,
}

impl<'a> Side<'a> {
    /// Returns the tests from which the design has its verdict.
    pub fn decisive(self) -> Tested<'a> {
        let is_decisive = |it: &Tested| !it.assessment.failures().is_empty() && self.own.verdict() != Verdict::Broken;
        self.with_other_faults.filter(is_decisive).unwrap_or(self.own)
    }
}

impl Tested<'_> {
    pub fn verdict(self) -> Verdict {
        self.review.verdict(self.assessment)
    }
}

impl Standing {
    pub fn of(side: Side) -> Standing {
        let (own, verdict) = (side.own.assessment, side.decisive().verdict());
        let wait_after_crash = match own.design.takes_lock() {
            true => own.design.lock.has_lease.then(|| own.design.leases().1),
            false => Some(Span::ZERO),
        };
        Standing {
            verdict,
            provisos: if verdict == Verdict::Safe { provisos(own) } else { Vec::new() },
            wait_after_crash,
        }
    }

    /// Returns `None` if the design is not judged.
    pub fn grade(&self) -> Option<Grade> {
        match self.verdict {
            Verdict::Broken => Some(Grade::Broken),
            Verdict::AtRisk => Some(Grade::AtRisk),
            Verdict::Safe if self.provisos.is_empty() => Some(Grade::Safe),
            Verdict::Safe => Some(Grade::SafeIf),
            Verdict::NotJudged | Verdict::Undecided => None,
        }
    }

    /// Returns the verdict as it stands after "from", "to" or "still".
    pub fn word(&self) -> Text {
        match self.grade() {
            Some(Grade::Broken) => tr!("grade" => "broken"),
            Some(Grade::AtRisk) => tr!("grade" => "at risk"),
            Some(Grade::SafeIf) => tr!("grade" => "safe with a proviso"),
            Some(Grade::Safe) => tr!("grade" => "safe"),
            None => tr!("grade" => "not judged"),
        }
    }

    /// Returns the clause of a proviso that an `other` safe design lacks, or has with a much wider margin.
    pub fn further_proviso(&self, other: &Standing) -> Option<&Text> {
        let is_further = |own: &&Proviso| {
            let known = other.provisos.iter().find(|it| it.topic == own.topic);
            known.is_none_or(|known| {
                own.margin.zip(known.margin).is_some_and(|(own, known)| is_much_smaller(own, known))
            })
        };
        self.provisos.iter().find(is_further).filter(|_| other.verdict == Verdict::Safe).map(|it| &it.clause)
    }
}

/// Returns whether a margin has lost over a quarter.
pub(super) fn is_much_smaller(margin: u64, former: u64) -> bool {
    4 * u128::from(margin) < 3 * u128::from(former)
}
