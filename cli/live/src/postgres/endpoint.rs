//! The address and credentials of a PostgreSQL server.

use std::fmt;
use std::net::{Ipv4Addr, SocketAddr};

use percent_encoding::percent_decode_str;
use serde::{Deserialize, Serialize};
use url::Url;

use super::messages::invalid_url;
use crate::error::LiveError;
use crate::net::endpoint::{Address, Endpoint};
use crate::net::tls::{Tls, TlsOptions, Verification};
use crate::net::url::{UrlError, parse_url};

const DEFAULT_PORT: u16 = 5432;

/// The connection parameters of a PostgreSQL server. `Display` and `Debug` omit the password.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PostgresEndpoint {
    /// The address, TLS settings and password. Only SCRAM uses the password, so it is never sent to the server.
    pub(crate) server: Endpoint,
    pub(crate) user: String,
    pub(crate) database: String,
    /// The `application_name` parameter.
    pub(crate) application: String,
    /// The server's name in messages. For an external server, this is a URL that `psql` accepts.
    pub(crate) display: String,
}

impl PostgresEndpoint {
    /// Parses `postgres://USER[:PASSWORD]@HOST[:PORT][/DATABASE]`, with libpq's parameters `sslmode`, `sslrootcert`,
    /// `sslcert` and `sslkey`. The database defaults to the user name; `tls` supplies the default TLS files.
    ///
    /// # Errors
    /// Fails if the URL or a TLS file is invalid.
    pub fn parse(text: &str, tls: &TlsOptions) -> Result<PostgresEndpoint, LiveError> {
        let decode = |text: &str| percent_decode_str(text).decode_utf8_lossy().into_owned();
        let url = parse_url(text).map_err(invalid_url)?;
        if !matches!(url.scheme(), "postgres" | "postgresql") {
            return Err(invalid_url(UrlError::WrongScheme(url.scheme().into())));
        }
        let host = url.host_str().ok_or_else(|| invalid_url(UrlError::MissingHost))?;
        let address = Address::Tcp(host.trim_matches(['[', ']']).into(), url.port().unwrap_or(DEFAULT_PORT));
        let user =
            Some(url.username()).filter(|user| !user.is_empty()).ok_or_else(|| invalid_url(UrlError::MissingUser))?;
        let database = url.path().strip_prefix('/').filter(|name| !name.is_empty()).unwrap_or(user);
        let tls = tls_settings(&url, tls.clone()).map_err(invalid_url)?;
        let tls = tls.map(|(options, verification)| Tls::load(options, verification)).transpose()?;
        let query = tls.as_deref().map(tls_query).unwrap_or_default();
        Ok(PostgresEndpoint {
            display: format!("postgres://{user}@{address}/{database}{query}"),
            server: Endpoint { address, tls, password: url.password().map(decode), is_external: true },
            user: decode(user),
            database: decode(database),
            application: "locklab".into(),
        })
    }

    /// Returns whether `sslmode` requires TLS.
    pub fn uses_tls(&self) -> bool {
        self.server.tls.is_some()
    }

    /// Creates the endpoint of a server that the run started.
    pub(crate) fn local(port: u16) -> PostgresEndpoint {
        let address = SocketAddr::from((Ipv4Addr::LOCALHOST, port));
        PostgresEndpoint {
            server: Endpoint::local(address),
            user: "locklab".into(),
            database: "postgres".into(),
            application: "locklab".into(),
            display: format!("PostgreSQL ({address})"),
        }
    }

    pub(crate) fn port(&self) -> u16 {
        match self.server.address {
            Address::Tcp(_, port) => port,
            Address::Unix(_) => DEFAULT_PORT,
        }
    }
}

impl fmt::Display for PostgresEndpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.display)
    }
}

/// Applies the URL's parameters to `options`. Returns `None` for a plaintext connection.
fn tls_settings(url: &Url, mut options: TlsOptions) -> Result<Option<(TlsOptions, Verification)>, UrlError> {
    let mut mode = None;
    for (name, value) in url.query_pairs().into_owned() {
        match name.as_str() {
            "sslmode" => mode = Some(value),
            "sslrootcert" => options.cacert = Some(value),
            "sslcert" => options.cert = Some(value),
            "sslkey" => options.key = Some(value),
            _ => return Err(UrlError::UnknownParameter(name)),
        }
    }
    let uses_system_roots = options.cacert.take_if(|path| path == "system").is_some();
    // As in libpq ("SSL Support"), `sslrootcert=system` implies `verify-full`, and with a CA file `require` acts as
    // `verify-ca`. Unlike libpq, `allow` and `prefer` never try TLS.
    let verification = match mode.as_deref() {
        None | Some("require" | "verify-ca") if uses_system_roots => Verification::Full,
        None | Some("disable" | "allow" | "prefer") => return Ok(None),
        Some("require") if options.cacert.is_none() => Verification::Nothing,
        Some("require" | "verify-ca") => Verification::Chain,
        Some("verify-full") => Verification::Full,
        Some(_) => return Err(UrlError::InvalidSslMode),
    };
    Ok(Some((options, verification)))
}

/// Returns the query string that selects these settings.
fn tls_query(tls: &Tls) -> String {
    let mode = match tls.verification {
        Verification::Nothing => "require",
        Verification::Chain => "verify-ca",
        Verification::Full => "verify-full",
    };
    let files = [("sslrootcert", &tls.options.cacert), ("sslcert", &tls.options.cert), ("sslkey", &tls.options.key)];
    let files: String = files.iter().filter_map(|(name, path)| Some(format!("&{name}={}", path.as_ref()?))).collect();
    format!("?sslmode={mode}{files}")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<PostgresEndpoint, LiveError> {
        PostgresEndpoint::parse(text, &TlsOptions::default())
    }

    #[test]
    fn url_is_parsed_and_displayed_without_the_password() {
        let endpoint = parse("postgres://me:p%40ss@127.0.0.1:7001/orders?sslmode=disable").unwrap();
        assert_eq!((endpoint.user.as_str(), endpoint.server.password.as_deref()), ("me", Some("p@ss")));
        assert_eq!((endpoint.database.as_str(), endpoint.port()), ("orders", 7001));
        assert_eq!(endpoint.to_string(), "postgres://me@127.0.0.1:7001/orders");
        assert!(!format!("{endpoint:?}").contains("p@ss"));
        let short = parse("postgresql://me@127.0.0.1").unwrap();
        assert_eq!((short.database.as_str(), short.server.password.as_deref(), short.port()), ("me", None, 5432));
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
            "postgres://me@localhost?sslmode=on",
        ] {
            let error = parse(text).unwrap_err();
            assert!(error.to_string().contains("expected postgres://USER[:PASSWORD]@HOST"), "{text}: {error}");
        }
    }

    #[test]
    fn sslmode_selects_the_verification() {
        for (query, expected) in [
            ("sslmode=prefer", None),
            ("sslmode=require", Some(Verification::Nothing)),
            ("sslmode=require&sslrootcert=ca.pem", Some(Verification::Chain)),
            ("sslmode=verify-full", Some(Verification::Full)),
            ("sslrootcert=system", Some(Verification::Full)),
        ] {
            let url = parse_url(&format!("postgres://me@localhost?{query}")).unwrap();
            let settings = tls_settings(&url, TlsOptions::default()).unwrap();
            assert_eq!(settings.map(|(_, verification)| verification), expected, "{query}");
        }
    }
}
