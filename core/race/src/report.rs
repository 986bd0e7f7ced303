//! The result of a search, as data. See `docs/race.md` for the JSON.

use locklab_history::time::Span;
use locklab_i18n::{Text, tr};
use locklab_view::document::Remark;
use serde::Serialize;

use crate::actor::Actor;
use crate::baseline::Profile;
use crate::coverage::{self, Conditions, Service, Tally};
use crate::finding::{Finding, step_text};
use crate::search::Search;
use crate::trace::Answer;
use crate::trial::{Kind, Outcome};

/// What a search found, and what it tried.
#[derive(Clone, Debug, Serialize)]
pub struct RaceReport {
    /// The answer.
    pub verdict: Verdict,
    /// The findings that make the verdict a race.
    pub races: Vec<Finding>,
    /// The findings that need a lease to expire, unless those count as races.
    pub limits: Vec<Finding>,
    /// Each request when nothing disturbs it.
    pub requests: Vec<RequestSummary>,
    /// The proxied services.
    pub services: Vec<Service>,
    /// The number of trials of each kind.
    pub tallies: Vec<Tally>,
    /// Every trial, in the order in which they ran.
    pub trials: Vec<TrialSummary>,
    /// What qualifies any result, such as the end of the budget.
    pub warnings: Vec<Remark>,
    /// What qualifies the absence of a race.
    pub observations: Vec<Remark>,
    /// What no trial can show.
    pub blind_spots: Vec<Text>,
    #[serde(skip)]
    pub(crate) is_replay: bool,
    #[serde(skip)]
    no_result: Option<Text>,
    #[serde(skip)]
    pub(crate) serial_reading: String,
    #[serde(skip)]
    pub(crate) budget: Span,
}

/// The answer of a search.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Verdict {
    /// The check fails when the requests overlap.
    Race,
    /// It passed in the trials that ran.
    NoRaceFound,
    /// The trials tested too little, or the search was interrupted.
    Inconclusive,
}

/// A request in the serial runs.
#[derive(Clone, Debug, Serialize)]
pub struct RequestSummary {
    /// Its name.
    pub actor: Actor,
    /// Whether it took a turn at being paused. B does not if it does the same as A.
    pub is_paused: bool,
    /// The labels of its steps.
    pub steps: Vec<String>,
    /// Its answer when it ran first.
    pub answer_first: Option<Answer>,
    /// Its answer when it ran after the other request.
    pub answer_second: Option<Answer>,
}

/// A trial without its trace.
#[derive(Clone, Debug, Serialize)]
pub struct TrialSummary {
    /// The argument of `--trial`.
    pub id: String,
    /// The kind of trial.
    pub kind: Kind,
    /// The step that was paused or failed.
    pub step: Text,
    /// `passed`, `turned-away`, `failed`, `not-repeated`, `unconfirmed`, `fails-alone`, `missed`, `gave-up` or
    /// `server-exited`.
    pub outcome: &'static str,
    /// The outcome in words.
    pub description: Text,
    /// Whether the trial tested what it was meant to test.
    pub is_conclusive: bool,
    /// Whether it failed, as a race or as a limit.
    pub has_failed: bool,
    /// Whether it is a part of one of the report's races.
    pub is_race: bool,
}

impl RaceReport {
    /// Describes a search that has finished or was stopped. `command` is the shell command that started it.
    pub fn new(search: &Search, conditions: &Conditions, denies_expiry: bool, command: &str) -> RaceReport {
        let findings = search.windows.iter().map(|window| Finding::new(search, window, conditions, command));
        let (mut races, limits): (Vec<Finding>, Vec<Finding>) =
            findings.partition(|finding| denies_expiry || finding.kind != Kind::Expiry);
        races.sort_by_key(|finding| finding.kind == Kind::Expiry);
        let trials = summarize_trials(search, denies_expiry);
        let no_result = why_no_result(search, conditions, &trials);
        let verdict = if !races.is_empty() {
            Verdict::Race
        } else if no_result.is_some() {
            Verdict::Inconclusive
        } else {
            Verdict::NoRaceFound
        };
        let tallies = coverage::tallies(search);
        let warnings = coverage::warnings(search, &tallies, conditions);
        RaceReport {
            verdict,
            races,
            limits,
            requests: Actor::BOTH.into_iter().map(|actor| summarize_request(search, actor)).collect(),
            services: conditions.services.clone(),
            tallies,
            trials,
            warnings,
            observations: coverage::observations(search, conditions),
            blind_spots: coverage::blind_spots(conditions),
            is_replay: search.is_replay,
            no_result,
            serial_reading: conditions.serial_reading.clone(),
            budget: conditions.budget,
        }
    }

    /// Returns the result in one line.
    pub fn headline(&self) -> Text {
        if let Some(race) = self.races.first() {
            return tr!("Race found: {message}", message = race.message);
        }
        if let Some(reason) = &self.no_result {
            return tr!("No result: {reason}", reason);
        }
        let count = self.trials.iter().filter(|trial| trial.is_conclusive).count() as u64;
        let trials = tr!("{count} trial" | "{count} trials", count);
        let result = if self.tallies.iter().any(|tally| tally.left_out > 0) {
            tr!("No race found in the {trials} that fit in {budget}", trials, budget = self.budget)
        } else {
            tr!("No race found in {trials}", trials)
        };
        let others = self.trials.len() as u64 - count;
        let result = if others > 0 { tr!("{result} ({others} more inconclusive)", result, others) } else { result };
        if self.limits.is_empty() { result } else { tr!("{result}, unless a lease expires", result) }
    }
}

/// Returns why the absence of a race would be an empty pass, if it would.
fn why_no_result(search: &Search, conditions: &Conditions, trials: &[TrialSummary]) -> Option<Text> {
    if conditions.is_interrupted {
        return Some(tr!("interrupted before any race was found"));
    }
    if search.is_replay {
        let trial = trials.first().filter(|trial| !trial.is_conclusive)?;
        return Some(trial.description.clone());
    }
    if !search.baseline.has_writes() {
        return Some(tr!("neither request wrote any data through a proxy"));
    }
    let pauses = || trials.iter().filter(|trial| trial.kind == Kind::Pause);
    let run = pauses().count() as u64;
    let conclusive = pauses().filter(|trial| trial.is_conclusive).count() as u64;
    (conclusive == 0 || conclusive * 3 < run)
        .then(|| tr!("only {conclusive} of {run} pauses were conclusive", conclusive, run))
}

fn summarize_request(search: &Search, actor: Actor) -> RequestSummary {
    let profile: &Profile = &search.baseline.profiles[actor];
    RequestSummary {
        actor,
        is_paused: search.baseline.paused.contains(&actor),
        steps: profile.steps().iter().map(|step| step.name.label.to_string()).collect(),
        answer_first: profile.first_answers.last().cloned(),
        answer_second: profile.second_answers.last().cloned(),
    }
}

fn summarize_trials(search: &Search, denies_expiry: bool) -> Vec<TrialSummary> {
    let mut summaries = Vec::new();
    for plan in &search.order {
        let outcome = &search.trials[plan].outcome;
        let has_failed = matches!(outcome, Outcome::Failed(_));
        let mut windows = search.windows.iter().filter(|window| window.contains(plan));
        summaries.push(TrialSummary {
            id: plan.id().to_string(),
            kind: plan.kind,
            step: step_text(&search.baseline.profiles[plan.actor], plan.step),
            outcome: outcome.id(),
            description: outcome.describe(),
            is_conclusive: outcome.is_conclusive(),
            has_failed,
            is_race: has_failed && windows.any(|window| denies_expiry || window.class != Kind::Expiry),
        });
    }
    summaries
}
