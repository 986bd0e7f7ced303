//! A candidate's cached copy of the Lease object.

use std::hash::{Hash, Hasher};

use super::config::{Config, ExpiryBasis};
use crate::time::{LocalTime, Span, add_span};
use crate::wire::Reply;

/// The most recently observed version of the Lease.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ObservedLease {
    /// The leader's identity, or empty if there is no leader.
    pub holder: String,
    pub version: u64,
    pub transitions: u64,
    duration: Span,
    /// In microseconds on the writer's wall clock.
    renew_time: i64,
    /// When this version was first observed, on the local monotonic clock.
    observed_at: i64,
}

impl ObservedLease {
    /// Parses the reply to `get`, `create` or `replace`.
    pub fn parse(now: LocalTime, reply: &Reply) -> Option<ObservedLease> {
        let Reply::Array(items) = reply else { return None };
        let field = |name: &str| {
            let pair = items.chunks_exact(2).find(|pair| pair[0].text().as_deref() == Some(name))?;
            pair[1].text()
        };
        let seconds: u64 = field("leaseDurationSeconds")?.parse().ok()?;
        Some(ObservedLease {
            holder: field("holderIdentity")?,
            version: field("resourceVersion")?.parse().ok()?,
            transitions: field("leaseTransitions")?.parse().ok()?,
            duration: Span::from_secs(seconds.min(u64::from(u32::MAX))),
            renew_time: parse_time(&field("renewTime")?)?,
            observed_at: now.monotonic,
        })
    }

    /// Replaces the cached Lease if its version has changed. Otherwise the original observation time is kept.
    pub fn update_cache(cached: &mut Option<ObservedLease>, latest: ObservedLease) {
        if cached.as_ref().is_none_or(|cached| cached.version != latest.version) {
            *cached = Some(latest);
        }
    }

    /// Returns whether this candidate considers the lease unexpired.
    pub fn is_valid(&self, config: &Config, now: LocalTime) -> bool {
        let duration = config.assumed_ttl.unwrap_or(self.duration);
        match config.expiry_basis {
            ExpiryBasis::Observed => add_span(self.observed_at, duration) > now.monotonic,
            ExpiryBasis::RenewTime => add_span(self.renew_time, duration) > now.wall,
        }
    }

    pub fn hash_state(&self, now: LocalTime, hasher: &mut impl Hasher) {
        let ObservedLease { holder, version, transitions, duration, renew_time, observed_at } = self;
        (holder, version, transitions, duration).hash(hasher);
        (renew_time - now.wall, observed_at - now.monotonic).hash(hasher);
    }
}

/// Parses a `renewTime`, which is a signed duration, into microseconds.
fn parse_time(text: &str) -> Option<i64> {
    let (sign, span) = text.strip_prefix('-').map_or((1, text), |span| (-1, span));
    let span: Span = span.parse().ok()?;
    Some(sign * i64::try_from(span.micros()).ok()?)
}
