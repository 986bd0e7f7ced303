//! Explains a failure in a run whose requests did not overlap: one of them raced with itself.

use locklab_i18n::tr;

use super::{CauseKind, Evidence, Fact};
use crate::step::Step;
use crate::trace::RunTrace;

pub(super) fn fact(evidence: &Evidence) -> Option<Fact> {
    let trace = evidence.trace;
    if trace.has_overlap() {
        return None;
    }
    done_twice(trace).or_else(|| overtaken(trace))
}

fn done_twice(trace: &RunTrace) -> Option<Fact> {
    let [first, second] = trace.write_by_two_workers()?;
    let Step { actor, .. } = trace.steps[first];
    let text =
        tr!("Two workers both sent `{step}` for the one request {actor}.", step = trace.steps[first].text(), actor);
    let fix = tr!("Claim a job in one atomic step, such as a conditional `UPDATE` or `FOR UPDATE SKIP LOCKED`.");
    Some(Fact::new(text, [first, second]).mistake(CauseKind::WorkDoneTwice, fix))
}

/// Returns the fact that a conflicting step of the paused request itself ran during the pause.
fn overtaken(trace: &RunTrace) -> Option<Fact> {
    trace.pauses().into_iter().find_map(|pause| {
        let held = &trace.steps[pause.step];
        let is_meanwhile = |step: &Step| step.delivered.is_some_and(|at| pause.from < at && at < pause.until);
        let index = trace.steps.iter().position(|step| is_meanwhile(step) && step.conflicts_with(held))?;
        let overtaker = &trace.steps[index];
        let text = tr!(
            "{actor} races with its own work: its `{overtaker}` ran before its `{step}`, which was sent first.",
            actor = pause.actor,
            overtaker = part_about(overtaker, held),
            step = part_about(held, overtaker)
        );
        let previous = trace.steps[..pause.step].iter().rposition(|step| step.connection == held.connection);
        let stale_read = previous.filter(|previous| {
            let read = &trace.steps[*previous];
            !held.may_write() && !read.may_write() && overtaker.writes_object_of(read)
        });
        let fix = match stale_read {
            Some(read) => Some(tr!(
                "`{first}` and `{second}` saw different states. Read both in one atomic step, such as a `MULTI`.",
                first = trace.steps[read].text(),
                second = held.text()
            )),
            None if !overtaker.may_write() => Some(tr!(
                "Start that work only after `{step}` has finished: queue a job after the commit, and await the write.",
                step = held.text()
            )),
            None => None,
        };
        Some(
            Fact::new(text, [pause.step, index].into_iter().chain(stale_read))
                .mistake(CauseKind::OwnWorkOvertakes, fix),
        )
    })
}

/// Returns the text of the command within `step` that names the same key as `other`, or else that of the whole step.
fn part_about(step: &Step, other: &Step) -> String {
    let shared = step.touches.iter().find(|touch| other.touch_of(step.label.service, &touch.object).is_some());
    shared.filter(|_| !step.keys.is_empty()).map_or_else(|| step.text(), |touch| touch.to_string())
}
