//! The declaration and validation of lock-specific parameters.

use std::ops::RangeInclusive;

use locklab_history::time::Span;
use locklab_i18n::Text;

use super::{LockParameter, MAX_TTL};

/// The declaration of a lock-specific parameter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Parameter {
    /// The name used in scenarios and with `--set`.
    pub name: String,
    /// The accepted values.
    pub range: Range,
    /// The default value. If `None`, the summary describes the behavior when the parameter is unset.
    pub default: Option<LockParameter>,
    /// A one-line description.
    pub summary: Text,
    /// Whether setting the parameter turns off a feature of the lock, as Redisson's `lease` turns off renewal.
    pub replaces_feature: bool,
}

/// The values that a parameter accepts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Range {
    /// `true` or `false`.
    Bool,
    /// An integer.
    Integer {
        /// The inclusive lower bound.
        min: i64,
        /// The inclusive upper bound.
        max: i64,
    },
    /// A duration.
    Span {
        /// The inclusive lower bound.
        min: Span,
        /// The inclusive upper bound.
        max: Span,
    },
    /// One of the listed keywords.
    Keyword(&'static [&'static str]),
}

impl Parameter {
    pub(super) fn new(name: &str, range: Range, default: Option<LockParameter>, summary: Text) -> Parameter {
        Parameter { name: name.into(), range, default, summary, replaces_feature: false }
    }

    pub(super) fn flag(name: &str, default: bool, summary: Text) -> Parameter {
        Parameter::new(name, Range::Bool, Some(LockParameter::Bool(default)), summary)
    }

    /// Declares a parameter whose default is the first keyword.
    pub(super) fn keyword(name: &str, keywords: &'static [&'static str], summary: Text) -> Parameter {
        let default = keywords.first().map(|keyword| LockParameter::Keyword((*keyword).into()));
        Parameter::new(name, Range::Keyword(keywords), default, summary)
    }

    pub(super) fn integer(name: &str, range: RangeInclusive<i64>, default: Option<i64>, summary: Text) -> Parameter {
        let range = Range::Integer { min: *range.start(), max: *range.end() };
        Parameter::new(name, range, default.map(LockParameter::Integer), summary)
    }

    /// Declares a duration of at least 1 ms.
    pub(super) fn span(name: &str, default: Option<Span>, summary: Text) -> Parameter {
        let range = Range::Span { min: Span::from_millis(1), max: MAX_TTL };
        Parameter::new(name, range, default.map(LockParameter::Span), summary)
    }

    /// Declares a duration that may be zero.
    pub(super) fn span_or_zero(name: &str, default: Option<Span>, summary: Text) -> Parameter {
        Parameter { range: Range::Span { min: Span::ZERO, max: MAX_TTL }, ..Parameter::span(name, default, summary) }
    }

    /// Returns whether `value` means the same as omitting the parameter.
    ///
    /// Libraries use -1, zero or "none" for that, as in `lease = -1`. They have this meaning only if `replaces_feature`
    /// is set. Otherwise `max_renewals = 0` would select the default, which is unlimited renewals.
    pub fn is_unset_by(&self, value: &LockParameter) -> bool {
        let is_nothing = match value {
            LockParameter::Integer(number) => matches!(number, -1 | 0),
            LockParameter::Span(span) => *span == Span::ZERO,
            LockParameter::Keyword(keyword) => keyword == "none",
            LockParameter::Bool(_) => false,
        };
        self.replaces_feature && is_nothing
    }

    /// Parses the `VALUE` of `--set NAME=VALUE`.
    ///
    /// # Errors
    /// Fails if the value has the wrong type or is out of range.
    pub fn parse(&self, text: &str) -> Result<LockParameter, ParamError> {
        let value = match &self.range {
            Range::Bool => text.parse().ok().map(LockParameter::Bool),
            Range::Integer { .. } => text.parse().ok().map(LockParameter::Integer),
            Range::Span { .. } => text.parse().ok().map(LockParameter::Span),
            Range::Keyword(_) => Some(LockParameter::Keyword(text.to_owned())),
        };
        let value = value.ok_or_else(|| self.out_of_range())?;
        self.check(&value)?;
        Ok(value)
    }

    /// Validates `value`.
    ///
    /// # Errors
    /// Fails if the value has the wrong type or is out of range.
    pub fn check(&self, value: &LockParameter) -> Result<(), ParamError> {
        if self.range.contains(value) { Ok(()) } else { Err(self.out_of_range()) }
    }

    fn out_of_range(&self) -> ParamError {
        ParamError { name: self.name.clone(), kind: ParamErrorKind::OutOfRange(self.range.clone()) }
    }
}

impl Range {
    /// Returns whether `value` has the right type and is within the bounds.
    pub fn contains(&self, value: &LockParameter) -> bool {
        match (self, value) {
            (Range::Bool, LockParameter::Bool(_)) => true,
            (Range::Integer { min, max }, LockParameter::Integer(number)) => (min..=max).contains(&number),
            (Range::Span { min, max }, LockParameter::Span(span)) => (min..=max).contains(&span),
            (Range::Keyword(keywords), LockParameter::Keyword(keyword)) => keywords.contains(&keyword.as_str()),
            _ => false,
        }
    }
}

/// An invalid lock parameter.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub struct ParamError {
    /// The parameter's name.
    pub name: String,
    /// The reason it was rejected.
    pub kind: ParamErrorKind,
}

/// The reason for a [`ParamError`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ParamErrorKind {
    /// The lock has no such parameter.
    Unknown {
        /// The lock's name.
        lock: String,
        /// The names of the lock-specific parameters.
        allowed: Vec<String>,
        /// The closest valid name, if any is similar.
        nearest: Option<String>,
    },
    /// The value is outside this range.
    OutOfRange(Range),
    /// The TTL is not a whole number of milliseconds.
    NotWholeMilliseconds,
    /// The lock sets its TTL in seconds, and the TTL is not a whole number of seconds.
    NotWholeSeconds,
}
