//! External (user-supplied) servers.

use crate::error::FirstFailure;
use crate::redis::external::{ExternalRedis, KeyPrefix};

/// The user's Redis. After it has failed, no further run contacts it.
#[derive(Clone, Debug)]
pub struct External {
    pub(super) endpoint: ExternalRedis,
    pub(super) prefix: KeyPrefix,
    pub(super) failure: FirstFailure,
}

impl External {
    /// Wraps an endpoint without connecting to it.
    pub fn new(endpoint: ExternalRedis, prefix: KeyPrefix) -> External {
        External { endpoint, prefix, failure: FirstFailure::default() }
    }
}
