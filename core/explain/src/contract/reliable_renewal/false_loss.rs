//! A holder that is told that it has lost a lease which is still valid.

use locklab_history::{Lease, Phase};
use locklab_i18n::tr;

use crate::CauseKind;
use crate::finding::Finding;
use crate::trace::{Hold, Trace};

/// A client may give up this much of its lease as a safety margin.
const MAX_SAFETY_MARGIN_PERCENT: u64 = 50;

/// Finds that a loss was reported without any fault, and earlier than a safety margin can account for.
pub fn check<'a>(trace: &Trace<'a>, lease: &Lease, hold: &Hold) -> Option<Finding<'a>> {
    let during = hold.entered.max(lease.start)..hold.left.min(lease.end);
    let report = trace.loss_report(hold.client, during)?;
    if trace.has_fault_before(report) {
        return None;
    }
    let remaining = trace.leases.term_before(hold.client, report)?.expires_at?.since(trace.time(report));
    if trace.at_least(remaining) <= trace.percent_of_ttl(MAX_SAFETY_MARGIN_PERCENT) {
        return None;
    }
    let claim = tr!(
        "At {at}, {name} was told that it had lost the lock, but its lease on the server was valid for another \
         {remaining}.",
        at = trace.time(report),
        name = trace.name(hold.client),
        remaining
    );
    let renewal = trace.last_attempt(hold.client, Phase::Renew, hold.entered..report);
    Some(CauseKind::FalseLoss.at(report, claim).by(hold.client, Phase::Renew).citing(renewal))
}
