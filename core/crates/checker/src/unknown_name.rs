//! The error for a misspelled name.

use locklab_i18n::{Text, did_you_mean, nearest, tr};

/// An unrecognized property, metric, event or client name.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("unknown {kind} \"{name}\"{}", self.nearest.as_ref().map(|nearest| format!("; did you mean \"{nearest}\"?")).unwrap_or_default())]
pub struct UnknownName {
    /// The kind of name: `property`, `metric`, `event` or `client`.
    pub kind: &'static str,
    /// The name that the user gave.
    pub name: String,
    /// The most similar valid name, if any is close.
    pub nearest: Option<String>,
    /// All valid names.
    pub allowed: Vec<String>,
}

impl UnknownName {
    /// Creates the error and looks for a suggestion in `allowed`.
    pub fn new<A: AsRef<str>>(kind: &'static str, name: &str, allowed: impl IntoIterator<Item = A>) -> UnknownName {
        let allowed: Vec<String> = allowed.into_iter().map(|name| name.as_ref().to_owned()).collect();
        let nearest = nearest(name, allowed.iter().map(String::as_str)).map(str::to_owned);
        UnknownName { kind, name: name.to_owned(), nearest, allowed }
    }

    /// Returns a hint that suggests the nearest name or lists all valid ones.
    pub fn hint(&self) -> Text {
        match &self.nearest {
            Some(nearest) => did_you_mean(nearest),
            None => tr!("expected one of: {allowed}", allowed = self.allowed),
        }
    }
}
