//! The TTL and work time from which the durations of all faults are derived.

use std::ops::RangeInclusive;

use locklab_history::time::Span;
use locklab_i18n::{Text, tr};
use locklab_simulator::planner::Fraction;
use serde::{Deserialize, Serialize};

/// The TTL and the work time of a workload.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Timing {
    /// The length of the lease.
    pub ttl: Span,
    /// How long the first client works.
    pub work: Span,
}

/// The round-trip time where a file states none.
pub const ROUND_TRIP: Span = Span::from_millis(2);

/// The first client's start time in every workload. By then, the replicas have the initial data.
pub const FIRST_START: Span = Span::from_secs(3);

/// Work, in TTLs, that needs many renewals.
pub const LONG_WORK: Fraction = Fraction::times(4);

/// The longest TTL. A run lasts several TTLs, and a scenario's durations are limited to a year.
const MAX_TTL: Span = Span::from_secs(30 * 86_400);

/// The TTLs to which faults are scaled. The latency would dominate a shorter one.
const TTL_RANGE: RangeInclusive<Span> = Span::from_millis(100)..=MAX_TTL;

impl Timing {
    /// Raises a TTL below 100 ms to that.
    pub fn new(ttl: Span, work: Span) -> Timing {
        Timing { ttl: ttl.max(*TTL_RANGE.start()), work }
    }

    /// Fails unless `ttl` is a whole number of milliseconds from 100 ms to 30 days.
    pub fn check_ttl(ttl: Span) -> Result<(), Text> {
        if !TTL_RANGE.contains(&ttl) || !ttl.0.is_multiple_of(Span::from_millis(1).0) {
            return Err(tr!("invalid TTL {ttl}: expected whole milliseconds from 100ms to 30d", ttl = ttl.to_string()));
        }
        Ok(())
    }

    /// Fails if `ttl` exceeds 30 days. For a lock without a lease, the caller derives `ttl` from the work time.
    pub fn check_ttl_limit(ttl: Span) -> Result<(), Text> {
        if ttl > MAX_TTL { Err(tr!("its lease or its work is too long; the limit is 30 days")) } else { Ok(()) }
    }
}
