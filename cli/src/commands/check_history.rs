//! `locklab check-history`: checks a recorded history for violations.

use std::path::PathBuf;

use clap::Args;
use locklab_core::i18n::Language;
use locklab_core::jobs::RunResult;

use crate::error::{CliError, Exit};
use crate::input::history;
use crate::input::options::OutputArgs;
use crate::output::report;

/// Arguments of `locklab check-history`.
#[derive(Debug, Args)]
pub struct CheckHistoryArgs {
    /// A file written by --format history, or - for stdin.
    file: PathBuf,
    #[command(flatten)]
    output: OutputArgs,
}

/// Checks the history and reports it. The command succeeds only if it tests a property and violates none.
pub fn check_history(args: &CheckHistoryArgs, language: Language) -> Result<Exit, CliError> {
    let result = RunResult::from_history(history::read(&args.file)?);
    report::write_one(&result, &args.output, String::new(), language)
}
