//! Recognizes a request that races with its own background work, such as a job that is queued before the commit.
//!
//! Such a request fails under a pause even when nothing else runs. So does one whose client times out, but that takes
//! time, and the client then answers differently, closes its connection or sends the step again on it.

use locklab_history::time::Span;

use crate::baseline::Baseline;
use crate::step::Step;
use crate::trace::EventKind;
use crate::trial::{Kind, Trial};

/// Work that starts later than this after its usual time may be a reaction to a time-out.
const MAX_DELAY: Span = Span::from_millis(750);

/// Returns the first step that overtook the paused one, in a trial whose requests did not overlap.
pub(crate) fn overtaking_step<'a>(baseline: &Baseline, trial: &'a Trial) -> Option<&'a Step> {
    let actor = trial.plan.actor;
    let profile = &baseline.profiles[actor];
    let trace = &trial.trace;
    let paused_name = &profile.steps()[trial.plan.step].name;
    let paused = trace.steps_of(actor).find(|step| step.name == *paused_name)?;
    let resumed = trace.time_of(actor, &EventKind::Resumed)?;
    let is_alone = trace.time_of(actor.other(), &EventKind::Started).is_none_or(|started| started > resumed);
    let mut on_connection = trace.steps_of(actor).filter(|step| step.connection == paused.connection);
    let is_resent =
        on_connection.any(|step| paused.sent < step.sent && step.sent < resumed && step.label == paused.label);
    let answers_as_usual = trace.answer(actor).is_some_and(|answer| profile.is_usual(answer));
    if trial.plan.kind != Kind::Pause || !is_alone || is_resent || !answers_as_usual {
        return None;
    }
    let deadline = resumed.min(paused.sent + profile.longest_gap + MAX_DELAY);
    let mut meanwhile = trace.steps_of(actor).filter(|step| paused.sent < step.sent && step.sent < deadline);
    meanwhile.find(|step| step.connection != paused.connection)
}
