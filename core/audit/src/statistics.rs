//! The measurements of a family, as a report has them.

use locklab_history::time::Span;
use serde::Serialize;

use super::durations::{Durations, Quantiles};
use super::family::{Count, Family};
use super::lapse::Returns;

/// The number of histogram buckets up to the TTL. One more bucket has all longer hold times.
pub(super) const BUCKETS_PER_TTL: usize = 10;

/// The measurements of a family.
#[derive(Clone, Debug, Serialize)]
pub struct Statistics {
    /// The number of times that a client got the lock.
    pub holds: u64,
    /// The attempts on a lock that was held.
    pub refused: u64,
    /// The holds that their holder released in time.
    pub released: u64,
    /// The leases that expired, and whose holder was not seen again.
    pub expired_unreleased: u64,
    /// The leases that expired, and whose holder then sent another command.
    pub came_back: u64,
    /// How many of those holders came back after another client had got the lock.
    pub overlaps: u64,
    /// The releases and renewals that changed another client's lease.
    pub foreign_changes: u64,
    /// The locks that were still held at the end.
    pub still_held: u64,
    /// The successful renewals.
    pub renewals: u64,
    /// How many of them came when less than a tenth of the TTL was left.
    pub late_renewals: u64,
    /// The renewals that came after the lease had ended.
    pub failed_renewals: u64,
    /// The holds that the log contradicted, and that were therefore left out.
    pub resynchronized: u64,
    /// The requested TTLs.
    pub ttl: Option<Quantiles>,
    /// The time from an acquire to its holder's release, or to its last command after the lease had ended.
    pub hold_time: Option<Quantiles>,
    /// The time from a client's first attempt to its success. Only attempts with one token or connection are linked.
    pub wait_time: Option<Quantiles>,
    /// The least that was left of a lease at a renewal or release that came in time.
    pub smallest_margin: Option<Span>,
    /// The longest time from an expiry to the holder's last command.
    pub longest_overrun: Option<Span>,
    /// The age of the oldest lock that was still held at the end.
    pub longest_open: Option<Span>,
    /// The number of hold times in each tenth of the median TTL. The last entry has all longer ones.
    pub histogram: [u64; BUCKETS_PER_TTL + 1],
}

impl Statistics {
    /// Summarizes a family, whose credible late holders are `returns`.
    pub(super) fn new(family: &Family, returns: &Returns) -> Statistics {
        let mut hold_times = family.hold_times.clone();
        hold_times.merge(&returns.hold_times);
        Statistics {
            holds: family.holds(),
            refused: family.total(Count::Refused),
            released: family.released(),
            expired_unreleased: family.total(Count::Expired) - returns.overruns.count(),
            came_back: returns.overruns.count(),
            overlaps: returns.overlaps,
            foreign_changes: returns.foreign_changes,
            still_held: family.open_times.count(),
            renewals: family.renewal_intervals.count(),
            late_renewals: family.total(Count::LateRenewals),
            failed_renewals: returns.failed_renewals,
            resynchronized: family.total(Count::Resynchronized),
            ttl: family.ttls.quantiles(),
            hold_time: hold_times.quantiles(),
            wait_time: family.wait_times.quantiles(),
            smallest_margin: family.margins.minimum(),
            longest_overrun: returns.overruns.maximum(),
            longest_open: family.open_times.maximum(),
            histogram: histogram(&hold_times, family.ttls.median()),
        }
    }
}

/// Counts the hold times in each bucket. Without a TTL, all buckets are empty.
fn histogram(hold_times: &Durations, ttl: Option<Span>) -> [u64; BUCKETS_PER_TTL + 1] {
    let mut buckets = [0; BUCKETS_PER_TTL + 1];
    let Some(ttl) = ttl else { return buckets };
    let last_bucket = BUCKETS_PER_TTL as u64;
    for (time, count) in hold_times.iter() {
        let bucket = time.0.saturating_mul(BUCKETS_PER_TTL as u64).checked_div(ttl.0).unwrap_or(last_bucket);
        buckets[bucket.min(last_bucket) as usize] += count;
    }
    buckets
}
