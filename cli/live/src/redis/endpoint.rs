//! The address and credentials of a Redis server.

use std::fmt;
use std::net::SocketAddr;

use locklab_core::wire::{Command, Reply};
use serde::{Deserialize, Serialize};

use crate::deadline::{Deadline, IO_TIMEOUT};
use crate::error::LiveError;
use crate::proxy::connection::Connection;
use crate::url::{ServerUrl, UrlError, UrlKind};

/// The connection parameters of a Redis server. `Display` and `Debug` omit the password.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RedisEndpoint {
    address: SocketAddr,
    display: String,
    user: Option<String>,
    password: Option<String>,
    database: u32,
}

impl RedisEndpoint {
    /// Creates the endpoint of a server that the run started.
    pub(crate) fn local(address: SocketAddr) -> RedisEndpoint {
        RedisEndpoint { address, display: address.to_string(), user: None, password: None, database: 0 }
    }

    /// Parses `redis://[[USER]:PASSWORD@]HOST[:PORT][/DATABASE]`.
    ///
    /// # Errors
    /// Fails if the URL is invalid or requires TLS, or if its host cannot be resolved.
    pub fn parse(text: &str) -> Result<RedisEndpoint, LiveError> {
        let ServerUrl { address, host_port, user, password, path, query, .. } = ServerUrl::parse(text, UrlKind::Redis)?;
        let invalid = |error| LiveError::InvalidUrl(UrlKind::Redis, error);
        if let Some((name, _)) = query.into_iter().next() {
            return Err(invalid(UrlError::UnknownParameter(name)));
        }
        let database = match path.as_str() {
            "" => 0,
            number => number.parse().map_err(|_| invalid(UrlError::InvalidDatabase))?,
        };
        let display =
            format!("redis://{host_port}{}", if database > 0 { format!("/{database}") } else { String::new() });
        Ok(RedisEndpoint { address, display, user, password, database })
    }

    /// Returns the URL with the password replaced by `PASSWORD`, for use in suggested commands.
    pub(crate) fn redacted_url(&self) -> String {
        let user = self.user.as_deref().unwrap_or_default();
        match &self.password {
            Some(_) => self.display.replacen("://", &format!("://{user}:PASSWORD@"), 1),
            None => self.display.clone(),
        }
    }

    pub(crate) fn address(&self) -> SocketAddr {
        self.address
    }

    /// Connects, authenticates and selects the database.
    pub(crate) fn connect(&self) -> Result<Connection, LiveError> {
        self.connect_with_deadline(Deadline::after(IO_TIMEOUT))
    }

    /// Like [`connect`](Self::connect), with an explicit deadline.
    pub(crate) fn connect_with_deadline(&self, deadline: Deadline) -> Result<Connection, LiveError> {
        let mut connection =
            Connection::connect(self.address, deadline.remaining()).map_err(LiveError::connection(self))?;
        if let Some(password) = &self.password {
            let args = std::iter::once("AUTH").chain(self.user.as_deref()).chain([password.as_str()]);
            self.expect_ok(&mut connection, &Command::new(args), deadline)?;
        }
        if self.database > 0 {
            self.expect_ok(&mut connection, &Command::new(["SELECT", &self.database.to_string()]), deadline)?;
        }
        Ok(connection)
    }

    fn expect_ok(&self, connection: &mut Connection, command: &Command, deadline: Deadline) -> Result<(), LiveError> {
        match connection.call_with_deadline(command, deadline).map_err(LiveError::connection(self))? {
            Reply::Error(reply) => Err(LiveError::Refused { server: self.to_string(), reply }),
            _ => Ok(()),
        }
    }
}

impl fmt::Display for RedisEndpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.display)
    }
}

/// Omits the password, so that it cannot end up in a log.
impl fmt::Debug for RedisEndpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.display)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn url_is_parsed_and_displayed_without_the_password() {
        let endpoint = RedisEndpoint::parse("redis://me:p%40ss@127.0.0.1:7001/3").unwrap();
        assert_eq!(endpoint.user.as_deref(), Some("me"));
        assert_eq!(endpoint.password.as_deref(), Some("p@ss"));
        assert_eq!(endpoint.database, 3);
        assert_eq!(format!("{endpoint} {endpoint:?}"), "redis://127.0.0.1:7001/3 redis://127.0.0.1:7001/3");
        assert_eq!(endpoint.redacted_url(), "redis://me:PASSWORD@127.0.0.1:7001/3");
        assert_eq!(RedisEndpoint::parse("redis://:secret@127.0.0.1").unwrap().address.port(), 6379);
    }

    #[test]
    fn invalid_url_error_shows_the_expected_syntax() {
        for text in ["", "localhost", "http://localhost", "redis://", "redis://localhost/x", "redis://localhost?db=1"] {
            let error = RedisEndpoint::parse(text).unwrap_err();
            assert!(error.to_string().contains("redis://[[USER]:PASSWORD@]HOST"), "{text}: {error}");
        }
    }

    #[test]
    fn tls_url_is_rejected_with_a_workaround() {
        let error = RedisEndpoint::parse("rediss://:secret@localhost").unwrap_err();
        assert!(error.is_bad_input() && error.to_string().contains("requires TLS"), "{error}");
        let hint = error.hint().unwrap().english().to_owned();
        assert!(hint.contains("use redis://") && hint.contains("ssh -L 16379:127.0.0.1:6379 HOST"), "{hint}");
    }
}
