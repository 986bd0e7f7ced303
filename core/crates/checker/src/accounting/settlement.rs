//! Decides the properties of the data from a journal: for each cell, for each operation, and then for the queues
//! and the jobs.

use locklab_history::{CellId, Header};

use super::accounts::Accounting;
use super::findings::{Findings, Presence};
use super::journal::Journal;
use super::{calls, cell, job, message, operation};
use crate::{Metrics, Property, Violation};

/// The result of the accounting.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settlement {
    pub accounting: Accounting,
    findings: Findings,
}

impl Settlement {
    pub(super) fn new(journal: &Journal) -> Settlement {
        let mut findings = Findings::default();
        let mut accounting = Accounting::default();
        // Calls and timed work cannot be undone, so each that was applied is present. Each cell adds its updates.
        let is_stored = |cell| journal.header.resource_of(cell).kind.has_data();
        let lasting = journal.effects.iter().filter(|(id, _)| !id.step.cell.is_some_and(is_stored));
        let mut present: Presence = lasting.map(|(id, effect)| (*id, effect.applications.to_vec())).collect();
        for id in (0..=u8::MAX).map(CellId).take(journal.cells.len()) {
            accounting.cells.push(cell::settle(journal, id, &mut present, &mut findings));
        }
        for (id, entry) in &journal.operations {
            accounting.operations.push(operation::settle(
                journal,
                *id,
                entry,
                &accounting.cells,
                &mut present,
                &mut findings,
            ));
        }
        calls::settle(journal, &mut accounting, &mut findings);
        message::settle(journal, &mut accounting, &mut findings);
        job::settle(journal, &mut accounting, &mut findings);
        findings.violations.retain(|violation| !is_only_waste(&journal.header, violation));
        findings.violations.sort_by_key(|violation| (violation.from, violation.event));
        Settlement { accounting, findings }
    }

    /// Iterates over the violations of a property, earliest first.
    pub fn violations_of(&self, property: Property) -> impl Iterator<Item = &Violation> {
        self.findings.violations.iter().filter(move |violation| violation.property == property)
    }

    /// Returns whether the property is unknown unless it is violated.
    pub fn is_undecided(&self, property: Property) -> bool {
        self.findings.undecided.contains(&property)
    }

    /// Fills in the metrics of the data. Missing work counts only if the run `has_ended`.
    pub fn add_metrics(&self, metrics: &mut Metrics, has_ended: bool) {
        metrics.lost_updates = self.affected_effects(Property::NoLostUpdate);
        metrics.duplicates = self.affected_effects(Property::ExactlyOnce);
        metrics.oversold = self.affected_effects(Property::NoOversell);
        metrics.runs = self.findings.job_executions;
        if has_ended {
            metrics.half_done = self.affected_effects(Property::AllOrNothing);
            metrics.missed_runs = self.findings.missed_runs.len() as u64;
        }
    }

    fn affected_effects(&self, property: Property) -> u64 {
        self.violations_of(property)
            .filter(|violation| violation.effect.is_some() && !violation.is_excess_call())
            .count() as u64
    }
}

/// Returns whether something was lost or repeated that may be done again. `no-wasted-work` reports it if it was.
fn is_only_waste(header: &Header, violation: &Violation) -> bool {
    let is_repeatable = match (violation.cell, violation.effect) {
        (Some(cell), _) => header.resource_of(cell).is_repeatable(),
        (None, Some(call)) => violation.clients.iter().all(|client| header.is_repeatable(*client, call.step)),
        (None, None) => false,
    };
    is_repeatable && matches!(violation.property, Property::NoLostUpdate | Property::ExactlyOnce)
}
