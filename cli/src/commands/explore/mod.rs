//! `locklab explore`: searches event orders and fault timings for a counterexample.

mod args;
pub use args::ExploreArgs;

use std::io::IsTerminal;
use std::time::{Duration, Instant};

use locklab_core::api::explore::{ExploreJob, ExploreRequest};
use locklab_core::api::{self, Job, RunSpec, Shard, StopReason};
use locklab_core::i18n::Language;
use locklab_core::search::Arrivals;
use locklab_core::time::Span;
use locklab_core::tr;

use crate::error::{CliError, Exit};
use crate::execution::Executor;
use crate::execution::interrupt::Interrupt;
use crate::execution::shard_file::{JobKind, ShardFile};
use crate::input::faults::fault_budget;
use crate::input::kind::ArgumentKind;
use crate::input::selection::Selection;
use crate::output::format::Format;
use crate::output::note::note;
use crate::output::{ReportOutput, analysis};

/// The time for each lock, unless `--timeout` limits the whole command.
const DEFAULT_TIME_PER_LOCK: Span = Span::from_secs(60);

/// Searches the scenario with each selected lock.
pub fn explore(args: &ExploreArgs, language: Language) -> Result<Exit, CliError> {
    let accepted = [ArgumentKind::Scenario, ArgumentKind::Lock];
    let selection = Selection::resolve(&args.names, &args.scenario, &accepted)?.or_default_scenario(&args.scenario)?;
    let executor = Executor::new(args.threads, Interrupt::install(), language)
        .with_timeout(args.scenario.timeout)
        .with_default_time_per_job(DEFAULT_TIME_PER_LOCK)
        .with_memory_limit(args.memory);
    let requests = requests(&selection, args, language)?;
    if let Some(shard) = args.shard {
        return write_shard(requests, shard, &executor, args.output.shard_output()?);
    }
    let destinations = args.output.destinations(Format::DOCUMENT, language)?;
    let mut reports = Vec::new();
    for (index, request) in requests.iter().enumerate() {
        let start = Instant::now();
        let mut report = search(request, Shard::WHOLE, &executor)?.report()?;
        print_speed(report.states, start.elapsed(), language);
        if let Some(choice) = selection.locks.get(index) {
            report.lock = choice.label(&report.lock);
        }
        let is_interrupted = report.stopped == Some(StopReason::Interrupted);
        reports.push(report);
        if is_interrupted {
            break;
        }
    }
    analysis::explore::write(&requests, &reports, &destinations)
}

/// Builds one request per lock. An incompatible lock is skipped unless the user named it or no other is left.
fn requests(selection: &Selection, args: &ExploreArgs, language: Language) -> Result<Vec<ExploreRequest>, CliError> {
    let template = ExploreRequest {
        spec: RunSpec { overrides: args.scenario.overrides()?, ..RunSpec::new(selection.only_scenario()?.clone()) },
        faults: args.faults.as_deref().map(|text| fault_budget(text, |message| note(message, language))).transpose()?,
        arrivals: if args.scripted_starts { Arrivals::Scripted } else { Arrivals::Free },
        clients: args.clients,
        properties: api::parse_properties(&args.properties)?,
        split_after: args.split_after,
        is_for_comparison: false,
    };
    template.reject_fault_overrides()?;
    let mut candidates = if selection.locks.is_empty() { template.for_locks(&[])? } else { Vec::new() };
    let may_skip = candidates.iter().any(Result::is_ok);
    for choice in &selection.locks {
        let (loaded, lock) = choice.load(&template.spec.scenario, &template.spec.overrides, &selection.locks)?;
        let spec = RunSpec { overrides: loaded.overrides, ..RunSpec::new(loaded.source) };
        candidates.extend(ExploreRequest { spec, ..template.clone() }.for_locks(&[lock.name.to_string()])?);
    }
    let mut requests = Vec::new();
    for request in candidates {
        match request {
            Ok(request) => requests.push(request),
            Err(error) if may_skip => note(&error.reason, language),
            Err(error) => return Err(CliError::input(error.reason)),
        }
    }
    Ok(requests)
}

fn search(request: &ExploreRequest, shard: Shard, executor: &Executor) -> Result<ExploreJob, CliError> {
    let mut job = ExploreJob::new(request)?.with_shard(shard).with_threads(executor.threads());
    executor.run(&mut job, &tr!("states"));
    Ok(job)
}

/// Searches only `shard`, one of N parts of each search, and writes the results as a file for `locklab merge`.
fn write_shard(
    mut requests: Vec<ExploreRequest>,
    shard: Shard,
    executor: &Executor,
    output: ReportOutput,
) -> Result<Exit, CliError> {
    let mut results = Vec::new();
    for request in &mut requests {
        results.push(search(request, shard, executor)?.shard_result());
        // `merge` requires equal requests, but each machine may have the scenario at a different path.
        request.spec.strip_path();
    }
    ShardFile::new(JobKind::Explore, shard, requests, results).write(output)
}

/// Prints the speed if stderr is a terminal. The speed is not part of the report, which must be reproducible.
fn print_speed(states: u64, elapsed: Duration, language: Language) {
    if std::io::stderr().is_terminal() {
        let millis = elapsed.as_millis() as u64;
        let (time, rate) = (Span::from_millis(millis), states * 1_000 / millis.max(1));
        note(&tr!("searched for {time} ({rate} states/s)", time, rate), language);
    }
}
