//! Replays a history and collects a sentence for each relevant event.

use locklab_history::{Event, EventKind, NEVER};
use locklab_i18n::Text;

use super::explainer::Explainer;
use super::scope::Scope;
use super::sentence::Sentence;
use super::trace::Trace;
use super::{effect, fault, lease, lock};

/// Describes the events that are in `scope`. Returns the explainer at the end of the run, with its sentences.
pub fn narrate<'a>(trace: &'a Trace<'a>, scope: &'a Scope) -> Explainer<'a> {
    let mut explainer = Explainer::new(trace, scope);
    for (position, event) in trace.history.events.iter().enumerate() {
        explainer.state.now = explainer.state.now.max(event.at);
        if let Some(text) = describe(&mut explainer, position, event)
            && explainer.sentences.last().is_none_or(|last| last.text != text)
        {
            explainer.sentences.push(Sentence::new(trace.history, position, text));
        }
        explainer.step(position, event);
    }
    explainer
}

fn describe(explainer: &mut Explainer, position: usize, event: &Event) -> Option<Text> {
    match &event.kind {
        EventKind::Fault(fault) if position >= explainer.scope.faults_from && position < explainer.scope.events.end => {
            fault::describe(explainer, position, fault)
        }
        // Describe only the initial clock offsets. Later ones come from faults, which have their own sentences.
        EventKind::Clock { machine, offset } if explainer.state.faults.last_change().is_none() => {
            Some(fault::describe_clock(explainer.header, *machine, *offset))
        }
        _ if !explainer.scope.events.contains(&position) => None,
        EventKind::Executed { client: Some(client), .. } if explainer.is_in_scope(*client) => {
            let call = explainer.trace.call_behind(position)?;
            // A command that changed a lease is quoted in the sentence about that change.
            if call.wrote && is_followed_by_grant(explainer.trace, position) {
                return None;
            }
            lock::describe_command(explainer, call)
        }
        EventKind::Grant { lock, event } => lease::describe(explainer, position, *lock, event),
        EventKind::Client { client, event } if explainer.is_in_scope(*client) => {
            lock::describe(explainer, position, *client, event)
        }
        EventKind::Effect(request) if explainer.is_in_scope(request.client) => {
            effect::describe(explainer, position, event.at, request)
        }
        EventKind::Stored { cell, value } => Some(effect::describe_stored(explainer, event.at, *cell, value.as_ref()?)),
        _ => None,
    }
}

/// Returns whether the next event after `position`, other than changes of keys, is a grant event.
fn is_followed_by_grant(trace: &Trace, position: usize) -> bool {
    let mut later = trace.events(position + 1..NEVER).map(|(_, kind)| kind);
    matches!(later.find(|kind| !matches!(kind, EventKind::Key { .. })), Some(EventKind::Grant { .. }))
}
