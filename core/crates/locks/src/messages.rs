//! Messages for lock lookup and parameter errors.

use std::fmt;

use locklab_i18n::{Language, Text, did_you_mean, tr};

use super::{ParamError, ParamErrorKind, Range, UnknownLock};

impl UnknownLock {
    /// Returns the error message.
    pub fn message(&self) -> Text {
        tr!("unknown lock \"{name}\"", name = &self.name)
    }

    /// Suggests a similar lock name, or else [how to choose one](Self::stand_ins).
    pub fn hint(&self) -> Text {
        self.nearest.map_or_else(UnknownLock::stand_ins, did_you_mean)
    }

    /// Says where the locks are listed, and which of them behave like most libraries that have no model.
    pub fn stand_ins() -> Text {
        tr!("see `locklab list locks`; for a Redis library that is not there, the usual stand-in is `token-lua`, or \
             `watchdog` if it renews its lease")
    }
}

impl fmt::Display for UnknownLock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.message().in_language(Language::English))
    }
}

impl ParamError {
    /// Returns the error message, including the accepted names or values.
    pub fn message(&self) -> Text {
        let name = &self.name;
        match &self.kind {
            ParamErrorKind::Unknown { lock, allowed, .. } if allowed.is_empty() => {
                tr!("lock {lock} has no parameter \"{name}\"; it takes no lock-specific parameters", lock, name)
            }
            ParamErrorKind::Unknown { lock, allowed, .. } => tr!(
                "lock {lock} has no parameter \"{name}\"; expected one of {allowed}",
                lock,
                name,
                allowed = Text::list(allowed)
            ),
            ParamErrorKind::OutOfRange(range) => {
                tr!("\"{name}\" must be {range}", name, range = range.describe())
            }
            ParamErrorKind::NotWholeSeconds => {
                tr!("\"{name}\" must be whole seconds, because this lock sets its TTL in seconds", name)
            }
            ParamErrorKind::NotWholeMilliseconds => {
                tr!("\"{name}\" must be whole milliseconds, the finest TTL resolution that servers support", name)
            }
        }
    }

    /// Suggests a similar parameter name, if there is one.
    pub fn hint(&self) -> Option<Text> {
        let ParamErrorKind::Unknown { nearest: Some(nearest), .. } = &self.kind else { return None };
        Some(did_you_mean(nearest))
    }
}

impl fmt::Display for ParamError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.message().in_language(Language::English))
    }
}

impl Range {
    /// Describes the accepted values, such as "an integer from 1 to 15".
    pub fn describe(&self) -> Text {
        match self {
            Range::Bool => tr!("true or false"),
            Range::Integer { min: i64::MIN, max: i64::MAX } => tr!("an integer"),
            Range::Integer { min, max } => {
                let (from, to) = (min.to_string(), max.to_string());
                tr!("an integer from {from} to {to}", from, to)
            }
            Range::Span { min, max } => {
                let (from, to) = (min.to_string(), max.to_string());
                tr!("a duration from {from} to {to}", from, to)
            }
            Range::Keyword(keywords) => tr!("one of {keywords}", keywords = Text::list(*keywords)),
        }
    }
}
