//! Declarations of scenario keys. The parser checks tables against them, and the JSON Schema is generated from them.

use std::ops::RangeInclusive;

use locklab_i18n::Text;

/// A key of a table.
#[derive(Clone, Debug)]
pub(super) struct Key {
    pub(super) name: &'static str,
    pub(super) value: ValueType,
    pub(super) is_required: bool,
    pub(super) description: fn() -> Text,
}

/// The form of a value. Rules that depend on other keys, such as which clients exist, are left to the parser.
#[derive(Clone, Debug)]
pub(super) enum ValueType {
    Boolean,
    Integer(RangeInclusive<i64>),
    /// An integer or [`NO_BOUND`].
    IntegerOrNone(RangeInclusive<i64>),
    String,
    /// A string that starts with, or resembles, one of these examples.
    StringLike(&'static [&'static str]),
    /// One of a fixed set of strings.
    Keyword(fn() -> Vec<&'static str>),
    /// A string such as `"250ms"`.
    Duration,
    /// A duration or [`FOREVER`].
    DurationOrForever,
    /// A string, or a table with one string per language.
    Text,
    /// A string such as `"A.acquired"`.
    Event,
    Array(&'static ValueType),
    /// An array, or a single element without brackets.
    OneOrMore(&'static ValueType),
    /// A table with these keys.
    Table(&'static [Key]),
    /// A table with any keys.
    Map(&'static ValueType),
    /// The `[lock]` table, which also has the parameters of the locks.
    Lock,
    /// A `[[fault]]` table, whose keys depend on the type of fault.
    Fault,
    /// The `[expect]` table, which also has a table per lock.
    Expect,
    /// A table of metric values.
    Metrics,
}

/// The value of a timeout that never expires.
pub(super) const FOREVER: &str = "forever";

/// The value of a minimum or a limit that does not exist.
pub(crate) const NO_BOUND: &str = "none";

impl Key {
    pub(super) const fn optional(name: &'static str, value: ValueType, description: fn() -> Text) -> Key {
        Key { name, value, is_required: false, description }
    }

    pub(super) const fn required(name: &'static str, value: ValueType, description: fn() -> Text) -> Key {
        Key { name, value, is_required: true, description }
    }
}

/// Returns the names of `keys`.
pub(super) fn key_names(keys: &[Key]) -> Vec<&'static str> {
    keys.iter().map(|key| key.name).collect()
}

/// Returns whether one of `keys` has this name.
pub(super) fn has_key(keys: &[Key], name: &str) -> bool {
    keys.iter().any(|key| key.name == name)
}

/// Returns the keywords of a table that maps keywords to values.
pub(super) fn keywords<T>(table: &[(&'static str, T)]) -> Vec<&'static str> {
    table.iter().map(|(keyword, _)| *keyword).collect()
}
