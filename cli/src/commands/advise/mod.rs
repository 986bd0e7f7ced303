//! `locklab advise`: recommends a locking mechanism based on simulation results.

mod args;
mod document;
mod json;
mod prompt;

use locklab_core::compare::advice;
use locklab_core::i18n::Language;

use crate::error::{CliError, Exit};
use crate::input::options::PlainFormat;
use crate::output::{Output, terminal};

pub use args::AdviseArgs;

/// Prompts for missing options and prints a recommendation.
pub fn advise(args: &AdviseArgs, language: Language) -> Result<Exit, CliError> {
    let situation = prompt::situation(args, language)?;
    let advice = advice::advise(&situation);
    Output::stdout().finish(&match args.format {
        PlainFormat::Text => terminal::render(&document::build(&situation, &advice, args.verbose.extent()), language),
        PlainFormat::Json => json::render(&situation, &advice),
    })?;
    Ok(Exit::Success)
}
