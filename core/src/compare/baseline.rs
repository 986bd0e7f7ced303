//! The fault-free run of a workload, from which the runs with faults are derived.

use std::sync::Arc;

use super::Witness;
use super::injection_point::{InjectionPoint, injection_points};
use super::outcome::{FAULTY_CLIENT, RunOutcome};
use super::setup::{Rejection, Setup, Variant};
use super::workload::Overrides;
use crate::choices::Choices;
use crate::history::{ClientEvent, EventKind, History};
use crate::scenario::{Fault, format_faults};
use crate::sim::{self, Plan};

/// A variant of a workload prepared for one lock, with its fault-free history.
#[derive(Clone, Debug)]
pub(super) struct Baseline {
    pub setup: Setup,
    pub variant: Variant,
    pub overrides: Overrides,
    pub plan: Plan,
    pub history: History,
}

impl Baseline {
    /// The step limit. A run that reaches it without corrupting data is undecided.
    pub const MAX_STEPS: u64 = 50_000;

    pub fn injection_points(&self) -> Vec<InjectionPoint> {
        injection_points(&self.history, FAULTY_CLIENT)
    }

    pub fn has_acquisition(&self) -> bool {
        let entered = |kind: &EventKind| matches!(kind, EventKind::Client { event: ClientEvent::Entered { .. }, .. });
        self.history.events.iter().any(|event| entered(&event.kind))
    }

    /// Classifies the fault-free run.
    pub fn outcome(&self) -> RunOutcome {
        RunOutcome::new(&self.history, &self.setup)
    }

    pub fn run(&self, faults: &[Fault]) -> Result<RunOutcome, Rejection> {
        let plan = Arc::new(Plan { faults: faults.to_vec(), ..self.plan.clone() });
        let (run, _) =
            sim::simulate_once(plan, Choices::defaults(), Self::MAX_STEPS).map_err(Rejection::Unsupported)?;
        Ok(RunOutcome::new(&run.history, &self.setup))
    }

    pub fn witness(&self, faults: &[Fault]) -> Witness {
        let mut overrides = self.overrides.clone();
        if !faults.is_empty() {
            overrides.push(("fault".into(), format_faults(faults, &self.plan.header)));
        }
        Witness {
            scenario: self.setup.workload().name().to_owned(),
            lock: self.setup.cell.mechanism.lock.name.to_string(),
            overrides,
            violated: Vec::new(),
        }
    }
}
