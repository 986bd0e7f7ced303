//! The data that a lock protects: a set of cells (such as one per order), and a guard that can reject requests.
//!
//! The resource is unaware of locks. The checker finds lost updates and similar damage from the order in which the
//! resource accepts requests. A resource is either a standalone server ([`Resource`]) or *colocated*, that is, stored
//! in the lock service ([`ResourceObserver`]).

mod bases;
mod cell;
mod colocated;
mod database;
mod redis;
mod redis_commands;
mod request;
mod statements;
mod value;

pub use cell::Resource;
pub use colocated::{ObservedCommand, ResourceObserver};
pub use database::{DatabaseObserver, operation_of_statement};
pub use redis::{RedisObserver, operation_of_redis_command};
pub use redis_commands::RedisCommands;
pub use request::{CommandInputs, KnownCell, ResourceRequest, ResourceResponse, Timestamps};
pub use statements::Statements;
pub use value::{initial_value, is_sold_out, next_value};
