//! Decides the properties of the data from a journal.

use std::collections::BTreeMap;

use locklab_history::wire::ClientId;
use locklab_history::{
    Access, CellId, ClientInfo, EffectId, EffectStep, EndReason, OperationId, OperationOutcome, PlannedEffect,
    ResourceKind,
};

use super::journal::{EffectEntry, Entries, OperationEntry};
use super::lineage::{Lineage, Moment};
use super::{Accounting, CellAccount, Completion, EffectAccount, OperationAccount};
use crate::{Metrics, Property, Violation};

/// The result of the accounting.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Settlement {
    pub accounting: Accounting,
    /// The properties that are unknown unless they are violated.
    pub undecided: Vec<Property>,
    /// Ordered by start time.
    violations: Vec<Violation>,
    job_executions: u64,
    /// The start of each scheduled run that had no effect.
    missed_runs: Vec<Moment>,
}

struct Settler<'a> {
    entries: &'a Entries,
    /// For each effect, one event for each time that it is there.
    present: BTreeMap<EffectId, Vec<Moment>>,
    result: Settlement,
}

impl Settlement {
    pub(super) fn new(entries: &Entries) -> Settlement {
        let calls = entries.effects.iter().filter(|(id, _)| id.step.cell.is_none());
        let present = calls.map(|(id, call)| (*id, call.applications.to_vec())).collect();
        let mut settler = Settler { entries, present, result: Settlement::default() };
        for (cell, entry) in (0..=u8::MAX).map(CellId).zip(&entries.cells) {
            settler.settle_cell(cell, &entry.history.lineage(), entry.history.is_readable);
        }
        for (id, operation) in &entries.operations {
            settler.settle_operation(*id, operation);
        }
        settler.report_missed_runs();
        settler.result.violations.sort_by_key(|violation| (violation.from, violation.event));
        settler.result
    }

    pub fn violations_of(&self, property: Property) -> impl Iterator<Item = &Violation> {
        self.violations.iter().filter(move |violation| violation.property == property)
    }

    /// Fills in the metrics of the data. Missing work counts only if the run `has_ended`.
    pub fn add_metrics(&self, metrics: &mut Metrics, has_ended: bool) {
        let count =
            |property| self.violations_of(property).filter(|violation| violation.effect.is_some()).count() as u64;
        metrics.lost_updates = count(Property::NoLostUpdate);
        metrics.duplicates = count(Property::ExactlyOnce);
        metrics.oversold = count(Property::NoOversell);
        metrics.runs = self.job_executions;
        if has_ended {
            metrics.half_done = count(Property::AllOrNothing);
            metrics.missed_runs = self.missed_runs.len() as u64;
        }
    }
}

impl<'a> Settler<'a> {
    fn settle_cell(&mut self, cell: CellId, lineage: &Lineage, is_readable: bool) {
        let resource = self.entries.header.resource_of(cell);
        for (id, moment) in &lineage.updates {
            self.present.entry(*id).or_default().push(*moment);
        }
        // A missing key reads as empty or zero. Any other foreign value may well include the updates before it.
        let outside_value =
            lineage.root.clone().filter(|root| lineage.erased.is_some() && !matches!(&**root, "" | "0"));
        let outside_change = lineage.erased.filter(|_| outside_value.is_some());
        let mut counted = Vec::new();
        for (id, effect) in self.entries.effects.iter().filter(|(id, _)| id.step.cell == Some(cell)) {
            let Some(&first) = effect.applications.first() else { continue };
            let is_zero = |planned: &PlannedEffect| planned.amount == 0 && planned.access != Access::Replace;
            let changes_nothing = resource.kind == ResourceKind::Ledger && self.planned(*id).is_some_and(is_zero);
            match lineage.absent.get(id).filter(|_| !self.present.contains_key(id)) {
                _ if changes_nothing => drop(self.present.insert(*id, vec![first])),
                Some(loss) if loss.is_none() || *loss == outside_change => drop(self.present.insert(*id, vec![first])),
                Some(Some(loss)) if effect.is_acknowledged => {
                    self.report(Property::NoLostUpdate, *id, *loss, first.client)
                }
                Some(_) => continue,
                None => {}
            }
            counted.push((first, *id));
        }
        if let Some(Moment { at, event, .. }) = lineage.erased {
            self.result.violations.push(Violation::at(Property::NoLostUpdate, at, event, Vec::new()).with_cell(cell));
        }
        if outside_value.is_some() {
            self.result.undecided.push(Property::NoOversell);
        } else if resource.kind == ResourceKind::Stock {
            counted.sort();
            // An imported history may claim any initial value, but a stock cannot have less than nothing to sell.
            for (moment, id) in counted.iter().skip(usize::try_from(resource.initial.max(0)).unwrap_or(usize::MAX)) {
                self.report(Property::NoOversell, *id, *moment, None);
            }
        }
        let root = lineage.root.as_ref().and_then(|root| root.parse().ok());
        let root = root.filter(|_| resource.kind != ResourceKind::Register);
        // If the lineage does not add up to the value, something has changed the value unobserved.
        let sum = root.and_then(|root| self.add_up(root, lineage.updates.iter().map(|(id, _)| *id)));
        if !is_readable || sum.is_some_and(|sum| lineage.value.parse() != Ok(sum)) {
            self.result.undecided.push(Property::NoLostUpdate);
        }
        self.result.accounting.cells.push(CellAccount {
            cell,
            stored: is_readable.then(|| lineage.value.clone()),
            outside_value,
            updates: counted.len() as u32,
            expected: root.and_then(|_| self.add_up(resource.initial, counted.iter().map(|(_, id)| *id))),
        });
    }

    fn settle_operation(&mut self, id: OperationId, operation: &OperationEntry) {
        let clients = || operation.clients.iter().map(|client| self.client(*client));
        let mut steps: Vec<EffectStep> = Vec::new();
        let planned = clients().flat_map(|client| &client.effects).map(|effect| effect.step);
        for step in planned.chain(self.effects_of(id).map(|(effect, _)| effect.step)) {
            if !steps.contains(&step) {
                steps.push(step);
            }
        }
        let effects: Vec<EffectAccount> =
            steps.into_iter().map(|step| self.settle_effect(EffectId { operation: id, step })).collect();
        if let OperationId::Job { .. } = id {
            let is_applied = self.effects_of(id).any(|(_, effect)| !effect.applications.is_empty());
            let executions = effects.iter().map(|effect| effect.count).fold(u32::from(is_applied), u32::max);
            self.result.job_executions += u64::from(executions);
            self.result.missed_runs.extend((!is_applied).then_some(operation.started));
        }
        let completion = self.settle_completion(id, &effects);
        let outcome = self.outcome(id, operation);
        let clients = operation.clients.to_vec();
        self.result.accounting.operations.push(OperationAccount { id, clients, outcome, completion, effects });
    }

    fn settle_effect(&mut self, id: EffectId) -> EffectAccount {
        let effect = self.entries.effects.get(&id);
        let mut occurrences = self.present.remove(&id).unwrap_or_default();
        // Two clients of a job have both done it, even if the second record has overwritten the first.
        let applications = effect.map_or(&[][..], |effect| &effect.applications);
        if applications.windows(2).any(|pair| pair[0].client != pair[1].client) {
            for application in applications {
                if occurrences.iter().all(|known| known.client != application.client) {
                    occurrences.push(*application);
                }
            }
            occurrences.sort();
        }
        for pair in occurrences.windows(2) {
            self.report(Property::ExactlyOnce, id, pair[1], pair[0].client);
        }
        let is_acknowledged = effect.is_some_and(|effect| effect.is_acknowledged);
        EffectAccount {
            step: id.step,
            is_acknowledged,
            was_applied: !applications.is_empty(),
            count: occurrences.len() as u32,
        }
    }

    fn settle_completion(&mut self, id: OperationId, effects: &[EffectAccount]) -> Completion {
        let has_happened = |step: EffectStep| effects.iter().any(|effect| effect.step == step && effect.has_happened());
        let applied = self.effects_of(id).filter(|(effect, _)| has_happened(effect.step));
        let Some(&last) = applied.flat_map(|(_, effect)| &effect.applications).max() else {
            return Completion::Nothing;
        };
        let mut contributors = self.effects_of(id).flat_map(|(_, effect)| &effect.applications);
        let missing = contributors.find_map(|moment| first_missing(self.client(moment.client?), has_happened));
        let Some(step) = missing else { return Completion::Complete };
        if self.may_continue(id) {
            self.result.undecided.push(Property::AllOrNothing);
            return Completion::Unfinished;
        }
        self.report(Property::AllOrNothing, EffectId { operation: id, step }, last, None);
        Completion::HalfDone
    }

    /// Returns whether an operation could still have further effects.
    fn may_continue(&self, id: OperationId) -> bool {
        let is_cut_off = !matches!(self.entries.end, Some((EndReason::Idle, _)));
        // A request may still be on its way, and another client of the job may not have reached this run yet.
        let may_arrive =
            || self.effects_of(id).any(|(_, effect)| effect.is_unanswered && effect.applications.is_empty());
        let awaits_client = || {
            self.entries.clients.iter().any(|client| match (id, client.operation) {
                (OperationId::Job { cell, run }, Some(OperationId::Job { cell: own, run: reached })) => {
                    own == cell && reached < run
                }
                (OperationId::Job { .. }, None) => true,
                _ => false,
            })
        };
        self.is_running(id) || (is_cut_off && (may_arrive() || awaits_client()))
    }

    fn outcome(&self, id: OperationId, operation: &OperationEntry) -> OperationOutcome {
        if self.effects_of(id).any(|(_, effect)| effect.is_unanswered && !effect.is_acknowledged) {
            OperationOutcome::Unknown
        } else if operation.is_reported_done {
            OperationOutcome::Success
        } else if operation.has_crashed || self.is_running(id) {
            OperationOutcome::Unknown
        } else {
            OperationOutcome::Failure
        }
    }

    /// Reports all missed runs as one violation, from the start of the first to the start of the last.
    fn report_missed_runs(&mut self) {
        let starts = &self.result.missed_runs;
        let (Some(first), Some(last)) = (starts.iter().min(), starts.iter().max()) else { return };
        let event = self.entries.end.map_or(last.event, |(_, end)| end.event);
        let violation = Violation::at(Property::NoMissedRun, first.at, event, Vec::new());
        self.result.violations.push(Violation { until: last.at, ..violation });
    }

    fn report(&mut self, property: Property, id: EffectId, moment: Moment, other: Option<ClientId>) {
        let clients = moment.client.into_iter().chain(other).collect();
        let violation = Violation::at(property, moment.at, moment.event, clients);
        self.result.violations.push(Violation { cell: id.step.cell, effect: Some(id), ..violation });
    }

    fn is_running(&self, id: OperationId) -> bool {
        let mut clients = self.entries.clients.iter();
        clients.any(|client| client.operation == Some(id) && (client.is_running || client.is_requeued))
    }

    fn effects_of(&self, operation: OperationId) -> impl Iterator<Item = (&'a EffectId, &'a EffectEntry)> + use<'a> {
        let first = EffectId { operation, step: EffectStep { cell: None, ordinal: 0 } };
        self.entries.effects.range(first..).take_while(move |(id, _)| id.operation == operation)
    }

    /// Adds the amounts of some updates to `start`. Returns `None` if the header does not list them.
    fn add_up(&self, start: i64, mut updates: impl Iterator<Item = EffectId>) -> Option<i64> {
        updates.try_fold(start, |sum, id| sum.checked_add(self.planned(id)?.amount))
    }

    fn planned(&self, id: EffectId) -> Option<&'a PlannedEffect> {
        let client = self.entries.effects.get(&id)?.applications.last()?.client?;
        self.client(client).effects.iter().find(|effect| effect.step == id.step)
    }

    fn client(&self, client: ClientId) -> &'a ClientInfo {
        &self.entries.header.clients[usize::from(client.0)]
    }
}

/// Returns the first effect of a client's steps that has not happened, and that no later write has made up for.
fn first_missing(client: &ClientInfo, has_happened: impl Fn(EffectStep) -> bool) -> Option<EffectStep> {
    let is_replaced = |step: EffectStep| {
        let mut replacements = client.effects.iter().filter(|effect| effect.access == Access::Replace);
        replacements.any(|later| later.step.cell == step.cell && later.step > step && has_happened(later.step))
    };
    client.required_effects().map(|effect| effect.step).find(|step| !has_happened(*step) && !is_replaced(*step))
}
