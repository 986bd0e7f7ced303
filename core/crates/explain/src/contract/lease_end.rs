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

/// Returns whether a server lost the data that gave `lease` its end, and kept the rest.
pub fn has_lost_expiry(trace: &Trace, lease: &Lease) -> bool {
    let term = lease.last_term();
    term.by.is_none() && term.expires_at.is_none() && trace.data_loss(lease.start..lease.end).is_some()
}
