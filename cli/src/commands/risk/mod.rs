//! `locklab risk`: estimates violation rates from the fault rates of a deployment.

mod args;
pub use args::RiskArgs;

use std::path::Path;

use locklab_core::api::risk::{RiskJob, RiskRequest};
use locklab_core::api::{self, Job, Shard};
use locklab_core::explore::risk::RiskModel;
use locklab_core::i18n::{Language, Text};
use locklab_core::tr;

use crate::error::{CliError, Exit};
use crate::input;
use crate::jobs::Executor;
use crate::jobs::interrupt::Interrupt;
use crate::jobs::request::run_spec;
use crate::jobs::shard_file::{JobKind, ShardFile};
use crate::output::{Output, analysis, format};

const MAX_MODEL_BYTES: u64 = 1 << 20;
const MAX_LOG_BYTES: u64 = 64 << 20;

/// Samples runs and writes the report or a shard file.
pub fn risk(args: &RiskArgs, language: Language) -> Result<Exit, CliError> {
    let format = format::resolve_sharded(args.format, args.output.as_deref(), args.shard)?;
    let executor = Executor::new(args.threads, Interrupt::install(), language);
    let output = Output::create(args.output.as_deref())?;
    let spec = run_spec(&args.file, args.lock.as_ref(), &args.overrides)?;
    let (model, log) = read_model(&args.model)?;
    let properties = api::parse_properties(&args.properties)?;
    let mut request = RiskRequest { spec, model, log, properties, runs: args.runs, seed: args.seed };
    let mut job = RiskJob::new(&request)?.with_shard(args.shard.unwrap_or(Shard::WHOLE));
    executor.run(&mut job, &tr!("runs"));
    if let Some(shard) = args.shard {
        request.spec.strip_path();
        return ShardFile::new(JobKind::Risk, shard, request, job.shard_result()).write(output);
    }
    analysis::risk::write(&job.report()?, format, output, language)
}

/// Validates a model file and returns its text, with the text of its pause log if it has one.
fn read_model(path: &Path) -> Result<(String, Option<String>), CliError> {
    let text = read_text(path, MAX_MODEL_BYTES)?;
    let directory = path.parent().unwrap_or(Path::new(""));
    let mut log = None;
    let parsed = RiskModel::parse(&path.display().to_string(), &text, |name| {
        log.insert(read_text(&directory.join(name), MAX_LOG_BYTES)).as_ref().cloned().map_err(|_| Text::same(name))
    });
    // An I/O error is more useful than the model error that it causes.
    let log = log.transpose()?;
    parsed.map_err(api::Error::File)?;
    Ok((text, log))
}

fn read_text(path: &Path, max_bytes: u64) -> Result<String, CliError> {
    Ok(String::from_utf8_lossy(&input::read_bytes(path, max_bytes)?).into_owned())
}
