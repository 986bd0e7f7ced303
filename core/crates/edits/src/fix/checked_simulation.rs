//! One checked simulation of a design.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use locklab_checker::Report;
use locklab_explain::Blame;
use locklab_history::choices::Choices;
use locklab_history::{AdaptedFaults, ClientEvent, EventKind, History, LockEvent};
use locklab_i18n::Text;
use locklab_scenario::{Adaptation, Scenario};
use locklab_simulator::Plan;

use crate::Design;

/// The limit on the steps of one run.
const MAX_STEPS: u64 = 50_000;

/// A checked simulation.
#[derive(Debug)]
pub struct CheckedSimulation {
    /// The events.
    pub history: History,
    /// The verdicts.
    pub report: Report,
}

impl CheckedSimulation {
    /// Returns `None` if the design cannot run the scenario.
    pub fn new(design: &Design, scenario: &Scenario) -> Option<CheckedSimulation> {
        CheckedSimulation::within(design, scenario, MAX_STEPS).ok()
    }

    /// Like [`CheckedSimulation::new`], with another limit on the steps.
    ///
    /// # Errors
    /// Returns the reason if the design cannot run the scenario.
    pub fn within(design: &Design, scenario: &Scenario, max_steps: u64) -> Result<CheckedSimulation, Text> {
        let plan = Arc::new(Plan::new(scenario, &design.lock).map_err(|error| error.reason)?);
        let choices = scenario.seed.map_or_else(Choices::defaults, Choices::seeded);
        let mut run =
            locklab_simulator::simulate(plan.clone(), choices.clone(), max_steps).map_err(|error| error.reason)?;
        let escaped_faults = scenario.faults_that_miss_the_data(&scenario.faults, &design.lock);
        let lost = Adaptation::DataMoved { escaped_faults }.untested_faults();
        let lost = BTreeMap::from_iter(lost.into_iter().map(|lost| (lost.fault, lost.reason)));
        run.history.header.adapted_faults =
            (!lost.is_empty()).then(|| Box::new(AdaptedFaults { numbers: Vec::new(), lost }));
        Ok(CheckedSimulation {
            report: locklab_simulator::check_run(&mut run.history, &plan, choices),
            history: run.history,
        })
    }

    /// Returns each harm with its cause, worst first.
    pub fn blames(&self) -> Vec<Blame> {
        let has_failed = self.report.run_verdict.is_failure();
        if has_failed { locklab_explain::blames(&self.history, &self.report) } else { Vec::new() }
    }

    /// Returns whether clients have asked for the lock, and each time got an error or no answer.
    pub fn has_only_acquire_errors(&self) -> bool {
        let mut results = self.history.events.iter().filter_map(|event| match &event.kind {
            EventKind::Client { event: ClientEvent::Lock { event, .. }, .. } => match event {
                LockEvent::AcquireFailed { reason } => Some(!reason.is_refusal()),
                LockEvent::Acquired { .. } => Some(false),
                _ => None,
            },
            _ => None,
        });
        results.next() == Some(true) && results.all(|is_error| is_error)
    }

    pub(super) fn has_fault(&self) -> bool {
        self.history.events.iter().any(|event| matches!(event.kind, EventKind::Fault(_)))
    }

    /// Returns the indexes of the scenario's faults that had no effect.
    pub(super) fn ineffective_faults(&self) -> BTreeSet<usize> {
        self.report.ineffective_faults.iter().map(|ineffective| ineffective.fault as usize - 1).collect()
    }
}
