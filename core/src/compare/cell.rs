//! Evaluates one mechanism under one failure mode.

use super::baseline::Baseline;
use super::outcome::{RunOutcome, Severity};
use super::setup::{Rejection, Setup, Variant};
use super::{CellResult, CellVerdict, FailureMode, Inapplicable, Mechanism, Timing, Witness, messages};
use crate::i18n::Text;
use crate::sim::NotApplicable;
use crate::time::Span;

/// A cell of the comparison matrix.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cell<'a> {
    /// The mechanism under test.
    pub mechanism: Mechanism<'a>,
    /// The failure mode to inject.
    pub failure_mode: FailureMode,
}

impl<'a> Cell<'a> {
    /// Injects the fault into each variant of the workload until one corrupts data, and then finds the threshold.
    ///
    /// # Errors
    /// Fails if a run uses a command that is not modelled.
    pub fn evaluate(&self, timing: Timing) -> Result<CellResult, NotApplicable> {
        self.run_with_threshold(timing).or_else(rejected)
    }

    /// Like [`Cell::evaluate`], but skips the threshold search.
    ///
    /// # Errors
    /// Fails if a run uses a command that is not modelled.
    pub fn decide(&self, timing: Timing) -> Result<CellResult, NotApplicable> {
        self.run_variants(timing).map(|(result, _)| result).or_else(rejected)
    }

    fn run_with_threshold(&self, timing: Timing) -> Result<CellResult, Rejection> {
        let (mut result, corrupting) = self.run_variants(timing)?;
        if let Some(baseline) = corrupting {
            result.threshold = baseline.threshold()?;
        }
        Ok(result)
    }

    /// Returns the result, and the variant that corrupted data, if one did.
    fn run_variants(&self, timing: Timing) -> Result<(CellResult, Option<Baseline<'a>>), Rejection> {
        let setup = Setup::new(*self, timing)?;
        let mut tally = Tally::default();
        for baseline in setup.baselines()? {
            match tally.add_variant(&baseline) {
                // A fault can apply to the first variant only, as when A never gets to release in another.
                Err(Rejection::Inapplicable(_)) if !tally.variants.is_empty() => {}
                result => result?,
            }
            if tally.corrupted > 0 {
                return Ok((tally.finish(&setup), Some(baseline)));
            }
        }
        let result = tally.finish(&setup);
        let fits = timing.work().is_some_and(|work| work < setup.ttl);
        if self.failure_mode == FailureMode::LongWork && fits && result.verdict == CellVerdict::Safe {
            return Err(Rejection::Inapplicable(Inapplicable::ShortWork));
        }
        Ok((result, None))
    }
}

fn rejected(rejection: Rejection) -> Result<CellResult, NotApplicable> {
    match rejection {
        Rejection::Inapplicable(reason) => Ok(CellResult::not_applicable(reason)),
        Rejection::Unsupported(error) => Err(error),
    }
}

/// Accumulates the runs of a cell.
#[derive(Debug, Default)]
struct Tally {
    runs: u32,
    corrupted: u32,
    unavailable: u32,
    overlapped: u32,
    completed: u32,
    longest_wait: Span,
    undecided: Option<Text>,
    variants: Vec<Variant>,
    worst: Option<(Rank, Witness)>,
}

/// Orders candidate witnesses by severity, then by whether critical sections overlapped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    severity: Severity,
    overlapped: bool,
}

impl Rank {
    const HARMLESS: Rank = Rank { severity: Severity::Safe, overlapped: false };
}

impl Tally {
    fn add_variant(&mut self, baseline: &Baseline) -> Result<(), Rejection> {
        for faults in baseline.injections().map_err(Rejection::Inapplicable)? {
            let outcome = baseline.run(&faults)?;
            // A run in which no fault took effect is no evidence of fault tolerance.
            if faults.is_empty() || outcome.ineffective_faults < faults.len() {
                self.add(outcome, || baseline.witness(&faults));
            }
        }
        self.variants.push(baseline.variant);
        Ok(())
    }

    fn add(&mut self, run: RunOutcome, witness: impl FnOnce() -> Witness) {
        self.runs += 1;
        self.corrupted += u32::from(run.severity == Severity::Corrupted);
        self.unavailable += u32::from(run.severity == Severity::Unavailable);
        self.overlapped += u32::from(run.overlapped);
        self.completed += u32::from(run.completed);
        self.longest_wait = self.longest_wait.max(run.longest_wait);
        self.undecided = self.undecided.take().or(run.undecided);
        let rank = Rank { severity: run.severity, overlapped: run.overlapped };
        let worst = self.worst.as_ref().map_or(Rank::HARMLESS, |(worst, _)| *worst);
        // Keep the first run that corrupts data, with or without overlap.
        let is_worse = worst.severity != Severity::Corrupted && rank > worst;
        if is_worse {
            self.worst = Some((rank, Witness { violated: run.violated, ..witness() }));
        }
    }

    fn finish(self, setup: &Setup) -> CellResult {
        if self.runs == 0 {
            return CellResult::not_applicable(Inapplicable::NoEffect);
        }
        let verdict = if self.corrupted > 0 {
            CellVerdict::Corrupted
        } else if self.undecided.is_some() {
            CellVerdict::Unknown
        } else if self.unavailable > 0 {
            CellVerdict::Unavailable
        } else {
            CellVerdict::Safe
        };
        CellResult {
            verdict,
            runs: self.runs,
            corrupted: self.corrupted,
            unavailable: self.unavailable,
            overlapped: self.overlapped,
            completed: self.completed,
            longest_wait: self.longest_wait,
            undecided: self.undecided.filter(|_| self.corrupted == 0),
            coverage: messages::coverage(setup, &self.variants),
            threshold: None,
            witness: self.worst.map(|(_, witness)| witness),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cell_without_effective_runs_is_not_safe() {
        let cell = Cell { mechanism: crate::compare::mechanisms()[0], failure_mode: FailureMode::Pause };
        let setup = Setup::new(cell, Timing::default()).expect("a built-in lock");
        assert_eq!(
            Tally::default().finish(&setup).verdict,
            CellVerdict::NotApplicable { reason: Inapplicable::NoEffect }
        );
    }
}
