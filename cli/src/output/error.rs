//! Prints errors to stderr.

use std::io::Write;
use std::process::ExitCode;

use locklab_core::i18n::{Language, did_you_mean};
use locklab_core::scenario::FileErrors;
use locklab_core::tr;
use locklab_core::view::document::{TextTone, escape_controls};

use super::note::labeled;
use crate::error::{CliError, hide_password};

impl CliError {
    /// Prints the error to stderr and returns its exit code.
    pub fn print(&self, language: Language) -> ExitCode {
        // The message may quote an argument that contains a password.
        let arguments = std::env::args_os().filter_map(|argument| argument.into_string().ok());
        let text =
            arguments.fold(self.render(language), |text, argument| text.replace(&argument, &hide_password(&argument)));
        // There is nowhere to report a failure to write to stderr.
        let _ = anstream::stderr().write_all(text.as_bytes());
        ExitCode::from(self.exit_code())
    }

    fn render(&self, language: Language) -> String {
        match self {
            CliError::Input { message, hint } | CliError::Server { message, hint } => {
                let mut rendered = labeled(&tr!("error: "), TextTone::Error, message, language);
                rendered.extend(hint.iter().map(|hint| labeled(&tr!("hint: "), TextTone::Hint, hint, language)));
                rendered
            }
            CliError::WrongCommand { message, command, warning } => {
                let command = masked_line(command);
                let hint = match warning {
                    Some(warning) => tr!("{warning}; if you trust it, use: {command}", warning, command),
                    None => tr!("use: {command}", command),
                };
                CliError::input(message.clone()).hint(hint).render(language)
            }
            CliError::UnknownName { message, name, candidates } => {
                let mut commands = String::new();
                for entry in candidates {
                    let command = masked_line(&super::help::with_name(name, &entry.name));
                    commands += &format!("\n  {command}\n      {}", entry.summary.in_language(language));
                }
                let hint = tr!("{question}{commands}", question = did_you_mean(&candidates[0].name), commands);
                CliError::input(message.clone()).hint(hint).render(language)
            }
            CliError::File(errors) => render_diagnostics(errors, language),
            CliError::Multiple(failures) => {
                failures.iter().map(|error| error.render(language)).collect::<Vec<_>>().join("\n")
            }
        }
    }
}

/// Masks passwords before quoting, after which they would no longer match the arguments.
fn masked_line(words: &[String]) -> String {
    super::command_line(&words.iter().map(|word| hide_password(word)).collect::<Vec<_>>())
}

/// Renders diagnostics in color, unless they contain characters that need escaping, which would also escape the colors.
fn render_diagnostics(errors: &FileErrors, language: Language) -> String {
    let plain = errors.render(language);
    let escaped = escape_controls(&plain);
    format!("{}\n", if escaped == plain { errors.render_styled(language) } else { escaped })
}
