//! The transport of connections to servers: addresses, TLS, sockets, health checks and TCP proxies.

pub mod endpoint;
pub mod forward;
pub mod heartbeat;
pub mod peer;
pub mod secret;
pub mod stream;
pub mod tls;
pub mod url;
