//! The backends through which the simulator's event loop drives real clients and servers.

mod context;
mod database;
mod redis;
mod remote;
mod service;

pub use context::{Clients, LiveContext};
pub use database::SeparateDatabase;
pub use remote::RemoteBackend;
pub use service::ServiceBackend;

pub use self::redis::RedisBackend;
