//! What a lint reports.

use std::fmt;

/// A lint failure.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Violation {
    /// The workspace-relative path.
    pub file: String,
    /// The 1-based line number.
    pub line: usize,
    /// The name of the rule.
    pub rule: &'static str,
    /// The problem and how to fix it.
    pub message: String,
}

impl fmt::Display for Violation {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}:{}: {}: {}", self.file, self.line, self.rule, self.message)
    }
}
