//! Errors in a lesson file.

use locklab_api::Error;
use locklab_checker::UnknownName;
use locklab_i18n::{Text, tr};
use locklab_scenario::Diagnostics;

/// An error at one line of a lesson.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}: {}", message.english())]
pub struct LessonError {
    /// The line number, starting at 1.
    pub line: usize,
    /// What is wrong.
    pub message: Text,
    /// What is allowed.
    pub hint: Option<Text>,
}

impl LessonError {
    /// Creates an error without a hint.
    pub fn new(line: usize, message: Text) -> LessonError {
        LessonError { line, message, hint: None }
    }

    pub(super) fn unknown(line: usize, name: &UnknownName) -> LessonError {
        LessonError { line, message: tr!("unknown name \"{name}\"", name = name.name), hint: Some(name.hint()) }
    }

    /// Attributes the failure of a run to a line.
    pub fn of_run(line: usize, error: Error) -> LessonError {
        match error {
            Error::Invalid { message, hint } | Error::Server { message, hint } => LessonError { line, message, hint },
            Error::File(errors) => {
                let main = errors.main().clone();
                LessonError { line, message: main.message, hint: main.hint.or(main.allowed) }
            }
        }
    }

    /// Quotes the line from the `text` of the file `name`.
    pub fn in_file(self, name: &str, text: &str) -> Error {
        let start = text.split_inclusive('\n').take(self.line - 1).map(str::len).sum();
        let mut diagnostics = Diagnostics::new(text);
        diagnostics.add(start..text.len(), self.message).hint = self.hint;
        diagnostics.into_errors(name).into()
    }
}
