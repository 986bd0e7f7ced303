//! Reduces a counterexample to a small, self-contained scenario.

use serde::{Deserialize, Serialize};

use super::counterexample::recorded_choices;
use super::{Checkpoint, Error, Outcome, RunResult, RunSpec, ScenarioSource, Step, messages, run};
use crate::check::Property;
use crate::explore::shrink::{Case, CaseChoices, ShrinkError, Shrinker, with_expectation};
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
    /// The number of candidates tried.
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
    let original = run(&request.spec)?;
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
    let name = &loaded.source.name;
    let case = Case { text: loaded.text().to_owned(), choices };
    let mut shrinker = Shrinker::new(name, lock.clone(), property, &case).map_err(|error| match error {
        ShrinkError::NoViolation => messages::not_reproduced(&lock.name, property),
        ShrinkError::InvalidScenario => messages::cannot_shrink(&lock.name),
    })?;
    let mut is_minimal = false;
    while !is_minimal && checkpoint(Step::new(1)).is_none() {
        is_minimal = !shrinker.advance(1);
    }

    let Case { text, choices } = shrinker.best().clone();
    let choices = match choices {
        CaseChoices::Seed(seed) => ChoiceSpec::Seed(seed),
        CaseChoices::Recorded(choices) => recorded_choices(choices),
    };
    let run_scenario = |text: &str, choices| {
        let spec = RunSpec::new(ScenarioSource::new(name, text));
        run(&RunSpec { lock: Some(lock.name.to_string()), choices: Some(choices), ..spec })
    };
    let scenario = run_scenario(&text, ChoiceSpec::Defaults)?
        .checked()
        .and_then(|run| with_expectation(&text, &lock.name, &run.report.violated().collect::<Vec<_>>(), &run.history))
        .unwrap_or(text);
    // The expectation was generated above, so meeting it is not worth reporting.
    let result = run_scenario(&scenario, choices)?.without_expectation();
    Ok(ShrinkReport { property, scenario, result, attempts: shrinker.attempts(), is_minimal })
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
