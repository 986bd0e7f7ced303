//! Explains a failure in which a request raced with itself.
//!
//! For example, a request queues a job before its `COMMIT`, and the worker reads the row while that `COMMIT` is paused.
//! The worker's read is then the *overtaker*: it was sent after the held step, but ran before it.

use locklab_core::i18n::tr;

use super::{CauseKind, Evidence, Fact};
use crate::step::Step;
use crate::trace::RunTrace;

/// Returns the sentence of the report that says how a request raced with itself, if one did.
pub(super) fn race_with_itself(evidence: &Evidence) -> Option<Fact> {
    let trace = evidence.trace;
    // A failure without any pause has been traced to a worker by running without it.
    let is_serial = evidence.edges.is_empty() && !trace.has_overlap();
    let twice = if is_serial { trace.writes_by_two_servers().next() } else { evidence.baseline.duplicate_work(trace) };
    match twice {
        Some(writes) => Some(explain_job_run_twice(trace, writes)),
        None if trace.has_overlap() => None,
        None => explain_overtaken_step(trace),
    }
}

/// Explains a job that two workers both ran.
fn explain_job_run_twice(trace: &RunTrace, [first, second]: [usize; 2]) -> Fact {
    let Step { actor, .. } = trace.steps[first];
    let text =
        tr!("Two workers both sent `{step}` for the one request {actor}.", step = trace.steps[first].text(), actor);
    let fix = tr!("Claim a job in one atomic step, such as a conditional `UPDATE` or `FOR UPDATE SKIP LOCKED`.");
    Fact::new(text, [first, second]).mistake(CauseKind::WorkDoneTwice, fix)
}

/// Explains a held step that a conflicting step of the same request overtook.
fn explain_overtaken_step(trace: &RunTrace) -> Option<Fact> {
    trace.pauses().into_iter().find_map(|pause| {
        let held = &trace.steps[pause.step];
        let ran_in_pause = |step: &Step| step.delivered.is_some_and(|at| pause.from < at && at < pause.until);
        let index = trace.steps.iter().position(|step| ran_in_pause(step) && step.conflicts_with(held))?;
        let overtaker = &trace.steps[index];
        let text = tr!(
            "{actor} races with its own work: its `{overtaker}` ran before its `{step}`, which was sent first.",
            actor = pause.actor,
            overtaker = relevant_text(overtaker, held),
            step = relevant_text(held, overtaker)
        );
        let previous = trace.steps[..pause.step].iter().rposition(|step| step.connection == held.connection);
        // The held step is the second of two reads, and the overtaker changed what the first had read.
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
            // The overtaker read too early, before the held write.
            None if !overtaker.may_write() => Some(tr!(
                "Start that work only after `{step}` has finished: queue a job after the commit, and await the write.",
                step = held.text()
            )),
            None => None,
        };
        let steps = [pause.step, index].into_iter().chain(stale_read);
        Some(Fact::new(text, steps).mistake(CauseKind::OwnWorkOvertakes, fix))
    })
}

/// Returns the text of `step`. A Redis step, such as a `MULTI`, is cut down to its command on a key that `other` uses.
fn relevant_text(step: &Step, other: &Step) -> String {
    let shared = step.touches.iter().find(|touch| other.touch_of(step.label.service, &touch.object).is_some());
    let is_redis = !step.keys.is_empty();
    match shared {
        Some(touch) if is_redis => touch.to_string(),
        _ => step.text(),
    }
}
