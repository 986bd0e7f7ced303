//! `locklab run`: runs scenarios and reports violations.

mod args;
pub use args::RunArgs;

mod unavailable;

use locklab_core::i18n::Language;
use locklab_core::jobs::{self, LoadedScenario};
use locklab_core::locks::LockSpec;
use locklab_core::tr;
use unicode_width::UnicodeWidthStr;

use self::unavailable::ServerErrors;
use crate::error::{CliError, Exit, collect_all};
use crate::input::{self, lock_file};
use crate::output::ReportOutput;
use crate::output::note::note;
use crate::output::page::PageServer;
use crate::output::report::{Batch, Reporter};
use crate::runner::RunMode;

/// Runs each scenario with each selected lock. All inputs are validated before the first run.
pub fn run(args: &RunArgs, language: Language) -> Result<Exit, CliError> {
    let output = ReportOutput::new(&args.output)?;
    let page = args.open.then(|| PageServer::bind(PageServer::FREE_LOCAL_PORT)).transpose()?;
    let mode = match &args.exec {
        Some(command) => RunMode::program(command, args.nodes, &args.live)?,
        None => RunMode::new(&args.live)?,
    };
    let (cases, batch) = load_cases(args)?;
    let mut reporter = Reporter::new(output, &args.output, batch, mode.replay_flags(), language)?;
    let mut server_errors = ServerErrors::default();
    let mut last_replay_code = None;
    let mut executed = 0;
    for Case { loaded, locks } in &cases {
        for lock in locks {
            for repetition in 0..u64::from(args.runs) {
                let seed = args.seed.or(loaded.scenario.seed).map(|seed| seed.wrapping_add(repetition));
                match mode.run(loaded, lock, loaded.choices(seed), language) {
                    Ok(result) => {
                        last_replay_code = result.replay_code().cloned();
                        executed += usize::from(result.checked().is_some());
                        reporter.add(&result)?;
                    }
                    Err(error) => server_errors.record(format!("{} ({})", loaded.scenario.name, lock.name), error)?,
                }
            }
        }
    }
    if let Some(error) = server_errors.into_error(executed) {
        if executed > 0 {
            reporter.finish()?;
        }
        return Err(error);
    }
    let exit = reporter.finish()?;
    let is_unseeded = args.seed.is_none() && cases.iter().any(|case| case.loaded.scenario.seed.is_none());
    if args.runs > 1 && is_unseeded && matches!(mode, RunMode::Simulated) {
        note(&tr!("without a seed, --runs repeats the same run; add --seed 1"), language);
    }
    // With --open, this serves the page until the process is interrupted.
    page.map_or(Ok(exit), |page| page.open(last_replay_code.as_ref(), language))
}

/// A scenario and the locks to run it with.
struct Case {
    loaded: LoadedScenario,
    locks: Vec<LockSpec>,
}

/// Loads the scenarios with their locks. The [`Batch`] has the totals and column widths that the report needs.
fn load_cases(args: &RunArgs) -> Result<(Vec<Case>, Batch), CliError> {
    let overrides = jobs::parse_overrides(&args.overrides)?;
    let sources = input::read_scenarios(&args.files)?;
    let scenarios = sources.len();
    let embedded = collect_all(sources.into_iter().map(|source| lock_file::embed_each(source, &args.locks)))?;
    let cases = collect_all(embedded.iter().flatten().map(|(source, lock_names)| {
        let loaded = LoadedScenario::new(source, overrides.clone(), lock_names)?;
        // The user's program has no lock definition, so a placeholder (one node, no fencing) stands for it.
        let locks = if args.exec.is_some() { vec![LockSpec::program(1, false)] } else { loaded.locks(lock_names)? };
        Ok(Case { locks, loaded })
    }))?;
    let locks = cases.iter().flat_map(|case| &case.locks);
    let batch = Batch {
        scenarios,
        runs: locks.clone().count() * args.runs as usize,
        is_selection: !args.locks.is_empty() || args.runs > 1,
        scenario_width: cases.iter().map(|case| case.loaded.scenario.name.width()).max().unwrap_or(0),
        lock_width: locks.map(|lock| lock.name.width()).max().unwrap_or(0),
    };
    Ok((cases, batch))
}
