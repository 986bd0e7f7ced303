//! Validation of user-written TOML files.
//!
//! Unlike a serde derive, this reports every error in a file at once, with source locations and localized hints.

mod diagnostic;
mod fields;
mod syntax;

pub use diagnostic::{Diagnostic, FileErrors};
pub use fields::YEAR;

pub(crate) use diagnostic::Diagnostics;
pub(crate) use fields::{
    Fields, SpannedStr, Value, excerpt, integer, span, span_value, string, table, tables, unknown_key, unknown_name,
    wrong_type,
};
pub(crate) use syntax::report_syntax_errors;
