//! External (user-supplied) servers.

use crate::error::FirstFailure;
use crate::redis::external::ExternalRedis;

/// The user's Redis. After it has failed, no further run contacts it.
#[derive(Clone, Debug)]
pub struct External {
    pub(super) endpoint: ExternalRedis,
    pub(super) failure: FirstFailure,
}

impl External {
    /// Wraps an endpoint without connecting to it.
    pub fn new(endpoint: ExternalRedis) -> External {
        External { endpoint, failure: FirstFailure::default() }
    }
}
