//! Parses the URLs of external servers.

use std::io::ErrorKind;
use std::net::{SocketAddr, ToSocketAddrs};

use percent_encoding::percent_decode_str;
use url::Url;

use crate::error::LiveError;

/// The kind of server that a URL is expected to refer to.
#[derive(Clone, Copy, Debug)]
pub enum UrlKind {
    /// `redis://` or `valkey://`
    Redis,
    /// `postgres://` or `postgresql://`
    Postgres,
}

impl UrlKind {
    pub(crate) fn default_port(self) -> u16 {
        match self {
            UrlKind::Redis => 6379,
            UrlKind::Postgres => 5432,
        }
    }
}

/// The reason that a server URL was rejected.
#[derive(Clone, Debug)]
pub enum UrlError {
    /// The text is not a URL.
    Syntax(url::ParseError),
    /// The scheme does not match the kind of server.
    WrongScheme(String),
    /// The URL requires TLS.
    TlsUnsupported,
    /// The URL has no host.
    MissingHost,
    /// The PostgreSQL URL has no user.
    MissingUser,
    /// The named query parameter is not supported.
    UnknownParameter(String),
    /// The Redis database is not a number.
    InvalidDatabase,
}

/// The components of a server URL, percent-decoded unless noted.
pub struct ServerUrl {
    pub address: SocketAddr,
    /// `host:port` before name resolution.
    pub host_port: String,
    /// The user name, still percent-encoded.
    pub encoded_user: String,
    pub user: Option<String>,
    pub password: Option<String>,
    /// The path without its leading slash.
    pub path: String,
    pub query: Vec<(String, String)>,
}

impl ServerUrl {
    /// Parses a URL and resolves its host.
    pub fn parse(text: &str, kind: UrlKind) -> Result<ServerUrl, LiveError> {
        let invalid = |error| LiveError::InvalidUrl(kind, error);
        let url = Url::parse(text).map_err(UrlError::Syntax).map_err(invalid)?;
        match (kind, url.scheme()) {
            (UrlKind::Redis, "redis" | "valkey") | (UrlKind::Postgres, "postgres" | "postgresql") => {}
            (UrlKind::Redis, "rediss" | "valkeys") => return Err(invalid(UrlError::TlsUnsupported)),
            (_, scheme) => return Err(invalid(UrlError::WrongScheme(scheme.into()))),
        }
        let host = url.host_str().filter(|host| !host.is_empty()).ok_or_else(|| invalid(UrlError::MissingHost))?;
        let port = url.port().unwrap_or(kind.default_port());
        let host_port = format!("{host}:{port}");
        let address = (host.trim_matches(['[', ']']), port)
            .to_socket_addrs()
            .and_then(|mut addresses| addresses.next().ok_or(ErrorKind::AddrNotAvailable.into()))
            .map_err(LiveError::connection(&host_port))?;
        Ok(ServerUrl {
            address,
            host_port,
            encoded_user: url.username().to_owned(),
            user: Some(url.username()).filter(|user| !user.is_empty()).map(decode),
            password: url.password().map(decode),
            path: decode(url.path().trim_start_matches('/')),
            query: url.query_pairs().into_owned().collect(),
        })
    }
}

fn decode(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}
