//! External (user-supplied) servers.

use crate::error::FirstFailure;
use crate::postgres::endpoint::PostgresEndpoint;
use crate::redis::external::ExternalRedis;

/// User-supplied servers.
#[derive(Clone, Debug, Default)]
pub struct ExternalServers {
    /// Used for Redis locks.
    pub redis: Option<External<ExternalRedis>>,
    /// Used for database locks.
    pub postgres: Option<External<PostgresEndpoint>>,
}

impl ExternalServers {
    /// Returns whether any external server is configured.
    pub fn any(&self) -> bool {
        self.redis.is_some() || self.postgres.is_some()
    }
}

/// An external server. After it has failed, no further run contacts it.
#[derive(Clone, Debug)]
pub struct External<T> {
    /// The connection parameters.
    pub endpoint: T,
    pub(super) failure: FirstFailure,
}

impl<T> External<T> {
    /// Wraps an endpoint without connecting to it.
    pub fn new(endpoint: T) -> External<T> {
        External { endpoint, failure: FirstFailure::default() }
    }
}
