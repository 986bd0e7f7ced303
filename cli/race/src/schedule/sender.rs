//! Decides which of the requests A and B a [step](crate::Step) belongs to.
//!
//! The requests take turns. Usually the sender is known: each [action](crate::Spec::actions) has proxies of its own,
//! and a server works for the request whose turn it is. The sender has to be inferred in two cases:
//!
//! - A is held, but its server still works for it, as when a watchdog renews A's lease during B's turn.
//! - B was blocked and lost its turn, but wakes by itself, as when it retries a lock during A's turn.
//!
//! The [`Baseline`] helps with the steps that each request *usually* sends, when the two do not overlap. A wrong guess
//! makes the trial run another possible interleaving, and the report show the step under the wrong request.

use super::run::{ScheduledRun, Standing};
use crate::actor::Actor;
use crate::baseline::Baseline;
use crate::names::Names;
use crate::step::{Access, Origin, Step};

/// The request that a step belongs to.
pub struct Sender {
    pub actor: Actor,
    /// Whether that is a guess.
    pub is_inferred: bool,
}

/// Returns the sender of `step`. The caller has set `step.actor` to the request that has the turn.
pub fn identify(run: &ScheduledRun, baseline: Option<&Baseline>, step: &Step) -> Sender {
    let other = step.actor.other();
    let inferred = match (step.origin, run.standing[other], baseline) {
        (Origin::Action(actor), ..) => return Sender { actor, is_inferred: false },
        (_, Standing::Held(held), Some(baseline)) => {
            belongs_to_held_request(run, baseline, &run.trace.steps[held.index], step).then_some(other)
        }
        // The other request is not held, so it may have woken, unless it has ended or still waits for a reply.
        (_, Standing::Parked | Standing::Moving, Some(baseline))
            if !awaits_reply(run, other) && !has_ended_with_refusal(run, baseline, other) =>
        {
            Some(likelier_sender(run, baseline, step))
        }
        _ => None,
    };
    Sender { actor: inferred.unwrap_or(step.actor), is_inferred: inferred.is_some() }
}

/// Returns whether `step` belongs to the request that is paused at `held`, as the renewal of its lease does, and not to
/// the *moving* request, which has the turn.
fn belongs_to_held_request(run: &ScheduledRun, baseline: &Baseline, held: &Step, step: &Step) -> bool {
    let moving_steps = || run.trace.steps_of(step.actor);
    let has_other_connection =
        moving_steps().any(|own| own.label.service == step.label.service && own.connection != step.connection);
    // The held request uses this connection, so the step is its own if the moving request is known to use another.
    if held.connection == step.connection {
        return has_other_connection;
    }
    let is_usual =
        |actor: Actor| baseline.profiles[actor].known_steps().any(|usual| usual.name.label == step.name.label);
    // `name.label` masks ids, and `label` keeps them. Say that the step is about `job:1`, as an earlier step of the
    // held request was, while the moving request has used `job:2`.
    let has_id_of_held = moving_steps().any(|own| own.name.label == step.name.label && own.label != step.label)
        && run.trace.steps_of(held.actor).any(|earlier| earlier.label == step.label);
    // A held request can send on another connection only if it does several things at once.
    baseline.profiles[held.actor].has_background_work
        && (has_id_of_held || (is_usual(held.actor) && !is_usual(step.actor)))
}

/// Chooses between the request that has the turn and one that may just have woken. The first of these that fits only
/// one request decides:
///
/// 1. It is not waiting for a reply.
/// 2. It began the transaction that is open on the step's connection.
/// 3. It usually sends this step next.
/// 4. Its last step had the same label, so this is a retry.
/// 5. Its last step came from the same process.
/// 6. It sent the previous step on this connection.
fn likelier_sender(run: &ScheduledRun, baseline: &Baseline, step: &Step) -> Actor {
    let trace = &run.trace;
    let last = |actor: Actor| trace.steps_of(actor).next_back();
    // A Redis `WATCH` is also an `Access::Begin`. It is left out here by the keys that it touches.
    let begin = trace
        .open_transaction(step.connection)
        .find(|earlier| earlier.access == Access::Begin && earlier.touches.is_empty());
    let on_connection = || trace.steps.iter().rev().filter(|earlier| earlier.connection == step.connection);
    // A queued step shows that the requests share the connection, so the previous sender says nothing about the next.
    let is_shared = on_connection().any(|earlier| earlier.is_queued);
    let previous = if is_shared { None } else { on_connection().next() };
    sole_match(|actor| !awaits_reply(run, actor))
        .or(begin.map(|begin| begin.actor))
        .or_else(|| sole_match(|actor| is_expected_from(run, baseline, actor, step)))
        .or_else(|| sole_match(|actor| last(actor).is_some_and(|last| last.label == step.label)))
        .or_else(|| sole_match(|actor| last(actor).is_some_and(|last| last.origin == step.origin)))
        .unwrap_or(previous.map_or(step.actor, |previous| previous.actor))
}

fn has_ended_with_refusal(run: &ScheduledRun, baseline: &Baseline, actor: Actor) -> bool {
    run.trace.answer(actor).is_some_and(|answer| baseline.profiles[actor].is_refusal(answer))
}

/// Returns the request for which `fits` is true, if there is exactly one.
fn sole_match(fits: impl Fn(Actor) -> bool) -> Option<Actor> {
    Actor::BOTH.into_iter().find(|actor| fits(*actor) && !fits(actor.other()))
}

fn awaits_reply(run: &ScheduledRun, actor: Actor) -> bool {
    let mut awaited = run.awaited().map(|index| (index, &run.trace.steps[index]));
    // A message of an unknown protocol may never get a reply, so it counts only while it is queued behind a held one.
    awaited.any(|(index, step)| {
        step.actor == actor && (run.is_queued(index) || (step.answered.is_none() && step.access != Access::Unknown))
    })
}

/// Returns whether `actor` usually sends a step like this next, and has not been refused a lock that it needs first.
fn is_expected_from(run: &ScheduledRun, baseline: &Baseline, actor: Actor, step: &Step) -> bool {
    let usual = || baseline.profiles[actor].known_steps();
    let name = run.trace.next_name(actor, &step.name.label, &Names::default());
    // Its last conditional write, such as `SET lock NX`, usually succeeds but had no effect this time.
    let is_refused = run.trace.steps_of(actor).rev().find(|last| last.is_conditional).is_some_and(|last| {
        let usually_writes = usual().any(|usual| usual.name.label == last.name.label && usual.took_effect());
        let is_effect_observed = !last.keys.is_empty();
        usually_writes && is_effect_observed && !last.took_effect()
    });
    !is_refused && usual().any(|usual| usual.name == name)
}
