//! The error for a `--set` override that cannot be applied.

use locklab_i18n::{Language, Text};

/// An error from applying an override.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", message.in_language(Language::English))]
pub struct SetError {
    /// The error message.
    pub message: Text,
    /// A suggested fix.
    pub hint: Option<Text>,
}
