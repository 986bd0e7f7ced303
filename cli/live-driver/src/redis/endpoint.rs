//! The address and credentials of a Redis server.

use std::fmt;
use std::net::SocketAddr;

use locklab_core::wire::{Command, Reply};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use redis::{ConnectionAddr, IntoConnectionInfo};
use serde::{Deserialize, Serialize};

use super::messages::{self, invalid_url};
use crate::deadline::Deadline;
use crate::error::LiveError;
use crate::net::endpoint::{Endpoint, ListenAddress, shell_word};
use crate::net::tls::{Tls, TlsOptions};
use crate::net::url::{UrlError, parse_url};
use crate::resp::connection::RespConnection;

/// The connection parameters of a Redis server. `Display` and `Debug` omit the password.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RedisEndpoint {
    pub(crate) server: Endpoint,
    pub(super) user: Option<String>,
    pub(super) database: i64,
    /// Whether the password came from the URL, in which case suggested commands need a placeholder for it.
    has_password_in_url: bool,
}

impl RedisEndpoint {
    /// Creates the endpoint of a server that the run started.
    pub(crate) fn local(address: SocketAddr) -> RedisEndpoint {
        RedisEndpoint { server: Endpoint::local(address), user: None, database: 0, has_password_in_url: false }
    }

    /// Parses a `redis://`, `rediss://` or `unix://` URL, or `HOST:PORT`. `password` is used if the URL has none.
    ///
    /// # Errors
    /// Fails if the URL or a TLS file is invalid.
    pub fn parse(text: &str, password: Option<&str>, tls: &TlsOptions) -> Result<RedisEndpoint, LiveError> {
        let text = &if is_host_and_port(text) { format!("redis://{text}") } else { text.to_owned() };
        let url = parse_url(text).map_err(invalid_url)?;
        let info = redis::parse_redis_url(text)
            .ok_or_else(|| invalid_url(UrlError::WrongScheme(url.scheme().into())))?
            .into_connection_info()
            .map_err(|error| invalid_url(UrlError::Syntax(error.to_string().replace(" - InvalidClientConfig", ""))))?;
        let (address, tls) = match info.addr() {
            ConnectionAddr::Tcp(host, port) => (ListenAddress::Tcp(host.clone(), *port), None),
            ConnectionAddr::TcpTls { host, port, insecure, .. } => {
                let options = TlsOptions { insecure: tls.insecure || *insecure, ..tls.clone() };
                (ListenAddress::Tcp(host.clone(), *port), Some(Tls::load(options)?))
            }
            path => (ListenAddress::Unix(path.to_string()), None),
        };
        // Messages show the address, so it must not end in the settings of another syntax: `host,password=secret`.
        if address.to_string().split([',', ';', '&']).skip(1).any(|setting| setting.contains('=')) {
            return Err(invalid_url(UrlError::Unescaped));
        }
        // Reject the parameters that the `redis` crate ignores, or `?db=1` and `?ssl=true` would silently do nothing.
        let is_known = |name: &str| {
            name == "protocol" || matches!((&address, name), (ListenAddress::Unix(_), "db" | "user" | "pass"))
        };
        if let Some((name, _)) = url.query_pairs().find(|(name, _)| !is_known(name)) {
            // Do not print the name if it could be the rest of a `pass=` value that contains an unescaped `&`.
            let may_be_secret = matches!(address, ListenAddress::Unix(_)) && info.redis_settings().password().is_some();
            return Err(invalid_url(if may_be_secret {
                UrlError::Unescaped
            } else {
                UrlError::UnknownParameter(name.into())
            }));
        }
        let login = info.redis_settings();
        // A user without a password must still log in, or the run would use the default user's permissions.
        let password = login.password().or(password).or(login.username().map(|_| ""));
        Ok(RedisEndpoint {
            server: Endpoint { address, tls, password: password.map(String::from), is_external: true },
            user: login.username().map(String::from),
            database: login.db(),
            has_password_in_url: login.password().is_some(),
        })
    }

    /// Opens the server side of a proxied connection. The proxy logs in for its clients, which never see the password.
    pub(crate) fn connect_raw(&self) -> Result<RespConnection, LiveError> {
        let deadline = Deadline::after(self.server.timeout());
        let mut connection = RespConnection::open(&self.server, deadline).map_err(LiveError::connection(self))?;
        self.log_in(&mut connection, deadline)?;
        Ok(connection)
    }

    /// Logs in on a connection that is new or has been reset, and selects the database.
    pub(crate) fn log_in(&self, connection: &mut RespConnection, deadline: Deadline) -> Result<(), LiveError> {
        let auth = |password| Command::new(["AUTH"].into_iter().chain(self.user.as_deref()).chain([password]));
        let select = (self.database != 0).then(|| Command::new(["SELECT", &self.database.to_string()]));
        for command in self.server.password.as_deref().map(auth).into_iter().chain(select) {
            let reply = connection.call_with_deadline(&command, deadline).map_err(LiveError::connection(self))?;
            if let Reply::Error(reply) = reply {
                return Err(self.login_error(&reply));
            }
        }
        Ok(())
    }

    /// Reports a rejected login. A server that does not know `AUTH` echoes its arguments, including the password, so
    /// that part of the reply is removed.
    fn login_error(&self, reply: &str) -> LiveError {
        messages::refused(self, reply.split(", with args").next().unwrap_or_default())
    }

    /// Returns the URL, quoted for a shell, with any password replaced by `PASSWORD`.
    pub(crate) fn redacted_url(&self) -> String {
        let user = self.user.as_ref().map(|user| utf8_percent_encode(user, NON_ALPHANUMERIC).to_string());
        let password = self.has_password_in_url.then_some("PASSWORD");
        let mut url = self.to_string();
        if let ListenAddress::Unix(_) = self.server.address {
            for parameter in
                user.map(|user| format!("user={user}")).into_iter().chain(password.map(|word| format!("pass={word}")))
            {
                url.push(if url.contains('?') { '&' } else { '?' });
                url += &parameter;
            }
        } else if user.is_some() || password.is_some() {
            let password = password.map(|word| format!(":{word}")).unwrap_or_default();
            url = url.replacen("://", &format!("://{}{password}@", user.unwrap_or_default()), 1);
        }
        shell_word(&url)
    }

    /// Returns the start of a `redis-cli` command for this server.
    pub(super) fn redis_cli(&self) -> String {
        let password = if self.has_password_in_url { "env REDISCLI_AUTH=PASSWORD " } else { "" };
        let address = match &self.server.address {
            ListenAddress::Tcp(..) => format!("-u {}", shell_word(&self.to_string())),
            ListenAddress::Unix(path) => format!("-s {} -n {}", shell_word(path), self.database),
        };
        let user = self.user.as_ref().map(|user| format!(" --user {}", shell_word(user))).unwrap_or_default();
        let tls = self.server.tls.as_ref().map(|tls| tls.options.cli_flags("key")).unwrap_or_default();
        format!("{password}redis-cli {address}{user}{tls}")
    }
}

impl TlsOptions {
    /// Returns the flags for `locklab` or `redis-cli`, each with a leading space. They differ in their `key_flag`.
    pub(crate) fn cli_flags(&self, key_flag: &str) -> String {
        let files = [("cacert", &self.cacert), ("cert", &self.cert), (key_flag, &self.key)];
        let files = files.iter().filter_map(|(flag, path)| Some(format!(" --{flag} {}", shell_word(path.as_ref()?))));
        files.chain(self.insecure.then(|| " --insecure".into())).collect()
    }
}

impl fmt::Display for RedisEndpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (scheme, separator) = match (&self.server.address, &self.server.tls) {
            (ListenAddress::Unix(_), _) => ("unix", "?db="),
            (ListenAddress::Tcp(..), None) => ("redis", "/"),
            (ListenAddress::Tcp(..), Some(_)) => ("rediss", "/"),
        };
        write!(f, "{scheme}://{}", self.server.address)?;
        if self.database != 0 {
            write!(f, "{separator}{}", self.database)?;
        }
        Ok(())
    }
}

/// Returns whether `text` is `HOST:PORT[/DATABASE]`. A login needs a URL, because only there do errors hide a password.
fn is_host_and_port(text: &str) -> bool {
    let address = text.split('/').next().unwrap_or_default();
    // The URL parser reports a port that is invalid.
    let has_port = address.rsplit_once(':').is_some_and(|(_, port)| !port.is_empty());
    has_port && !text.contains(['@', '=']) && !text.contains(":/")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<RedisEndpoint, LiveError> {
        RedisEndpoint::parse(text, Some("secret from the environment"), &TlsOptions::default())
    }

    #[test]
    fn url_is_parsed_and_displayed_without_the_password() {
        for (text, password, redacted) in [
            ("redis://me:secret%40@127.0.0.1:7001/3", "secret@", "redis://me:PASSWORD@127.0.0.1:7001/3"),
            ("localhost:7001", "secret from the environment", "redis://localhost:7001"),
            ("[::1]:7001/2", "secret from the environment", "'redis://[::1]:7001/2'"),
            ("rediss://me@[::1]", "secret from the environment", "'rediss://me@[::1]:6379'"),
            ("unix:///redis.sock?pass=secret&db=2", "secret", "'unix:///redis.sock?db=2&pass=PASSWORD'"),
        ] {
            let endpoint = parse(text).unwrap();
            assert_eq!(endpoint.server.password.as_deref(), Some(password));
            assert_eq!(endpoint.redacted_url(), redacted);
            assert!(!format!("{endpoint} {endpoint:?} {}", endpoint.redis_cli()).contains("secret"));
        }
    }

    #[test]
    fn invalid_url_error_shows_the_expected_syntax_and_no_password() {
        let unescaped = [
            "me:secret@host:1",
            "redis://me:1?secret@host",
            "redis://me:1/secret@host",
            "unix:///socket?pass=a&secret",
        ];
        let invalid =
            ["", "localhost", "http://localhost", "redis://", "redis://localhost/x", "redis://localhost?db=1"];
        for text in invalid.into_iter().chain(unescaped) {
            let error = parse(text).unwrap_err().to_string();
            assert!(error.contains("redis://[[USER]:PASSWORD@]HOST") && !error.contains("secret"), "{text}: {error}");
        }
    }

    #[test]
    fn a_bad_port_is_named_even_without_a_scheme() {
        for text in ["localhost:99999", "localhost:63x9", "redis://localhost:99999"] {
            assert!(parse(text).unwrap_err().to_string().contains("invalid port"), "{text}");
        }
    }
}
