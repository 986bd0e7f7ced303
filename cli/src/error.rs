//! Errors and exit codes.

use std::io::{self, ErrorKind};
use std::process::ExitCode;

use locklab_core::api;
use locklab_core::catalog::CatalogEntry;
use locklab_core::checker::RunVerdict;
use locklab_core::i18n::Text;
use locklab_core::scenario::FileErrors;
use locklab_core::tr;

/// The exit status of a command that ran to completion.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    /// Exit code 0.
    Success,
    /// Exit code 1: a run or a search has a failing verdict, or a review has a finding.
    Failure,
    /// Exit code 3: a run was not judged, or a limit or a signal stopped a command before it had found a failure.
    NoResult,
}

impl Exit {
    /// Returns `Success` if the condition holds, and `Failure` otherwise.
    pub fn success_if(condition: bool) -> Exit {
        if condition { Exit::Success } else { Exit::Failure }
    }

    /// Returns the status of a command that `--timeout`, another limit or a signal has stopped. It is never `Success`.
    pub fn after_stop(has_found_failure: bool) -> Exit {
        if has_found_failure { Exit::Failure } else { Exit::NoResult }
    }
}

impl From<RunVerdict> for Exit {
    fn from(verdict: RunVerdict) -> Exit {
        match verdict {
            RunVerdict::NotJudged => Exit::NoResult,
            verdict => Exit::success_if(!verdict.is_failure()),
        }
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> ExitCode {
        match exit {
            Exit::Success => ExitCode::SUCCESS,
            Exit::Failure => ExitCode::from(1),
            Exit::NoResult => ExitCode::from(3),
        }
    }
}

/// An error that prevents a command from completing.
#[derive(Debug)]
pub enum CliError {
    /// An invalid argument or an unusable file. Exit code 2.
    Input {
        /// A description of the problem.
        message: Text,
        /// A suggested fix.
        hint: Option<Text>,
    },
    /// A command line that another one replaces. Exit code 2.
    WrongCommand {
        /// A description of the problem.
        message: Text,
        /// The arguments of the command to use, starting with its verb.
        command: Vec<String>,
        /// What the user must know first, if that command executes the contents of a file.
        warning: Option<Text>,
    },
    /// A name that resembles or describes some of the known ones. Exit code 2.
    UnknownName {
        /// A description of the problem.
        message: Text,
        /// The name as it was typed.
        name: String,
        /// What it may stand for, best first. Never empty.
        candidates: Vec<CatalogEntry>,
    },
    /// Errors in a scenario or lock definition. Exit code 2.
    File(FileErrors),
    /// A server could not be reached or started. Exit code 3.
    Server {
        /// A description of the problem.
        message: Text,
        /// A suggested fix.
        hint: Option<Text>,
    },
    /// Several errors. The highest exit code is used.
    Multiple(Vec<CliError>),
}

impl CliError {
    /// Creates an input error without a hint.
    pub fn input(message: Text) -> CliError {
        CliError::Input { message, hint: None }
    }

    /// Sets the hint of an input or server error.
    pub fn hint(self, text: Text) -> CliError {
        match self {
            CliError::Input { message, .. } => CliError::Input { message, hint: Some(text) },
            CliError::Server { message, .. } => CliError::Server { message, hint: Some(text) },
            CliError::WrongCommand { .. }
            | CliError::UnknownName { .. }
            | CliError::File(_)
            | CliError::Multiple(_) => self,
        }
    }

    /// Returns the exit code.
    pub fn exit_code(&self) -> u8 {
        match self {
            CliError::Input { .. }
            | CliError::WrongCommand { .. }
            | CliError::UnknownName { .. }
            | CliError::File(_) => 2,
            CliError::Server { .. } => 3,
            CliError::Multiple(errors) => errors.iter().map(CliError::exit_code).max().unwrap_or(2),
        }
    }
}

/// Masks the password in a server URL, which is in `[user:]password@host`, or after `pass=` or `password=`.
///
/// An error may quote such a URL, for example if it was given without `--redis`.
pub fn hide_password(argument: &str) -> String {
    let Some((scheme, rest)) = argument.split_once("://") else { return argument.into() };
    let lowercase = rest.to_ascii_lowercase();
    let parameter = ["pass=", "password="].iter().filter_map(|name| Some(lowercase.find(name)? + name.len())).min();
    let login = rest.rsplit_once('@').map(|(login, address)| (login.find(':').map_or(0, |colon| colon + 1), address));
    match (login, parameter) {
        (Some((start, address)), None) => format!("{scheme}://{}PASSWORD@{address}", &rest[..start]),
        // `a:b?pass=c@d` can be read both ways, so everything that may be a password is masked.
        (Some((start, _)), Some(other)) => format!("{scheme}://{}PASSWORD", &rest[..start.min(other)]),
        (None, Some(start)) => format!("{scheme}://{}PASSWORD", &rest[..start]),
        (None, None) => argument.into(),
    }
}

impl From<api::Error> for CliError {
    fn from(error: api::Error) -> CliError {
        match error {
            api::Error::File(errors) => CliError::File(errors),
            api::Error::Invalid { message, hint } => CliError::Input { message, hint },
            api::Error::Server { message, hint } => CliError::Server { message, hint },
        }
    }
}

/// Collects results like [`Iterator::collect`], but reports every error instead of only the first.
pub fn collect_all<T>(results: impl Iterator<Item = Result<T, CliError>>) -> Result<Vec<T>, CliError> {
    let mut values = Vec::new();
    let mut errors = Vec::new();
    for result in results {
        match result {
            Ok(value) => values.push(value),
            Err(error) => errors.push(error),
        }
    }
    match errors.len() {
        0 => Ok(values),
        1 => Err(errors.remove(0)),
        _ => Err(CliError::Multiple(errors)),
    }
}

/// Describes an I/O error. Common error kinds are translated.
pub fn describe_io_error(error: &io::Error) -> Text {
    match error.kind() {
        ErrorKind::NotFound => tr!("no such file or directory"),
        ErrorKind::PermissionDenied => tr!("permission denied"),
        ErrorKind::IsADirectory => tr!("is a directory"),
        ErrorKind::StorageFull => tr!("the disk is full"),
        ErrorKind::ReadOnlyFilesystem => tr!("the file system is read-only"),
        _ => Text::same(error.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_part_of_a_password_is_shown() {
        assert_eq!(hide_password("redis://ann:a@b@host:1/0"), "redis://ann:PASSWORD@host:1/0");
        assert_eq!(hide_password("redis://host:1/?pass=a@b"), "redis://host:PASSWORD");
        assert_eq!(hide_password("redis://ann:a&pass=b@host"), "redis://ann:PASSWORD");
        assert_eq!(hide_password("redis://host/;pass=a"), "redis://host/;pass=PASSWORD");
        assert_eq!(hide_password("unix:///path?db=1&pass=a:b@c"), "unix:///path?db=1&pass=PASSWORD");
    }
}
