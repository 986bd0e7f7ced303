//! Proposes the cases that are one change simpler than a given case.

use std::ops::Range;

use super::{Case, CaseChoices};
use crate::check::Property;
use crate::history::Step;
use crate::i18n::Text;
use crate::scenario::{ClientSettings, FaultKind, NetworkSettings, Scenario, Variants};
use crate::time::Span;
use crate::wire::ClientId;

/// The amounts by which a duration is shortened, in milliseconds.
const DECREMENTS: [u64; 6] = [60_000, 10_000, 1_000, 100, 10, 1];

/// Returns every case that is one change simpler, with the largest reductions first.
pub(super) fn simplifications(case: &Case, property: Property) -> Vec<Case> {
    let with_choices = |choices| Case { scenario: case.scenario.clone(), choices };
    let with_scenario = |scenario| Case { scenario, choices: case.choices.clone() };
    let scenarios = simpler_scenarios(&case.scenario, property).into_iter().map(with_scenario);
    simpler_choices(&case.choices).into_iter().map(with_choices).chain(scenarios).collect()
}

/// Resets chunks of choices to their defaults, halving the chunk size as in delta debugging.
fn simpler_choices(choices: &CaseChoices) -> Vec<CaseChoices> {
    let recorded = match choices {
        CaseChoices::Seed(_) => return vec![CaseChoices::Recorded(Vec::new())],
        CaseChoices::Recorded(recorded) => recorded,
    };
    let mut fewer = Vec::new();
    let mut size = recorded.len();
    while size > 0 {
        for from in (0..recorded.len()).step_by(size) {
            let remaining = recorded.iter().enumerate().filter(|(index, _)| !(from..from + size).contains(index));
            fewer.push(CaseChoices::Recorded(remaining.map(|(_, choice)| *choice).collect()));
        }
        size /= 2;
    }
    fewer
}

fn simpler_scenarios(base: &Scenario, property: Property) -> Vec<Scenario> {
    let mut variants = Variants::new(base);
    for index in (0..base.faults.len()).rev() {
        variants.add(|scenario| drop(scenario.faults.remove(index)));
    }
    let clients = (0..base.clients.len() as u16).rev().map(ClientId);
    variants.scenarios.extend(clients.filter_map(|client| base.without_client(client)));
    variants.add(|scenario| scenario.network = NetworkSettings::default());
    variants.add(|scenario| scenario.servers.clocks.clear());
    variants.add(|scenario| scenario.seed = None);
    variants.add(|scenario| scenario.takeaway = Text::default());
    variants.add(|scenario| scenario.question = Text::default());
    variants.add(|scenario| scenario.source = None);
    variants.add(|scenario| scenario.time_limit = None);
    variants.add(|scenario| scenario.liveness_timeout = None);
    for (_, clients) in base.client_groups() {
        simplify_clients(&mut variants, &clients, &base.clients[clients.start].steps, property);
    }
    for (index, fault) in base.faults.iter().enumerate() {
        for kind in simpler_faults(&fault.kind) {
            variants.add(|scenario| scenario.faults[index].kind = kind);
        }
    }
    variants.scenarios
}

/// Adds the simplifications of a group of identical clients, which have these `steps`.
fn simplify_clients(variants: &mut Variants, clients: &Range<usize>, steps: &[Step], property: Property) {
    let default = ClientSettings::default();
    variants.add_for(clients, |client| client.starts = default.starts);
    variants.add_for(clients, |client| client.every = default.every);
    variants.add_for(clients, |client| client.runs = default.runs);
    variants.add_for(clients, |client| client.amount = default.amount);
    for steps in simpler_steps(steps) {
        // Removing the step that performs the job would violate exactly-once trivially.
        if property != Property::ExactlyOnce || steps.iter().any(|step| step.is_write()) {
            variants.add_for(clients, |client| client.steps.clone_from(&steps));
        }
    }
    variants.reset_client_options(clients);
}

/// Returns the step lists with one step removed or shortened.
fn simpler_steps(steps: &[Step]) -> Vec<Vec<Step>> {
    let replaced = |index: usize, with: &[Step]| [&steps[..index], with, &steps[index + 1..]].concat();
    // A file states the usual steps as a single `work` value, which is simpler than any part of them.
    let removable = if Step::usual_work(steps).is_some() { 0 } else { steps.len() };
    let mut simpler: Vec<Vec<Step>> = (0..removable).rev().map(|index| replaced(index, &[])).collect();
    for (index, step) in steps.iter().enumerate() {
        if let Step::Work(work) = *step {
            simpler.extend(shorter(work).map(|work| replaced(index, &[Step::Work(work)])));
        }
    }
    simpler
}

/// Returns the fault with one option removed, or with its size or duration reduced.
fn simpler_faults(kind: &FaultKind) -> Vec<FaultKind> {
    let mut simpler = match *kind {
        FaultKind::Pause { client, worker_only: true, duration } | FaultKind::StarveRenewal { client, duration } => {
            vec![FaultKind::Pause { client, worker_only: false, duration }]
        }
        FaultKind::Crash { client, restart: Some(_) } => vec![FaultKind::Crash { client, restart: None }],
        FaultKind::Down { node, restart: Some(_), data_kept } => {
            vec![FaultKind::Down { node, restart: None, data_kept }]
        }
        FaultKind::ClockJump { machine, by } => shorter(Span(by.unsigned_abs()))
            .map(|size| FaultKind::ClockJump { machine, by: by.signum() * size.micros() as i64 })
            .collect(),
        FaultKind::Slow { node, by, duration } => {
            shorter(by).map(|by| FaultKind::Slow { node, by, duration }).collect()
        }
        _ => Vec::new(),
    };
    simpler.extend(kind.duration().into_iter().flat_map(shorter).filter_map(|duration| {
        let mut kind = kind.clone();
        *kind.duration_mut()? = duration;
        Some(kind)
    }));
    simpler
}

/// Returns shorter durations in whole milliseconds, shortest first: half, minus fixed amounts, and rounded down.
fn shorter(span: Span) -> impl Iterator<Item = Span> {
    let millis = span.as_millis();
    let mut candidates = vec![millis / 2, millis];
    candidates.extend(DECREMENTS.map(|decrement| millis.saturating_sub(decrement)));
    candidates.sort_unstable();
    candidates.dedup();
    candidates.into_iter().map(Span::from_millis).filter(move |shorter| Span::ZERO < *shorter && *shorter < span)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_restart_is_removed_or_else_shortened() {
        let kinds = simpler_faults(&FaultKind::Crash { client: ClientId(0), restart: Some(Span::from_secs(2)) });
        let restarts: Vec<Option<Span>> = kinds.iter().map(FaultKind::duration).collect();
        assert!(matches!(restarts[..], [None, Some(_), ..]), "{kinds:?}");
    }
}
