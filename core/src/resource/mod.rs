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
pub use colocated::{Home, Seen};
pub use database::{DatabaseHome, operation as operation_of_statement};
pub use redis::{RedisHome, SCRIPT};
pub use request::Ask;
pub use statements::{Request, Statements};
pub use value::{changed, initial_text, is_sold_out};
