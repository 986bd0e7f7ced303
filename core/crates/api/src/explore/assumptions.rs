//! Explains why a search can give a better answer than `locklab run` or `locklab compare` for the same scenario.
//!
//! A search replaces the scenario's faults with a *budget* (how many faults of each kind to try), and covers only the
//! runs within its limits, each of which is a [`Bound`]. The *scripted run* is the scenario as written, for comparison.

use std::sync::Arc;

use locklab_checker::{Property, RunVerdict, check};
use locklab_history::time::Span;
use locklab_i18n::{Text, tr};
use locklab_search::Bound;
use locklab_simulator::{MAX_LONG_RUN_STEPS, Plan, simulate};
use serde::{Deserialize, Serialize};

use super::{ExploreJob, ExploreReport, SearchVerdict};

/// The result of the scenario as it is written, with its own faults.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScriptedRun {
    /// The number of faults in the scenario.
    pub faults: u64,
    /// The verdict of `locklab run`.
    pub verdict: RunVerdict,
    /// The properties that the run violates.
    pub violated: Vec<Property>,
}

/// A retry delay that the search used in place of the scenario's.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LongerRetry {
    /// The scenario's delay.
    pub stated: Span,
    /// The search's delay.
    pub used: Span,
}

impl ScriptedRun {
    /// Runs the job's scenario, or returns `None` if its faults do not apply to the lock.
    pub(super) fn new(job: &ExploreJob) -> Option<ScriptedRun> {
        let scenario = &job.written.adapted_to(&job.lock).scenario;
        let plan = Arc::new(Plan::new(scenario, &job.lock).ok()?);
        let report = check(&simulate(plan, job.written.choices(None).choices(), MAX_LONG_RUN_STEPS).ok()?.history);
        let violated = report.violated().collect();
        Some(ScriptedRun { faults: scenario.faults.len() as u64, verdict: report.run_verdict, violated })
    }
}

impl ExploreReport {
    /// Returns a clause about what `locklab run` finds, if that is worse than the search's result or contradicts it.
    pub fn contradiction(&self) -> Option<Text> {
        let run = self.scripted_run.as_ref()?;
        if run.verdict < self.run_verdict.min(RunVerdict::LockFailed) {
            return Some(tr!("the scenario as written ends with \"{label}\"", label = run.verdict.title()));
        }
        let holding = self.properties_with(SearchVerdict::Holds);
        let violates_holding = run.violated.iter().any(|property| holding.contains(property));
        // A search of all properties that passes suggests that nothing is wrong, so any violation contradicts it.
        let is_all_clear =
            self.verdict == SearchVerdict::Holds && self.properties.len() == Property::searchable().count();
        (violates_holding || (is_all_clear && !run.violated.is_empty()))
            .then(|| tr!("the scenario as written has other violations"))
    }

    /// Lists the assumptions under which another command can give a worse answer for the same scenario.
    pub fn assumptions(&self) -> Vec<Text> {
        let mut assumptions = Vec::from_iter(self.longer_retry.map(|LongerRetry { stated, used }| {
            tr!(
                "Clients retry every {used}, not every {stated}, to keep the search small. To insist, use --set retry={value}.",
                used,
                stated,
                value = stated.to_string()
            )
        }));
        assumptions.extend(self.missed_violations());
        // No answer is worse than corrupted data, so in that case the bounds need no explanation.
        if self.run_verdict != RunVerdict::DataCorrupted {
            assumptions.extend(self.bounds.iter().filter_map(|bound| self.explain_bound(bound)));
        }
        assumptions
    }

    /// Lists the violations that only `locklab run` finds, unless the search already reports corrupted data.
    fn missed_violations(&self) -> Option<Text> {
        let run = self.scripted_run.as_ref()?;
        let found = self.properties_with(SearchVerdict::Violated);
        let missed: Vec<&Property> = run.violated.iter().filter(|property| !found.contains(property)).collect();
        let names = Text::join_clauses(missed.iter().map(|property| property.violation()));
        (self.run_verdict != RunVerdict::DataCorrupted && !missed.is_empty())
            .then(|| tr!("`locklab run` finds violations that this search did not cover: {names}.", names))
    }

    /// Explains a bound of the search that `locklab run` or `locklab compare` does not have.
    fn explain_bound(&self, bound: &Bound) -> Option<Text> {
        let faults = match bound {
            Bound::Faults(budget) => tr!("Only {budget} was tried", budget = budget.to_string()),
            Bound::NoFaults => tr!("No faults were tried"),
            Bound::AutomaticFailover(down_after) => {
                return Some(tr!(
                    "A replica is promoted only after `down_after`, {down_after}. The fixed table of `locklab compare` \
                     promotes one while the holder is still working.",
                    down_after
                ));
            }
            _ => return None,
        };
        Some(match self.scripted_run.as_ref().map_or(0, |run| run.faults) {
            0 => tr!("{faults}. `locklab compare` tries every failure mode.", faults),
            _ => tr!(
                "{faults}, in place of the scenario's own faults, which `locklab run` injects. `locklab compare` tries \
                 every failure mode.",
                faults
            ),
        })
    }
}
