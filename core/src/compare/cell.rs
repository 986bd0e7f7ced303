//! Evaluates one mechanism under one failure mode.

use std::sync::Arc;

use super::injection::{Injections, injections};
use super::injection_point::{InjectionPoint, injection_points};
use super::outcome::{FAULTY_CLIENT, RunOutcome, Severity};
use super::workload::{self, Overrides};
use super::{CellResult, CellVerdict, FailureMode, Inapplicable, Mechanism, Witness, Workload, messages};
use crate::choices::Choices;
use crate::history::{ClientEvent, EventKind, History};
use crate::i18n::Text;
use crate::locks::{LockSpec, ServerRequirement};
use crate::scenario::{Fault, format_faults};
use crate::sim::{self, Model, NotApplicable, Plan, Recorder, World};
use crate::time::Span;

/// The step limit, which stops runs that do not terminate.
const MAX_STEPS: u64 = 50_000;

/// A cell of the comparison matrix.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cell {
    /// The mechanism under test.
    pub mechanism: Mechanism,
    /// The failure mode to inject.
    pub failure_mode: FailureMode,
}

/// A workload prepared for one lock, with its fault-free history.
#[derive(Clone, Debug)]
pub(super) struct Baseline {
    pub workload: Workload,
    pub overrides: Overrides,
    pub plan: Plan,
    pub history: History,
}

impl Cell {
    /// Runs the workload once for each injection. If any run corrupts data, also finds the threshold.
    pub fn evaluate(&self) -> CellResult {
        let mut result = self.run_injections();
        if result.verdict == CellVerdict::Corrupted {
            result.threshold = self.threshold();
        }
        result
    }

    /// Like [`Cell::evaluate`], but skips the threshold search.
    pub(super) fn run_injections(&self) -> CellResult {
        let (workload, variants) = workload::variants(&self.mechanism, self.failure_mode);
        let mut tally = Tally::default();
        for overrides in variants {
            let baseline = match Baseline::new(workload, overrides, self.mechanism.lock) {
                Ok(baseline) => baseline,
                Err(NotApplicable { reason }) => return CellResult::not_applicable(Inapplicable::Incompatible(reason)),
            };
            let Injections { runs, coverage } = match injections(self.failure_mode, &baseline) {
                Ok(placements) => placements,
                Err(reason) => return CellResult::not_applicable(reason),
            };
            tally.coverage = coverage;
            for faults in runs {
                let outcome = baseline.run(&faults, self.failure_mode);
                // A run in which no fault took effect is no evidence of fault tolerance.
                if !faults.is_empty() && outcome.ineffective_faults == faults.len() {
                    continue;
                }
                tally.add(outcome, || baseline.witness(&faults, &self.mechanism));
            }
        }
        tally.finish()
    }
}

impl Baseline {
    /// Prepares a workload for `lock`. If no client acquires the lock in the fault-free run, retries with replicas (for
    /// locks that use WAIT) and then with a longer lease (for services with a minimum TTL).
    ///
    /// # Errors
    /// Fails if the lock is incompatible with the workload or is never acquired.
    pub fn new(workload: Workload, overrides: Overrides, lock: &LockSpec) -> Result<Baseline, NotApplicable> {
        let replicated =
            if lock.requires == ServerRequirement::Redis { workload::replicated() } else { Overrides::new() };
        for extra in [Overrides::new(), replicated, workload::long_lease()] {
            let baseline = Baseline::prepare(workload, overrides.iter().cloned().chain(extra).collect(), lock)?;
            if baseline.has_acquisition() {
                return Ok(baseline);
            }
        }
        Err(NotApplicable { reason: messages::never_acquired() })
    }

    fn prepare(workload: Workload, overrides: Overrides, lock: &LockSpec) -> Result<Baseline, NotApplicable> {
        let scenario = workload.scenario(&overrides);
        let plan = Plan::new(&scenario, lock)?;
        let (run, _) = sim::simulate_once(Arc::new(plan.clone()), Choices::defaults(), sim::MAX_STEPS)?;
        Ok(Baseline { workload, overrides, plan, history: run.history })
    }

    pub fn injection_points(&self) -> Vec<InjectionPoint> {
        injection_points(&self.history, FAULTY_CLIENT)
    }

    fn has_acquisition(&self) -> bool {
        let entered = |kind: &EventKind| matches!(kind, EventKind::Client { event: ClientEvent::Entered { .. }, .. });
        self.history.events.iter().any(|event| entered(&event.kind))
    }

    pub fn ttl(&self) -> Span {
        self.plan.params.first().map_or(Span::from_secs(3), |params| params.ttl)
    }

    /// Returns how long an unresponsive holder blocks other clients: the TTL plus any lock delay (Consul).
    pub fn blocking_time(&self) -> Span {
        self.ttl() + self.plan.lock.lock_delay()
    }

    /// Returns the longest fault duration to try, which outlasts both the lease and the next holder's work.
    pub fn max_fault_duration(&self) -> Span {
        self.blocking_time() + Span(self.blocking_time().0 / 3 * 2)
    }

    pub fn run(&self, faults: &[Fault], failure_mode: FailureMode) -> RunOutcome {
        let plan = Arc::new(Plan { faults: faults.to_vec(), ..self.plan.clone() });
        let Ok(mut world) = World::new(plan.clone(), Model::new(plan), Recorder::default(), Choices::defaults());
        let Ok(_) = world.run_to_end(MAX_STEPS);
        RunOutcome::from_events(&world.into_sink().events, &self.plan.header, self.workload, failure_mode)
    }

    pub fn witness(&self, faults: &[Fault], mechanism: &Mechanism) -> Witness {
        let mut overrides = self.overrides.clone();
        if !faults.is_empty() {
            overrides.push(("fault".into(), format_faults(faults, &self.plan.header)));
        }
        Witness {
            scenario: self.workload.name().to_owned(),
            lock: mechanism.lock.name.to_string(),
            overrides,
            violated: Vec::new(),
        }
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
    coverage: Text,
    worst: Option<(Rank, Witness)>,
}

/// Ranks candidate witnesses by severity, then by whether critical sections overlapped.
type Rank = (Severity, bool);

impl Tally {
    fn add(&mut self, run: RunOutcome, witness: impl FnOnce() -> Witness) {
        self.runs += 1;
        self.corrupted += u32::from(run.severity == Severity::Corrupted);
        self.unavailable += u32::from(run.severity == Severity::Unavailable);
        self.overlapped += u32::from(run.overlapped);
        self.completed += u32::from(run.completed);
        self.longest_wait = self.longest_wait.max(run.longest_wait);
        let rank = (run.severity, run.overlapped);
        let worst = self.worst.as_ref().map_or((Severity::Safe, false), |(worst, _)| *worst);
        // Keep the first run that corrupts data, with or without overlap.
        let is_worse = worst.0 != Severity::Corrupted && rank > worst;
        if is_worse {
            self.worst = Some((rank, Witness { violated: run.violated, ..witness() }));
        }
    }

    fn finish(self) -> CellResult {
        if self.runs == 0 {
            return CellResult::not_applicable(Inapplicable::NoEffect);
        }
        let verdict = match (self.corrupted, self.unavailable) {
            (0, 0) => CellVerdict::Safe,
            (0, _) => CellVerdict::Unavailable,
            _ => CellVerdict::Corrupted,
        };
        CellResult {
            verdict,
            runs: self.runs,
            corrupted: self.corrupted,
            unavailable: self.unavailable,
            overlapped: self.overlapped,
            completed: self.completed,
            longest_wait: self.longest_wait,
            coverage: self.coverage,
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
        assert_eq!(Tally::default().finish().verdict, CellVerdict::NotApplicable { reason: Inapplicable::NoEffect });
    }
}
