//! `locklab advise`: recommends a locking mechanism based on simulation results.

mod args;
mod json;
mod prompt;
mod text;

use locklab_core::compare::advice;
use locklab_core::i18n::Language;

use crate::error::{Ending, Failure};
use crate::input::options::ListFormat;
use crate::output::Output;

pub use args::AdviseArguments;

/// Prompts for missing options and prints a recommendation.
pub fn advise(arguments: &AdviseArguments, language: Language) -> Result<Ending, Failure> {
    let situation = prompt::situation(arguments, language)?;
    let advice = advice::advise(&situation);
    let text = match arguments.format {
        ListFormat::Text => text::render(&situation, &advice, language),
        ListFormat::Json => json::render(&situation, &advice),
    };
    let mut output = Output::standard();
    output.write(&text)?;
    output.finish()?;
    Ok(Ending::AsExpected)
}
//@ arguments args
