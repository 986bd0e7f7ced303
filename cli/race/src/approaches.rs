//! Brings both requests to a write at which a single pause sends the other request down a different path.
//!
//! ```text
//! A: GET quota   DECR quota   GET balance   DECR balance
//! ```
//!
//! While A is paused before `DECR balance`, B finds no quota, and *bypasses* the balance. An *approach* pauses one
//! request as late as still lets the other through, here before `DECR quota`, and then the other at the write. If
//! that trial is bypassed too, a third pause can get both past one more guard.

use crate::baseline::Baseline;
use crate::plan::{Kind, MAX_PREEMPTIONS, Preemption};
use crate::preemptions::{Continuation, numbered_steps};
use crate::step::Step;
use crate::trial::Trial;

/// Returns whether the other request left out a step that conflicts with the held one, although no lock stopped it.
pub(crate) fn is_bypassed(baseline: &Baseline, trial: &Trial) -> bool {
    let Some(pause) = last_pause(trial) else { return false };
    let (trace, other) = (&trial.trace, pause.actor.other());
    let mut rest = trace.steps_of(pause.actor).skip_while(|step| step.name != pause.name);
    let Some(held) = rest.nth(pause.holds_reply.into()) else { return false };
    let is_locked_out = trial.blocked.is_some() || baseline.lock_use(trace).wanted_by(trace, other).is_some();
    let is_sent = |usual: &Step| trace.steps_of(other).any(|step| step.name == usual.name);
    !is_locked_out && baseline.profiles[other].steps().iter().any(|usual| usual.conflicts_with(held) && !is_sent(usual))
}

/// Returns an approach to each write that the other request made while the paused one had yet to use that data.
pub(crate) fn approaches<'a>(baseline: &Baseline, trial: &'a Trial) -> Vec<Continuation<'a>> {
    let (Some(pause), Some(period)) = (last_pause(trial), trial.trace.pauses().pop()) else { return Vec::new() };
    let count = trial.plan.preemptions.len();
    // A request that has seen no shared data has passed no guard, so this would repeat the single pause.
    let has_seen_data =
        trial.trace.steps_of(pause.actor).take(pause.position()).any(|step| baseline.can_conflict(step));
    if count == MAX_PREEMPTIONS || !has_seen_data {
        return Vec::new();
    }
    let rest = baseline.profiles[pause.actor].steps().iter().skip_while(|usual| usual.name != pause.name);
    let is_contested = |step: &Step| step.may_write() && rest.clone().any(|own| own.conflicts_with(step));
    let steps = numbered_steps(baseline, &trial.trace, pause.actor.other()).into_iter().enumerate();
    let writes = steps.filter(|(_, step)| (period.from..period.until).contains(&step.sent) && is_contested(step));
    writes
        .map(|(index, step)| Continuation { plan: trial.plan.continued(count, Preemption::before(step, index)), step })
        .collect()
}

fn last_pause(trial: &Trial) -> Option<&Preemption> {
    (trial.plan.kind == Kind::Pause && trial.outcome.has_passed()).then(|| trial.plan.last())
}
