//! `locklab race`: finds races in an unmodified application.

mod args;
pub use args::RaceArgs;
mod junit;

use std::path::Path;

use locklab_core::i18n::Language;
use locklab_core::race::{PartialSpec, RaceOptions, RaceVerdict};
use locklab_core::time::Span;
use locklab_core::view::document::Extent;

use self::args::{DeniedFailure, RaceFormat};
use crate::error::{CliError, Exit};
use crate::output::{ReportOutput, data, format, terminal};
use crate::{input, platform};

const DEFAULT_BUDGET: Span = Span::from_secs(120);

/// Longer than the usual lock time-out of 10 s, so that a request that waits for a lock gives up during the pause.
const DEFAULT_LONG_PAUSE: Span = Span::from_secs(12);

const MAX_FILE_BYTES: u64 = 1 << 20;

/// Runs the search and writes the report to each output.
pub fn race(args: &RaceArgs, language: Language) -> Result<Exit, CliError> {
    let settings = args.file.as_deref().map(read_settings).transpose()?.unwrap_or_default();
    let spec = settings.with(args.application.settings()).into_spec()?;
    let outputs = format::resolve_all(args.format, &args.output, /* defaults_to_stdout */ true)?;
    let folder = args.file.as_deref().and_then(Path::parent).filter(|folder| folder.is_dir());
    let options = RaceOptions {
        folder: folder.unwrap_or(Path::new(".")).to_owned(),
        budget: args.budget.unwrap_or(DEFAULT_BUDGET),
        long_pause: args.long_pause.unwrap_or(DEFAULT_LONG_PAUSE),
        denies_expiry: args.deny == Some(DeniedFailure::Expiry),
        allows_remote: args.allow_remote,
        shows_text: args.verbose,
        trial: args.trial.clone(),
        stops: args.stop,
        server_binary: args.server_binary.clone(),
        command: args.command(),
    };
    let report = platform::race(&spec, &options, language)?;

    let name = args.file.as_deref().map_or("race".into(), Path::to_string_lossy);
    let screen = terminal::render(&report.document(Extent::from_verbose(args.verbose)), language);
    for (path, format) in outputs {
        ReportOutput::create(path)?.finish(&match format {
            RaceFormat::Text => screen.clone(),
            RaceFormat::Md => report.document(Extent::Full).markdown(language),
            RaceFormat::Html => report.document(Extent::Full).html(language),
            RaceFormat::Json => data::versioned_json(&report),
            RaceFormat::Junit => junit::render(&report, &name, language),
        })?;
    }
    // If every output went to a file, print the report too: a search takes too long to repeat just to read it.
    if !args.output.is_empty() && args.output.iter().all(|path| path.is_file()) {
        ReportOutput::stdout().finish(&screen)?;
    }
    Ok(match report.verdict {
        RaceVerdict::Race => Exit::Failure,
        RaceVerdict::NoRaceFound => Exit::Success,
        RaceVerdict::Inconclusive => Exit::NoResult,
    })
}

fn read_settings(path: &Path) -> Result<PartialSpec, CliError> {
    let bytes = input::read_bytes(path, MAX_FILE_BYTES)?;
    PartialSpec::parse(&path.to_string_lossy(), &String::from_utf8_lossy(&bytes)).map_err(CliError::File)
}
