//! Live runs against Redis: local `redis-server` processes or external servers.

pub mod access;
pub mod connection;
pub mod deployment;
pub mod endpoint;
pub mod external;
mod messages;
pub mod node;
mod observer;
mod relay;
pub mod script;
pub mod server;
pub mod server_group;
