//! How a lease ended.

use locklab_history::{GrantEnd, Lease};

use crate::trace::Trace;

/// Returns why `lease` ended, or `None` if it outlasted the run.
pub fn end_reason(lease: &Lease) -> Option<GrantEnd> {
    lease.ended_by.map(|(reason, _client)| reason)
}

/// Returns whether a command of its own holder ended `lease`.
pub fn was_removed_by_holder(lease: &Lease) -> bool {
    lease.ended_by == Some((GrantEnd::Removed, Some(lease.holder)))
}

/// Returns whether a failover, a crash or an eviction left `lease` in place but without its expiry.
pub fn has_lost_expiry(trace: &Trace, lease: &Lease) -> bool {
    let term = lease.last_term();
    let was_set_by_client = term.by.is_some();
    !was_set_by_client && term.expires_at.is_none() && trace.data_loss(lease.start..lease.end).is_some()
}
