//! Validation of user-written TOML files.
//!
//! Unlike a serde derive, this reports every error in a file at once, with source locations and localized hints.

mod diagnostic;
mod fields;
mod syntax;

pub use diagnostic::{FileErrors, Problem};

pub(crate) use diagnostic::Problems;
pub(crate) use fields::{
    Fields, Value, Word, YEAR, number, short, span, span_value, table, tables, unknown_key, unknown_name, word,
    wrong_type,
};
pub(crate) use syntax::not_toml;
//@ diagnostic diagnostic, word input
