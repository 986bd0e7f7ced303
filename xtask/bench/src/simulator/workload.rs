//! The workload that both simulators run.

use serde::Serialize;

/// Clients that contend for one lock whose release compares its token in Lua. All times are in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Workload {
    /// The number of clients.
    pub clients: u32,
    /// The lease duration.
    pub ttl_ms: u64,
    /// How long the holder works.
    pub work_ms: u64,
    /// The acquire retry interval.
    pub retry_ms: u64,
    /// One-way network latency.
    pub latency_ms: u64,
    /// How much time is simulated.
    pub simulated_ms: u64,
}

/// The workload that is measured.
pub const WORKLOAD: Workload =
    Workload { clients: 5, ttl_ms: 10_000, work_ms: 10, retry_ms: 1, latency_ms: 1, simulated_ms: 60_000 };

/// The work done in one run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Counts {
    /// The number of Redis commands executed, including failed acquire attempts.
    pub commands: u64,
    /// The number of successful acquires, or `None` if no history was recorded.
    pub grants: Option<u64>,
}
