//! How a TOML file that somebody wrote is read: value by value, to its end, with everything that is wrong told at its place.

mod fields;
mod problem;
mod syntax;

pub use problem::{FileErrors, Problem};

pub(crate) use fields::{
    Fields, Value, Word, YEAR, number, short, span, span_value, table, tables, unknown_key, unknown_name, word,
    wrong_type,
};
pub(crate) use problem::Problems;
pub(crate) use syntax::not_toml;
