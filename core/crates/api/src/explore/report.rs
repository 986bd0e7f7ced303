//! Ranks the counterexamples of a search and derives its overall verdict.
//!
//! A search tries the runs with the lowest [`Cost`] first: the fewest faults, and then the fewest scheduling changes.

use locklab_checker::{CoveragePoint, Harm, Property, RunVerdict, Target};
use locklab_history::Header;
use locklab_i18n::Text;
use locklab_scenario::ExecutionMode;
use locklab_search::{Bound, Cost, SearchAnswer, Summary};
use serde::{Deserialize, Serialize};

use super::{ExploreJob, LongerRetry, ScriptedRun};
use crate::counterexample::StoredCounterexample;
use crate::properties::are_tested;
use crate::{CounterexampleReport, CoverageReport, Error, StopReason};

/// The result of searching one scenario with one lock.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExploreReport {
    /// The scenario's name.
    pub scenario: String,
    /// The scenario's title.
    pub title: Text,
    /// The lock's canonical name.
    pub lock: String,
    /// The verdict over all properties. `Holds` requires that every requested property and kind of fault was tested.
    pub verdict: SearchVerdict,
    /// The worst verdict of a run within the bounds. It decides the label and the exit code.
    pub run_verdict: RunVerdict,
    /// The combined coverage of the explored runs.
    pub coverage: CoverageReport,
    /// The number of states visited. They are distinct unless `states_include_repeats` is set.
    pub states: u64,
    /// Whether `states` is a sum over shards, in which a state counts once for each shard that reached it.
    pub states_include_repeats: bool,
    /// The number of entries still in the search's work queue, which is zero for a complete search.
    pub frontier: u64,
    /// The number of faults and scheduling changes that the search got to. All cheaper runs were explored.
    pub reached: Cost,
    /// The reason why the search stopped early, if it did.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stopped: Option<StopReason>,
    /// The reason that Locklab cannot tell who holds the lock, if that leaves a requested property unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub untracked: Option<Text>,
    /// The result of `locklab run` for the same scenario and lock, if it applies.
    pub scripted_run: Option<ScriptedRun>,
    /// The retry delay of the search, if it is not the scenario's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub longer_retry: Option<LongerRetry>,
    /// The limits on the runs that the search covered, such as the number of faults.
    pub bounds: Vec<Bound>,
    /// The violated properties, worst first, and then the other properties.
    pub properties: Vec<PropertyResult>,
}

/// The result for one property.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PropertyResult {
    /// The checked property.
    pub property: Property,
    /// Its verdict.
    pub verdict: SearchVerdict,
    /// The cheapest counterexample found, if the property is violated.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub counterexample: Option<CounterexampleReport>,
}

/// The verdict of a search. When verdicts are combined, the greatest wins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SearchVerdict {
    /// The property does not apply to this lock or resource.
    NotApplicable,
    /// No run reached the property's precondition.
    NotTested,
    /// No run within the bounds violates the property.
    Holds,
    /// The search stopped early or could not confirm a violation.
    Unknown,
    /// A counterexample exists.
    Violated,
}

impl ExploreReport {
    pub(super) fn new(
        job: &ExploreJob,
        summary: Summary<StoredCounterexample>,
        states_include_repeats: bool,
        stopped: Option<StopReason>,
    ) -> Result<Self, Error> {
        let plan = job.search.plan();
        let header = &plan.header;
        let mut properties = Vec::new();
        for (property, answer) in summary.answers {
            let (verdict, stored) = match answer {
                SearchAnswer::Violated(stored) => (SearchVerdict::Violated, Some(stored)),
                SearchAnswer::Holds => (SearchVerdict::Holds, None),
                SearchAnswer::NotTested | SearchAnswer::Unknown if !property.applies_to(header) => {
                    (SearchVerdict::NotApplicable, None)
                }
                SearchAnswer::NotTested => (SearchVerdict::NotTested, None),
                SearchAnswer::Unknown => (SearchVerdict::Unknown, None),
            };
            let counterexample = stored.map(|stored| stored.report(property)).transpose()?;
            properties.push(PropertyResult { property, verdict, counterexample });
        }
        let bounds = Bound::union(job.bounds(), summary.caps);
        let mut coverage = CoverageReport::of_search(&summary.coverage, plan, job.search.budget()).with_changes(
            job.written.ignored_settings(&job.lock, ExecutionMode::Search),
            job.written.adapted_to(&job.lock).adaptations,
        );
        if job.has_default_budget {
            coverage.add_lost_faults(&job.written.scenario);
        }
        let holding = properties.iter().filter(|result| result.verdict == SearchVerdict::Holds);
        let holding: Vec<Property> = holding.map(|result| result.property).collect();
        // One violated or unknown property decides. Otherwise the search passes only if it tested all that was asked.
        let verdict = match properties.iter().map(|result| result.verdict).max() {
            Some(verdict) if verdict > SearchVerdict::Holds => verdict,
            _ if are_tested(&job.requested, &holding) && coverage.faults_not_fired.is_empty() => SearchVerdict::Holds,
            _ => SearchVerdict::NotTested,
        };
        let needs_unknown_holder = properties.iter().any(|result| result.property.is_untracked(header));
        let used = job.loaded.adapted_to(&job.lock).scenario.lock.retry;
        let retry = LongerRetry { stated: job.written.adapted_to(&job.lock).scenario.lock.retry, used };
        let otherwise = verdict_of_lock_failure(&properties, &coverage, header);
        let verdict_of = |example: &CounterexampleReport| example.verdict.unwrap_or(otherwise);
        properties.sort_by_key(|result| {
            let example = result.counterexample.as_ref();
            let harm = Harm::of_property(result.property, Target::Call).unwrap_or(Harm::LockFailure);
            let precedence = (harm, result.property.precedence());
            let rank = example.map(|it| (verdict_of(it), it.verdict.is_none(), precedence, it.cost));
            (rank.is_none(), rank)
        });
        let run_verdict = match properties.first().and_then(|worst| worst.counterexample.as_ref()) {
            Some(worst) => verdict_of(worst),
            None if verdict == SearchVerdict::Holds => RunVerdict::NoDamage,
            None => RunVerdict::NotJudged,
        };
        let mut report = ExploreReport {
            scenario: job.loaded.scenario.name.to_string(),
            title: job.loaded.scenario.title.clone(),
            lock: job.lock.name.to_string(),
            verdict,
            run_verdict,
            untracked: if needs_unknown_holder { header.untracked().cloned() } else { None },
            coverage,
            states: summary.states,
            states_include_repeats,
            frontier: summary.frontier_len,
            reached: summary.reached,
            stopped,
            scripted_run: ScriptedRun::new(job),
            longer_retry: (retry.used != retry.stated).then_some(retry),
            bounds,
            properties,
        };
        let fails_as_written = report.scripted_run.as_ref().is_some_and(|run| run.verdict.is_failure());
        // A harmless counterexample must not turn an incomplete search into a pass.
        let is_incomplete = stopped.is_some()
            || report.longer_retry.is_some()
            || !report.properties_with(SearchVerdict::Unknown).is_empty()
            || !report.coverage.faults_not_fired.is_empty();
        if is_incomplete || (fails_as_written && report.contradiction().is_some()) {
            report.run_verdict = run_verdict.min(RunVerdict::NotJudged);
        }
        Ok(report)
    }

    /// Returns the properties that have the given verdict.
    pub fn properties_with(&self, verdict: SearchVerdict) -> Vec<Property> {
        self.properties.iter().filter(|result| result.verdict == verdict).map(|result| result.property).collect()
    }

    /// Returns the counterexamples, most important first.
    pub fn counterexamples(&self) -> impl Iterator<Item = (Property, &CounterexampleReport)> {
        self.properties.iter().filter_map(|result| Some((result.property, result.counterexample.as_ref()?)))
    }
}

/// Returns the verdict for a violation that is no harm by itself, such as two holders at once.
///
/// A harmless counterexample says nothing about other runs, so "no damage" requires that no integrity property (no lost
/// update, no oversell, exactly once) is unknown. They must also have withstood a write, unless the lock's failures
/// pass.
fn verdict_of_lock_failure(results: &[PropertyResult], coverage: &CoverageReport, header: &Header) -> RunVerdict {
    let verdict = |property| {
        let result = results.iter().find(|result| result.property == property);
        result.map_or(SearchVerdict::Unknown, |result| result.verdict)
    };
    let integrity = Property::INTEGRITY.into_iter().map(verdict).max();
    let has_withstood_write =
        integrity == Some(SearchVerdict::Holds) && coverage.reached.contains(&CoveragePoint::DataAtRisk);
    let mut examples = results.iter().filter_map(|result| result.counterexample.as_ref());
    let do_all_pass = examples.all(|example| example.run_verdict == RunVerdict::NoDamage);
    let may_be_half_done =
        Property::AllOrNothing.applies_to(header) && verdict(Property::AllOrNothing) == SearchVerdict::Unknown;
    if integrity <= Some(SearchVerdict::Holds) && !may_be_half_done && (has_withstood_write || do_all_pass) {
        RunVerdict::NoDamage
    } else {
        RunVerdict::LockFailed
    }
}
