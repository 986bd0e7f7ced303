//! A window of steps at which the check fails, in the application's terms.

use locklab_i18n::{Text, tr};
use locklab_view::Scene;
use serde::Serialize;

use crate::actor::Actor;
use crate::baseline::{Baseline, Profile};
use crate::cause::{self, Cause};
use crate::coverage::Conditions;
use crate::overtaking::overtaking_step;
use crate::search::{Search, Window};
use crate::timeline;
use crate::trial::{Blocked, Kind, Trial};

/// A race, or the limit of a lease.
#[derive(Clone, Debug, Serialize)]
pub struct Finding {
    /// The kind of trial that shows it.
    pub kind: Kind,
    /// The request that is paused, or whose step fails.
    pub actor: Actor,
    /// What was wrong, in the check's own words if it printed any.
    pub message: Text,
    /// The number of the window's first step, from 1.
    pub first_step: usize,
    /// The number of its last step. Steps between the two may not have been tried.
    pub last_step: usize,
    /// The label of the step before the window, unless it starts with the request.
    pub after: Option<String>,
    /// The label of the window's last step.
    pub before: String,
    /// The window as a sentence.
    pub window: Text,
    /// What happens in the trial that the timeline shows.
    pub trial: Text,
    /// The probable cause, if the steps show one.
    pub cause: Option<Cause>,
    /// A shell command that runs just that trial.
    pub replay: String,
    #[serde(skip)]
    pub(crate) trial_id: String,
    /// Whether both requests ran at once in that trial.
    #[serde(skip)]
    pub(crate) has_inferred_senders: bool,
    #[serde(skip)]
    pub(crate) scene: Scene,
}

impl Finding {
    /// Describes a window. `command` is the one that started the search.
    pub(crate) fn new(search: &Search, window: &Window, conditions: &Conditions, command: &str) -> Finding {
        let actor = window.plan.actor;
        let profile = &search.baseline.profiles[actor];
        let trial = clearest_trial(search, window);
        let message = trial.outcome.problem().expect("the trial failed").describe();
        Finding {
            kind: window.class,
            actor,
            first_step: window.first + 1,
            last_step: window.last + 1,
            after: window.first.checked_sub(1).map(|index| profile.steps()[index].name.label.to_string()),
            before: profile.steps()[window.last].name.label.to_string(),
            window: describe_window(profile, window, search.is_replay),
            trial: describe_trial(search.baseline, trial),
            cause: cause::find(search.baseline, window, trial),
            replay: format!("{command} --trial {}", trial.plan.id()),
            trial_id: trial.plan.id().to_string(),
            scene: timeline::scene(search.baseline, window, trial, &conditions.services, &message),
            has_inferred_senders: trial.blocked.is_some(),
            message,
        }
    }
}

/// Returns the trial to show for a window: a repeated one, if possible without a blocked request.
fn clearest_trial<'a>(search: &'a Search, window: &Window) -> &'a Trial {
    let steps = [window.plan.step, window.first, window.last];
    let trials = steps.map(|step| &search.trials[&window.plan.at(step)]);
    trials.into_iter().min_by_key(|trial| trial.blocked.is_some()).expect("there are three trials")
}

/// Returns a step's label as code, with its role if it takes or releases a lock.
pub(crate) fn step_text(profile: &Profile, index: usize) -> Text {
    let label = profile.steps()[index].name.label.to_string();
    if profile.acquires(index) {
        tr!("`{label}` (lock)", label)
    } else if profile.releases(index) {
        tr!("`{label}` (unlock)", label)
    } else {
        Text::same(format!("`{label}`"))
    }
}

fn describe_window(profile: &Profile, window: &Window, is_replay: bool) -> Text {
    let actor = window.plan.actor;
    let first = window.first as u64 + 1;
    let last = window.last as u64 + 1;
    let count = profile.steps().len() as u64;
    let steps = match first == last {
        true => tr!("step {first} of {actor}'s {count}", first, actor, count),
        false => tr!("steps {first} to {last} of {actor}'s {count}", first, last, actor, count),
    };
    let before = step_text(profile, window.last);
    let range = match window.first.checked_sub(1) {
        _ if window.class == Kind::Error && first == last => tr!("an error at {before}", before),
        _ if window.class == Kind::Error => {
            tr!("an error at any step from {first} to {before}", first = step_text(profile, window.first), before)
        }
        Some(previous) => tr!("after {after}, before {before}", after = step_text(profile, previous), before),
        None => tr!("from the start, before {before}", before),
    };
    if window.has_exact_edges || is_replay {
        tr!("{range}: {steps}", range, steps)
    } else {
        tr!("{range}: {steps}, and perhaps more that were not tried", range, steps)
    }
}

fn describe_trial(baseline: &Baseline, trial: &Trial) -> Text {
    let actor = trial.plan.actor;
    let other = actor.other();
    let step = step_text(&baseline.profiles[actor], trial.plan.step);
    if overtaking_step(baseline, trial).is_some() {
        return tr!(
            "{actor} is paused before {step}. {other} runs only after {actor} has finished.",
            actor,
            step,
            other
        );
    }
    if let Some(second) = &trial.plan.second {
        let second = second.name.label.to_string();
        return tr!(
            "{actor} is paused before {step}, and {other} before `{second}`. {actor} resumes first.",
            actor,
            step,
            other,
            second
        );
    }
    match (trial.plan.kind, &trial.blocked) {
        (Kind::Error, _) => tr!("{actor}'s {step} fails, and then {other} runs.", actor, step, other),
        (Kind::Expiry, _) => {
            tr!("{actor} is paused before {step} until its lease expires, while {other} runs.", actor, step, other)
        }
        (Kind::LongPause, _) => {
            tr!("{actor} is paused before {step} until {other} stops waiting for it.", actor, step, other)
        }
        (_, Some(Blocked::Queued)) => tr!(
            "{actor} is paused before {step}, and {other} queues behind it on their shared connection. The race \
             therefore shows one step early.",
            actor,
            step,
            other
        ),
        (_, Some(_)) => {
            tr!("{actor} is paused before {step}, while {other} runs until it is blocked.", actor, step, other)
        }
        (_, None) => tr!("{actor} is paused before {step}, while {other} runs.", actor, step, other),
    }
}
