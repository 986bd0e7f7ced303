//! The lines of a definition's source text, and the rules for names in them.

use super::Part;
use super::error::{DefinitionError, ErrorKind};

/// A line of source text.
#[derive(Clone, Copy)]
pub(super) struct SourceLine<'a> {
    /// The 1-based line number.
    pub number: u32,
    pub text: &'a str,
}

impl<'a> SourceLine<'a> {
    /// Creates an error that points at `fragment`, which must be a subslice of this line.
    pub(super) fn error(self, fragment: &str, kind: ErrorKind) -> DefinitionError {
        let offset = (fragment.as_ptr() as usize).saturating_sub(self.text.as_ptr() as usize).min(self.text.len());
        let column = self.text.get(..offset).map_or(1, |before| before.chars().count() + 1);
        DefinitionError { line: self.number, column: column as u32, kind }
    }

    pub(super) fn indent(self) -> usize {
        self.text.len() - self.text.trim_start().len()
    }
}

/// Returns whether `text` is a valid variable, parameter or script name.
pub(super) fn is_name(text: &str) -> bool {
    let mut chars = text.chars();
    chars.next().is_some_and(|first| first.is_ascii_lowercase())
        && chars.all(|char| char.is_ascii_lowercase() || char.is_ascii_digit() || char == '_')
}

/// Returns whether `name` is reserved for a built-in placeholder. A definition may redefine those of the wait.
pub(super) fn is_reserved(name: &str) -> bool {
    ["ttl", "now", "until", "elapsed"].contains(&name)
        || Part::BUILT_IN.iter().any(|(built_in, part)| *built_in == name && !part.is_wait())
}
