//! The data that a lock protects: a set of cells, and a guard that can reject requests.
//!
//! The resource is unaware of locks. The order in which it accepts requests is the ground truth for the data
//! properties. It is either a standalone server ([`Resource`]) or colocated with the lock service ([`Observer`]).

mod cell;
mod colocated;
mod database;
mod redis;
mod request;
mod statements;
mod value;

pub use cell::Resource;
pub use colocated::{ObservedCommand, Observer};
pub use database::{DatabaseObserver, operation_of_statement};
pub use redis::{ATOMIC_SCRIPT, RedisObserver};
pub use request::ResourceRequest;
pub use statements::{StatementParams, Statements};
pub use value::{initial_value, is_sold_out, next_value};
