//! The transport of connections to servers: addresses, TLS, sockets and health checks.

pub mod endpoint;
pub mod heartbeat;
pub mod stream;
pub mod tls;
pub mod url;
