//! Live runs against Redis: local `redis-server` processes or external servers.

pub mod backend;
pub mod connection;
pub mod deployment;
pub mod endpoint;
pub mod external;
pub mod node;
mod observer;
pub mod server;
pub mod server_group;
