//! Tells from the trace whether a request is working, blocked or finished.
//!
//! The [`Baseline`] has a profile of each request: the *usual* [steps](crate::Step) and timing when the requests do not
//! overlap.
//!
//! The main evidence is *silence*: the time since the request last did anything but retry a step. Say that its steps
//! are usually at most 20 ms apart. If it shows a *sign of waiting*, such as a refused `SET lock NX`, it counts as
//! blocked after 80 ms of silence. Without such a sign, that takes at least 310 ms.
//!
//! Calling a request blocked too early does little harm: the trial runs another interleaving, which could also happen
//! in production. A race that needs a longer wait is left to the long pauses, which a search tries before it passes.

use std::collections::BTreeSet;

use locklab_core::time::{Span, Time};

use super::run::ScheduledRun;
use crate::actor::Actor;
use crate::baseline::Baseline;
use crate::locks::LockAction;
use crate::step::{Access, Step, StepName};
use crate::trace::RequestEventKind;
use crate::trial::Blocked;

/// After this much silence, a request is no longer in the middle of a burst of steps.
const BURST_GAP: Span = Span::from_millis(15);

/// A request with a sign of waiting counts as blocked after twice its longest gap between steps, plus this margin.
const MARGIN_WITH_SIGN: Span = Span::from_millis(40);

/// A request without such a sign counts as blocked after three times its longest gap, plus this margin.
const MARGIN_WITHOUT_SIGN: Span = Span::from_millis(250);

/// What a request is doing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RequestStatus {
    /// It has made progress recently enough that more may follow.
    Working,
    /// One of its messages is held back.
    Held,
    /// It is waiting for something, usually for the other request.
    Blocked(Blocked),
    /// The [action](crate::Spec::actions) has exited and nothing happens, but not all its usual steps have been seen.
    Idle,
    /// The action has exited, and no more steps are expected.
    Finished,
}

/// Returns the status of `actor`, counting silence from the time `since` at the earliest.
pub fn status(baseline: &Baseline, run: &ScheduledRun, actor: Actor, since: Time) -> RequestStatus {
    if run.held(actor).is_some() {
        return RequestStatus::Held;
    }
    let profile = &baseline.profiles[actor];
    let trace = &run.trace;
    let silence = run.now().since(last_progress(baseline, run, actor).max(since));
    let awaited = || run.awaited().filter(|index| trace.steps[*index].actor == actor);
    // Its step is behind a held message of the other request, on a connection that they share.
    if awaited().any(|index| run.is_queued(index)) {
        return if silence < BURST_GAP { RequestStatus::Working } else { RequestStatus::Blocked(Blocked::Queued) };
    }
    // A delivered message of an unknown protocol does not count as unanswered, because it may never get a reply.
    let unanswered = awaited()
        .map(|index| &trace.steps[index])
        .find(|step| step.delivered.is_none() || step.access != Access::Unknown);
    let has_exited = trace.ending(actor).is_some();
    if has_exited && unanswered.is_none() {
        let sent: BTreeSet<&StepName> = trace.steps_of(actor).map(|step| &step.name).collect();
        let has_sent_all = profile.steps().iter().all(|usual| sent.contains(&usual.name));
        // An answer such as "sold out" shows that the request has skipped its remaining steps.
        let has_ended_early = !profile.may_work_after(trace.answer(actor)) && silence >= BURST_GAP;
        if has_sent_all || has_ended_early {
            return RequestStatus::Finished;
        }
    }
    if silence < profile.longest_step_gap + profile.longest_step_gap + MARGIN_WITH_SIGN {
        return RequestStatus::Working;
    }
    match sign_of_waiting(baseline, run, actor, unanswered) {
        Some(blocked) => RequestStatus::Blocked(blocked),
        None if silence < patience(baseline, actor) => RequestStatus::Working,
        None if has_exited => RequestStatus::Idle,
        None => RequestStatus::Blocked(blocked_after_last_step(run, actor)),
    }
}

/// Describes a request that waits for something that no step shows.
pub fn blocked_after_last_step(run: &ScheduledRun, actor: Actor) -> Blocked {
    Blocked::After(run.trace.steps_of(actor).next_back().map(|step| step.name.label.clone()))
}

/// Returns the silence after which `actor` no longer counts as working, even without a sign of waiting.
pub fn patience(baseline: &Baseline, actor: Actor) -> Span {
    Span(baseline.profiles[actor].longest_gap.micros() * 3) + MARGIN_WITHOUT_SIGN
}

/// Returns the longer [`patience`] of the two requests.
pub fn patience_with_both(baseline: &Baseline) -> Span {
    patience(baseline, Actor::A).max(patience(baseline, Actor::B))
}

/// Returns when either request last made progress.
pub fn last_progress_of_both(baseline: &Baseline, run: &ScheduledRun) -> Time {
    last_progress(baseline, run, Actor::A).max(last_progress(baseline, run, Actor::B))
}

/// Returns when `actor` last did something other than try the same step again.
fn last_progress(baseline: &Baseline, run: &ScheduledRun, actor: Actor) -> Time {
    let steps = run.trace.steps_of(actor).filter(|step| baseline.profiles[actor].is_progress(step));
    let events =
        run.trace.events.iter().filter(|event| event.actor == actor && event.kind != RequestEventKind::HandedOff);
    steps.map(Step::last_time).chain(events.map(|event| event.at)).max().unwrap_or(Time::START)
}

/// Returns whether a client has stopped waiting for a message that Locklab delays.
pub fn has_given_up(baseline: &Baseline, run: &ScheduledRun) -> bool {
    // An action that does not wait for its step also exits during the pause, so only an unusual answer is a time-out.
    let has_exited_unusually = |actor: Actor| {
        let (Some(held), Some((ended, answer))) = (run.held(actor), run.trace.ending(actor)) else { return false };
        let has_waited = ended.since(run.trace.steps[held.index].sent) > MARGIN_WITH_SIGN;
        has_waited && !baseline.profiles[actor].is_usual(answer)
    };
    run.has_client_given_up || Actor::BOTH.into_iter().any(has_exited_unusually)
}

/// Returns whether `actor` is waiting for a lock that the other request has, in Redis or in a database.
pub fn waits_for_other(baseline: &Baseline, run: &ScheduledRun, actor: Actor) -> bool {
    let trace = &run.trace;
    let locks = baseline.lock_use(trace);
    if let Some(key) = locks.wanted_by(trace, actor) {
        return locks.held_by(actor.other(), run.now()).any(|hold| hold.key == *key);
    }
    // In a database, its statement is unanswered, and conflicts with a write or lock in the other's open transaction.
    let is_uncommitted = |step: &Step| trace.open_transaction(step.connection).any(|open| open == step);
    let mut unanswered = run.awaited().map(|index| &trace.steps[index]).filter(|step| step.delivered.is_some());
    unanswered.any(|step| {
        let blocks_step = |other: &Step| other.may_write() && other.conflicts_with(step) && is_uncommitted(other);
        step.actor == actor && trace.steps_of(actor.other()).any(blocks_step)
    })
}

/// Returns the step at which `actor` is seen to wait: one without a reply, a refused lock or a retry.
fn sign_of_waiting(
    baseline: &Baseline,
    run: &ScheduledRun,
    actor: Actor,
    unanswered: Option<&Step>,
) -> Option<Blocked> {
    // A step that was sent a moment ago is only the latest attempt of a polling loop, so it does not count as stuck.
    if let Some(step) = unanswered.filter(|step| run.now().since(step.sent) >= BURST_GAP) {
        return Some(Blocked::At(step.name.label.clone()));
    }
    let profile = &baseline.profiles[actor];
    let locks = baseline.lock_use(&run.trace);
    // Between its attempts, a waiter may look at the lock's key, begin or end a transaction, or subscribe to the
    // release. Those steps do not show that it waits, so skip them to find its last attempt.
    let mut steps =
        locks.steps_of(&run.trace, actor).rev().filter(|(_, action)| !matches!(action, Some(LockAction::Touched(_))));
    let is_attempt = |step: &Step| !step.access.is_transaction_boundary() && !step.label.verb.ends_with("SUBSCRIBE");
    let (last, lock_action) = steps.find(|(step, _)| is_attempt(step))?;
    // A request that exited after its last attempt has stopped waiting, unless it usually works on after its response.
    let has_stopped = run.trace.ending(actor).is_some_and(|(ended, _)| last.sent < ended) && !profile.has_late_steps;
    let is_waiting = !profile.is_progress(last) || matches!(lock_action, Some(LockAction::Refused(_)));
    (is_waiting && !has_stopped).then(|| Blocked::After(Some(last.name.label.clone())))
}
