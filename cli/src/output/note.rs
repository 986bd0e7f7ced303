//! Informational messages. They go to stderr, so that stdout contains only the report.

use std::io::Write;

use anstyle::Style;
use locklab_core::i18n::{Language, Text};
use locklab_core::tr;

use crate::error::escape_controls;
use crate::output::terminal::HINT;

/// Prints `note: ...` to stderr, ignoring write errors.
pub fn note(message: &Text, language: Language) {
    let _ = anstream::stderr().write_all(labeled(&tr!("note: ", "注意："), HINT, message, language).as_bytes());
}

/// Formats a line with a styled label. Control characters in the message are escaped.
pub fn labeled(label: &Text, style: Style, message: &Text, language: Language) -> String {
    format!("{style}{}{style:#}{}\n", label.in_language(language), escape_controls(message.in_language(language)))
}
