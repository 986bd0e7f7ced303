//! Runs a scenario to completion. A simulated run is a pure function of the scenario, the lock and the choices.

use std::sync::Arc;

use super::{Model, NotApplicable, Parts, Plan, Recorder, World, check_modelled};
use crate::choices::{Choices, Taken};
use crate::history::{ClientEvent, EndReason, GrantEnd, GrantEvent, History, LockEvent, What};
use crate::locks::Kind;
use crate::scenario::Scenario;
use crate::time::{Span, Time};

/// The default step limit. A run that reaches it is assumed not to terminate.
pub const MAX_STEPS: u64 = 200_000;

/// A completed run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Run {
    /// The recorded events.
    pub history: History,
    /// The non-default choices. Together with the scenario and the lock, they reproduce the run.
    pub taken: Vec<Taken>,
    /// The reason the run ended.
    pub end: EndReason,
}

/// Simulates a scenario with a lock.
///
/// # Errors
///
/// Returns [`NotApplicable`] if the scenario is incompatible with the lock or uses an unsupported command.
pub fn run(scenario: &Scenario, lock: &Kind, choices: Choices) -> Result<Run, NotApplicable> {
    simulate(Arc::new(Plan::new(scenario, lock)?), choices, MAX_STEPS)
}

/// Simulates a plan for at most `max_steps` steps.
///
/// If the run hits the limit while clients are only waiting, it is repeated with a time limit of [`idle_limit`] after
/// the last significant event, so that it can still be checked. If a client is still working, the outcome is unknown
/// and the run ends with [`EndReason::Bound`].
///
/// # Errors
///
/// Returns [`NotApplicable`] if a client sends a command that the server model does not support.
pub fn simulate(plan: Arc<Plan>, choices: Choices, most: u64) -> Result<Run, NotApplicable> {
    let play = |plan: Arc<Plan>| {
        let Ok(played) = play(plan.clone(), Model::new(plan), choices.clone(), most);
        played
    };
    let (run, is_busy) = play(plan.clone());
    let is_endless = run.end == EndReason::Bound && plan.until.is_none() && !is_busy;
    let run = match is_endless.then(|| settled(&run.history)).flatten() {
        Some(until) => play(Arc::new(Plan { until: Some(until), ..Plan::clone(&plan) })).0,
        None => run,
    };
    check_modelled(&run.history.events)?;
    Ok(run)
}

/// Runs a plan on any backend for at most [`MAX_STEPS`] steps.
///
/// # Errors
///
/// Propagates backend errors.
pub fn run_with<P: Parts>(plan: Arc<Plan>, parts: P, choices: Choices) -> Result<Run, P::Error> {
    Ok(play(plan, parts, choices, MAX_STEPS)?.0)
}

/// Returns the run and whether any client was still working at its end.
fn play<P: Parts>(plan: Arc<Plan>, parts: P, choices: Choices, most: u64) -> Result<(Run, bool), P::Error> {
    let header = plan.header.clone();
    let mut world = World::new(plan, parts, Recorder::default(), choices)?;
    let end = world.play(most)?;
    let taken = world.choices().taken().to_vec();
    let is_busy = world.busy_until().next().is_some();
    Ok((Run { history: History { header, events: world.into_sink().events }, taken, end }, is_busy))
}

/// Returns the time of the last significant event plus the idle limit, rounded up to a second, if the run got that far.
fn settled(history: &History) -> Option<Time> {
    let last = history.events.iter().rev().find(|event| is_news(&event.what))?.at;
    let until = last + patience(history.header.within);
    let until = Time(until.0.div_ceil(SECOND) * SECOND);
    history.events.last().filter(|end| end.at > until).map(|_| until)
}

/// Returns the time without a significant event after which a run is assumed to repeat forever. This is twice the
/// liveness bound `within`, which leaves the liveness checks time to fail.
pub fn patience(within: Span) -> Span {
    within + within
}

const SECOND: u64 = 1_000_000;

/// Returns whether an event represents progress, as opposed to another iteration of a retry or renewal loop.
///
/// Grants and releases on the server do not count, since a retrying client may briefly take the lock and roll back.
/// Entering a critical section or losing the lock produces a client event, which does count.
pub fn is_news(what: &What) -> bool {
    match what {
        What::Client { event: ClientEvent::Lock { event, .. }, .. } => {
            !matches!(event, LockEvent::Extended { .. } | LockEvent::ExtendFailed { .. } | LockEvent::Checked)
        }
        What::Grant { event, .. } => {
            matches!(event, GrantEvent::Ended { why: GrantEnd::Expired | GrantEnd::Vanished, .. })
        }
        What::Client { .. } | What::Effect(_) | What::Fault(_) => true,
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::{self, Property};
    use crate::locks;

    const FOR_EVER: &str = r#"
title = "a worker dies between SETNX and EXPIRE"
[lock]
kind = "setnx-expire"
ttl = "10s"
[[client]]
name = "A"
work = "3s"
[[client]]
name = "B"
starts = "1s"
work = "2s"
[[fault]]
crash = "A"
at = "A.got SETNX"
[expect.setnx-expire]
broken = ["no-deadlock", "progress"]
"#;

    #[test]
    fn who_waits_for_ever_is_not_waited_for() {
        let scenario = Scenario::parse("endless-wait", FOR_EVER).expect("valid scenario");
        let lock = locks::find("setnx-expire").expect("built-in lock");
        let run = run(&scenario, lock, Choices::scripted()).expect("compatible lock");
        assert_eq!((run.end, run.history.events.last().map(|end| end.at)), (EndReason::Until, Some(Time(61 * SECOND))));
        let broken: Vec<Property> = check::check(&run.history).broken().collect();
        assert_eq!(broken, [Property::NoDeadlock, Property::Progress]);
    }

    const BEHIND_THE_DEAD: &str = r#"
title = "the first waiter dies in the queue"
[lock]
kind = "redisson-fair"
waiter_timeout = "20s"
[[client]]
name = "A"
work = "4s"
[[client]]
name = "B"
starts = "1s"
work = "1s"
[[client]]
name = "C"
starts = "2s"
work = "1s"
[[fault]]
crash = "B"
at = "3s"
[expect.redisson-fair]
happens = ["C.acquired"]
"#;

    #[test]
    fn who_waits_behind_a_dead_waiter_does_not_ask_all_the_time() {
        let scenario = Scenario::parse("crashed-waiter", BEHIND_THE_DEAD).expect("valid scenario");
        let lock = locks::find("redisson-fair").expect("built-in lock");
        let run = run(&scenario, lock, Choices::scripted()).expect("compatible lock");
        assert_eq!(run.end, EndReason::Quiet);
        assert!(run.history.events.len() < 2_000, "{} events", run.history.events.len());
    }
}
//@ taken choices, most max_steps, play execute, played result, settled idle_cutoff, patience idle_limit, is_news is_significant, what kind, FOR_EVER CRASH_BEFORE_EXPIRE, BEHIND_THE_DEAD CRASHED_WAITER, broken violated, who_waits_for_ever_is_not_waited_for endless_wait_stops_at_the_idle_limit, who_waits_behind_a_dead_waiter_does_not_ask_all_the_time client_queued_after_a_crashed_waiter_does_not_busy_poll
//@ parts backend
