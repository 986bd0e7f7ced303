//! What kept a run from going wrong.

use locklab_history::wire::ClientId;
use locklab_history::{Access, CellId, ClientEvent, Effect, EventKind, Header, History, Outcome};
use locklab_i18n::{Text, tr};

use crate::{Completion, Costs, Report, RunState, effect_name, refusal};

/// Describes the first request that was turned away in a run without violations.
pub(super) fn describe(report: &Report, history: &History, costs: &Costs) -> Option<Text> {
    let turned_away = history.events.iter().find_map(|event| describe_event(&event.kind, &history.header));
    let kept_out = costs.kept_from_repeating.map(|client| {
        tr!("{name} did not get the lock, and so did not repeat the work", name = history.header.client_name(client))
    });
    turned_away.or(kept_out).or_else(|| {
        let rejection = rejection(report, history)?;
        let are_all_done = report.accounting.operations.iter().all(|it| it.completion == Completion::Complete);
        Some(if are_all_done {
            tr!("{rejection}, and every operation was completed in the end", rejection)
        } else {
            rejection
        })
    })
}

/// Says what kept the data intact although the lock failed.
pub(super) fn rescue(report: &Report, history: &History) -> Text {
    let by_design = report.is_guarded().then(|| rejection(report, history).or_else(|| report.conditional_updates()));
    by_design.flatten().unwrap_or_else(|| tr!("the data stayed intact in this run"))
}

/// Describes the writes that a guard rejected. One is *late* if its client no longer had a lease.
fn rejection(report: &Report, history: &History) -> Option<Text> {
    if let n @ 2.. = report.metrics.rejected_writes {
        return Some(tr!("the store rejected {n} conflicting writes", n));
    }
    let mut state = RunState::new(&history.header);
    for event in &history.events {
        state.step(event);
        let EventKind::Effect(effect) = &event.kind else { continue };
        if effect.access.is_effect() && matches!(effect.outcome, Outcome::Rejected { .. }) {
            let name = history.header.client_name(effect.client);
            let is_late = history.header.guarantees.exclusion
                && history.header.untracked().is_none()
                && state
                    .hold(effect.client, effect.hold)
                    .is_some_and(|(lock, _)| state.valid_lease(effect.client, lock).is_none());
            return Some(match is_late {
                true => tr!("the store rejected {name}'s late write", name),
                false => tr!("the store rejected {name}'s conflicting write", name),
            });
        }
    }
    None
}

fn describe_event(event: &EventKind, header: &Header) -> Option<Text> {
    let (client, event) = match event {
        EventKind::Effect(effect) => return describe_effect(effect, header),
        EventKind::Client { client, event } => (*client, event),
        _ => return None,
    };
    let name = header.client_name(client);
    Some(match event {
        ClientEvent::Refused { cell } => turned_away(client, *cell, header),
        ClientEvent::CacheHit => tr!("{name} found the entry in the cache", name),
        ClientEvent::AlreadyDone { .. } => tr!("{name} found the job already done", name),
        _ => return None,
    })
}

fn describe_effect(effect: &Effect, header: &Header) -> Option<Text> {
    match effect.outcome {
        Outcome::Refused => Some(turned_away(effect.client, effect.cell, header)),
        Outcome::Repeated(_) if effect.access == Access::Call => {
            Some(tr!("the third party ignored {name}'s repeated call", name = header.client_name(effect.client)))
        }
        Outcome::Repeated(_) => {
            Some(tr!("the store ignored a repeat of {effect}", effect = effect_name(header, effect.id?)))
        }
        _ => None,
    }
}

fn turned_away(client: ClientId, cell: CellId, header: &Header) -> Text {
    tr!(
        "{name} was turned away with \"{reason}\"",
        name = header.client_name(client),
        reason = refusal(header.resource_of(cell))
    )
}
