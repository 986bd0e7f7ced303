//! Evaluates one mechanism under one failure mode.

use locklab_scenario::Fault;
use locklab_simulator::NotApplicable;

use super::baseline::Baseline;
use super::outcome::{RunOutcome, Severity};
use super::setup::{Rejection, Setup};
use super::{CellResult, CellVerdict, FailureMode, Inapplicable, Mechanism, Timing, Untested, Witness, messages};

/// A cell of the comparison matrix.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cell<'a> {
    /// The mechanism under test.
    pub mechanism: Mechanism<'a>,
    /// The failure mode to inject.
    pub failure_mode: FailureMode,
}

impl<'a> Cell<'a> {
    /// Injects the fault into each variant of the workload, and finds the threshold if it corrupts data.
    ///
    /// # Errors
    /// Fails if a run uses a command that is not modelled.
    pub fn evaluate(&self, timing: Timing) -> Result<CellResult, NotApplicable> {
        self.run_with_threshold(timing).or_else(result_without_runs)
    }

    /// Like [`Cell::evaluate`], but skips the threshold search.
    ///
    /// # Errors
    /// Fails if a run uses a command that is not modelled.
    pub fn decide(&self, timing: Timing) -> Result<CellResult, NotApplicable> {
        self.run_variants(timing).map(|(result, _)| result).or_else(result_without_runs)
    }

    fn run_with_threshold(&self, timing: Timing) -> Result<CellResult, Rejection> {
        let (mut result, corrupting) = self.run_variants(timing)?;
        if let Some(baseline) = corrupting {
            result.threshold = baseline.threshold()?;
        }
        Ok(result)
    }

    /// Returns the result, and the first variant in which the fault corrupted data, if it did in any.
    fn run_variants(&self, timing: Timing) -> Result<(CellResult, Option<Baseline<'a>>), Rejection> {
        let setup = Setup::new(*self, timing)?;
        // The user gave a work time below the TTL, although the failure mode is about work that outlasts the lease.
        let long_work_fits_lease = self.failure_mode.has_long_work() && setup.work() < timing.ttl();
        if long_work_fits_lease && self.failure_mode != FailureMode::LongWork {
            return Err(Rejection::Inapplicable(Inapplicable::ShortWork));
        }
        let baselines = setup.variants().into_iter().map(|variant| setup.baseline(variant));
        let baselines = baselines.collect::<Result<Vec<Baseline>, Rejection>>()?;
        // The first variant decides whether the fault applies. The others may lack injection points, for example if
        // client A never releases the lock in them.
        baselines[0].injections().map_err(Rejection::Inapplicable)?;
        // If a fault-free run already corrupts data or is undecided, injecting the fault would show nothing more.
        let skips_fault = self.failure_mode.case().is_some()
            && baselines.iter().any(|baseline| baseline.outcome().severity >= Severity::Unknown);
        let (mut tally, mut corrupting) = (Tally::default(), None);
        for baseline in &baselines {
            for faults in if skips_fault { vec![Vec::new()] } else { baseline.injections().unwrap_or_default() } {
                tally.add(baseline.run(&faults)?, &faults, baseline);
            }
            if tally.result.corrupted > 0 && !skips_fault {
                corrupting.get_or_insert_with(|| baseline.clone());
            }
        }
        let result = CellResult { without_fault: skips_fault && tally.result.corrupted > 0, ..tally.finish()? };
        if result.verdict == CellVerdict::Safe {
            if long_work_fits_lease {
                return Err(Rejection::Inapplicable(Inapplicable::ShortWork));
            }
            // The faults are sized for the TTL, so they prove nothing about a lock that takes a longer lease.
            if let Some(lease) = baselines[0].longest_lease().filter(|lease| *lease >= setup.past_expiry()) {
                return Err(Rejection::Untested(Untested::LongerLease(lease)));
            }
        }
        Ok((CellResult { coverage: messages::coverage(&setup, skips_fault), ..result }, corrupting))
    }
}

fn result_without_runs(rejection: Rejection) -> Result<CellResult, NotApplicable> {
    let verdict = match rejection {
        Rejection::Inapplicable(reason) => CellVerdict::NotApplicable { reason },
        Rejection::Untested(reason) => CellVerdict::NotTested { reason },
        Rejection::Unsupported(error) => return Err(error),
    };
    Ok(CellResult { verdict, ..CellResult::default() })
}

/// Accumulates the runs of a cell.
#[derive(Debug, Default)]
struct Tally {
    result: CellResult,
    worst: Rank,
}

/// Orders runs to find the worst, which becomes the cell's [`Witness`]: by severity, then by whether critical
/// sections overlapped.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    severity: Severity,
    overlapped: bool,
}

impl Tally {
    fn add(&mut self, run: RunOutcome, faults: &[Fault], baseline: &Baseline) {
        // A run is evidence of fault tolerance only if a fault took effect and clients competed.
        let is_effective = faults.is_empty() || run.ineffective_faults < faults.len();
        if !is_effective || (run.severity == Severity::Safe && !run.contended) {
            return;
        }
        let result = &mut self.result;
        result.runs += 1;
        result.corrupted += u32::from(run.severity == Severity::Corrupted);
        result.stuck += u32::from(run.severity == Severity::Stuck);
        result.unavailable += u32::from(run.severity == Severity::Unavailable);
        result.overlapped += u32::from(run.overlapped);
        result.completed += u32::from(run.completed);
        result.longest_wait = result.longest_wait.max(run.longest_wait);
        result.undecided = result.undecided.take().or(run.undecided);
        let rank = Rank { severity: run.severity, overlapped: run.overlapped };
        // Keep the first run that corrupts data, with or without overlap.
        if self.worst.severity != Severity::Corrupted && rank > self.worst {
            self.worst = rank;
            result.witness = Some(Witness { violated: run.violated, ..baseline.witness(faults) });
        }
    }

    fn finish(self) -> Result<CellResult, Rejection> {
        let verdict = match self.worst.severity {
            _ if self.result.runs == 0 => return Err(Rejection::Untested(Untested::NotReached)),
            Severity::Safe => CellVerdict::Safe,
            Severity::Unavailable => CellVerdict::Unavailable,
            Severity::Stuck => CellVerdict::Stuck,
            Severity::Unknown => CellVerdict::Unknown,
            Severity::Corrupted => CellVerdict::Corrupted,
        };
        let undecided = self.result.undecided.filter(|_| verdict == CellVerdict::Unknown);
        Ok(CellResult { verdict, undecided, ..self.result })
    }
}

#[cfg(test)]
mod tests {
    use locklab_history::time::Span;
    use locklab_simulator::planner::faults;

    use super::*;
    use crate::find_mechanisms;
    use crate::outcome::FAULTY_CLIENT;
    use crate::setup::Variant;

    #[test]
    fn a_harmless_run_counts_only_with_contention_and_an_effective_fault() {
        let mechanism = find_mechanisms("v4").expect("a built-in lock")[0];
        let setup = Setup::new(Cell { mechanism, failure_mode: FailureMode::Pause }, Timing::default()).unwrap();
        for (stagger, is_effective, is_tested) in [(1, true, true), (9, true, false), (1, false, false)] {
            let baseline =
                setup.baseline(Variant { stagger: Span::from_secs(stagger), ..setup.variants()[0] }).unwrap();
            let mut fault = baseline.injections().unwrap()[0][0].clone();
            fault.kind = faults::pause(FAULTY_CLIENT, Span::from_millis(1));
            // A fault has no effect if it waits for an occurrence of its trigger that never comes.
            fault.at.occurrence += if is_effective { 0 } else { 9 };
            let (mut tally, faults) = (Tally::default(), [fault]);
            tally.add(baseline.run(&faults).unwrap(), &faults, &baseline);
            assert_eq!(tally.finish().is_ok(), is_tested, "B starts after {stagger} s, effective: {is_effective}");
        }
    }
}
