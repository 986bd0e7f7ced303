//! The rules of a valid scenario, as functions of its values.
//!
//! A rule returns the [problems](crate::config::Problem) that it finds, each with its place in a table. The parser
//! applies the rules to what it has read so far, and looks up each place in the file.
//! [`Scenario::validate`](crate::Scenario::validate) applies them to a finished value.
//!
//! What only a file can get wrong, such as `work` together with `steps`, is left to the parser.

pub(crate) mod client;
pub(crate) mod expect;
pub(crate) mod fault;
pub(crate) mod key;
pub(crate) mod kind;
pub(crate) mod limits;
pub(crate) mod lock;
pub(crate) mod name;
pub(crate) mod network;
pub(crate) mod resource;
pub(crate) mod servers;
pub(crate) mod sql;
pub(crate) mod steps;
mod update;
mod work;
