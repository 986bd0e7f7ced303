//! The transport that Redis and PostgreSQL connections share: addresses, TLS and sockets with deadlines.

pub mod endpoint;
pub mod stream;
pub mod tls;
