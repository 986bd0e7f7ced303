//! `locklab run`: shows the timeline of a scenario or of a saved history.

mod args;
pub use args::RunArgs;

mod background;
mod cases;
mod fix;
mod unavailable;

use locklab_core::api::RunResult;
use locklab_core::i18n::Language;
use locklab_core::tr;

use self::unavailable::ServerErrors;
use crate::error::{CliError, Exit};
use crate::input::kind::ArgumentKind;
use crate::input::selection::Selection;
use crate::output::note::note;
use crate::output::page::PageServer;
use crate::output::report::{Batch, Reporter};
use crate::output::{command_line, fix_file};
use crate::runner::RunMode;

/// Runs each scenario with each selected lock. All inputs are validated before the first run.
pub fn run(args: &RunArgs, language: Language) -> Result<Exit, CliError> {
    let page = args.open.then(|| PageServer::bind(PageServer::FREE_LOCAL_PORT)).transpose()?;
    let mode = match &args.exec {
        Some(command) => RunMode::program(command, args.nodes, &args.live)?,
        None => RunMode::new(&args.live)?,
    };
    let (names, fix_file) = fix_file::split_arguments(&args.names, &args.scenario.locks, args.fix.as_ref())?;
    let selection = select(names, args, language)?;
    let cases = cases::load(&selection, args)?;
    let batch = Batch { replay_flags: mode.replay_flags(), ..cases::batch(&cases, &selection, args) };
    let mut reporter = Reporter::new(&args.output, batch, language)?;
    let to_fix = fix_file.map(|file| (cases[0].clone(), file));
    if to_fix.is_some() {
        reporter.leave_stdout();
    }
    let is_unseeded = args.seed.is_none() && cases.iter().any(|case| case.loaded.scenario.seed.is_none());
    if args.runs > 1 && is_unseeded && matches!(mode, RunMode::Simulated) {
        note(&tr!("without a seed, --runs repeats the same run; add --seed 1"), language);
    }

    let mut executed = selection.histories.len();
    selection.histories.into_iter().try_for_each(|history| reporter.add(RunResult::from_history(history)))?;
    let mut server_errors = ServerErrors::default();
    let stopped = background::run_all(cases, mode, args, language, |case, result| match result {
        Ok(result) => {
            executed += usize::from(result.checked().is_some());
            reporter.add(result)
        }
        Err(error) => {
            if let CliError::Server { message, hint } = &error {
                reporter.add_error(&case.loaded.scenario.name, &case.label, message, hint.as_ref());
            }
            server_errors.record(case.name(), error)
        }
    })?;
    if let Some(error) = server_errors.into_error(executed) {
        if executed > 0 {
            reporter.finish()?;
        } else {
            reporter.finish_without_runs()?;
        }
        return Err(error);
    }
    if let Some((reason, name)) = stopped {
        note(
            &tr!("{reason} in a run of {name}; only earlier runs are reported", name, reason = reason.description()),
            language,
        );
        if executed == 0 {
            return Ok(Exit::NoResult);
        }
    }
    let exit = reporter.finish()?;
    if let Some(((case, file), result)) = to_fix.zip(reporter.main_run()) {
        return fix::write(&case, result, file, language);
    }
    // With --open, this serves the page until the process is interrupted.
    page.map_or(Ok(exit), |page| page.open(reporter.main_run().and_then(RunResult::replay_code), language))
}

fn select(names: &[String], args: &RunArgs, language: Language) -> Result<Selection, CliError> {
    let accepted = [ArgumentKind::Scenario, ArgumentKind::Lock, ArgumentKind::History];
    let named = Selection::resolve(names, &args.scenario, &accepted)?;
    let has_only_locks = named.scenarios.is_empty();
    let selection = named.or_own_scenarios(names, &args.scenario)?;
    let has_locks = !selection.locks.is_empty();
    if has_locks && args.exec.is_some() {
        return Err(CliError::input(tr!("--exec replaces the lock, so name only a scenario")));
    }
    let changes_run = has_locks || !args.scenario.overrides()?.is_empty() || args.seed.is_some() || args.runs > 1;
    if !selection.histories.is_empty() && (changes_run || args.live.is_live() || args.exec.is_some() || args.open) {
        return Err(CliError::input(tr!("a saved history can only be shown, not run again"))
            .hint(tr!("use only -o, --format and -v, or run its scenario instead")));
    }
    let is_one_run = selection.scenarios.len() == 1 && selection.locks.len() <= 1 && selection.histories.is_empty();
    if args.fix.is_some() && !is_one_run {
        return Err(CliError::input(tr!("--fix needs one scenario, and at most one lock")));
    }
    if has_only_locks && selection.locks_of(0).len() > 1 {
        let locks = selection.locks.iter().map(ToString::to_string);
        let command = command_line(&Vec::from_iter(["compare".to_owned()].into_iter().chain(locks)));
        note(
            &tr!("a lock that survives this one scenario may fail others; to try all main faults: {command}", command),
            language,
        );
    }
    Ok(selection)
}
