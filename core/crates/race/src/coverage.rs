//! What a search for races tested, and whether that is enough for a pass.
//!
//! A pass needs a conclusive [trial](crate::Trial) for each [`Requirement`], such as a pause at each write that
//! conflicts with a [step](crate::Step) of the other request. The *baseline* is what the requests do in serial runs.

use locklab_history::time::Span;
use locklab_i18n::{Text, tr};
use serde::Serialize;

use crate::actor::Actor;
use crate::conditions::Conditions;
use crate::locks::LockAction;
use crate::plan::Kind;
use crate::requirement::Requirement;
use crate::search::RaceSearch;
use crate::step::{Access, ReplyKind, Step};
use crate::trace::RunTrace;
use crate::trial::{Trial, TrialOutcome};

/// An estimate of the budget is rounded up to a multiple of this.
const BUDGET_STEP: Span = Span::from_secs(10);

/// Which of the requirements for a pass have had a conclusive trial.
#[derive(Clone, Debug, Serialize)]
pub struct ScheduleCoverage {
    /// The number of conflicting writes and commits. Those that a loop repeats count once.
    pub writes: u64,
    /// How many of them were tested.
    pub tested_writes: u64,
    /// The names of the Redis keys that proved to be locks, by keeping a request out.
    pub locks: Vec<String>,
    /// The writes, commits, long waits and errors that were not tested.
    pub untested: Vec<Text>,
    /// A time budget that would probably be enough to test them. `None` unless the search ran out of time.
    #[serde(skip)]
    pub(crate) budget_needed: Option<Span>,
}

/// The trials of one kind.
#[derive(Clone, Debug, Serialize)]
pub struct Tally {
    /// The kind.
    pub kind: Kind,
    /// The number that ran, not counting repetitions.
    pub run: u64,
    /// How many of those failed.
    pub failed: u64,
    /// How many of those never reached their step.
    pub missed: u64,
    /// How many of those reached their step, but gave no result, as when a client timed out.
    pub inconclusive: u64,
    /// The number that were planned, but left out because of the budget or an interrupt.
    pub left_out: u64,
}

impl ScheduleCoverage {
    pub(crate) fn new(search: &RaceSearch, conditions: &Conditions) -> ScheduleCoverage {
        let requirements = search.agenda.requirements.iter();
        // A replay of one trial has no requirements. Expiries must be tested only if they count as races.
        let is_required = |kind: Kind| !search.is_replay && (kind != Kind::Expiry || conditions.denies_expiry);
        let required: Vec<(&Requirement, &bool)> =
            requirements.filter(|(requirement, _)| is_required(requirement.kind())).collect();
        let writes = || required.iter().filter(|(requirement, _)| requirement.kind() == Kind::Pause);
        let untested = required.iter().filter(|(_, is_met)| !**is_met);
        let time_needed = search.time_needed(conditions.long_pause);
        // The time is doubled, because the trials that are still to run can reveal further locks and branches.
        let estimate = conditions.budget + time_needed + time_needed;
        ScheduleCoverage {
            writes: writes().count() as u64,
            tested_writes: writes().filter(|(_, is_met)| **is_met).count() as u64,
            locks: search.locks.iter().map(|lock| search.baseline.mask_tokens(lock, [])).collect(),
            untested: untested.map(|(requirement, _)| requirement.describe()).collect(),
            budget_needed: (time_needed > Span::ZERO && !conditions.is_interrupted)
                .then(|| Span(estimate.micros().next_multiple_of(BUDGET_STEP.micros()))),
        }
    }

    /// Returns why the search cannot pass although it found no race, if there is a reason.
    pub(crate) fn why_no_result(&self, search: &RaceSearch, conditions: &Conditions) -> Option<Text> {
        let baseline = search.baseline;
        if conditions.is_interrupted {
            return Some(tr!("interrupted before any race was found"));
        }
        if search.is_replay {
            let inconclusive = search.trials.iter().find(|trial| !trial.outcome.is_conclusive());
            return inconclusive.map(|trial| search.describe(trial));
        }
        let affects_verdict = |trial: &&Trial| trial.plan.kind != Kind::Expiry || conditions.denies_expiry;
        let has_open_failure = |trial: &&Trial| trial.outcome.is_unexplained() || search.is_unreported_failure(trial);
        if let Some(trial) = search.trials.iter().filter(affects_verdict).find(has_open_failure) {
            let id = trial.plan.id().to_string();
            return Some(tr!("trial {id}: {outcome}", id, outcome = search.describe(trial)));
        }
        if doubtful_retry(search, conditions).is_some() {
            return Some(tr!("a trial fails unless a request is sent again"));
        }
        // The application seems to keep state that the proxies or `reset` do not reach.
        if let Some(unreached) = baseline.unreached.first() {
            return Some(unreached.summary());
        }
        if let Some(name) = conditions.scope.blurred.first() {
            return Some(tr!("`{name}` differs between identical serial runs, which would hide a race", name));
        }
        if !baseline.has_writes(&search.locks) {
            return Some(tr!("neither request wrote any data through a proxy"));
        }
        if !baseline.has_conflicts() {
            return Some(tr!("neither request uses a table or key that the other writes"));
        }
        let count = self.untested.len() as u64;
        match self.untested.as_slice() {
            [] => None,
            _ if self.tested_writes < self.writes => Some(tr!(
                "only {tested} of {count} conflicting writes and commits were tested",
                tested = self.tested_writes,
                count = self.writes
            )),
            _ => Some(tr!(
                "{count} long wait or error at a lock was not tested"
                    | "{count} long waits or errors at locks were not tested",
                count
            )),
        }
    }

    /// Says what a search that passes has covered.
    pub(crate) fn describe(&self) -> Text {
        let writes =
            tr!("{count} of {count} conflicting write" | "{count} of {count} conflicting writes", count = self.writes);
        let locks = self.locks.len() as u64;
        Text::join_clauses(
            [writes].into_iter().chain((locks > 0).then(|| tr!("{locks} lock" | "{locks} locks", locks))),
        )
    }
}

pub(crate) fn tallies(search: &RaceSearch) -> Vec<Tally> {
    let remaining = search.remaining();
    let mut tallies = Vec::new();
    for kind in Kind::ALL {
        let outcomes = || search.trials.iter().filter(|trial| trial.plan.kind == kind).map(|trial| &trial.outcome);
        let missed = outcomes().filter(|outcome| **outcome == TrialOutcome::Missed).count() as u64;
        tallies.push(Tally {
            kind,
            run: outcomes().count() as u64,
            failed: outcomes().filter_map(TrialOutcome::problem).count() as u64,
            missed,
            inconclusive: outcomes().filter(|outcome| !outcome.is_conclusive()).count() as u64 - missed,
            left_out: remaining.iter().filter(|candidate| candidate.plan.kind == kind).count() as u64,
        });
    }
    tallies
}

/// Describes a trial that passed only after a request was sent again, if it is unclear whether that was right.
///
/// Say that B fails on a duplicate key. That is a deliberate refusal in one application, and an unhandled error in the
/// next. The same goes for an unusual exit code or output that no lock explains. Sending B again hides both, and only
/// the user can tell whether they are bugs, so the search has no result.
pub(crate) fn doubtful_retry(search: &RaceSearch, conditions: &Conditions) -> Option<Text> {
    let mut passed_on_retry = search
        .trials
        .iter()
        .filter(|trial| trial.outcome == TrialOutcome::TurnedAway && trial.plan.kind != Kind::Expiry);
    passed_on_retry.find_map(|trial| {
        let trace = &trial.trace;
        // Without a `check`, a request that skipped its work silently was also sent again.
        let counts_silence = !conditions.judge.is_check();
        let compares_answers = conditions.judges_answers && !conditions.judge.is_check();
        let actor = search.baseline.turned_away(trace, counts_silence).into_iter().find(|actor| {
            let has_duplicate = trace.steps_of(*actor).any(|step| is_unexpected_duplicate(search, step));
            let is_answer_unexplained = trial.blocked.is_none() && !was_refused(search, trace, *actor);
            // If the user gave a `state` command, only its output is judged, so a duplicate key alone does not count.
            (has_duplicate && !conditions.judge.is_state()) || (is_answer_unexplained && compares_answers)
        })?;
        Some(tr!(
            "In trial {id}, {actor} ended with {answer}, and the result was right only after {actor} had been sent \
             again. If that answer is a bug, write a `check` that fails on it. If callers are meant to retry, let the \
             action do so.",
            id = trial.plan.id().to_string(),
            actor,
            answer = search.baseline.masked(trace.answer(actor)?).describe()
        ))
    })
}

/// Returns whether `step` hit a duplicate key. A table from which the request also deletes does not count, because its
/// rows may be locks.
fn is_unexpected_duplicate(search: &RaceSearch, step: &Step) -> bool {
    let mut usual_steps = search.baseline.profiles[step.actor].steps().iter();
    step.reply == Some(ReplyKind::Duplicate)
        && !usual_steps.any(|usual| usual.label.verb == "DELETE" && usual.writes_object_of(step))
}

/// Returns whether `actor` may have found a lock taken, or a service declined one of its writes, as with an `UPDATE`
/// that matches no row. A `Touched` lock counts, because the request may have read the key and seen another owner.
fn was_refused(search: &RaceSearch, trace: &RunTrace, actor: Actor) -> bool {
    let locks = search.baseline.lock_use(trace);
    locks.steps_of(trace, actor).any(|(step, event)| {
        // Only Redis steps have `keys`. Redis declines with a null or a 0, so an error from it is not a refusal.
        let is_redis_error = step.reply == Some(ReplyKind::Error) && !step.keys.is_empty();
        let is_declined = step.may_write() && !step.took_effect() && step.access != Access::Unknown && !is_redis_error;
        is_declined || matches!(event, Some(LockAction::Refused(_) | LockAction::Touched(_)))
    })
}
