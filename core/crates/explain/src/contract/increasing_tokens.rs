//! Rule 5: fencing tokens increase with each grant.

use locklab_checker::{Property, Report, Violation};
use locklab_history::Phase;
use locklab_i18n::tr;

use super::flow;
use crate::CauseKind;
use crate::finding::TracedCause;
use crate::trace::{LockOperation, MisorderedAcquires, Trace};

/// Finds the tokens that are out of order (violations of `fencing-monotonic`) through the lock's own mistake. If a
/// server may have lost the counter in a failover, crash or eviction, that fault is the cause, and no rule is broken.
pub fn check<'a>(trace: &Trace<'a>, report: &Report) -> Vec<TracedCause<'a>> {
    report.verdict(Property::FencingMonotonic).violations().iter().filter_map(|found| breach(trace, found)).collect()
}

fn breach<'a>(trace: &Trace<'a>, violation: &Violation) -> Option<TracedCause<'a>> {
    let MisorderedAcquires { earlier, later } = trace.misordered_acquires(violation)?;
    if trace.data_loss(earlier.start.min(later.start)..violation.event).is_some() {
        return None;
    }
    let claim = tr!(
        "{later} received fencing token {new}, although the earlier holder, {earlier}, had {old}.",
        later = trace.name(later.client),
        earlier = trace.name(earlier.client),
        new = later.fencing_token()?,
        old = earlier.fencing_token()?
    );
    // Cite the command that took the token. `Trace::last_attempt` would omit it, as the counter is not a lease key.
    let mut calls = trace.calls(later.client, Phase::Acquire, later.start..later.end);
    let last = calls.rfind(|call| call.is_answered() && !call.is_housekeeping());
    let before = last.map(|last| flow::preceding_calls(trace, last)).unwrap_or_default();
    let finding =
        CauseKind::TokenOrder.at(violation.event, claim).by(later.client, Phase::Acquire).citing(before).citing(last);
    // An acquire that outlived its lease may have taken its token after the next holder did.
    if outlived_its_lease(trace, &earlier) || outlived_its_lease(trace, &later) {
        return Some(finding.with_fix(tr!("Take the token in the same atomic step as the grant.")));
    }
    if trace.header.uses_quorum() {
        return Some(finding.with_fix(tr!(
            "Independent nodes do not agree on an order. Take the token from one counter that all clients share, such as one in a consensus store."
        )));
    }
    Some(finding)
}

fn outlived_its_lease(trace: &Trace, acquire: &LockOperation) -> bool {
    trace
        .last_lease(acquire.client, acquire.lock, acquire.start..acquire.end)
        .is_some_and(|lease| lease.end < acquire.end)
}
