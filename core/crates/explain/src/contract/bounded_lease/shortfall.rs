//! When a lease is too short, and when that does harm. A short lease is a warning, and a harmful one is a defect.
//!
//! Suppose that a client asks for 10 s and gets 1 s. If it works for 0.5 s, nothing happens. If it works for 5 s, the
//! shortfall does harm. If it works for 15 s without a renewal, it would have lost the full lease too.

use locklab_history::time::Span;
use locklab_history::{Lease, Phase};

use crate::tolerance::{MIN_LEASE_PERCENT, SERVER_ROUNDING};
use crate::trace::{Call, Hold, Trace};

/// Returns the shortest lease that is acceptable for a requested `ttl`.
pub(super) fn min_length(trace: &Trace, ttl: Span) -> Span {
    trace.minus_margin(percent_of(ttl, MIN_LEASE_PERCENT))
}

pub(super) fn percent_of(ttl: Span, percent: u64) -> Span {
    Span(ttl.0.saturating_mul(percent) / 100)
}

/// Returns whether a short lease did harm: it ran out while its holder relied on it, and a whole `ttl` would have
/// lasted until the release or the next renewal. That `ttl` counts from `since` or the last term, whichever is later.
pub(super) fn ends_too_soon(trace: &Trace, lease: &Lease, since: usize, ttl: Span) -> bool {
    let start = since.max(lease.last_term().position);
    let mut holds = trace.holds.iter().filter(|hold| relied_on(trace, hold, lease));
    holds.any(|hold| has_run_out(trace, lease) && trace.span(start..needed_until(trace, hold, lease)) <= ttl)
}

/// Returns whether `lease` ended during the critical section, or so early that its acquire had not even returned.
fn relied_on(trace: &Trace, hold: &Hold, lease: &Lease) -> bool {
    if hold.client != lease.holder || hold.lock != lease.lock || hold.left <= lease.end {
        return false;
    }
    let acquired = trace.last_lease(hold.client, hold.lock, hold.requested..hold.entered);
    hold.entered < lease.end || acquired.is_some_and(|last| last.start == lease.start)
}

/// Compares times, because a rival's removal after a stored deadline also counts as running out.
fn has_run_out(trace: &Trace, lease: &Lease) -> bool {
    lease.last_term().expires_at.is_some_and(|end| end <= trace.time(lease.end) + SERVER_ROUNDING)
}

/// Returns the position of the renewal that came too late for `lease`, or else the end of the critical section.
fn needed_until(trace: &Trace, hold: &Hold, lease: &Lease) -> usize {
    let renewal = trace.calls(hold.client, Phase::Renew, lease.end..hold.left).find(Call::is_answered);
    renewal.map_or(hold.left, |renewal| renewal.position())
}
