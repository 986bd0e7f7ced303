//! The fault-free run of a workload, from which the runs with faults are derived.

use std::sync::Arc;

use locklab_history::choices::Choices;
use locklab_history::time::Span;
use locklab_history::{ClientEvent, EventKind, History, LeaseIndex};
use locklab_scenario::{Fault, Scenario, format_faults};
use locklab_simulator::Plan;

use super::Witness;
use super::outcome::RunOutcome;
use super::setup::{Rejection, Setup, Variant};

/// A variant of a workload prepared for one lock, with its fault-free history.
#[derive(Clone, Debug)]
pub(super) struct Baseline<'a> {
    pub setup: Setup<'a>,
    pub variant: Variant,
    pub scenario: Scenario,
    pub plan: Plan,
    pub history: History,
}

impl Baseline<'_> {
    /// The step limit. A run that reaches it without corrupting data is undecided.
    pub const MAX_STEPS: u64 = 50_000;

    pub fn has_acquisition(&self) -> bool {
        let entered = |kind: &EventKind| matches!(kind, EventKind::Client { event: ClientEvent::Entered { .. }, .. });
        self.history.events.iter().any(|event| entered(&event.kind))
    }

    /// Returns the longest lease that the service granted or extended, if any had a TTL.
    pub fn longest_lease(&self) -> Option<Span> {
        let leases = LeaseIndex::new(&self.history);
        let terms = leases.iter().flat_map(|lease| &lease.terms);
        terms.filter_map(|term| Some(term.expires_at?.since(term.since))).max()
    }

    /// Classifies the fault-free run.
    pub fn outcome(&self) -> RunOutcome {
        RunOutcome::new(&self.history, &self.setup)
    }

    /// Repeats the run with `faults` injected, and classifies it.
    pub fn run(&self, faults: &[Fault]) -> Result<RunOutcome, Rejection> {
        self.simulate(Plan { faults: faults.to_vec(), ..self.plan.clone() })
    }

    /// Like [`Baseline::run`], for a copy of the scenario with other faults and start times. This is much faster than
    /// planning it anew. Each client must be a process that runs once.
    pub fn run_rescheduled(&self, scenario: &Scenario) -> Result<RunOutcome, Rejection> {
        let mut plan = Plan { faults: scenario.faults.clone(), ..self.plan.clone() };
        plan.clients.iter_mut().zip(&scenario.clients).for_each(|(planned, client)| planned.starts = client.starts);
        self.simulate(plan)
    }

    fn simulate(&self, plan: Plan) -> Result<RunOutcome, Rejection> {
        let (run, _) = locklab_simulator::simulate_once(Arc::new(plan), Choices::defaults(), Self::MAX_STEPS)
            .map_err(Rejection::Unsupported)?;
        Ok(RunOutcome::new(&run.history, &self.setup))
    }

    /// Returns the inputs that repeat the run with these faults.
    pub fn witness(&self, faults: &[Fault]) -> Witness {
        let (workload, lock) = (self.setup.workload(), self.setup.cell.mechanism.lock);
        let scenario = Scenario { faults: faults.to_vec(), ..self.scenario.clone() };
        Witness {
            scenario: workload.name().to_owned(),
            lock: lock.name.to_string(),
            overrides: scenario.overrides_from(&workload.scenario(lock), lock),
            faults: (!faults.is_empty()).then(|| format_faults(faults, &self.plan.header)),
            violated: Vec::new(),
        }
    }
}
