//! Tells from the trace whether a request is working, blocked or finished.
//!
//! This is a guess, but a harmless one. If it comes too early, the trial runs another interleaving, which is as legal.

use locklab_core::race::{Access, Actor, Baseline, Blocked, EventKind, LockEvent, Step};
use locklab_core::time::{Span, Time};

use super::recorder::Run;

/// The silence after which a request that has exited, and has no work left after its response, has finished.
const QUIET: Span = Span::from_millis(15);

/// What is added to a request's usual gaps before it counts as blocked: with a sign of waiting, and without any.
const MARGIN_WITH_SIGN: Span = Span::from_millis(40);
const MARGIN_WITHOUT_SIGN: Span = Span::from_millis(250);

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Status {
    Working,
    Blocked(Blocked),
    /// The action has exited and nothing happens, but not all its usual steps have been seen.
    Idle,
    Finished,
}

/// Returns the status of `actor`, counting silence from the time `since` at the earliest.
pub fn status(baseline: &Baseline, run: &Run, actor: Actor, since: Time) -> Status {
    let profile = &baseline.profiles[actor];
    let trace = &run.trace;
    let silence = run.now().since(last_progress(baseline, run, actor).max(since));
    let mut unanswered = run.awaited.iter().map(|index| &trace.steps[*index]).filter(|step| step.actor == actor);
    // A message of an unknown protocol may have no reply.
    let unanswered = unanswered.rfind(|step| step.is_queued || step.access != Access::Unknown);
    let has_exited = trace.ending(actor).is_some();
    if has_exited && unanswered.is_none() {
        let is_complete = profile.steps().iter().all(|usual| trace.steps_of(actor).any(|step| step.name == usual.name));
        if is_complete || (!profile.may_work_after(trace.answer(actor)) && silence >= QUIET) {
            return Status::Finished;
        }
    }
    if silence < profile.longest_step_gap + profile.longest_step_gap + MARGIN_WITH_SIGN {
        return Status::Working;
    }
    match sign_of_waiting(baseline, run, actor, unanswered) {
        Some(blocked) => Status::Blocked(blocked),
        None if silence < patience(baseline, actor) => Status::Working,
        None if has_exited => Status::Idle,
        None => Status::Blocked(Blocked::After(trace.steps_of(actor).next_back().map(|step| step.name.label.clone()))),
    }
}

/// Returns the silence that is too long for an undisturbed request.
pub fn patience(baseline: &Baseline, actor: Actor) -> Span {
    Span(baseline.profiles[actor].longest_gap.micros() * 3) + MARGIN_WITHOUT_SIGN
}

/// Returns the silence that is too long for either request.
pub fn patience_with_both(baseline: &Baseline) -> Span {
    patience(baseline, Actor::A).max(patience(baseline, Actor::B))
}

/// Returns when `actor` last did something other than try the same step again.
pub fn last_progress(baseline: &Baseline, run: &Run, actor: Actor) -> Time {
    let steps = run.trace.steps_of(actor).filter(|step| baseline.profiles[actor].is_progress(step));
    let events = run.trace.events.iter().filter(|event| event.actor == actor).map(|event| event.at);
    steps.map(Step::last_time).chain(events).max().unwrap_or(Time::START)
}

/// Returns whether a client has stopped waiting for a step that Locklab delays.
pub fn has_given_up(baseline: &Baseline, run: &Run) -> bool {
    // An action that does not wait for its step exits during the pause too, but answers as usual.
    let has_exited_unusually = |actor: Actor| {
        let Some((ended, answer)) = run.trace.ending(actor) else { return false };
        let mut events = run.trace.events.iter().filter(|event| event.actor == actor);
        let paused = events.find(|event| matches!(event.kind, EventKind::Paused(_)));
        run.is_paused(actor)
            && paused.is_some_and(|paused| paused.at < ended)
            && !baseline.profiles[actor].is_usual(answer)
    };
    run.has_client_given_up || Actor::BOTH.into_iter().any(has_exited_unusually)
}

fn sign_of_waiting(baseline: &Baseline, run: &Run, actor: Actor, unanswered: Option<&Step>) -> Option<Blocked> {
    if let Some(step) = unanswered {
        let is_queued = step.is_queued && step.delivered.is_none();
        return Some(if is_queued { Blocked::Queued } else { Blocked::After(Some(step.name.label.clone())) });
    }
    let locks = baseline.lock_use(&run.trace);
    let mut steps =
        locks.steps_of(&run.trace, actor).rev().filter(|(_, event)| !matches!(event, Some(LockEvent::Touched(_))));
    let (last, event) = steps.next()?;
    // A request that has exited after its last attempt has gone, unless it usually works on after its response.
    let has_gone = run.trace.ending(actor).is_some_and(|(ended, _)| last.sent < ended);
    if has_gone && !baseline.profiles[actor].has_late_steps {
        return None;
    }
    let is_retry = !baseline.profiles[actor].is_progress(last);
    (is_retry || matches!(event, Some(LockEvent::Refused(_)))).then(|| Blocked::After(Some(last.name.label.clone())))
}
