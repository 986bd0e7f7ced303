//! The errors that are specific to PostgreSQL servers.

use std::fmt::Display;

use locklab_core::i18n::Text;
use locklab_core::tr;

use crate::error::LiveError;
use crate::net::url::UrlError;

pub fn invalid_url(error: UrlError) -> LiveError {
    error.expecting(url_syntax())
}

pub fn tls_disabled(server: impl Display) -> LiveError {
    let hint = tr!("set ssl = on in postgresql.conf, or use sslmode=disable");
    LiveError::unusable(server, tr!("it does not accept TLS connections"), hint)
}

pub fn password_required(server: impl Display) -> LiveError {
    LiveError::unusable(server, tr!("a password is required"), password_hint())
}

pub fn unsupported_authentication(server: impl Display) -> LiveError {
    let hint = tr!("use scram-sha-256 or trust in pg_hba.conf");
    LiveError::unusable(server, tr!("unsupported authentication method"), hint)
}

pub fn too_many_iterations(server: impl Display, count: u64, max: u64) -> LiveError {
    let cause = tr!("it requests {count} SCRAM iterations; the limit is {max}", count = count.to_string(), max);
    let hint = tr!("if this is the right server, run SET scram_iterations TO 4096 and reset the password");
    LiveError::unusable(server, cause, hint)
}

pub fn too_old(server: impl Display, version: &str, min: u32) -> LiveError {
    let cause = tr!("PostgreSQL {version} is too old", version);
    LiveError::unusable(server, cause, tr!("use version {min} or newer", min))
}

pub fn behind_pooler(server: impl Display) -> LiveError {
    let cause = tr!("the address belongs to a connection pooler");
    LiveError::unusable(server, cause, tr!("connect to the server directly"))
}

pub fn standby(server: impl Display) -> LiveError {
    let cause = tr!("it is a read-only standby");
    LiveError::unusable(server, cause, tr!("connect to the primary"))
}

pub fn cannot_create_schema(server: impl Display, user: &str, database: &str) -> LiveError {
    let cause = tr!("{user} lacks permission to create a schema", user);
    let hint = tr!("as the database owner, run GRANT CREATE ON DATABASE {database} TO {user}", database, user);
    LiveError::unusable(server, cause, hint)
}

/// Reports that the server rejected a login or one of the driver's own statements. `reply` starts with a SQLSTATE code.
pub fn refused(server: impl Display, reply: &str) -> LiveError {
    const INVALID_PASSWORD: &str = "28P01";
    const INVALID_AUTHORIZATION: &str = "28000";
    const UNKNOWN_DATABASE: &str = "3D000";
    let hint = match reply.split(' ').next() {
        Some(INVALID_PASSWORD) => Some(password_hint()),
        Some(INVALID_AUTHORIZATION) => {
            Some(tr!("check that pg_hba.conf lets this user connect from here; a `hostssl` line needs sslmode=require"))
        }
        Some(UNKNOWN_DATABASE) => Some(tr!("specify an existing database: {syntax}", syntax = url_syntax())),
        _ => None,
    };
    LiveError::refused(server, reply).with_hint(hint)
}

fn password_hint() -> Text {
    tr!("check the password in the URL: {syntax}", syntax = url_syntax())
}

fn url_syntax() -> Text {
    tr!("postgres://USER[:PASSWORD]@HOST[:PORT][/DATABASE]")
}
