//! `locklab compare`: compares locks under standard failure modes, or reviews the design in a scenario.

mod args;
pub use args::CompareArgs;

mod design;

use locklab_core::compare::{FailureMode, Timing};
use locklab_core::i18n::Language;
use locklab_core::jobs::compare::{CompareJob, CompareRequest, LockSelector};
use locklab_core::jobs::{Job, Shard};
use locklab_core::tr;

use crate::error::{CliError, Exit};
use crate::execution::Executor;
use crate::execution::interrupt::Interrupt;
use crate::execution::shard_file::{JobKind, ShardFile};
use crate::input::lock_file;
use crate::output::{self, ReportOutput, format};

/// Runs the comparison and writes its report or shard file.
pub fn compare(args: &CompareArgs, language: Language) -> Result<Exit, CliError> {
    let format = format::resolve_sharded(args.format, args.output.as_deref(), args.shard)?;
    let output = ReportOutput::create(args.output.as_deref())?;
    if let Some(file) = &args.file {
        return design::review(file, args, format, output, language);
    }
    let executor = Executor::new(None, Interrupt::install(), language);
    let request = request(args)?;
    let mut job = CompareJob::new(&request)?.with_shard(args.shard.unwrap_or(Shard::WHOLE));
    executor.run(&mut job, &tr!("cells"));
    match args.shard {
        Some(shard) => ShardFile::new(JobKind::Compare, shard, request, job.shard_result()?).write(output),
        None => output::compare::write(&request, &job.report()?, format, args.verbose.extent(), output, language),
    }
}

fn request(args: &CompareArgs) -> Result<CompareRequest, CliError> {
    let timing = Timing::new(args.ttl, args.work).map_err(CliError::input)?;
    if !args.all && args.locks.is_empty() && args.faults.is_empty() {
        return Ok(CompareRequest { timing, ..CompareRequest::summary() });
    }
    Ok(CompareRequest {
        timing,
        locks: args.locks.iter().map(|name| select_lock(name)).collect::<Result<_, _>>()?,
        faults: args.faults.iter().map(|name| parse_failure_mode(name)).collect::<Result<_, _>>()?,
    })
}

fn select_lock(name: &str) -> Result<LockSelector, CliError> {
    if !lock_file::is_file(name) {
        return Ok(LockSelector::BuiltIn(name.to_owned()));
    }
    let lock = lock_file::read(name)?;
    Ok(LockSelector::Custom { name: lock.name.to_string(), definition: lock.source.to_string() })
}

fn parse_failure_mode(name: &str) -> Result<FailureMode, CliError> {
    name.trim()
        .parse::<FailureMode>()
        .map_err(|error| CliError::input(tr!("unknown failure mode \"{name}\"", name)).hint(error.hint()))
}
