//! `locklab compare`: the table of locks and faults.

use clap::Args;
use locklab_core::api::{Job, RunSpec, Shard};
use locklab_core::compare::{CompareJob, CompareRequest, ComparedWorkload, STANDARD_WORKLOAD};
use locklab_core::i18n::Language;
use locklab_core::sweep::FailureMode;
use locklab_core::tr;

use crate::error::{CliError, Exit};
use crate::execution::Executor;
use crate::execution::interrupt::Interrupt;
use crate::execution::shard_file::{JobKind, ShardFile};
use crate::input::faults::{failure_modes, parse_single_fault};
use crate::input::kind::ArgumentKind;
use crate::input::lock_choice::LockChoice;
use crate::input::options::{ScenarioArgs, integer_in, parse_shard};
use crate::input::selection::Selection;
use crate::output;
use crate::output::destination::OutputArgs;
use crate::output::format::{self, Format};

const EXAMPLES: &str = "Examples:
  locklab compare
  locklab compare scenario.toml
  locklab compare redlock etcd our.lock --ttl 30s
  locklab compare v4 --faults pause";

/// Options for a comparison.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
#[command(mut_arg("format", |flag| format::limit_to(Format::TABLE, flag)))]
#[command(mut_arg("settings", |flag| flag.hide(true)))]
pub struct CompareArgs {
    /// A scenario with your workload, and locks or .lock files [default: the main locks, alone and with a check].
    #[arg(value_name = "FILE|LOCK")]
    names: Vec<String>,
    #[command(flatten)]
    scenario: ScenarioArgs,
    /// Test only these faults, such as pause,failover (locklab list faults).
    #[arg(long, value_name = "FAULT", value_delimiter = ',', value_parser = parse_single_fault)]
    faults: Vec<String>,
    /// Include the less common faults and, unless you name some, locks.
    #[arg(long)]
    all: bool,
    /// Number of threads; does not affect the result [default: one per CPU].
    #[arg(long, allow_hyphen_values = true, value_name = "N", value_parser = integer_in::<u16>(1..=1_024))]
    threads: Option<u16>,
    /// Run only shard I of N; combine the results with `locklab merge`.
    #[arg(long, allow_hyphen_values = true, value_name = "I/N", value_parser = parse_shard)]
    shard: Option<Shard>,
    #[command(flatten)]
    output: OutputArgs,
}

/// Runs the comparison and writes its report or shard file.
pub fn compare(args: &CompareArgs, language: Language) -> Result<Exit, CliError> {
    let selection = Selection::resolve(&args.names, &args.scenario, &[ArgumentKind::Lock, ArgumentKind::Scenario])?;
    let executor = Executor::new(args.threads, Interrupt::install(), language).with_timeout(args.scenario.timeout);
    let mut request = request(args, &selection)?;
    if let Some(shard) = args.shard {
        let output = args.output.shard_output()?;
        request.is_detailed = true;
        let mut job = CompareJob::new(&request)?.with_shard(shard);
        executor.run(&mut job, &tr!("tests"));
        return ShardFile::new(JobKind::Compare, shard, request, job.shard_result()).write(output);
    }
    let destinations = args.output.destinations(Format::TABLE, language)?;
    request.is_detailed = output::compare::shows_details(CompareJob::new(&request)?.cell_count(), &destinations);
    // Only the details of a cell have its replay code.
    request.omits_replay_codes = !request.is_detailed;
    let mut job = CompareJob::new(&request)?;
    executor.run(&mut job, &tr!("tests"));
    output::compare::write(&job.report()?, &destinations, language)
}

fn request(args: &CompareArgs, selection: &Selection) -> Result<CompareRequest, CliError> {
    let mut request = CompareRequest::new(workload(args, selection)?);
    request.locks = selection.locks.iter().map(LockChoice::selector).collect::<Result<_, _>>()?;
    request.has_all_locks = args.all;
    if !args.faults.is_empty() {
        request.faults = failure_modes(&args.faults)?;
    } else if args.all {
        request.faults = FailureMode::of_locks();
    }
    Ok(request)
}

fn workload(args: &CompareArgs, selection: &Selection) -> Result<ComparedWorkload, CliError> {
    if !selection.scenarios.is_empty() {
        let spec =
            RunSpec { overrides: args.scenario.overrides()?, ..RunSpec::new(selection.only_scenario()?.clone()) };
        return Ok(ComparedWorkload::File(spec.into()));
    }
    let values = args.scenario.workload()?;
    if let Some(other) = values.others.first() {
        let locks = selection.locks.iter().map(LockChoice::to_string);
        let command =
            ["compare", STANDARD_WORKLOAD, "--set", &format!("{}={}", other.key, other.value)].map(str::to_owned);
        let command = output::command_line(&command.into_iter().chain(locks).collect::<Vec<_>>());
        return Err(CliError::input(tr!("the table can change only ttl and work"))
            .hint(tr!("change other values in a scenario: {command}", command)));
    }
    Ok(ComparedWorkload::Standard { ttl: values.ttl, work: values.work })
}
