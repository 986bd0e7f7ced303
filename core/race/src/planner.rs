//! Lists the trials that are worth running, the most promising first.
//!
//! Writes, commits and lock commands are a fifth of the steps of a large request, and are in almost every window.

use std::collections::BTreeMap;

use crate::actor::Actor;
use crate::baseline::{Baseline, Profile};
use crate::locks::LockEvent;
use crate::step::{Access, Step};
use crate::trace::EventKind;
use crate::trial::{Blocked, Kind, Outcome, Plan, SecondPause, Trial};

/// Each kind of trial gets this many turns before any kind gets more, so that a short budget reaches them all.
const FIRST_ROUND: usize = 24;

/// A long pause takes seconds, so each blocking step gets only this many.
const MAX_LONG_PAUSES: usize = 3;

/// How likely a pause at a step is to show a race.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Promise {
    /// The first write, a commit, or the step after an unlock.
    High,
    /// Any other write or lock command.
    Medium,
    Low,
}

/// Returns the trials that have not run yet, in the order in which to run them.
///
/// Long pauses and second pauses depend on what single pauses showed, so the list grows during a search.
pub(crate) fn pending(baseline: &Baseline, trials: &BTreeMap<Plan, Trial>) -> Vec<Plan> {
    let mut first_round = Vec::new();
    let mut second_round = Vec::new();
    for kind in Kind::ALL {
        let done = trials.keys().filter(|plan| plan.kind == kind).count();
        let mut plans = match kind {
            Kind::Pause | Kind::Error | Kind::Expiry => at_every_step(baseline, kind),
            Kind::LongPause => long_pauses(baseline, trials),
            Kind::TwoPauses => second_pauses(baseline, trials),
        };
        plans.retain(|plan| !trials.contains_key(plan));
        second_round.extend(plans.split_off(plans.len().min(FIRST_ROUND.saturating_sub(done))));
        first_round.extend(plans);
    }
    [first_round, second_round].concat()
}

/// Returns whether a trial can show anything. An error or an expiry matters only while the request has a lock.
pub(crate) fn applies(baseline: &Baseline, plan: &Plan) -> bool {
    let profile = &baseline.profiles[plan.actor];
    let mut held = profile.locks.held_by(plan.actor, profile.steps()[plan.step].sent);
    let event = profile.locks.events[plan.step].as_ref();
    match plan.kind {
        Kind::Pause | Kind::LongPause | Kind::TwoPauses => true,
        // No program can release a lock if the release itself fails.
        Kind::Error => matches!(event, None | Some(LockEvent::Acquired(_))) && held.next().is_some(),
        Kind::Expiry => event.is_none() && held.any(|hold| hold.deadline.is_some()),
    }
}

pub(crate) fn promise(profile: &Profile, index: usize) -> Promise {
    let is_first_write = profile.writes(index) && !(0..index).any(|earlier| profile.writes(earlier));
    let follows_release = index > 0 && profile.releases(index - 1);
    if is_first_write || follows_release || profile.steps()[index].access == Access::Commit {
        Promise::High
    } else if profile.writes(index) || profile.acquires(index) || profile.releases(index) {
        Promise::Medium
    } else {
        Promise::Low
    }
}

/// Returns the steps that the other request sent during the pause of `trial`, without its retries.
pub(crate) fn steps_during_pause<'a>(baseline: &Baseline, trial: &'a Trial) -> Vec<&'a Step> {
    let other = trial.plan.actor.other();
    let resumed = trial.trace.time_of(trial.plan.actor, &EventKind::Resumed);
    let during = trial.trace.steps_of(other).filter(|step| resumed.is_some_and(|resumed| step.sent < resumed));
    during.filter(|step| baseline.profiles[other].is_progress(step)).collect()
}

fn at_every_step(baseline: &Baseline, kind: Kind) -> Vec<Plan> {
    let mut plans = Vec::new();
    for &actor in &baseline.paused {
        plans.extend((0..baseline.profiles[actor].steps().len()).map(|step| Plan::new(kind, actor, step)));
    }
    plans.retain(|plan| applies(baseline, plan));
    plans.sort_by_key(|plan| (promise(&baseline.profiles[plan.actor], plan.step), plan.step));
    plans
}

/// Returns the next long pause for each step at which the other request was blocked.
fn long_pauses(baseline: &Baseline, trials: &BTreeMap<Plan, Trial>) -> Vec<Plan> {
    let mut by_blocker: BTreeMap<(Actor, &Blocked), Vec<Plan>> = BTreeMap::new();
    for pause in at_every_step(baseline, Kind::Pause) {
        // A queued request is not waiting for a lock, and would only time out.
        if let Some(trial) = trials.get(&pause).filter(|trial| trial.outcome.is_conclusive())
            && let Some(blocked) = trial.blocked.as_ref().filter(|blocked| **blocked != Blocked::Queued)
        {
            by_blocker.entry((pause.actor, blocked)).or_default().push(Plan { kind: Kind::LongPause, ..pause });
        }
    }
    let mut next = Vec::new();
    for plans in by_blocker.into_values() {
        let done: Vec<&Trial> = plans.iter().filter_map(|plan| trials.get(plan)).collect();
        if done.len() < MAX_LONG_PAUSES && !done.iter().any(|trial| respects_the_lock(baseline, trial)) {
            // A client that has timed out would do so at any of its steps.
            let gave_up = done.iter().filter(|trial| trial.outcome == Outcome::GaveUp);
            let impatient: Vec<usize> = gave_up.map(|trial| service(baseline, &trial.plan)).collect();
            let mut untried = plans.into_iter().filter(|plan| !trials.contains_key(plan));
            next.extend(untried.find(|plan| !impatient.contains(&service(baseline, plan))));
        }
    }
    next
}

fn service(baseline: &Baseline, plan: &Plan) -> usize {
    baseline.profiles[plan.actor].steps()[plan.step].label.service
}

/// Returns whether, in a long pause, the other request kept waiting or gave up without writing.
///
/// It would do the same wherever the holder is paused.
fn respects_the_lock(baseline: &Baseline, trial: &Trial) -> bool {
    let locks = baseline.lock_use(&trial.trace);
    let other = trial.plan.actor.other();
    let mut steps = locks.steps_of(&trial.trace, other);
    let may_have_written = steps.any(|(step, event)| event.is_none() && step.may_have_written());
    trial.outcome == Outcome::TurnedAway
        || (trial.outcome == Outcome::Passed && (trial.blocked.is_some() || !may_have_written))
}

/// Returns a second pause at each step that the other request sent during a single pause.
///
/// A request that is paused at its first step has done nothing yet, so those trials would repeat single pauses.
fn second_pauses(baseline: &Baseline, trials: &BTreeMap<Plan, Trial>) -> Vec<Plan> {
    let mut ranked = Vec::new();
    for trial in trials.values().filter(|trial| trial.plan.kind == Kind::Pause && trial.plan.step > 0) {
        let Plan { actor, step, .. } = trial.plan;
        let other = &baseline.profiles[actor.other()];
        for (index, second) in steps_during_pause(baseline, trial).into_iter().enumerate().skip(1) {
            // A step that appears only under contention is a reaction to the paused request.
            let usual = other.steps().iter().position(|usual| usual.name == second.name);
            let second_promise = usual.map_or(Promise::High, |usual| promise(other, usual));
            let second = Some(SecondPause { step: index, name: second.name.clone() });
            let rank = (second_promise, promise(&baseline.profiles[actor], step));
            ranked.push((rank, Plan { kind: Kind::TwoPauses, actor, step, second }));
        }
    }
    ranked.sort_by_key(|(rank, _)| *rank);
    ranked.into_iter().map(|(_, plan)| plan).collect()
}
