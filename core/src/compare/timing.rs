//! The TTL and work time from which all durations of a comparison are derived.

use std::ops::RangeInclusive;

use serde::{Deserialize, Serialize};

use crate::i18n::Text;
use crate::planner::Fraction;
use crate::time::Span;
use crate::tr;

/// The TTL and the work time of a comparison. The default is a 3 s TTL and work of unknown duration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Timing {
    ttl: Span,
    work: Option<Span>,
}

/// Work, in TTLs, that fits in the lease and includes a renewal.
pub(super) const SHORT_WORK: Fraction = Fraction::new(1, 2);

/// The request timeout of the workloads, in TTLs.
pub(super) const REQUEST_TIMEOUT: Fraction = Fraction::new(1, 6);

/// The time between two attempts to acquire the lock, in TTLs.
pub(super) const RETRY_DELAY: Fraction = Fraction::new(1, 15);

/// The workloads' 1 ms latency would dominate a shorter TTL.
const TTL_RANGE: RangeInclusive<Span> = Span::from_millis(100)..=Span::from_secs(3_600);

impl Timing {
    /// The TTL of the built-in workloads.
    pub const DEFAULT_TTL: Span = Span::from_secs(3);

    /// Creates a timing. `work` is the longest that the critical section can take, if that is known.
    ///
    /// # Errors
    /// Fails unless the TTL is a whole number of milliseconds from 100 ms to 1 hour.
    pub fn new(ttl: Option<Span>, work: Option<Span>) -> Result<Timing, Text> {
        let ttl = ttl.unwrap_or(Self::DEFAULT_TTL);
        if !TTL_RANGE.contains(&ttl) || !ttl.0.is_multiple_of(1_000) {
            return Err(tr!("invalid TTL {ttl}: expected whole milliseconds from 100ms to 1h", ttl = ttl.to_string()));
        }
        Ok(Timing { ttl, work })
    }

    /// Returns the TTL.
    pub fn ttl(self) -> Span {
        self.ttl
    }

    /// Returns the longest work time, if it is known.
    pub fn work(self) -> Option<Span> {
        self.work
    }

    /// Returns [`SHORT_WORK`], or the longest work time if that is shorter.
    pub(super) fn short_work(self) -> Span {
        let half = SHORT_WORK.of(self.ttl);
        self.work.map_or(half, |work| work.clamp(Span::from_millis(1), half))
    }
}

impl Default for Timing {
    fn default() -> Timing {
        Timing { ttl: Timing::DEFAULT_TTL, work: None }
    }
}
