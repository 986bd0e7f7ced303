//! Recommends a locking mechanism based on simulation results.
//!
//! A [`Situation`] determines the candidates and the failure modes that they must tolerate. [`advise`] evaluates those
//! cells of the comparison and picks the simplest candidate that passes all of them. It also reports the remaining
//! risks. The advice has the same limits as the [comparison](super).

mod candidates;
mod messages;
mod question;
mod remedy;

use candidates::Requirement;
pub use question::{Check, Impact, Server, Situation, Task};
pub use remedy::Remedy;

use locklab_simulator::planner::Fraction;

use super::timing::LONG_WORK;
use super::{Cell, CellResult, CellVerdict, FailureMode, Mechanism, Timing};

/// A recommendation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Advice {
    /// The recommended mechanism.
    pub choice: Mechanism<'static>,
    /// Other mechanisms that did equally well, in order of preference.
    pub alternatives: Vec<Mechanism<'static>>,
    /// The results of the recommended mechanism for each requirement.
    pub reasons: Vec<Evidence>,
    /// The rejected candidates, each with the result that ruled it out.
    pub rejected: Vec<Evidence>,
    /// The failure modes that the recommended mechanism does not tolerate.
    pub remaining_risks: Vec<Evidence>,
}

/// An evaluated cell that supports or rules out a mechanism.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Evidence {
    /// The mechanism and the failure mode.
    pub cell: Cell<'static>,
    /// The result.
    pub result: CellResult,
    /// Whether overlapping critical sections count as a failure even if the data is safe.
    pub is_strict: bool,
}

/// The number of other suitable mechanisms that the advice names.
const MAX_ALTERNATIVES: usize = 2;

/// The longest work, in TTLs, that is simulated for [`FailureMode::LongWork`], which needs few runs.
const MAX_WORK: Fraction = Fraction::times(100);

impl Situation {
    /// Returns the timing at which a failure mode is tested. Very long work is shortened to keep the advice quick.
    pub fn timing_under(&self, failure_mode: FailureMode) -> Timing {
        self.timing.with_work_limit(if failure_mode == FailureMode::LongWork { MAX_WORK } else { LONG_WORK })
    }

    /// Returns the failure modes to consider. If the user gave a work time, every run uses it, so the combinations with
    /// long work would be duplicates.
    fn failure_modes(&self) -> impl Iterator<Item = FailureMode> {
        FailureMode::ALL.into_iter().filter(|mode| self.timing.work().is_none() || *mode == mode.base())
    }
}

impl Advice {
    /// Returns whether the recommended mechanism is lock-free.
    pub fn needs_no_lock(&self) -> bool {
        !self.choice.lock.guarantees.exclusion
    }

    /// Returns whether the recommended mechanism meets every requirement.
    pub fn is_sufficient(&self) -> bool {
        self.reasons.iter().all(Evidence::passes)
    }
}

impl Evidence {
    fn new(mechanism: Mechanism<'static>, requirement: Requirement, situation: &Situation) -> Evidence {
        let Requirement { failure_mode, is_strict } = requirement;
        let cell = Cell { mechanism, failure_mode };
        let result = cell
            .decide(situation.timing_under(failure_mode))
            .unwrap_or_else(|error| CellResult { undecided: Some(error.reason), ..CellResult::default() });
        Evidence { cell, result, is_strict }
    }

    /// Returns the share of runs that corrupted data, in thousandths.
    fn corruption_rate(&self) -> u64 {
        u64::from(self.result.corrupted) * 1_000 / u64::from(self.result.runs.max(1))
    }

    /// Returns whether the mechanism meets this requirement.
    pub fn passes(&self) -> bool {
        let is_safe = matches!(self.result.verdict, CellVerdict::Safe | CellVerdict::NotApplicable { .. });
        is_safe && !(self.is_strict && self.result.overlapped > 0)
    }
}

/// Recommends the simplest mechanism that meets the requirements, or the least bad one if none does.
pub fn advise(situation: &Situation) -> Advice {
    let requirements = candidates::requirements(situation);
    let mut rejected: Vec<Evidence> = Vec::new();
    let mut accepted: Vec<(Mechanism<'static>, Vec<Evidence>)> = Vec::new();
    for mechanism in candidates::candidates(situation) {
        match evaluate(mechanism, &requirements, situation) {
            Ok(reasons) => accepted.push((mechanism, reasons)),
            Err(evidence) if accepted.is_empty() => rejected.push(*evidence),
            Err(_) => {}
        }
        if accepted.len() > MAX_ALTERNATIVES {
            break;
        }
    }
    if accepted.is_empty() {
        // No candidate meets every requirement, so recommend those that do least badly.
        let all = evaluate_all(&rejected, &requirements, situation);
        let best_score = all.iter().map(|(_, reasons)| failure_score(reasons)).min();
        let (best, worse): (Vec<_>, Vec<_>) =
            all.into_iter().partition(|(_, reasons)| Some(failure_score(reasons)) == best_score);
        let (_, best_reasons) = &best[0];
        rejected = worse.iter().map(|(_, reasons)| decisive_failure(reasons, best_reasons)).collect();
        accepted = best;
    }
    let mut accepted = accepted.into_iter();
    let (choice, reasons) = accepted.next().expect("there is at least one candidate");
    Advice {
        choice,
        alternatives: accepted.take(MAX_ALTERNATIVES).map(|(mechanism, _)| mechanism).collect(),
        remaining_risks: remaining_risks(choice, situation, &requirements, &reasons),
        reasons,
        rejected,
    }
}

/// Evaluates the requirements in order and stops at the first failure.
fn evaluate(
    mechanism: Mechanism<'static>,
    requirements: &[Requirement],
    situation: &Situation,
) -> Result<Vec<Evidence>, Box<Evidence>> {
    let evidence = |requirement: &Requirement| {
        let evidence = Evidence::new(mechanism, *requirement, situation);
        if evidence.passes() { Ok(evidence) } else { Err(Box::new(evidence)) }
    };
    requirements.iter().map(evidence).collect()
}

/// Evaluates every requirement for each rejected mechanism.
fn evaluate_all(
    rejected: &[Evidence],
    requirements: &[Requirement],
    situation: &Situation,
) -> Vec<(Mechanism<'static>, Vec<Evidence>)> {
    let evaluate_one = |evidence: &Evidence| {
        let mechanism = evidence.cell.mechanism;
        let reasons = requirements.iter().map(|requirement| Evidence::new(mechanism, *requirement, situation));
        (mechanism, reasons.collect())
    };
    rejected.iter().map(evaluate_one).collect()
}

/// Ranks a mechanism by its number of failed requirements, then by its share of corrupted runs. Lower is better.
fn failure_score(reasons: &[Evidence]) -> (usize, u64) {
    let failures = reasons.iter().filter(|evidence| !evidence.passes());
    (failures.clone().count(), failures.map(Evidence::corruption_rate).sum())
}

/// Returns the requirement on which a rejected mechanism compares worst with the recommended one.
fn decisive_failure(rejected: &[Evidence], recommended: &[Evidence]) -> Evidence {
    let pairs = rejected.iter().zip(recommended).filter(|(other, _)| !other.passes());
    // `max_by_key` returns the last maximum, so reverse to prefer the first.
    let worst = pairs.rev().max_by_key(|(other, chosen)| {
        (chosen.passes(), other.corruption_rate().saturating_sub(chosen.corruption_rate()))
    });
    worst.expect("a rejected mechanism fails a requirement").0.clone()
}

/// Returns all relevant failure modes that `choice` does not tolerate, required or not.
fn remaining_risks(
    choice: Mechanism<'static>,
    situation: &Situation,
    requirements: &[Requirement],
    reasons: &[Evidence],
) -> Vec<Evidence> {
    let required = reasons.iter().filter(|evidence| !evidence.passes()).cloned();
    let others = situation
        .failure_modes()
        .filter(|failure_mode| !requirements.iter().any(|requirement| requirement.failure_mode == *failure_mode));
    let others = others
        .map(|failure_mode| Evidence::new(choice, Requirement { failure_mode, is_strict: false }, situation))
        // If the work alone corrupts data, the `long-work` requirement has already reported that.
        .filter(|evidence| !evidence.passes() && !evidence.result.without_fault);
    required.chain(others).collect()
}
