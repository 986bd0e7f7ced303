//! The address and credentials of a PostgreSQL server.

use std::fmt;
use std::net::{Ipv4Addr, SocketAddr};

use serde::{Deserialize, Serialize};

use crate::error::LiveError;
use crate::url::{ServerUrl, UrlError, UrlKind};

/// The connection parameters of a PostgreSQL server. `Display` and `Debug` omit the password.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PostgresEndpoint {
    pub(crate) address: SocketAddr,
    pub(crate) user: String,
    /// Only used for SCRAM, so it is never sent to the server.
    pub(crate) password: Option<String>,
    pub(crate) database: String,
    /// The `application_name` parameter.
    pub(crate) application: String,
    pub(crate) display: String,
}

impl PostgresEndpoint {
    /// Parses `postgres://USER[:PASSWORD]@HOST[:PORT][/DATABASE]`. The database defaults to the user name.
    ///
    /// # Errors
    /// Fails if the URL is invalid or requires TLS, or if its host cannot be resolved.
    pub fn parse(text: &str) -> Result<PostgresEndpoint, LiveError> {
        let url = ServerUrl::parse(text, UrlKind::Postgres)?;
        let invalid = |error| Err(LiveError::InvalidUrl(UrlKind::Postgres, error));
        let Some(user) = url.user else { return invalid(UrlError::MissingUser) };
        for (name, value) in url.query {
            match (name.as_str(), value.as_str()) {
                ("sslmode", "disable" | "allow" | "prefer") => {}
                ("sslmode", _) => return invalid(UrlError::TlsUnsupported),
                _ => return invalid(UrlError::UnknownParameter(name)),
            }
        }
        let database = if url.path.is_empty() { user.clone() } else { url.path };
        let display = format!("postgres://{}@{}/{database}", url.encoded_user, url.host_port);
        let application = "locklab".into();
        Ok(PostgresEndpoint { address: url.address, user, password: url.password, database, application, display })
    }

    /// Creates the endpoint of a server that the run started.
    pub(crate) fn local(port: u16) -> PostgresEndpoint {
        let address = SocketAddr::from((Ipv4Addr::LOCALHOST, port));
        PostgresEndpoint {
            address,
            user: "locklab".into(),
            password: None,
            database: "postgres".into(),
            application: "locklab".into(),
            display: format!("PostgreSQL ({address})"),
        }
    }
}

impl fmt::Display for PostgresEndpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.display)
    }
}

/// Omits the password, so that it cannot end up in a log.
impl fmt::Debug for PostgresEndpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.display)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn url_is_parsed_and_displayed_without_the_password() {
        let endpoint = PostgresEndpoint::parse("postgres://me:p%40ss@127.0.0.1:7001/orders?sslmode=disable").unwrap();
        assert_eq!((endpoint.user.as_str(), endpoint.password.as_deref()), ("me", Some("p@ss")));
        assert_eq!((endpoint.database.as_str(), endpoint.address.port()), ("orders", 7001));
        assert_eq!(format!("{endpoint} {endpoint:?}"), ["postgres://me@127.0.0.1:7001/orders"; 2].join(" "));
        let short = PostgresEndpoint::parse("postgresql://me@127.0.0.1").unwrap();
        assert_eq!((short.database.as_str(), short.password, short.address.port()), ("me", None, 5432));
    }

    #[test]
    fn invalid_url_error_shows_the_expected_syntax() {
        for text in [
            "",
            "localhost",
            "redis://localhost",
            "postgres://localhost",
            "postgres://",
            "postgres://me@localhost?options=x",
        ] {
            let error = PostgresEndpoint::parse(text).unwrap_err();
            assert!(error.to_string().contains("expected postgres://USER[:PASSWORD]@HOST"), "{text}: {error}");
        }
    }

    #[test]
    fn required_tls_is_rejected_with_a_workaround() {
        for mode in ["require", "verify-ca", "verify-full"] {
            let error = PostgresEndpoint::parse(&format!("postgres://me@localhost?sslmode={mode}")).unwrap_err();
            assert!(error.is_bad_input() && error.to_string().contains("requires TLS"), "{error}");
            let hint = error.hint().unwrap().english().to_owned();
            assert!(hint.contains("remove sslmode") && hint.contains("ssh -L 15432:127.0.0.1:5432 HOST"), "{hint}");
        }
    }
}
