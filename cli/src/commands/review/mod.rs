//! `locklab review`: finds the defects of one lock, simulated or real.

mod args;
pub use args::ReviewArgs;
mod fix;
mod junit;

use locklab_core::i18n::Language;
use locklab_core::jobs::{self, Job};
use locklab_core::review::{Deployment, ReviewJob, ReviewReport, ReviewRequest, ReviewVerdict, ReviewedLock};
use locklab_core::tr;
use locklab_core::view::document::Extent;

use self::args::{ReviewFormat, TopologyArgument};
use crate::error::{CliError, Exit};
use crate::execution::Executor;
use crate::execution::interrupt::Interrupt;
use crate::input::lock_file;
use crate::output::{ReportOutput, format, terminal};
use crate::platform;

/// The default number of threads with `--exec`. A trial of a real program mostly sleeps, so many can share a CPU.
const REAL_TRIALS_AT_ONCE: u16 = 12;

/// Reviews the lock and writes the report to each output.
pub fn review(args: &ReviewArgs, language: Language) -> Result<Exit, CliError> {
    let (lock, fix_file) = fix::split_arguments(args)?;
    let request = request(args, lock)?;
    // With --fix, stdout is for the patched definition, so the report is written only if -o names a file.
    let outputs = format::resolve_all(args.format, &args.output, fix_file.is_none())?;

    let report = execute(args, &request, language)?;
    let extent = Extent::from_verbose(args.verbose || !args.only.is_empty());
    for (path, format) in outputs {
        ReportOutput::create(path)?.finish(&match format {
            ReviewFormat::Text => terminal::render(&report.document(extent), language),
            ReviewFormat::Md => report.markdown(language),
            ReviewFormat::Html => report.html(language),
            ReviewFormat::Junit => junit::render(&report, language),
            ReviewFormat::Json => report.to_json(),
        })?;
    }
    match fix_file {
        Some(file) => fix::write(&report, file, language),
        None => Ok(Exit::success_if(report.verdict == ReviewVerdict::NoDefects)),
    }
}

fn request(args: &ReviewArgs, lock: Option<&str>) -> Result<ReviewRequest, CliError> {
    let subject = match lock.map(str::to_owned) {
        Some(name) if lock_file::is_file(&name) => {
            ReviewedLock::Definition { text: lock_file::read(&name)?.source.to_string(), name }
        }
        Some(name) => ReviewedLock::BuiltIn(name),
        None => ReviewedLock::Program(args.exec.clone().expect("clap requires a lock or --exec")),
    };
    let &ReviewArgs { ttl, work, nodes, replicas, thorough: is_thorough, .. } = args;
    let topology = args.topology.map(|topology| match topology {
        TopologyArgument::Sentinel => Deployment::Sentinel,
        TopologyArgument::Cluster => Deployment::Cluster,
    });
    let (overrides, only, accepted) = (jobs::parse_overrides(&args.overrides)?, args.only.clone(), args.accept.clone());
    let (denies_warnings, patches) = (args.deny.is_some(), args.fix.is_some());
    Ok(ReviewRequest {
        subject,
        ttl,
        work,
        nodes,
        replicas,
        topology,
        is_thorough,
        overrides,
        only,
        accepted,
        denies_warnings,
        patches,
    })
}

fn execute(args: &ReviewArgs, request: &ReviewRequest, language: Language) -> Result<ReviewReport, CliError> {
    let Some(command) = &args.exec else {
        let mut job = ReviewJob::new(request)?;
        Executor::new(args.threads, Interrupt::install(), language).run(&mut job, &tr!("trials"));
        return Ok(job.report()?);
    };
    let mut job = ReviewJob::for_program(request, platform::review_program(command, args.server_binary.clone())?)?;
    // Ctrl-C also kills the servers, so the trials could not finish. No handler is installed: the command ends at once,
    // and the live driver's supervisor processes clean up.
    Executor::new(args.threads.or(Some(REAL_TRIALS_AT_ONCE)), Interrupt::default(), language)
        .with_progress_log()
        .run(&mut job, &tr!("runs"));
    Ok(job.report()?)
}
