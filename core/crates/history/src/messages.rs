//! Localized messages for history errors.

use std::fmt;

use locklab_i18n::{Language, Text, tr};

use super::{HistoryError, HistoryErrorKind, VERSION};

impl HistoryError {
    /// Returns the error message, including the line number.
    pub fn message(&self) -> Text {
        let cause = match &self.kind {
            HistoryErrorKind::Empty => tr!("the history is empty"),
            HistoryErrorKind::MissingHeader => {
                tr!("expected a history header with a \"version\"")
            }
            HistoryErrorKind::Syntax(column) => {
                tr!("invalid JSON at column {column}", column = column.to_string())
            }
            HistoryErrorKind::Schema(detail) => tr!("{detail}", detail),
            HistoryErrorKind::UnsupportedVersion(version) => tr!(
                "unsupported format version {version} (this build reads version {supported}); upgrade locklab",
                version,
                supported = VERSION
            ),
            HistoryErrorKind::UnknownId { kind, id, count } => tr!(
                "unknown {kind} {id}: the header declares only {count}",
                kind,
                id = id.to_string(),
                count = count.to_string()
            ),
            HistoryErrorKind::OutOfOrder => {
                tr!("this event is earlier than the previous event")
            }
        };
        tr!("line {line}: {cause}", line = self.line.to_string(), cause)
    }
}

impl fmt::Display for HistoryError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.message().in_language(Language::English))
    }
}

impl std::error::Error for HistoryError {}
