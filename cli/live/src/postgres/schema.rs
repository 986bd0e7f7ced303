//! The temporary schema that isolates a run on an external PostgreSQL server.
//!
//! All tables are created in a uniquely named schema, and the server's configuration is never changed. Advisory locks
//! are database-wide, so their names use the run's prefix instead.

use std::thread;

use locklab_core::wire::Reply;
use serde::{Deserialize, Serialize};

use super::connection::Connection;
use super::endpoint::PostgresEndpoint;
use super::messages;
use crate::deadline::{Deadline, IO_TIMEOUT, POLL_INTERVAL};
use crate::error::{LiveError, invalid_message};
use crate::net::endpoint::shell_word;
use crate::net::heartbeat::HealthCheck;

/// The first major version that supports SCRAM.
const MIN_VERSION: u32 = 10;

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
        let rows = connection.rows(sql)?;
        let endpoint = &self.endpoint;
        let Some([pid, version, is_standby, may_create]) = rows.first().map(Vec::as_slice) else {
            return Err(LiveError::connection(endpoint)(invalid_message("PostgreSQL", &[])));
        };
        let is_true = |value: &Reply| value.text().as_deref() == Some("t");
        let version = version.text().unwrap_or_default();
        let major: u32 = version.split(['.', ' ']).next().and_then(|major| major.parse().ok()).unwrap_or(0);
        if major < MIN_VERSION {
            Err(messages::too_old(endpoint, &version, MIN_VERSION))
        } else if pid.integer() != Some(connection.backend_pid().into()) {
            // A pooler reports a made-up process id at login.
            Err(messages::behind_pooler(endpoint))
        } else if is_true(is_standby) {
            Err(messages::standby(endpoint))
        } else if !is_true(may_create) {
            Err(messages::cannot_create_schema(endpoint, &endpoint.user, &endpoint.database))
        } else {
            Ok(())
        }
    }

    pub fn create(&self) -> Result<(), LiveError> {
        let mut connection = self.connect(&self.endpoint)?;
        connection.rows(&format!("CREATE SCHEMA {}", self.name)).map(drop)
    }

    /// Returns a check, with its own connection, that fails if the server does not answer.
    pub fn health_check(&self) -> Result<HealthCheck, LiveError> {
        let mut connection = self.connect(&self.endpoint)?;
        Ok(Box::new(move || connection.rows("SELECT 1").map(drop)))
    }

    /// Connects with the run's session settings, so that a short default `statement_timeout` cannot break setup or
    /// cleanup.
    fn connect(&self, endpoint: &PostgresEndpoint) -> Result<Connection, LiveError> {
        let mut connection = Connection::open(endpoint)?;
        connection.rows(&self.session_setup())?;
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
        let deadline = Deadline::after(IO_TIMEOUT);
        while !connection.query(&terminate_sessions, IO_TIMEOUT)?.is_empty() && !deadline.has_passed() {
            thread::sleep(POLL_INTERVAL);
        }
        let drop_schema = format!("DROP SCHEMA IF EXISTS {} CASCADE", self.name);
        connection.query(&drop_schema, IO_TIMEOUT).map(drop)
    }
}
