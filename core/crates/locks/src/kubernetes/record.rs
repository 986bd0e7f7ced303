//! A candidate's cached copy of the Lease object.

use locklab_history::time::Span;
use locklab_history::wire::Reply;

use crate::machine::{Context, Instant, WallTime};

/// The most recently observed version of the Lease.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ObservedLease {
    /// The leader's identity, or empty if there is no leader.
    pub holder: String,
    pub version: u64,
    /// The number of times that the holder has changed.
    pub transitions: u64,
    duration: Span,
    /// The Lease's `renewTime`, which its last writer read from its own wall clock.
    renew_time: WallTime,
    /// When this version was first observed.
    observed_at: Instant,
}

/// The time from which a candidate measures the leader's lease duration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ExpiryBasis {
    /// When the candidate last saw the Lease change, on its monotonic clock.
    Observed,
    /// The Lease's `renewTime`, compared with the candidate's wall clock.
    RenewTime,
}

impl ObservedLease {
    /// Parses the reply to `get`, `create` or `replace`.
    pub fn parse(now: Instant, reply: &Reply) -> Option<ObservedLease> {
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
            observed_at: now,
        })
    }

    /// Replaces the cached Lease if its version has changed. Otherwise the original observation time is kept.
    pub fn update_cache(cached: &mut Option<ObservedLease>, latest: ObservedLease) {
        if cached.as_ref().is_none_or(|cached| cached.version != latest.version) {
            *cached = Some(latest);
        }
    }

    /// Returns whether the lease is unexpired. `assumed_ttl` replaces the Lease's duration.
    pub fn is_valid(&self, basis: ExpiryBasis, assumed_ttl: Option<Span>, cx: &Context) -> bool {
        let duration = assumed_ttl.unwrap_or(self.duration);
        match basis {
            ExpiryBasis::Observed => self.observed_at + duration > cx.now,
            ExpiryBasis::RenewTime => self.renew_time + duration > cx.wall,
        }
    }
}

/// Parses a `renewTime`, which is a Unix time in seconds, such as `1700000002.5s`.
fn parse_time(text: &str) -> Option<WallTime> {
    let span: Span = text.parse().ok()?;
    Some(WallTime(i64::try_from(span.micros()).ok()?))
}
