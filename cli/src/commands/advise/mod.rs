//! `locklab advise`: recommends a locking mechanism based on simulation results.

mod args;
mod json;
mod prompt;
mod text;

use locklab_core::compare::advice;
use locklab_core::i18n::Language;

use crate::error::{CliError, Exit};
use crate::input::options::PlainFormat;
use crate::output::Output;

pub use args::AdviseArgs;

/// Prompts for missing options and prints a recommendation.
pub fn advise(args: &AdviseArgs, language: Language) -> Result<Exit, CliError> {
    let situation = prompt::situation(args, language)?;
    let advice = advice::advise(&situation);
    let text = match args.format {
        PlainFormat::Text => text::render(&situation, &advice, language),
        PlainFormat::Json => json::render(&situation, &advice),
    };
    let mut output = Output::stdout();
    output.write(&text)?;
    output.finish()?;
    Ok(Exit::Success)
}
