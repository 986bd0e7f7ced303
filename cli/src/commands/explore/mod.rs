//! `locklab explore`: searches event orders and fault timings for a counterexample.

mod args;
pub use args::ExploreArgs;

use std::io::IsTerminal;
use std::time::{Duration, Instant};

use locklab_core::i18n::Language;
use locklab_core::jobs::explore::{ExploreJob, ExploreRequest};
use locklab_core::jobs::{self, Job, RunSpec, Shard, StopReason};
use locklab_core::search::Arrivals;
use locklab_core::simulator::parse_budget;
use locklab_core::time::Span;
use locklab_core::tr;

use crate::error::{CliError, Exit};
use crate::execution::Executor;
use crate::execution::interrupt::Interrupt;
use crate::execution::shard_file::{JobKind, ShardFile};
use crate::input::{self, lock_file};
use crate::output::analysis::explore::SearchReporter;
use crate::output::note::note;
use crate::output::{ReportOutput, format};

/// Searches the scenario with each selected lock.
pub fn explore(args: &ExploreArgs, language: Language) -> Result<Exit, CliError> {
    let format = format::resolve_sharded(args.format, args.output.as_deref(), args.shard)?;
    let executor = Executor::new(args.threads, Interrupt::install(), language).with_limits(args.timeout, args.memory);
    let requests = requests(args, language)?;
    let output = ReportOutput::create(args.output.as_deref())?;
    if let Some(shard) = args.shard {
        return write_shard(requests, shard, &executor, output);
    }
    let mut reporter = SearchReporter::new(format, args.verbose.extent(), output, language);
    for request in &requests {
        let start = Instant::now();
        let report = search(request, Shard::WHOLE, &executor)?.report()?;
        print_speed(report.states, start.elapsed(), language);
        let interrupted = report.stopped == Some(StopReason::Interrupted);
        reporter.add(report, &request.spec.scenario)?;
        if interrupted {
            break;
        }
    }
    reporter.finish()
}

/// Builds one request per lock. An incompatible lock is skipped unless the user named it or no other is left.
fn requests(args: &ExploreArgs, language: Language) -> Result<Vec<ExploreRequest>, CliError> {
    let (scenario, locks) = lock_file::embed(input::read_scenario(&args.file)?, &args.locks)?;
    let template = ExploreRequest {
        spec: RunSpec { overrides: jobs::parse_overrides(&args.overrides)?, ..RunSpec::new(scenario) },
        faults: args.faults.as_deref().map(parse_budget).transpose().map_err(jobs::Error::from)?,
        arrivals: if args.scripted_starts { Arrivals::Scripted } else { Arrivals::Free },
        clients: args.clients,
        properties: jobs::parse_properties(&args.properties)?,
        split_after: args.split_after,
    };
    template.reject_fault_overrides()?;
    let candidates = template.for_locks(&locks)?;
    let may_skip = locks.is_empty() && candidates.iter().any(Result::is_ok);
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
    let mut job = ExploreJob::new(request)?.with_shard(shard);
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
