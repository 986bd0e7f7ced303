//! A candidate's cached copy of the Lease object.

use std::hash::{Hash, Hasher};

use super::config::{Judges, Setup};
use crate::time::{LocalTime, Span, later};
use crate::wire::Reply;

/// The most recently observed version of the Lease.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Observed {
    /// The leader's identity, or empty if there is no leader.
    pub holder: String,
    pub version: u64,
    pub transitions: u64,
    duration: Span,
    /// In microseconds on the writer's wall clock.
    written: i64,
    /// When this version was first observed, on the local monotonic clock.
    since: i64,
}

impl Observed {
    /// Parses the reply to `get`, `create` or `replace`.
    pub fn read(now: LocalTime, reply: &Reply) -> Option<Observed> {
        let Reply::Array(items) = reply else { return None };
        let field = |name: &str| {
            let pair = items.chunks_exact(2).find(|pair| pair[0].text().as_deref() == Some(name))?;
            pair[1].text()
        };
        let seconds: u64 = field("leaseDurationSeconds")?.parse().ok()?;
        Some(Observed {
            holder: field("holderIdentity")?,
            version: field("resourceVersion")?.parse().ok()?,
            transitions: field("leaseTransitions")?.parse().ok()?,
            duration: Span::from_secs(seconds.min(u64::from(u32::MAX))),
            written: instant(&field("renewTime")?)?,
            since: now.monotonic,
        })
    }

    /// Replaces the cached Lease if its version has changed. Otherwise the original observation time is kept.
    pub fn note(known: &mut Option<Observed>, seen: Observed) {
        if known.as_ref().is_none_or(|known| known.version != seen.version) {
            *known = Some(seen);
        }
    }

    /// Returns whether this candidate considers the lease unexpired.
    pub fn is_on(&self, setup: &Setup, now: LocalTime) -> bool {
        let duration = setup.assumes.unwrap_or(self.duration);
        match setup.judges {
            Judges::Observed => later(self.since, duration) > now.monotonic,
            Judges::RenewTime => later(self.written, duration) > now.wall,
        }
    }

    pub fn hash_state(&self, now: LocalTime, hasher: &mut impl Hasher) {
        let Observed { holder, version, transitions, duration, written, since } = self;
        (holder, version, transitions, duration).hash(hasher);
        (written - now.wall, since - now.monotonic).hash(hasher);
    }
}

/// Parses a `renewTime`, which is a signed duration, into microseconds.
fn instant(text: &str) -> Option<i64> {
    let (sign, span) = text.strip_prefix('-').map_or((1, text), |span| (-1, span));
    let span: Span = span.parse().ok()?;
    Some(sign * i64::try_from(span.micros()).ok()?)
}
//@ Observed ObservedLease, written renew_time, since observed_at, read parse, note update_cache, known cached, seen latest, is_on is_valid, instant parse_time, setup config
