//! Finds the schedules that continue a trial with one more preemption.
//!
//! A *preemption* holds one request at a step and lets the other run, and a *schedule* is a list of preemptions. A
//! *turn* is a sequence of consecutive steps of one request.
//!
//! After `pause:A2`, in which B ran from start to end, `pause:A2:B3` also holds B at its third step and lets A go on.
//! The new preemptions come from the steps of the trial itself, so they reach code that runs only after a conflict,
//! such as a retry (Musuvathi and Qadeer, "Iterative context bounding", 2007). A schedule is left out if swapping steps
//! that do not conflict turns it into one that is tried anyway.

use crate::actor::Actor;
use crate::baseline::Baseline;
use crate::plan::{MAX_PREEMPTIONS, Preemption, TrialPlan};
use crate::step::Step;
use crate::trace::RunTrace;
use crate::trial::Trial;

/// A schedule, and the step before which its last preemption holds a request.
pub(crate) struct Continuation<'a> {
    pub plan: TrialPlan,
    pub step: &'a Step,
}

/// Returns the steps of `actor` without retries. The index of any preemption but the first refers to this list.
pub(crate) fn numbered_steps<'a>(baseline: &Baseline, trace: &'a RunTrace, actor: Actor) -> Vec<&'a Step> {
    trace.steps_of(actor).filter(|step| baseline.profiles[actor].is_progress(step)).collect()
}

/// Returns the schedules that follow `trial` up to its last preemption, and then add one.
///
/// If the requests share a connection, some orders cannot be forced. With `shares_connection`, fewer schedules are
/// therefore left out as equivalent to another.
pub(crate) fn continuations<'a>(
    baseline: &Baseline,
    trial: &'a Trial,
    shares_connection: bool,
) -> Vec<Continuation<'a>> {
    let count = trial.plan.preemptions.len();
    if count >= MAX_PREEMPTIONS {
        return Vec::new();
    }
    let Some(last_pause) = trial.trace.pauses().pop() else { return Vec::new() };
    let steps: Vec<&Step> = trial.trace.execution_order().into_iter().map(|index| &trial.trace.steps[index]).collect();
    let turns: Vec<&[&Step]> = steps.chunk_by(|first, second| first.actor == second.actor).collect();
    let mut found = Vec::new();
    for around in turns.windows(3) {
        let [previous, turn, next] = [around[0], around[1], around[2]];
        let can_conflict = |step: &Step| baseline.can_conflict(step) || conflicts_with_other_request(step, &steps);
        // Preempt `turn` only after a step that conflicts with what the other request does next. Preempting it earlier
        // is equivalent to preempting the other request later.
        let Some(waiting) = next.iter().find(|step| can_conflict(step)) else { continue };
        let Some(mut must_follow) = turn.iter().position(|step| step.conflicts_with(waiting)) else { continue };
        if !shares_connection {
            // The preemption must also follow a step that conflicts with the previous turn. Otherwise the two turns
            // could be swapped, which gives a schedule with fewer preemptions.
            let depends_on_previous = turn.iter().position(|step| conflicts_with_other_request(step, previous));
            let Some(position) = depends_on_previous else { continue };
            must_follow = must_follow.max(position);
        }
        let numbered = numbered_steps(baseline, &trial.trace, turn[0].actor);
        for step in turn[must_follow + 1..].iter().filter(|step| step.sent > last_pause.from && can_conflict(step)) {
            if let Some(index) = numbered.iter().position(|other| other.name == step.name) {
                found.push(Continuation { plan: trial.plan.continued(count, Preemption::before(step, index)), step });
            }
        }
    }
    found
}

/// Returns the schedule that makes the last preemption of `trial` by holding the reply to the previous step.
///
/// The request stops at the same point, but on a shared connection, the steps of the other request can still reach the
/// service. Returns `None` if no previous step is known in the same turn.
pub(crate) fn with_held_reply(baseline: &Baseline, trial: &Trial) -> Option<TrialPlan> {
    let last = trial.plan.last();
    let kept = trial.plan.preemptions.len() - 1;
    let index = last.index.checked_sub(1)?;
    if kept == 0 {
        let usual = baseline.profiles[last.actor].steps();
        // A higher index names a step that only some serial runs sent, whose predecessor is unknown.
        let is_usual = last.index < usual.len();
        return is_usual.then(|| TrialPlan::new(trial.plan.kind, Preemption::after(&usual[index], index)));
    }
    let previous = *numbered_steps(baseline, &trial.trace, last.actor).get(index)?;
    let is_in_turn = previous.sent > trial.trace.pauses().get(kept - 1)?.from;
    is_in_turn.then(|| trial.plan.continued(kept, Preemption::after(previous, index)))
}

/// Returns whether `step` conflicts with one of `others` that belongs to the other request.
fn conflicts_with_other_request(step: &Step, others: &[&Step]) -> bool {
    others.iter().any(|other| other.actor != step.actor && step.conflicts_with(other))
}
