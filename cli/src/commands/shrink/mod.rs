//! `locklab shrink`: reduces a run while it still violates the same property.

mod args;
pub use args::ShrinkArgs;

use locklab_core::api::shrink::{ShrinkRequest, first_violation};
use locklab_core::api::{self, RunResult, RunSpec, ScenarioSource};
use locklab_core::i18n::Language;
use locklab_core::replay::ChoiceSpec;
use locklab_core::tr;

use crate::error::{CliError, Exit};
use crate::input::{history, lock_file, replay};
use crate::jobs::Executor;
use crate::jobs::interrupt::Interrupt;
use crate::jobs::request::run_spec;
use crate::output::note::note;
use crate::output::{Output, analysis, terminal};

/// Shrinks the run and prints a report or, with `-o`, writes the reduced scenario.
pub fn shrink(args: &ShrinkArgs, language: Language) -> Result<Exit, CliError> {
    let executor = Executor::new(Some(1), Interrupt::install(), language);
    let output = Output::create(args.output.as_deref())?;
    let report = executor.shrink(&request(args, language)?, 1)?;
    if args.output.is_some() {
        if let Some(code) = report.result.replay_code().filter(|_| report.needs_replay_code()) {
            let warning = tr!(
                "a scenario file cannot express the event order of this violation; use locklab replay {code}",
                code = code.to_string()
            );
            note(&warning, language);
        }
        output.finish(&report.scenario)?;
    } else {
        output.finish(&terminal::render(&analysis::shrink::document(&report), language))?;
    }
    Ok(Exit::success_if(report.is_minimal))
}

/// Builds the request from a replay code, a history file or a scenario.
fn request(args: &ShrinkArgs, language: Language) -> Result<ShrinkRequest, CliError> {
    let property = api::parse_properties(args.property.as_slice())?.pop();
    let choices = args.seed.map(ChoiceSpec::Seed);
    let input = args.run.to_string_lossy();
    if input.starts_with("L1-") {
        if args.lock.is_some() || args.seed.is_some() || !args.overrides.is_empty() {
            return Err(options_with_replay_code());
        }
        return Ok(ShrinkRequest { spec: replay::load(&input, language)?.0, property });
    }
    if history::is_history(&args.run) {
        let recorded = RunResult::from_history(history::read(&args.run)?);
        let (scenario, lock) = lock_file::embed_one(recorded_scenario(&recorded)?, args.lock.as_ref())?;
        let violated = first_violation(&recorded)?;
        let overrides = api::parse_overrides(&args.overrides)?;
        let spec = RunSpec { scenario, lock: lock.or(Some(recorded.lock)), overrides, choices };
        return Ok(ShrinkRequest { spec, property: property.or(Some(violated)) });
    }
    let spec = run_spec(&args.run, args.lock.as_ref(), &args.overrides)?;
    Ok(ShrinkRequest { spec: RunSpec { choices, ..spec }, property })
}

fn options_with_replay_code() -> CliError {
    CliError::input(tr!("--lock, --set and --seed cannot be used with a replay code"))
        .hint(tr!("the code already specifies them; to change them, pass the scenario instead"))
}

fn recorded_scenario(recorded: &RunResult) -> Result<ScenarioSource, api::Error> {
    ScenarioSource::built_in(&recorded.scenario).map_err(|error| {
        error.hint(tr!(
            "a history does not include its scenario; use locklab shrink FILE --lock {lock} with the original --set \
             and --seed",
            lock = recorded.lock
        ))
    })
}
