//! The protocol-independent part of a server's connection parameters.

use std::fmt;
use std::net::SocketAddr;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use url::{Position, Url};

use super::tls::Tls;
use crate::error::UrlError;

/// Where a server listens.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Address {
    /// A host name or an IP address without brackets, and a port.
    Tcp(String, u16),
    /// The path of a Unix socket.
    Unix(String),
}

impl Address {
    /// Returns the host, which is `localhost` for a Unix socket.
    pub fn host(&self) -> &str {
        match self {
            Address::Tcp(host, _) => host,
            Address::Unix(_) => "localhost",
        }
    }
}

impl From<SocketAddr> for Address {
    fn from(address: SocketAddr) -> Address {
        Address::Tcp(address.ip().to_string(), address.port())
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Address::Tcp(host, port) if host.contains(':') => write!(f, "[{host}]:{port}"),
            Address::Tcp(host, port) => write!(f, "{host}:{port}"),
            Address::Unix(path) => f.write_str(path),
        }
    }
}

/// How to reach a server. Endpoints with the same address are equal.
#[derive(Clone, Serialize, Deserialize)]
pub struct Endpoint {
    pub address: Address,
    pub tls: Option<Arc<Tls>>,
    pub password: Option<String>,
}

impl From<SocketAddr> for Endpoint {
    fn from(address: SocketAddr) -> Endpoint {
        Endpoint { address: address.into(), tls: None, password: None }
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

/// Parses a URL. Rejects one in which an unescaped password spills into the parts that messages quote.
pub fn parse_url(text: &str) -> Result<Url, UrlError> {
    if !text.contains(":/") {
        return Err(UrlError::MissingScheme);
    }
    let url = Url::parse(text).map_err(|error| UrlError::Syntax(error.to_string()))?;
    if url.has_host() && url[Position::BeforePath..].contains('@') {
        return Err(UrlError::Unescaped);
    }
    Ok(url)
}

/// Quotes a word of a suggested shell command.
pub fn shell_word(word: &str) -> String {
    // Quoting fails only on NUL, which no argument can contain.
    shlex::try_quote(word).unwrap_or_default().into_owned()
}
