//! A failure that has been confirmed, in the application's terms.

use locklab_i18n::{Text, tr};
use serde::Serialize;

use crate::actor::Actor;
use crate::cause::{Cause, Evidence};
use crate::comparison::Difference;
use crate::conditions::{Conditions, SerialFailure};
use crate::locks::{LockAction, LockUse};
use crate::plan::Kind;
use crate::preemptions::numbered_steps;
use crate::problem::Problem;
use crate::profile::Profile;
use crate::search::RaceSearch;
use crate::step::{Access, Step, StepName};
use crate::timeline::{self, Timeline};
use crate::trace::RunTrace;
use crate::trial::{Blocked, Trial};
use crate::window::Window;

/// A race, or the limit of a lease.
#[derive(Clone, Debug, Serialize)]
pub struct RaceFinding {
    /// What was wrong: the check's own words if it printed any, or the worst difference.
    pub message: Text,
    /// How the outcome differs from the serial orders, the worst first. A check gives none.
    pub differences: Vec<Difference>,
    /// The line for the user's file that accepts those differences.
    pub accept: Option<String>,
    /// Where a trial makes it happen, unless it happens in a serial run.
    #[serde(flatten)]
    pub place: Option<Place>,
    /// What happens in the run that the timeline shows.
    pub trial: Text,
    /// The cause, if the steps show one.
    pub cause: Option<Cause>,
    /// Whether the sender of a step in that run had to be inferred.
    #[serde(skip)]
    pub(crate) has_inferred_senders: bool,
    #[serde(skip)]
    pub(crate) timeline: Timeline,
}

/// The window of a finding, and the trial that shows it.
#[derive(Clone, Debug, Serialize)]
pub struct Place {
    /// The kind of that trial, or [`Kind::Expiry`] if a lease ran out in it.
    pub kind: Kind,
    /// The request that is held last, or whose step fails.
    pub actor: Actor,
    /// The number of the window's first step, from 1.
    pub first_step: usize,
    /// The number of its last step. Steps between the two may not have been tried.
    pub last_step: usize,
    /// The label of the step before the window, unless it starts with the request.
    pub after: Option<String>,
    /// The label of the window's last step, unless it ends with the request.
    pub before: Option<String>,
    /// The window as a sentence.
    pub window: Text,
    /// A shell command that runs just that trial.
    pub replay: String,
    #[serde(skip)]
    pub(crate) trial_id: String,
}

/// The steps of one request, and the range of them that a window covers.
struct Range<'a> {
    actor: Actor,
    steps: Vec<&'a Step>,
    /// The text of each step, with its role if it takes or releases a lock.
    texts: Vec<Text>,
    first: usize,
    last: usize,
}

impl RaceFinding {
    /// Describes a window. `command` is the one that started the search.
    pub(crate) fn new(search: &RaceSearch, window: &Window, conditions: &Conditions, command: &str) -> RaceFinding {
        let trial = search.result(&window.plan).expect("a window has a trial");
        let range = Range::new(search, window, trial);
        let after = range.first.checked_sub(1).map(|index| range.steps[index]);
        let before = range.steps.get(range.last).copied();
        let place = Place {
            kind: window.class,
            actor: range.actor,
            first_step: range.first + 1,
            last_step: range.last + 1,
            after: after.map(Step::text),
            before: before.map(Step::text),
            window: range.describe(window, search.is_replay),
            replay: format!("{command} --trial {}", trial.plan.id()),
            trial_id: trial.plan.id().to_string(),
        };
        let edges = after.into_iter().chain(before).collect();
        let problem = trial.outcome.problem().expect("the trial failed");
        let expired = search.expired_lease(trial).filter(|_| window.class == Kind::Expiry);
        let finding = RaceFinding::of_run(search, &trial.trace, problem, edges, expired, conditions);
        RaceFinding { place: Some(place), trial: describe_run(search, trial), ..finding }
    }

    /// Describes a race between workers that needed no trial.
    pub(crate) fn of_serial_run(search: &RaceSearch, failure: &SerialFailure, conditions: &Conditions) -> RaceFinding {
        let trace = failure.trace.renamed(&search.baseline.names);
        let trial =
            tr!("The requests run one after the other, and nothing is paused. With one worker less, the check passes.");
        RaceFinding { trial, ..RaceFinding::of_run(search, &trace, &failure.problem, Vec::new(), None, conditions) }
    }

    fn of_run(
        search: &RaceSearch,
        trace: &RunTrace,
        problem: &Problem,
        edges: Vec<&Step>,
        expired_lease: Option<String>,
        conditions: &Conditions,
    ) -> RaceFinding {
        let baseline = search.baseline;
        let message = baseline.mask_text(&problem.describe(), trace);
        let locks = search.lock_use(trace);
        let evidence = Evidence { baseline, trace, locks: &locks, edges, expired_lease };
        let cause = evidence.cause();
        let cited = cause.iter().flat_map(|cause| cause.steps.iter().copied());
        let at_edges = (0..trace.steps.len())
            .filter(|index| evidence.edges.iter().any(|edge| edge.name == trace.steps[*index].name));
        RaceFinding {
            timeline: timeline::draw(&evidence, cited.chain(at_edges).collect(), &conditions.services, &message),
            has_inferred_senders: trace.steps.iter().any(|step| step.is_inferred),
            differences: problem.differences().to_vec(),
            accept: accept_line(problem.differences(), &conditions.scope.ignore),
            place: None,
            trial: Text::default(),
            cause,
            message,
        }
    }

    /// Returns whether it needs a lease to expire.
    pub(crate) fn is_expiry(&self) -> bool {
        self.place.as_ref().is_some_and(|place| place.kind == Kind::Expiry)
    }
}

impl<'a> Range<'a> {
    fn new(search: &'a RaceSearch, window: &Window, trial: &'a Trial) -> Range<'a> {
        let held = trial.preemptions().last().expect("a plan has a preemption");
        let profile: &Profile = &search.baseline.profiles[held.actor];
        let (trace, steps, range) = match &window.steps {
            Some(range) => (&profile.trace, profile.steps().iter().collect(), range.clone()),
            None => {
                let steps = numbered_steps(search.baseline, &trial.trace, held.actor);
                let index = steps.iter().position(|step| step.name == held.name);
                let position = index.map_or(steps.len(), |index| index + usize::from(held.holds_reply));
                (&trial.trace, steps, position..=position)
            }
        };
        let locks = search.lock_use(trace);
        let texts = steps.iter().map(|step: &&Step| step_text(trace, &locks, step.actor, &step.name)).collect();
        Range { actor: held.actor, steps, texts, first: *range.start(), last: *range.end() }
    }

    fn describe(&self, window: &Window, is_replay: bool) -> Text {
        let actor = self.actor;
        let first = self.first as u64 + 1;
        let last = self.last as u64 + 1;
        let count = self.steps.len() as u64;
        let after = self.first.checked_sub(1).map(|index| &self.texts[index]);
        let Some(before) = self.texts.get(self.last) else { return tr!("after the last step of {actor}", actor) };
        let steps = match first == last {
            true => tr!("step {first} of {actor}'s {count}", first, actor, count),
            false => tr!("steps {first} to {last} of {actor}'s {count}", first, last, actor, count),
        };
        let range = match after {
            _ if window.class == Kind::Error && first == last => tr!("an error at {before}", before),
            _ if window.class == Kind::Error => {
                tr!("an error at any step from {first} to {before}", first = self.texts[self.first], before)
            }
            Some(after) => tr!("after {after}, before {before}", after, before),
            None => tr!("from the start, before {before}", before),
        };
        if window.has_exact_edges || is_replay || window.steps.is_none() {
            tr!("{range}: {steps}", range, steps)
        } else {
            tr!("{range}: {steps}, and perhaps more that were not tried", range, steps)
        }
    }
}

/// Returns the line that adds `differences` to the entries of `ignore`.
fn accept_line(differences: &[Difference], ignore: &[String]) -> Option<String> {
    differences.first().filter(|worst| !worst.is_state())?;
    let mut entries: Vec<&String> = ignore.iter().collect();
    for Difference { name, .. } in differences {
        entries.extend((!entries.contains(&name)).then_some(name));
    }
    // A JSON string is also a TOML string.
    let quoted: Vec<String> =
        entries.into_iter().map(|entry| serde_json::Value::from(entry.as_str()).to_string()).collect();
    Some(format!("ignore = [{}]", quoted.join(", ")))
}

/// Returns the label of a step of `trace` as code, with its role if it takes or releases a lock.
fn step_text(trace: &RunTrace, locks: &LockUse, actor: Actor, name: &StepName) -> Text {
    let Some(index) = trace.steps.iter().position(|step| step.actor == actor && step.name == *name) else {
        return Text::same(format!("`{}`", name.label));
    };
    let label = trace.steps[index].text();
    match (&locks.events[index], trace.steps[index].access) {
        (Some(LockAction::Acquired(_)), _) => tr!("`{label}` (lock)", label),
        (Some(LockAction::Released(_)), _) | (_, Access::Unlock) => tr!("`{label}` (unlock)", label),
        _ => Text::same(format!("`{label}`")),
    }
}

/// Says where each preemption of `trial` holds a request: `A before X, B after Y`.
pub(crate) fn describe_preemptions(search: &RaceSearch, trial: &Trial) -> Text {
    let locks = search.lock_use(&trial.trace);
    Text::join_clauses(trial.preemptions().iter().map(|preemption| {
        let actor = preemption.actor;
        let step = step_text(&trial.trace, &locks, actor, &preemption.name);
        match (trial.plan.kind, preemption.holds_reply) {
            (Kind::Error, _) => tr!("{actor}'s {step} fails", actor, step),
            (_, true) => tr!("{actor} is paused before the reply to {step}", actor, step),
            (_, false) => tr!("{actor} is paused before {step}", actor, step),
        }
    }))
}

/// Describes a trial, with any request that was sent again before the outcome was compared.
fn describe_run(search: &RaceSearch, trial: &Trial) -> Text {
    let is_compared = !trial.outcome.differences().is_empty() && trial.plan.kind != Kind::Error;
    let repeated =
        search.baseline.turned_away(&trial.trace, /* counts_silence */ true).into_iter().filter(|_| is_compared);
    repeated.fold(describe_trial(search, trial), |trial, actor| {
        tr!("{trial} {actor} is turned away, and is sent again afterwards.", trial, actor)
    })
}

fn describe_trial(search: &RaceSearch, trial: &Trial) -> Text {
    let actor = trial.plan.first().actor;
    let other = actor.other();
    let pauses = describe_preemptions(search, trial);
    match (trial.plan.kind, &trial.blocked) {
        (Kind::Error, _) => tr!("{pauses}, and then {other} runs.", pauses, other),
        _ if !trial.trace.has_overlap() => {
            tr!("{pauses}. {other} runs only after {actor} has finished.", pauses, other, actor)
        }
        _ if trial.preemptions().len() > 1 => tr!("The requests take turns: {pauses}.", pauses),
        (Kind::Expiry, _) => tr!("{pauses} until its lease expires, while {other} runs.", pauses, other),
        (Kind::LongPause, _) => tr!("{pauses} until {other} stops waiting for it.", pauses, other),
        (_, Some(Blocked::Queued)) => {
            tr!("{pauses}, while {other} runs until it queues behind it on their shared connection.", pauses, other)
        }
        (_, Some(_)) => tr!("{pauses}, while {other} runs until it is blocked.", pauses, other),
        (_, None) => tr!("{pauses}, while {other} runs.", pauses, other),
    }
}
