//! Finds the schedules that continue a trial with one more preemption.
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

/// Returns the steps of `actor` by which the later preemptions of a schedule are numbered.
pub(crate) fn numbered_steps<'a>(baseline: &Baseline, trace: &'a RunTrace, actor: Actor) -> Vec<&'a Step> {
    trace.steps_of(actor).filter(|step| baseline.profiles[actor].is_progress(step)).collect()
}

/// Returns the schedules that follow `trial` up to its last preemption, and then add one.
///
/// On a shared connection, not every equivalent order can be forced, so `shares_connection` keeps more of them.
pub(crate) fn continuations<'a>(
    baseline: &Baseline,
    trial: &'a Trial,
    shares_connection: bool,
) -> Vec<Continuation<'a>> {
    let count = trial.plan.preemptions.len();
    let Some(pause) = trial.trace.pauses().pop().filter(|_| count < MAX_PREEMPTIONS) else { return Vec::new() };
    let steps: Vec<&Step> = trial.trace.execution_order().into_iter().map(|index| &trial.trace.steps[index]).collect();
    let turns: Vec<&[&Step]> = steps.chunk_by(|first, second| first.actor == second.actor).collect();
    let mut found = Vec::new();
    for around in turns.windows(3) {
        let [previous, turn, next] = [around[0], around[1], around[2]];
        let can_conflict = |step: &Step| baseline.can_conflict(step) || meets(step, &steps);
        // A preemption matters only after a step that conflicts with what the other request does next. Before that, it
        // equals a later preemption of the other request.
        let Some(waiting) = next.iter().find(|step| can_conflict(step)) else { continue };
        let Some(mut first_useful) = turn.iter().position(|step| step.conflicts_with(waiting)) else { continue };
        if !shares_connection {
            // It must also follow a step that conflicts with the previous turn. Before that, the two turns could be
            // swapped, which gives a schedule with fewer preemptions.
            let Some(reaction) = turn.iter().position(|step| meets(step, previous)) else { continue };
            first_useful = first_useful.max(reaction);
        }
        let numbered = numbered_steps(baseline, &trial.trace, turn[0].actor);
        for step in turn[first_useful + 1..].iter().filter(|step| step.sent > pause.from && can_conflict(step)) {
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
/// service.
pub(crate) fn with_held_reply(baseline: &Baseline, trial: &Trial) -> Option<TrialPlan> {
    let last = trial.plan.last();
    let count = trial.plan.preemptions.len() - 1;
    let index = last.index.checked_sub(1)?;
    let Some(earlier) = count.checked_sub(1) else {
        let previous = baseline.profiles[last.actor].steps().get(..=last.index)?.get(index)?;
        return Some(TrialPlan::new(trial.plan.kind, Preemption::after(previous, index)));
    };
    let previous = *numbered_steps(baseline, &trial.trace, last.actor).get(index)?;
    let is_in_turn = previous.sent > trial.trace.pauses().get(earlier)?.from;
    is_in_turn.then(|| trial.plan.continued(count, Preemption::after(previous, index)))
}

/// Returns whether `step` conflicts with one of `others` that belongs to the other request.
fn meets(step: &Step, others: &[&Step]) -> bool {
    others.iter().any(|other| other.actor != step.actor && step.conflicts_with(other))
}
