//! The durations of the clients' timers, from which candidate fault end times are derived.
//!
//! The end time of a fault matters even between two events. A client that resumes at `t` and then works for 3 s writes
//! at `t + 3 s`, which may be before or after its lease expires. The outcome changes at `t = expiry - 3 s`, although no
//! event is scheduled there. A search therefore also ends faults 1 µs before and 1 µs after:
//!
//! - each lease expiry minus each timer duration or lease margin (how early a client gives up its lease), and
//! - each wake-up time of another client minus each timer duration of the affected client.
//!
//! This is a heuristic. It misses sums of several durations, timers that only occur after a fault, and anything dropped
//! from the profile (see [`ProfileTruncation`]).

use std::sync::Arc;

use locklab_history::time::Span;
use locklab_history::wire::ClientId;
use serde::{Deserialize, Serialize};

/// Client timer durations and lease safety margins, measured in a fault-free run.
///
/// The search derives candidate fault end times from them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TimingProfile {
    /// The distinct timer durations of each client.
    pub(super) waits: Arc<[(ClientId, Span)]>,
    /// The distinct amounts by which a client considers its lease expired before the server does.
    pub(super) margins: Arc<[Span]>,
    pub(super) truncation: ProfileTruncation,
    pub(super) polling_reduction_disabled: bool,
}

/// The limits that a timing profile hit. If any is set, the search may miss candidate fault end times.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProfileTruncation {
    /// The fault-free run had not ended after [`TimingProfile::MAX_STEPS`] steps.
    pub steps: bool,
    /// There were more than [`TimingProfile::MAX_TIMINGS`] distinct timer durations, summed over all clients.
    pub waits: bool,
    /// There were more than [`TimingProfile::MAX_TIMINGS`] distinct lease margins.
    pub margins: bool,
}

impl ProfileTruncation {
    /// Returns whether any limit was hit.
    pub fn any(self) -> bool {
        self.steps || self.waits || self.margins
    }
}

impl TimingProfile {
    /// The maximum number of steps of the fault-free run that are measured.
    pub const MAX_STEPS: usize = 500;

    /// The maximum number of distinct timer durations, and of distinct lease margins. The earliest are kept.
    pub const MAX_TIMINGS: usize = 16;

    /// Returns the limits that were hit during measurement.
    pub fn truncation(&self) -> ProfileTruncation {
        self.truncation
    }

    /// Sets whether the polling reduction applies. Without it, faults may also end in every round of a retry loop.
    pub fn with_polling_reduction(self, is_enabled: bool) -> TimingProfile {
        TimingProfile { polling_reduction_disabled: !is_enabled, ..self }
    }
}
