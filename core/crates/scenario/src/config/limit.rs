//! The range of a key's values, for reading the key from a file and for checking a value that code has set.

use std::fmt::Display;
use std::ops::RangeInclusive;

use locklab_history::time::Span;
use locklab_i18n::tr;

use super::diagnostic::Diagnostics;
use super::fields::Fields;
use super::problem::Problem;

/// A key and its valid values.
pub(crate) struct Limit<T> {
    pub key: &'static str,
    pub range: RangeInclusive<T>,
}

impl<T: PartialOrd + Display> Limit<T> {
    pub const fn new(key: &'static str, range: RangeInclusive<T>) -> Limit<T> {
        Limit { key, range }
    }

    /// Checks a value, which may be optional.
    pub fn check(&self, value: impl Into<Option<T>>) -> Option<Problem> {
        let given = value.into().filter(|value| !self.range.contains(value))?.to_string();
        let (key, low, high) = (self.key, self.range.start().to_string(), self.range.end().to_string());
        Some(Problem::at_value(key, tr!("`{key}` must be from {low} to {high}, not {given}", key, low, high, given)))
    }
}

impl Limit<Span> {
    /// Reads the duration, if the table has a valid one.
    pub fn read(&self, fields: &Fields, diagnostics: &mut Diagnostics) -> Option<Span> {
        fields.span(self.key, self.range.clone(), diagnostics)
    }
}

impl Limit<i64> {
    /// Reads the integer, if the table has a valid one.
    pub fn read(&self, fields: &Fields, diagnostics: &mut Diagnostics) -> Option<i64> {
        fields.integer(self.key, self.range.clone(), diagnostics)
    }
}
