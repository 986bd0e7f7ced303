//! Live runs against Redis: local `redis-server` processes or one external server.

pub mod backend;
pub mod endpoint;
pub mod external;
mod guard;
pub mod node;
mod observer;
pub mod server;
pub mod server_group;
