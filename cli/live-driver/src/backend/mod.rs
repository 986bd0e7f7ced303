//! The backends through which the simulator's event loop drives real clients and servers.

mod context;
mod database;
mod redis;
mod service;

pub use context::{Clients, LiveContext};
pub use database::SeparateDatabase;
pub use service::ServiceBackend;

pub use self::redis::RedisBackend;
