//! The configuration common to all single-service locks.

use locklab_history::time::Span;

use crate::{Identity, Params, RENEW_EVERY};

/// A client's identity and parameters.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct CommonConfig {
    pub identity: Identity,
    pub params: Params,
    /// The renewal interval, at least 1 µs.
    pub renew_every: Span,
}

impl CommonConfig {
    /// Creates a configuration. `default_interval` applies if `params` does not set `renew_every`.
    pub fn new(params: &Params, identity: Identity, default_interval: Span) -> CommonConfig {
        let renew_every = params.span(RENEW_EVERY).unwrap_or(default_interval).max(Span(1));
        CommonConfig { identity, params: params.clone(), renew_every }
    }

    /// Returns the owner token for acquisition `number`.
    pub fn token(&self, number: u32) -> String {
        self.identity.token(self.params.token, number)
    }
}
