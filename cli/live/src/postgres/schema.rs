//! The temporary schema that isolates a run on an external PostgreSQL server.
//!
//! All tables are created in a uniquely named schema, and the server's configuration is never changed. Advisory locks
//! are database-wide, so their names use the run's prefix instead.

use std::thread;
use std::time::{Duration, Instant};

use locklab_core::wire::Reply;
use serde::{Deserialize, Serialize};

use super::connection::Connection;
use super::endpoint::PostgresEndpoint;
use crate::deadline::IO_TIMEOUT;
use crate::error::{Incompatibility, LiveError};
use crate::heartbeat::HealthCheck;
use crate::net::endpoint::shell_word;

/// The first major version that supports SCRAM.
pub const MIN_VERSION: u32 = 10;

/// The schema of one run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Schema {
    /// Uses the schema name as `application_name`, so that cleanup can find the run's sessions.
    endpoint: PostgresEndpoint,
    name: String,
}

impl Schema {
    /// Derives the schema name from the run's prefix. Does not create the schema.
    pub fn new(endpoint: &PostgresEndpoint, prefix: &str) -> Schema {
        let name = prefix.trim_end_matches(':').replace(':', "_");
        Schema { endpoint: PostgresEndpoint { application: name.clone(), ..endpoint.clone() }, name }
    }

    pub fn endpoint(&self) -> &PostgresEndpoint {
        &self.endpoint
    }

    /// Returns a shell command that drops the schema.
    pub fn cleanup_command(&self) -> String {
        format!("psql {} -c 'DROP SCHEMA IF EXISTS {} CASCADE'", shell_word(&self.endpoint.display), self.name)
    }

    /// Checks that the server is a recent primary, is not behind a pooler and lets the user create a schema.
    pub fn preflight(&self) -> Result<(), LiveError> {
        let mut connection = Connection::open(&self.endpoint)?;
        let sql = "SELECT pg_backend_pid(), current_setting('server_version'), pg_is_in_recovery(), \
                        has_database_privilege(current_database(), 'CREATE')";
        let rows = connection.rows(sql).map_err(self.connection_error())?;
        let row = rows.first().map(Vec::as_slice).unwrap_or_default();
        let text = |index: usize| row.get(index).and_then(Reply::text).unwrap_or_default();
        let is_set = |index: usize| text(index) == "t";
        let version = text(1);
        let major: u32 = version.split(['.', ' ']).next().and_then(|major| major.parse().ok()).unwrap_or(0);
        let reason = if major < MIN_VERSION {
            Incompatibility::OldPostgres(version)
        } else if row.first().and_then(Reply::integer) != Some(connection.backend_pid().into()) {
            // A pooler reports a made-up process id at login.
            Incompatibility::Pooler
        } else if is_set(2) {
            Incompatibility::Standby
        } else if !is_set(3) {
            Incompatibility::NoCreatePrivilege {
                user: self.endpoint.user.clone(),
                database: self.endpoint.database.clone(),
            }
        } else {
            return Ok(());
        };
        Err(LiveError::incompatible(&self.endpoint, reason))
    }

    pub fn create(&self) -> Result<(), LiveError> {
        let mut connection = self.connect(&self.endpoint)?;
        connection.rows(&format!("CREATE SCHEMA {}", self.name)).map(drop).map_err(self.connection_error())
    }

    /// Returns a check, with its own connection, that fails if the server does not answer.
    pub fn health_check(&self) -> Result<HealthCheck, LiveError> {
        let (mut connection, server) = (self.connect(&self.endpoint)?, self.endpoint.to_string());
        Ok(Box::new(move || connection.rows("SELECT 1").map(drop).map_err(LiveError::connection(&server))))
    }

    /// Connects with the run's session settings, so that a short default `statement_timeout` cannot break setup or
    /// cleanup.
    fn connect(&self, endpoint: &PostgresEndpoint) -> Result<Connection, LiveError> {
        let mut connection = Connection::open(endpoint)?;
        connection.rows(&self.session_setup()).map_err(self.connection_error())?;
        Ok(connection)
    }

    /// Returns the SQL that selects the schema and overrides the role's and database's defaults.
    pub fn session_setup(&self) -> String {
        format!(
            "SET search_path TO {}, pg_catalog; SET default_transaction_isolation TO 'read committed'; \
             SET default_transaction_read_only TO off; SET lock_timeout TO 0; SET statement_timeout TO 0; \
             SET idle_in_transaction_session_timeout TO 0; SET client_encoding TO 'UTF8'; \
             SET standard_conforming_strings TO on",
            self.name
        )
    }

    /// Terminates the run's sessions and drops the schema.
    pub fn remove(&self) -> Result<(), LiveError> {
        let mut connection =
            self.connect(&PostgresEndpoint { application: "locklab".into(), ..self.endpoint.clone() })?;
        let terminate_sessions =
            format!("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = '{}'", self.name);
        let deadline = Instant::now() + IO_TIMEOUT;
        while !connection.query(&terminate_sessions, IO_TIMEOUT).map_err(self.connection_error())?.is_empty()
            && Instant::now() < deadline
        {
            thread::sleep(Duration::from_millis(10));
        }
        let drop_schema = format!("DROP SCHEMA IF EXISTS {} CASCADE", self.name);
        connection.query(&drop_schema, IO_TIMEOUT).map(drop).map_err(self.connection_error())
    }

    fn connection_error(&self) -> impl FnOnce(std::io::Error) -> LiveError {
        LiveError::connection(&self.endpoint)
    }
}
