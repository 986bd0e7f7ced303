//! Recommends a locking mechanism based on simulation results.
//!
//! A [`Situation`] determines the candidates and the failure modes that they must tolerate. [`advise`] evaluates those
//! cells of the comparison and picks the simplest candidate that passes all of them. It also reports the remaining
//! risks. The advice has the same limits as the [comparison](super).

mod candidates;
mod messages;
mod question;
mod remedy;

use candidates::Demand;
pub use question::{Check, Server, Situation, Stakes, Task};
pub use remedy::Remedy;

use super::{Answer, Cell, Found, Mechanism, Threat};

/// A recommendation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Advice {
    /// The recommended mechanism.
    pub choice: Mechanism,
    /// Other mechanisms that did equally well, in order of preference.
    pub alternatives: Vec<Mechanism>,
    /// The results of the recommended mechanism for each requirement.
    pub reasons: Vec<Reason>,
    /// The rejected candidates, each with the result that ruled it out.
    pub rejected: Vec<Reason>,
    /// The failure modes that the recommended mechanism does not tolerate.
    pub left: Vec<Reason>,
}

/// An evaluated cell that supports or rules out a mechanism.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reason {
    /// The mechanism and the failure mode.
    pub cell: Cell,
    /// The result.
    pub found: Found,
    /// Whether overlapping critical sections count as a failure even if the data is safe.
    pub is_strict: bool,
}

const ALTERNATIVES: usize = 2;

impl Advice {
    /// Returns whether the recommended mechanism is lock-free.
    pub fn needs_no_lock(&self) -> bool {
        !self.choice.lock.promises.exclusion
    }

    /// Returns whether the recommended mechanism meets every requirement.
    pub fn is_enough(&self) -> bool {
        self.reasons.iter().all(Reason::is_good)
    }
}

impl Reason {
    fn new(mechanism: Mechanism, threat: Threat, is_strict: bool) -> Reason {
        let cell = Cell { mechanism, threat };
        Reason { cell, found: cell.trial(), is_strict }
    }

    /// Returns the share of runs that corrupted data, in thousandths.
    fn part_broken(&self) -> u64 {
        u64::from(self.found.broken) * 1_000 / u64::from(self.found.runs.max(1))
    }

    /// Returns whether the mechanism meets this requirement.
    pub fn is_good(&self) -> bool {
        let is_unharmed = matches!(self.found.answer, Answer::Held | Answer::NotApplicable { .. });
        is_unharmed && !(self.is_strict && self.found.overlapped > 0)
    }
}

/// Recommends the simplest mechanism that meets the requirements, or the least bad one if none does.
pub fn advise(situation: &Situation) -> Advice {
    let demands = candidates::demands(situation);
    let mut rejected: Vec<Reason> = Vec::new();
    let mut enough: Vec<(Mechanism, Vec<Reason>)> = Vec::new();
    for mechanism in candidates::candidates(situation) {
        match withstands(mechanism, &demands) {
            Ok(reasons) => enough.push((mechanism, reasons)),
            Err(reason) if enough.is_empty() => rejected.push(*reason),
            Err(_) => {}
        }
        if enough.len() > ALTERNATIVES {
            break;
        }
    }
    if enough.is_empty() {
        let all = whole(&rejected, &demands);
        let least = all.iter().map(|(_, reasons)| badness(reasons)).min();
        let (as_good, worse): (Vec<_>, Vec<_>) =
            all.into_iter().partition(|(_, reasons)| Some(badness(reasons)) == least);
        rejected = worse.iter().map(|(_, others)| worst_against(others, &as_good[0].1)).collect();
        enough = as_good;
    }
    let mut enough = enough.into_iter();
    let (choice, reasons) = enough.next().expect("there is at least one candidate");
    Advice {
        choice,
        alternatives: enough.take(ALTERNATIVES).map(|(mechanism, _)| mechanism).collect(),
        left: left(choice, situation, &demands, &reasons),
        reasons,
        rejected,
    }
}

/// Evaluates the requirements in order and stops at the first failure.
fn withstands(mechanism: Mechanism, demands: &[Demand]) -> Result<Vec<Reason>, Box<Reason>> {
    let reason = |demand: &Demand| {
        let reason = Reason::new(mechanism, demand.threat, demand.is_strict);
        if reason.is_good() { Ok(reason) } else { Err(Box::new(reason)) }
    };
    demands.iter().map(reason).collect()
}

/// Evaluates every requirement for each rejected mechanism.
fn whole(rejected: &[Reason], demands: &[Demand]) -> Vec<(Mechanism, Vec<Reason>)> {
    let whole = |reason: &Reason| {
        let mechanism = reason.cell.mechanism;
        let reasons = demands.iter().map(|demand| Reason::new(mechanism, demand.threat, demand.is_strict));
        (mechanism, reasons.collect())
    };
    rejected.iter().map(whole).collect()
}

/// Ranks a mechanism by its number of failed requirements, then by its share of corrupted runs. Lower is better.
fn badness(reasons: &[Reason]) -> (usize, u64) {
    let bad = reasons.iter().filter(|reason| !reason.is_good());
    (bad.clone().count(), bad.map(Reason::part_broken).sum())
}

/// Returns the requirement on which a rejected mechanism compares worst with the recommended one.
fn worst_against(others: &[Reason], choice: &[Reason]) -> Reason {
    let pairs = others.iter().zip(choice).filter(|(other, _)| !other.is_good());
    // `max_by_key` returns the last maximum, so reverse to prefer the first.
    let worst = pairs
        .rev()
        .max_by_key(|(other, chosen)| (chosen.is_good(), other.part_broken().saturating_sub(chosen.part_broken())));
    worst.expect("a rejected mechanism fails a requirement").0.clone()
}

/// Returns all relevant failure modes that `choice` does not tolerate, required or not.
fn left(choice: Mechanism, situation: &Situation, demands: &[Demand], reasons: &[Reason]) -> Vec<Reason> {
    let demanded = reasons.iter().filter(|reason| !reason.is_good()).cloned();
    let others = Threat::ALL.into_iter().filter(|threat| !demands.iter().any(|demand| demand.threat == *threat));
    let others = others.filter(|threat| *threat != Threat::LongWork || candidates::may_outlast_a_lease(situation));
    let others = others.map(|threat| Reason::new(choice, threat, false)).filter(|reason| !reason.is_good());
    demanded.chain(others).collect()
}
//@ Reason Evidence, left remaining_risks, ALTERNATIVES MAX_ALTERNATIVES, is_enough is_sufficient, part_broken corruption_rate, is_good passes, is_unharmed is_safe, demands requirements, demand requirement, demanded required, enough accepted, withstands evaluate, whole evaluate_all, badness failure_score, as_good best, worst_against decisive_failure
//@ threat failure_mode, found result
