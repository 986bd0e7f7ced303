//! Renders documents for the terminal.
//!
//! Text is always rendered with ANSI styles. `anstream` strips them if the output is not a terminal, or if `NO_COLOR`
//! or `CLICOLOR=0` is set.

use locklab_core::i18n::Language;
use locklab_core::view::document::Document;

use super::Output;
use crate::error::{CliError, Exit};

const DEFAULT_WIDTH: usize = 100;

const MIN_WIDTH: usize = 40;

/// Returns the terminal width in columns (at least 40), or 100 if there is no terminal.
pub fn width() -> usize {
    terminal_size::terminal_size().map_or(DEFAULT_WIDTH, |(width, _)| usize::from(width.0).max(MIN_WIDTH))
}

/// Renders a document to fit the terminal.
pub fn render(document: &Document, language: Language) -> String {
    document.terminal(language, width())
}

/// Prints the whole output of a successful command to stdout.
pub fn print(document: &Document, language: Language) -> Result<Exit, CliError> {
    Output::stdout().finish(&render(document, language))?;
    Ok(Exit::Success)
}
