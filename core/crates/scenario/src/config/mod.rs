//! Validation of user-written TOML files.
//!
//! Unlike a serde derive, this reports every error in a file at once, with source locations and localized hints.

mod diagnostic;
mod fields;
mod limit;
mod mistaken_keys;
mod problem;
mod spelling;
mod syntax;

pub use diagnostic::{Diagnostic, Diagnostics, FileErrors};
pub use fields::YEAR;
pub use problem::Place;

pub(crate) use fields::{
    Fields, SpannedStr, TomlValue, excerpt, integer, span, span_value, string, table, tables, time_string,
    unknown_event, unknown_key, unknown_name, words, wrong_type,
};
pub(crate) use limit::Limit;
pub(crate) use mistaken_keys::{MistakenKey, RETRY_COUNT};
pub(crate) use problem::Problem;
pub(crate) use spelling::{flag, keyword, spelling};
pub(crate) use syntax::{backslash_hint, report_syntax_errors};
