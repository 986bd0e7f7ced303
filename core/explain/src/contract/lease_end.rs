//! How a lease ended.

use locklab_history::{GrantEnd, Lease};

/// Returns why `lease` ended, or `None` if it outlasted the run.
pub fn end_reason(lease: &Lease) -> Option<GrantEnd> {
    lease.ended_by.map(|(reason, _client)| reason)
}

/// Returns whether a command of its own holder ended `lease`.
pub fn was_removed_by_holder(lease: &Lease) -> bool {
    lease.ended_by == Some((GrantEnd::Removed, Some(lease.holder)))
}
