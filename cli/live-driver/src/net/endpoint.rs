//! The protocol-independent part of a server's connection parameters.

use std::fmt;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::tls::Tls;
use crate::deadline::{EXTERNAL_TIMEOUT, IO_TIMEOUT};

/// Where a server listens.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ListenAddress {
    /// A host name or an IP address without brackets, and a port.
    Tcp(String, u16),
    /// The path of a Unix socket.
    Unix(String),
}

impl ListenAddress {
    /// Returns the host, which is `localhost` for a Unix socket.
    pub fn host(&self) -> &str {
        match self {
            ListenAddress::Tcp(host, _) => host,
            ListenAddress::Unix(_) => "localhost",
        }
    }
}

impl fmt::Display for ListenAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ListenAddress::Tcp(host, port) if host.contains(':') => write!(f, "[{host}]:{port}"),
            ListenAddress::Tcp(host, port) => write!(f, "{host}:{port}"),
            ListenAddress::Unix(path) => f.write_str(path),
        }
    }
}

/// How to reach a server. Endpoints with the same address are equal.
#[derive(Clone, Serialize, Deserialize)]
pub struct Endpoint {
    pub address: ListenAddress,
    pub tls: Option<Arc<Tls>>,
    pub password: Option<String>,
    /// Whether the server is the user's, as opposed to one that the run started.
    pub is_external: bool,
}

impl Endpoint {
    /// Creates the endpoint of a server that the run started.
    pub fn local(address: SocketAddr) -> Endpoint {
        let address = ListenAddress::Tcp(address.ip().to_string(), address.port());
        Endpoint { address, tls: None, password: None, is_external: false }
    }

    /// Returns the time limit for logging in, and for each reply.
    pub fn timeout(&self) -> Duration {
        if self.is_external { EXTERNAL_TIMEOUT } else { IO_TIMEOUT }
    }
}

impl PartialEq for Endpoint {
    fn eq(&self, other: &Endpoint) -> bool {
        self.address == other.address
    }
}

impl Eq for Endpoint {}

/// Omits the password and the private key, so that they cannot end up in a log.
impl fmt::Debug for Endpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.address)
    }
}

/// Quotes a word of a suggested shell command.
pub fn shell_word(word: &str) -> String {
    // Quoting fails only on NUL, which no argument can contain.
    shlex::try_quote(word).unwrap_or_default().into_owned()
}
