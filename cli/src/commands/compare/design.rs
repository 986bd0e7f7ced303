//! `locklab compare FILE`: the design review of the system in a scenario.

use std::path::Path;

use locklab_core::i18n::Language;
use locklab_core::jobs::design::{AlternativeSpec, DesignJob, DesignRequest};
use locklab_core::jobs::{self, Job, RunSpec, ScenarioSource};
use locklab_core::tr;
use locklab_core::view::document::{Document, Extent};

use super::{CompareArgs, select_lock};
use crate::error::{CliError, Exit};
use crate::execution::Executor;
use crate::execution::interrupt::Interrupt;
use crate::input::{self, lock_file};
use crate::output::compare::CompareFormat;
use crate::output::{ReportOutput, data, terminal};

/// Reviews the scenario and writes the report. The exit status says whether the system passes as it is.
pub fn review(
    file: &Path,
    args: &CompareArgs,
    format: CompareFormat,
    output: ReportOutput,
    language: Language,
) -> Result<Exit, CliError> {
    let mut job = DesignJob::new(&request(file, args)?)?;
    Executor::new(None, Interrupt::install(), language).run(&mut job, &tr!("cells"));
    let report = job.report()?;
    let document = |extent: Extent| {
        let mut doc = Document::new(extent);
        report.write(&mut doc);
        doc
    };
    output.finish(&match format {
        CompareFormat::Text => terminal::render(&document(args.verbose.extent()), language),
        CompareFormat::Md => document(Extent::Full).markdown(language),
        CompareFormat::Html => document(Extent::Full).html(language),
        CompareFormat::Csv => data::csv(report.table().records(language)),
        CompareFormat::Json => data::versioned_json(&report),
    })?;
    Ok(Exit::success_if(report.passed()))
}

fn request(file: &Path, args: &CompareArgs) -> Result<DesignRequest, CliError> {
    if !args.faults.is_empty() {
        return Err(CliError::input(tr!("--faults cannot be used with a scenario"))
            .hint(tr!("a design review tests every failure mode that applies; add -v to see them all")));
    }
    let [scenario] = <[ScenarioSource; 1]>::try_from(input::read_scenarios(&[file.to_owned()])?)
        .map_err(|_| CliError::input(tr!("expected a single scenario")))?;
    let alternatives = args.locks.iter().map(|name| alternative(name.trim())).collect::<Result<_, _>>()?;
    let spec = RunSpec { overrides: jobs::parse_overrides(&args.overrides)?, ..RunSpec::new(scenario) };
    Ok(DesignRequest { spec, alternatives })
}

/// Parses `LOCK` or `LOCK+GUARD`, where the lock may be a file.
fn alternative(name: &str) -> Result<AlternativeSpec, CliError> {
    // A `+` in the path of an existing lock file does not start a guard.
    let is_path = lock_file::is_file(name) && Path::new(name).is_file();
    match name.rsplit_once('+') {
        Some((lock, guard)) if !is_path => {
            Ok(AlternativeSpec { lock: select_lock(lock)?, guard: Some(guard.to_owned()) })
        }
        _ => Ok(AlternativeSpec { lock: select_lock(name)?, guard: None }),
    }
}
