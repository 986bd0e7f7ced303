//! `locklab envelope`: finds the parameter values at which a verdict changes.

mod args;
pub use args::EnvelopeArgs;

use locklab_core::api::envelope::{EnvelopeFaults, EnvelopeJob, EnvelopeRequest, SecondAxis};
use locklab_core::api::{self, Job, RunSpec};
use locklab_core::i18n::Language;
use locklab_core::search::envelope::Axis;
use locklab_core::tr;

use crate::error::{CliError, Exit};
use crate::jobs::Executor;
use crate::jobs::interrupt::Interrupt;
use crate::jobs::request::{arrivals, fault_budget, run_spec};
use crate::output::{Output, analysis, format};

/// Runs the sweep and writes its report.
pub fn envelope(args: &EnvelopeArgs, language: Language) -> Result<Exit, CliError> {
    let format = format::resolve(args.format, args.output.as_deref())?;
    let executor = Executor::new(None, Interrupt::install(), language).with_limits(args.timeout, args.memory);
    let output = Output::create(args.output.as_deref())?;
    let spec = run_spec(&args.file, args.lock.as_ref(), &args.overrides)?;
    let mut job = EnvelopeJob::new(&request(args, spec)?)?;
    executor.run(&mut job, &tr!("points"));
    analysis::envelope::write(&job.report()?, format, args.verbose.extent(), output, language)
}

fn request(args: &EnvelopeArgs, spec: RunSpec) -> Result<EnvelopeRequest, api::Error> {
    let axis = Axis::from_name(&args.vary)?;
    let parse = |value: &Option<String>| value.as_deref().map(|text| axis.parse_value(text)).transpose();
    Ok(EnvelopeRequest {
        spec,
        axis,
        from: parse(&args.from)?,
        to: parse(&args.to)?,
        step: parse(&args.step)?,
        second_axis: args.also_vary.as_deref().map(|text| parse_second_axis(text, args.rows)).transpose()?,
        faults: match fault_budget(args.faults.as_deref())? {
            Some(budget) => EnvelopeFaults::Budget(budget),
            None if args.scripted_faults => EnvelopeFaults::Scripted,
            None => EnvelopeFaults::Default,
        },
        arrivals: arrivals(args.scripted_starts),
        properties: api::parse_properties(&args.properties)?,
    })
}

/// Parses `NAME` or `NAME=FROM..TO`.
fn parse_second_axis(text: &str, rows: u64) -> Result<SecondAxis, api::Error> {
    let Some((name, range)) = text.split_once('=') else {
        return Ok(SecondAxis { axis: Axis::from_name(text)?, range: None, rows });
    };
    let axis = Axis::from_name(name)?;
    let (from, to) = range.split_once("..").ok_or_else(|| {
        api::Error::new(tr!("invalid range \"{range}\"", range)).hint(tr!("use FROM..TO, such as 1s..20s"))
    })?;
    Ok(SecondAxis { axis, range: Some((axis.parse_value(from)?, axis.parse_value(to)?)), rows })
}
