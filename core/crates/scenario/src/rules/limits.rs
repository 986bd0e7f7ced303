//! The limits of a scenario's numbers, durations and lists.

use std::ops::RangeInclusive;

use locklab_history::Schedule;
use locklab_history::time::Span;
use locklab_history::{LimitRule, ResourceKind};
use locklab_locks::MAX_TTL;

use crate::config::{Limit, YEAR};
use crate::{MAX_SHARDS, Replication};

const MILLISECOND: Span = Span::from_millis(1);
const HOUR: Span = Span::from_secs(3_600);
const ANY_DURATION: RangeInclusive<Span> = Span::ZERO..=YEAR;
const POSITIVE_DURATION: RangeInclusive<Span> = Span(1)..=YEAR;

// The top level.
pub(crate) const TIME_LIMIT: Limit<Span> = Limit::new("time_limit", POSITIVE_DURATION);
pub(crate) const LIVENESS_TIMEOUT: Limit<Span> = Limit::new("liveness_timeout", POSITIVE_DURATION);

// `[servers]`.
const DETECTION_TIMES: RangeInclusive<Span> = Span::from_secs(1)..=Span::from_secs(600);
pub(crate) const MAX_REPLICAS: i64 = 5;
pub(crate) const NODES: Limit<i64> = Limit::new("nodes", 1..=15);
pub(crate) const SHARDS: Limit<i64> = Limit::new("shards", 3..=MAX_SHARDS as i64);
pub(crate) const LAG: Limit<Span> = Limit::new("lag", ANY_DURATION);
pub(crate) const DOWN_AFTER: Limit<Span> = Limit::new("down_after", DETECTION_TIMES);
pub(crate) const MIN_REPLICAS_TO_WRITE: Limit<i64> = Limit::new("min_replicas_to_write", 0..=MAX_REPLICAS);
pub(crate) const MIN_REPLICAS_MAX_LAG: Limit<Span> = Limit::new("min_replicas_max_lag", DETECTION_TIMES);
pub(crate) const DELAYED_RESTART: Limit<Span> = Limit::new("delayed_restart", ANY_DURATION);
pub(crate) const POOL_LIFETIME: Limit<Span> = Limit::new("pool_lifetime", POSITIVE_DURATION);
pub(crate) const KEEP_ALIVE: Limit<Span> = Limit::new("keep_alive", ANY_DURATION);
pub(crate) const MIN_SESSION_TIMEOUT: Limit<Span> = Limit::new("min_session_timeout", MILLISECOND..=MAX_TTL);
pub(crate) const MAX_SESSION_TIMEOUT: Limit<Span> = Limit::new("max_session_timeout", MILLISECOND..=MAX_TTL);
pub(crate) const INNODB_LOCK_WAIT_TIMEOUT: Limit<Span> =
    Limit::new("innodb_lock_wait_timeout", Span::from_secs(1)..=YEAR);

/// Returns the limit on the replicas of each master. The largest cluster has 15 nodes.
pub(crate) fn replicas(replication: &Replication) -> Limit<i64> {
    Limit::new("replicas", if replication.is_cluster() { 0..=2 } else { 1..=MAX_REPLICAS })
}

// `[clocks]` and clock faults.
/// The size of an offset or a jump, in either direction.
pub(crate) const CLOCK_STEP: Limit<Span> = Limit::new("step", ANY_DURATION);
/// In parts per million. The limit keeps every clock moving forward.
pub(crate) const DRIFT: Limit<i64> = Limit::new("drift", -500_000..=500_000);

// `[lock]`.
pub(crate) const MAX_KEY_CHARS: usize = 500;
pub(crate) const MAX_KEYS: usize = 15;
pub(crate) const MAX_EXPANDED_KEYS: usize = 128;
pub(crate) const TTL: Limit<Span> = Limit::new("ttl", MILLISECOND..=Span::from_secs(100 * 24 * 3_600));
pub(crate) const RETRY: Limit<Span> = Limit::new("retry", MILLISECOND..=HOUR);
pub(crate) const JITTER: Limit<Span> = Limit::new("jitter", Span::ZERO..=HOUR);
pub(crate) const TIMEOUT: Limit<Span> = Limit::new("timeout", MILLISECOND..=HOUR);
pub(crate) const READ_TIMEOUT: Limit<Span> = Limit::new("read_timeout", MILLISECOND..=HOUR);
pub(crate) const RECONNECTS: Limit<i64> = Limit::new("reconnects", 0..=1_000);
pub(crate) const RESENDS: Limit<i64> = Limit::new("resends", 0..=1_000);
pub(crate) const RECONNECT_DELAY: Limit<Span> = Limit::new("reconnect_delay", Span::ZERO..=HOUR);

/// Returns the limit on a backoff that starts from the delay `retry`.
pub(crate) fn backoff(retry: Span) -> Limit<Span> {
    Limit::new("backoff", retry..=HOUR)
}

// `[resource]`.
pub(crate) const MAX_CELLS: usize = 64;
pub(crate) const MAX_INITIAL: i64 = 1_000_000_000;
pub(crate) const MINIMUM: Limit<i64> = Limit::new("minimum", -MAX_INITIAL..=MAX_INITIAL);
pub(crate) const ROWS: Limit<i64> = Limit::new("limit", 1..=MAX_INITIAL);
pub(crate) const MAX_STATES: usize = 10;
pub(crate) const EXPIRES_AFTER: Limit<Span> = Limit::new("expires_after", MILLISECOND..=YEAR);
pub(crate) const RESOLUTION: Limit<Span> = Limit::new("resolution", MILLISECOND..=HOUR);

/// Returns the limit on the initial value, or `None` for a kind of resource that has none.
pub(crate) fn initial(kind: ResourceKind) -> Option<Limit<i64>> {
    match kind.limit_rule() {
        LimitRule::SellsOut => Some(Limit::new("initial", 0..=MAX_INITIAL)),
        LimitRule::StatedMinimum => Some(Limit::new("initial", -MAX_INITIAL..=MAX_INITIAL)),
        LimitRule::None | LimitRule::StatedMaximum | LimitRule::OneTransition => None,
    }
}

/// Returns the key that holds the bound of this kind of resource, with its range.
pub(crate) fn bound(kind: ResourceKind) -> Limit<i64> {
    if kind.limit_rule() == LimitRule::StatedMaximum { ROWS } else { MINIMUM }
}

// `[[client]]`.
/// The maximum number of clients in a scenario.
pub const MAX_CLIENTS: usize = 64;
pub(crate) const MAX_STEPS: usize = 100;
pub(crate) const MAX_LOCKS: usize = 15;
pub(crate) const COUNT: Limit<i64> = Limit::new("count", 1..=MAX_CLIENTS as i64);
pub(crate) const STARTS: Limit<Span> = Limit::new("starts", ANY_DURATION);
pub(crate) const RUNS: Limit<i64> = Limit::new("runs", 1..=Schedule::MAX_RUNS as i64);
pub(crate) const EVERY: Limit<Span> = Limit::new("every", POSITIVE_DURATION);
pub(crate) const WAIT: Limit<Span> = Limit::new("wait", ANY_DURATION);
pub(crate) const AMOUNT: Limit<i64> = Limit::new("amount", -1_000_000..=1_000_000);
/// The most `write_attempts` that a client can have.
pub const MAX_WRITE_ATTEMPTS: u32 = 1_000;
pub(crate) const WRITE_ATTEMPTS: Limit<i64> = Limit::new("write_attempts", 1..=MAX_WRITE_ATTEMPTS as i64);
pub(crate) const REDELIVER_AFTER: Limit<Span> = Limit::new("redeliver_after", ANY_DURATION);
pub(crate) const VISIBILITY_TIMEOUT: Limit<Span> = Limit::new("visibility_timeout", POSITIVE_DURATION);
pub(crate) const DELIVERIES: Limit<i64> = Limit::new("deliveries", 1..=100);
pub(crate) const WORK: Limit<Span> = Limit::new("work", ANY_DURATION);
pub(crate) const STEP_TTL: Limit<Span> = Limit::new("ttl", MILLISECOND..=MAX_TTL);
pub(crate) const STEP_CANCEL: Limit<Span> = Limit::new("cancel", ANY_DURATION);

// `[network]`. Probabilities are in parts per million.
pub(crate) const MAX_PPM: i64 = 1_000_000;
pub(crate) const LATENCY: Limit<Span> = Limit::new("latency", Span::ZERO..=HOUR);
pub(crate) const LOSS: Limit<i64> = Limit::new("loss", 0..=MAX_PPM);
pub(crate) const DUPLICATION: Limit<i64> = Limit::new("duplication", 0..=MAX_PPM);

// `[[fault]]`.
pub(crate) const MAX_FAULTS: usize = 100;
pub(crate) const MAX_COMMAND_BYTES: usize = 1_000;
pub(crate) const FAULT_DELAY: Limit<Span> = Limit::new("at", ANY_DURATION);
pub(crate) const OCCURRENCE: Limit<i64> = Limit::new("at", 1..=100_000);
pub(crate) const FOR: Limit<Span> = Limit::new("for", POSITIVE_DURATION);
pub(crate) const BY: Limit<Span> = Limit::new("by", POSITIVE_DURATION);
pub(crate) const RESTART_AFTER: Limit<Span> = Limit::new("restart_after", ANY_DURATION);
pub(crate) const AFTER: Limit<Span> = Limit::new("after", ANY_DURATION);

// `[expect]`.
pub(crate) const METRIC_DURATION: Limit<Span> = Limit::new("metrics", ANY_DURATION);

/// Returns the limit on the end of an expected interval that begins at `start`.
pub(crate) fn interval_end(start: Span) -> Limit<Span> {
    Limit::new("metrics", start..=YEAR)
}

/// Returns the limit on the numbers by which an expectation refers to faults.
pub(crate) fn ineffective_faults(fault_count: usize) -> Limit<i64> {
    Limit::new("ineffective_faults", 1..=fault_count as i64)
}
