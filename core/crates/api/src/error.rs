//! The error type for invalid requests.

use locklab_i18n::{Language, Text};
use locklab_scenario::{FileErrors, SetError};
use locklab_simulator::{BudgetError, InvalidLock, NotApplicable};
use locklab_sweep::UnknownMechanism;
use serde::{Deserialize, Serialize};

use crate::replay::ReplayCodeError;

/// The reason that a request failed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum Error {
    /// A scenario or lock definition has errors at known source locations.
    #[error("{}", .0.render(Language::English))]
    File(FileErrors),
    /// Another part of the request is invalid.
    #[error("{}", message.in_language(Language::English))]
    Invalid {
        /// A description of the problem.
        message: Text,
        /// A suggested fix.
        hint: Option<Text>,
    },
    /// A real server could not be started or reached, so the review of a program cannot continue.
    #[error("{}", message.in_language(Language::English))]
    Server {
        /// A description of the problem.
        message: Text,
        /// A suggested fix.
        hint: Option<Text>,
    },
}

impl Error {
    /// Creates an error without a hint.
    pub fn new(message: Text) -> Error {
        Error::Invalid { message, hint: None }
    }

    /// Sets the hint. Has no effect on file errors, which carry their own hints.
    pub fn hint(self, hint: Text) -> Error {
        match self {
            Error::Invalid { message, .. } => Error::Invalid { message, hint: Some(hint) },
            Error::Server { message, .. } => Error::Server { message, hint: Some(hint) },
            Error::File(_) => self,
        }
    }
}

impl From<FileErrors> for Error {
    fn from(errors: FileErrors) -> Error {
        Error::File(errors)
    }
}

impl From<UnknownMechanism> for Error {
    fn from(error: UnknownMechanism) -> Error {
        Error::Invalid { message: error.message, hint: error.hint }
    }
}

impl From<SetError> for Error {
    fn from(error: SetError) -> Error {
        Error::Invalid { message: error.message, hint: error.hint }
    }
}

impl From<InvalidLock> for Error {
    fn from(error: InvalidLock) -> Error {
        Error::Invalid { message: error.message, hint: error.hint }
    }
}

impl From<NotApplicable> for Error {
    fn from(error: NotApplicable) -> Error {
        Error::new(error.reason)
    }
}

impl From<ReplayCodeError> for Error {
    fn from(error: ReplayCodeError) -> Error {
        Error::new(error.message()).hint(error.hint())
    }
}

impl From<BudgetError> for Error {
    fn from(error: BudgetError) -> Error {
        Error::new(error.message).hint(error.hint)
    }
}
