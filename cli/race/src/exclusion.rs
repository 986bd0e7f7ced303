//! Tells a lock from a cached value or a marker: a key is a lock if it has kept a request out.
//!
//! The candidates are the keys that a request creates and later deletes. A [`RequestHold`] is the time in between. A
//! request's [`Profile`] has the [steps](crate::Step) that it sends in a serial run.

use crate::baseline::Baseline;
use crate::locks::{LockAction, RequestHold};
use crate::profile::Profile;
use crate::step::Step;
use crate::trace::RunTrace;

/// Returns the names of the keys that kept a request out in `trace`.
///
/// Say that B's `SETNX k` finds the key that A has set. If B then retries, or ends without its usual work, `k` has kept
/// it out. If B goes on as usual, `k` is something like a cache entry.
pub(crate) fn locks_shown_by(baseline: &Baseline, trace: &RunTrace) -> Vec<String> {
    let usage = baseline.lock_use(trace);
    let keeps_out = |hold: &&RequestHold| {
        let rival = hold.actor.other();
        let profile = &baseline.profiles[rival];
        let steps: Vec<(&Step, Option<&LockAction>)> = usage.steps_of(trace, rival).collect();
        let Some(index) = steps.iter().position(|(step, event)| finds_taken(step, *event, hold)) else { return false };
        let (attempt, _) = steps[index];
        let later = || steps[index + 1..].iter().map(|(step, _)| *step);
        let has_tried_again = later().any(|step| step.label == attempt.label);
        let mut until_next_attempt = later().take_while(|step| step.label != attempt.label);
        let works_without_key = first_work_under(profile, hold)
            .is_some_and(|next| until_next_attempt.any(|step| step.name.label == next.name.label));
        let has_ended = trace.ending(rival).is_some();
        !works_without_key && (has_tried_again || has_ended)
    };
    let shared = usage.holds.iter().filter(|hold| !baseline.private_keys.contains(&hold.name));
    shared.filter(keeps_out).map(|hold| hold.name.clone()).collect()
}

/// Returns whether `step` used the key during `hold` and found that it exists, without taking or releasing it.
pub(crate) fn finds_taken(step: &Step, event: Option<&LockAction>, hold: &RequestHold) -> bool {
    matches!(event, Some(LockAction::Refused(_) | LockAction::Touched(_)))
        && step.keys.iter().any(|change| change.key == hold.key && change.existed)
        && step.delivered.is_some_and(|at| hold.covers(at))
}

/// Returns what the request does in a serial run after it has taken the key of `hold`: its next step on other data, or
/// else the release.
fn first_work_under<'a>(profile: &'a Profile, hold: &RequestHold) -> Option<&'a Step> {
    let usual = profile.locks.holds.iter().find(|usual| usual.name == hold.name)?;
    let mut later = profile.steps()[usual.acquire + 1..].iter();
    let work = later.find(|step| step.touches.iter().any(|touch| touch.name != hold.name));
    work.or(usual.release.map(|release| &profile.steps()[release]))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::actor::Actor;
    use crate::test_support::{baseline, trace};

    #[test]
    fn a_key_is_a_lock_only_if_a_request_that_finds_it_taken_waits_or_skips_its_work() {
        let baseline = baseline("A SETNX k, A GET n, A SET n, A DEL k");
        for (steps_of_b, is_lock) in [
            ("B SETNX k, B SETNX k, B GET n, B SET n", true),
            ("B SETNX k, B SET log", true),
            ("B SETNX k, B GET n, B SET n", false),
        ] {
            let trace = trace(&format!("A SETNX k, {steps_of_b}, A GET n, A SET n, A DEL k"));
            assert_eq!(!locks_shown_by(&baseline, &trace).is_empty(), is_lock, "{steps_of_b}");
        }
    }

    #[test]
    fn the_key_of_a_job_keeps_nobody_out_whoever_seems_to_ask_for_it() {
        let job = |actor: Actor, id: &str| {
            format!("{actor} SETNX job:{id}{actor}, {actor} SET n, {actor} DEL job:{id}{actor}")
        };
        let runs = [(Actor::A, "k"), (Actor::B, "l"), (Actor::A, "m"), (Actor::B, "n")].map(|(first, id)| {
            crate::SerialRun { first, trace: trace(&[job(first, id), job(first.other(), id)].join(", ")) }
        });
        let baseline = Baseline::learn(&runs[0].trace, &runs, true);
        assert!(locks_shown_by(&baseline, &trace("A SETNX job:x, B SETNX job:x").renamed(&baseline.names)).is_empty());
    }
}
