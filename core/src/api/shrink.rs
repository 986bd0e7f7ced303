//! Reduces a counterexample to a small, self-contained scenario.

use serde::{Deserialize, Serialize};

use super::counterexample::recorded_choices;
use super::{Checkpoint, Error, LoadedScenario, Outcome, RunResult, RunSpec, ScenarioSource, Step, messages, run};
use crate::check::Property;
use crate::explore::shrink::{Case, CaseChoices, ShrinkError, Shrinker, expectation};
use crate::replay::ChoiceSpec;
use crate::sim::Plan;

/// A request to shrink a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShrinkRequest {
    /// The run to shrink.
    pub spec: RunSpec,
    /// The property that must remain violated. Defaults to the first one that the run violates.
    pub property: Option<Property>,
}

/// A shrunk counterexample.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ShrinkReport {
    /// The violated property.
    pub property: Property,
    /// The TOML text of the reduced scenario. Its `[expect]` table describes the run with default choices.
    pub scenario: String,
    /// The reduced run.
    pub result: RunResult,
    /// The number of smaller candidate scenarios that were tried.
    pub attempts: u64,
    /// Whether shrinking reached a local minimum instead of being stopped.
    pub is_minimal: bool,
}

impl ShrinkReport {
    /// Returns whether the run depends on choices that a scenario file cannot express.
    pub fn needs_replay_code(&self) -> bool {
        self.result.replay_code().is_some_and(|code| code.choices != ChoiceSpec::Defaults)
    }
}

/// Shrinks a run on the current thread, calling `checkpoint` before each candidate.
///
/// # Errors
/// Fails if the spec is invalid, the lock is not applicable, or the run does not violate the property.
pub fn shrink(request: &ShrinkRequest, checkpoint: Checkpoint<'_>) -> Result<ShrinkReport, Error> {
    let (loaded, lock) = request.spec.load()?;
    let original = loaded.run(&lock, request.spec.resolve_choices(&loaded))?;
    if let Outcome::NotApplicable { reason, .. } = original.outcome {
        return Err(Error::new(reason));
    }
    let property = request.property.map_or_else(|| first_violation(&original), Ok)?;
    Plan::new(&loaded.scenario, &lock)?.check_decidable(&[property])?;
    let choices = match request.spec.resolve_choices(&loaded) {
        ChoiceSpec::Defaults => CaseChoices::Recorded(Vec::new()),
        ChoiceSpec::Seed(seed) => CaseChoices::Seed(seed),
        ChoiceSpec::Recorded(choices) => CaseChoices::Recorded(choices),
    };
    let case = Case { scenario: loaded.scenario, choices };
    let mut shrinker = Shrinker::new(lock.clone(), property, case).map_err(|error| match error {
        ShrinkError::NoViolation => messages::not_reproduced(&lock.name, property),
        ShrinkError::NotApplicable(error) => error.into(),
    })?;
    let mut is_minimal = false;
    while !is_minimal && checkpoint(Step::new(1)).is_none() {
        let has_more_candidates = shrinker.advance(1);
        is_minimal = !has_more_candidates;
    }

    let Case { mut scenario, choices } = shrinker.best().clone();
    let choices = match choices {
        CaseChoices::Seed(seed) => ChoiceSpec::Seed(seed),
        CaseChoices::Recorded(choices) => recorded_choices(choices),
    };
    if let Some(run) = LoadedScenario::from(scenario.clone()).run(&lock, ChoiceSpec::Defaults)?.checked() {
        scenario.expectations.push(expectation(&lock, run.report.violated().collect(), &run.history));
    }
    // Run the exact scenario that the user gets. Its expectation was generated just above, so the report does not
    // compare the run with it.
    let file = ScenarioSource::from(&scenario);
    let result = run(&RunSpec { choices: Some(choices), ..RunSpec::new(file.clone()) })?.without_expectation();
    Ok(ShrinkReport { property, scenario: file.text().into_owned(), result, attempts: shrinker.attempts(), is_minimal })
}

/// Returns the first property that a run violates.
///
/// # Errors
/// Fails if the run has no violations.
pub fn first_violation(result: &RunResult) -> Result<Property, Error> {
    result
        .checked()
        .and_then(|run| run.report.violated().next())
        .ok_or_else(|| messages::nothing_to_shrink(&result.lock))
}
