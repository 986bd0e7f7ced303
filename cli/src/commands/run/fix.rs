//! `locklab run --fix`: writes the scenario with the fix that the run's report names.

use std::path::Path;

use locklab_core::api::{RunResult, RunSpec, ScenarioSource};
use locklab_core::i18n::Language;
use locklab_core::scenario::Scenario;
use locklab_core::tr;

use super::cases::Case;
use crate::error::{CliError, Exit};
use crate::output::fix_file;
use crate::output::note::note;

/// Writes the scenario of `case` with the fix for its `result`, or without an edit if it needs none. The exit status is
/// that of a run of the written file.
pub fn write(case: &Case, result: &RunResult, file: &Path, language: Language) -> Result<Exit, CliError> {
    let run = result.checked().expect("a report without a checked run is an error");
    note(&run.report.headline(&run.history).text(), language);
    if let Some(advice) = run.fix.advice() {
        note(&advice, language);
    }
    let scenario = match run.fix.get().and_then(|fix| fix.scenario.as_deref()) {
        Some(fixed) => Scenario::parse(&result.scenario, fixed).map_err(CliError::File)?,
        None if run.report.passes() => case.loaded.adapted_to(&case.lock).scenario,
        None => {
            note(&tr!("nothing was written"), language);
            return Ok(run.report.run_verdict.into());
        }
    };
    // The expectations are about the run before the fix.
    let text = Scenario { expectations: Vec::new(), ..scenario }.rewrite(&case.loaded.text());
    let (written, lock) = RunSpec::new(ScenarioSource::new(&result.scenario, &text)).load()?;
    let verdict = written.run(&lock, written.choices(None))?.verdict();
    fix_file::write_scenario(file, &text, language)?;
    Ok(verdict.map_or(Exit::Failure, Exit::from))
}
