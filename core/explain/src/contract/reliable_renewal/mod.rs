//! Rule 7: a running, connected holder that renews keeps its lease.

mod expiry;
mod false_loss;
mod self_removal;

use locklab_history::{GrantEnd, Lease};

use super::lease_end::{end_reason, was_removed_by_holder};
use crate::finding::Finding;
use crate::trace::Trace;

/// Finds the holds whose lease expired, was removed by the holder itself, or was given up for no reason.
pub fn check<'a>(trace: &Trace<'a>, earlier: &[Finding]) -> Vec<Finding<'a>> {
    trace.leases.iter().filter_map(|lease| Some(breach(trace, lease, earlier)?.affecting(lease))).collect()
}

/// Judges the hold that relied on `lease`, if there was one.
fn breach<'a>(trace: &Trace<'a>, lease: &Lease, earlier: &[Finding]) -> Option<Finding<'a>> {
    let hold = trace.hold_at(lease.holder, Some(lease.lock), lease.end).filter(|hold| hold.requested < lease.end)?;
    if let Some(finding) = false_loss::check(trace, lease, hold) {
        return Some(finding);
    }
    if hold.left <= lease.end {
        return None;
    }
    if was_removed_by_holder(lease) {
        return self_removal::check(trace, lease, hold);
    }
    let has_expired = end_reason(lease) == Some(GrantEnd::Expired);
    // An earlier breach may have given the lease the wrong end.
    let is_explained = earlier.iter().any(|breach| breach.affects(lease));
    if has_expired && !is_explained { expiry::check(trace, lease, hold) } else { None }
}
