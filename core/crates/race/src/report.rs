//! The result of a search, as data. See `docs/race.md` for the JSON.

use locklab_i18n::{Text, tr};
use locklab_view::document::Remark;
use serde::Serialize;

use crate::actor::Actor;
use crate::comparison::ComparedScope;
use crate::conditions::{Conditions, ProxiedService};
use crate::coverage::{self, ScheduleCoverage, Tally};
use crate::finding::{RaceFinding, describe_preemptions};
use crate::plan::Kind;
use crate::remarks;
use crate::search::RaceSearch;
use crate::step::Step;
use crate::trace::Answer;
use crate::trial::Trial;

/// What a search found, and what it tried.
#[derive(Clone, Debug, Serialize)]
pub struct RaceReport {
    /// The answer.
    pub verdict: RaceVerdict,
    /// The findings that make the verdict a race.
    pub races: Vec<RaceFinding>,
    /// The findings that need a lease to expire, unless those count as races.
    pub limits: Vec<RaceFinding>,
    /// How much of what a pass needs was tested.
    pub coverage: ScheduleCoverage,
    /// What was compared with the serial orders, and what was left out. A check gives none.
    pub comparison: Option<ComparedScope>,
    /// Each request when nothing disturbs it.
    pub requests: Vec<RequestSummary>,
    /// The proxied services.
    pub services: Vec<ProxiedService>,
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
}

/// The answer of a search.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum RaceVerdict {
    /// When the requests overlap, the check fails or the outcome is that of no serial order.
    Race,
    /// It passed in every trial, and those covered all that a pass needs.
    NoRaceFound,
    /// The trials tested too little, a failure did not repeat, or the search was interrupted.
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
    /// The steps that were held or failed.
    pub step: Text,
    /// `passed`, `turned-away`, `failed`, `not-repeated`, `unconfirmed`, `fails-by-delay`, `unfinished`, `missed`,
    /// `gave-up` or `server-exited`.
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
    pub fn new(search: &RaceSearch, conditions: &Conditions, command: &str) -> RaceReport {
        let serial =
            conditions.serial_failure.iter().map(|failure| RaceFinding::of_serial_run(search, failure, conditions));
        let findings = search.windows.iter().map(|window| RaceFinding::new(search, window, conditions, command));
        let (mut races, limits): (Vec<RaceFinding>, Vec<RaceFinding>) =
            serial.chain(findings).partition(|finding| conditions.denies_expiry || !finding.is_expiry());
        races.sort_by_key(|race| (race.is_expiry(), race.differences.first().map(|worst| worst.rank)));
        let coverage = ScheduleCoverage::new(search, conditions);
        let no_result = coverage.why_no_result(search, conditions);
        let verdict = if !races.is_empty() {
            RaceVerdict::Race
        } else if no_result.is_some() {
            RaceVerdict::Inconclusive
        } else {
            RaceVerdict::NoRaceFound
        };
        RaceReport {
            verdict,
            warnings: remarks::warnings(search, &coverage, conditions, &races),
            races,
            limits,
            coverage,
            comparison: (!conditions.judge.is_check()).then(|| scope(search, conditions)),
            requests: Actor::BOTH.into_iter().map(|actor| summarize_request(search, actor)).collect(),
            services: conditions.services.clone(),
            tallies: coverage::tallies(search),
            trials: search.trials.iter().map(|trial| summarize_trial(search, trial, conditions)).collect(),
            observations: remarks::observations(search, conditions),
            blind_spots: remarks::blind_spots(conditions),
            is_replay: search.is_replay,
            no_result,
            serial_reading: search
                .baseline
                .mask_tokens(conditions.serial_readings.first().map_or("", String::as_str), serial_answers(search)),
        }
    }

    /// Returns the result in one line.
    pub fn headline(&self) -> Text {
        if let Some(race) = self.races.first() {
            return match race.differences.is_empty() {
                true => tr!("Race found: {message}", message = race.message),
                false => tr!("The outcome differs from every serial order. {message}", message = race.message),
            };
        }
        if let Some(reason) = &self.no_result {
            return tr!("No result: {reason}", reason);
        }
        let count = self.trials.iter().filter(|trial| trial.is_conclusive).count() as u64;
        let trials = tr!("{count} trial" | "{count} trials", count);
        let result = match self.is_replay {
            true => tr!("No race found in {trials}", trials),
            false => tr!("No race found in {trials} (tested: {covered})", trials, covered = self.coverage.describe()),
        };
        if self.limits.is_empty() { result } else { tr!("{result}, unless a lease expires", result) }
    }
}

/// Adds to the scope of the comparison what the search's own experiments have left out.
fn scope(search: &RaceSearch, conditions: &Conditions) -> ComparedScope {
    let mut scope = conditions.scope.clone();
    for (reason, name) in &search.excused {
        scope.left_out.entry(*reason).or_default().insert(name.clone());
    }
    scope
}

fn serial_answers<'a>(search: &RaceSearch<'a>) -> impl Iterator<Item = &'a Answer> {
    let profiles = Actor::BOTH.map(|actor| &search.baseline.profiles[actor]);
    profiles.into_iter().flat_map(|profile| profile.first_answers.iter().chain(&profile.second_answers))
}

fn summarize_request(search: &RaceSearch, actor: Actor) -> RequestSummary {
    let baseline = search.baseline;
    let profile = &baseline.profiles[actor];
    RequestSummary {
        actor,
        is_paused: baseline.paused().contains(&actor) && !profile.steps().is_empty(),
        steps: profile.steps().iter().map(Step::text).collect(),
        answer_first: profile.first_answers.last().map(|answer| baseline.masked(answer)),
        answer_second: profile.second_answers.last().map(|answer| baseline.masked(answer)),
    }
}

fn summarize_trial(search: &RaceSearch, trial: &Trial, conditions: &Conditions) -> TrialSummary {
    let has_failed = trial.outcome.problem().is_some();
    let mut windows = search.windows.iter().filter(|window| window.contains(&trial.plan));
    TrialSummary {
        id: trial.plan.id().to_string(),
        kind: trial.plan.kind,
        step: describe_preemptions(search, trial),
        outcome: trial.outcome.id(),
        description: search.describe(trial),
        is_conclusive: trial.outcome.is_conclusive(),
        has_failed,
        is_race: has_failed && windows.any(|window| conditions.denies_expiry || window.class != Kind::Expiry),
    }
}
