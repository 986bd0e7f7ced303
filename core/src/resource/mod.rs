//! What a lock protects: cells that are read and written, and the guard that decides what is accepted.
//!
//! The resource knows nothing of locks. It sees requests in some order, and that order is the truth: what it accepted happened.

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
