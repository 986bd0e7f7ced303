//! Errors and exit codes.

use std::io::{self, ErrorKind, Write};
use std::process::ExitCode;

use locklab_core::api;
use locklab_core::i18n::{Language, Text};
use locklab_core::scenario::FileErrors;
use locklab_core::tr;

use crate::output::note::labeled;
use crate::output::terminal::{ALARM, HINT};

/// The exit status of a command that ran to completion.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    /// Exit code 0.
    AsExpected,
    /// Exit code 1: a run failed, or a search did not confirm its properties.
    NotAsExpected,
}

impl From<Ending> for ExitCode {
    fn from(ending: Ending) -> ExitCode {
        match ending {
            Ending::AsExpected => ExitCode::SUCCESS,
            Ending::NotAsExpected => ExitCode::from(1),
        }
    }
}

/// An error that prevents a command from completing.
#[derive(Debug)]
pub enum Failure {
    /// An invalid argument or an unusable file. Exit code 2.
    Input {
        /// A description of the problem.
        message: Text,
        /// A suggested fix.
        hint: Option<Text>,
    },
    /// Errors in a scenario, lock definition or risk model. Exit code 2.
    File(FileErrors),
    /// A server could not be reached or started. Exit code 3.
    Server {
        /// A description of the problem.
        message: Text,
        /// A suggested fix.
        hint: Option<Text>,
    },
    /// Several errors. The highest exit code is used.
    Several(Vec<Failure>),
}

impl Failure {
    /// Creates an input error without a hint.
    pub fn input(message: Text) -> Failure {
        Failure::Input { message, hint: None }
    }

    /// Sets the hint of an input or server error.
    pub fn hint(self, text: Text) -> Failure {
        match self {
            Failure::Input { message, .. } => Failure::Input { message, hint: Some(text) },
            Failure::Server { message, .. } => Failure::Server { message, hint: Some(text) },
            Failure::File(_) | Failure::Several(_) => self,
        }
    }

    /// Returns the exit code.
    pub fn code(&self) -> u8 {
        match self {
            Failure::Input { .. } | Failure::File(_) => 2,
            Failure::Server { .. } => 3,
            Failure::Several(failures) => failures.iter().map(Failure::code).max().unwrap_or(2),
        }
    }

    /// Prints the error to stderr and returns its exit code.
    pub fn tell(&self, language: Language) -> ExitCode {
        // There is nowhere to report a failure to write to stderr.
        let _ = anstream::stderr().write_all(self.render(language).as_bytes());
        ExitCode::from(self.code())
    }

    fn render(&self, language: Language) -> String {
        match self {
            Failure::Input { message, hint } | Failure::Server { message, hint } => {
                let mut page = labeled(&tr!("error: ", "错误："), ALARM, message, language);
                page.extend(hint.iter().map(|hint| labeled(&tr!("hint: ", "提示："), HINT, hint, language)));
                page
            }
            Failure::File(errors) => render_diagnostics(errors, language),
            Failure::Several(failures) => {
                failures.iter().map(|failure| failure.render(language)).collect::<Vec<_>>().join("\n")
            }
        }
    }
}

impl From<api::Error> for Failure {
    fn from(error: api::Error) -> Failure {
        match error {
            api::Error::File(errors) => Failure::File(errors),
            api::Error::Invalid { message, hint } => Failure::Input { message, hint },
        }
    }
}

/// Collects results like [`Iterator::collect`], but reports every error instead of only the first.
pub fn collect_all<T>(results: impl Iterator<Item = Result<T, Failure>>) -> Result<Vec<T>, Failure> {
    let mut errors = Vec::new();
    let values = results.filter_map(|result| result.map_err(|error| errors.push(error)).ok()).collect();
    if errors.is_empty() { Ok(values) } else { Err(Failure::Several(errors)) }
}

/// Describes an I/O error. Common error kinds are translated.
pub fn reason(error: &io::Error) -> Text {
    match error.kind() {
        ErrorKind::NotFound => tr!("no such file or directory", "文件或目录不存在"),
        ErrorKind::PermissionDenied => tr!("permission denied", "没有权限"),
        ErrorKind::IsADirectory => tr!("is a directory", "该路径是目录"),
        ErrorKind::StorageFull => tr!("the disk is full", "磁盘已满"),
        ErrorKind::ReadOnlyFilesystem => tr!("the file system is read-only", "文件系统只读"),
        _ => Text::same(error.to_string()),
    }
}

/// Escapes control and bidirectional formatting characters as `\u{..}`, so that untrusted text is safe to print.
pub fn harmless(text: &str) -> String {
    let turns =
        |char: char| matches!(char, '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    let is_harmful = |char: char| (char.is_control() && char != '\n' && char != '\t') || turns(char);
    let shown = |char: char| if is_harmful(char) { char.escape_unicode().to_string() } else { char.to_string() };
    text.chars().map(shown).collect()
}

/// Renders diagnostics in color, unless they contain characters that need escaping, which would also escape the colors.
fn render_diagnostics(errors: &FileErrors, language: Language) -> String {
    let plain = errors.render(language);
    let escaped = harmless(&plain);
    format!("{}\n", if escaped == plain { errors.render_styled(language) } else { escaped })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_would_move_the_cursor_or_turn_a_line_round_is_shown() {
        assert_eq!(harmless("a\u{1b}[31mb\r\u{202e}c\n\td"), "a\\u{1b}[31mb\\u{d}\\u{202e}c\n\td");
        assert_eq!(harmless("锁 é"), "锁 é");
    }
}
//@ Ending Exit, ending exit, AsExpected Success, NotAsExpected Failure, Failure CliError, failure error, failures errors, Several Multiple, code exit_code, tell print, page rendered, reason describe_io_error, harmless escape_controls, turns is_bidi_control, is_harmful needs_escape, shown escape, what_would_move_the_cursor_or_turn_a_line_round_is_shown control_and_bidi_characters_are_escaped
