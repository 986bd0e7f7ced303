//! Rule 7: a running, connected holder that renews keeps its lease.

mod expiry;
mod false_loss;
mod self_removal;

use locklab_history::{GrantEnd, Lease, Phase};
use locklab_i18n::tr;

use super::flow;
use super::lease_end::{end_reason, was_removed_by_holder};
use crate::CauseKind;
use crate::finding::TracedCause;
use crate::statement::Statement;
use crate::trace::{Hold, Trace};

/// Finds the critical sections (*holds*) whose lease expired, was removed by the holder itself, or was wrongly reported
/// as lost. `earlier` holds the breaches of the rules that were checked first.
pub fn check<'a>(trace: &Trace<'a>, earlier: &[TracedCause]) -> Vec<TracedCause<'a>> {
    trace.leases.iter().filter_map(|lease| Some(breach(trace, lease, earlier)?.affecting(lease))).collect()
}

/// Judges the hold that relied on `lease`, if there was one.
fn breach<'a>(trace: &Trace<'a>, lease: &Lease, earlier: &[TracedCause]) -> Option<TracedCause<'a>> {
    let hold = trace.hold_at(lease.holder, Some(lease.lock), lease.end).filter(|hold| hold.requested < lease.end)?;
    // If the client entered with another lease that outlasts `lease`, `lease` is a leftover and needs no renewal.
    let mut others = trace.leases.during(lease.lock, lease.end..lease.end);
    if others.any(|other| other.holder == lease.holder && other.start < hold.entered) {
        return None;
    }
    if let Some(finding) = false_loss::check(trace, lease, hold) {
        return Some(finding);
    }
    // The lease outlasted the hold, so nothing was lost. The renewals may still have been useless.
    if hold.left <= lease.end {
        return wrong_key(trace, lease, hold);
    }
    let is_removal_explained =
        earlier.iter().any(|breach| breach.affects(lease) && breach.event > lease.last_term().position);
    if was_removed_by_holder(lease) && !is_removal_explained {
        return self_removal::check(trace, lease, hold);
    }
    let has_expired = end_reason(lease) == Some(GrantEnd::Expired);
    // An earlier breach may have given the lease the wrong end, in which case the renewals are not to blame.
    let is_explained = earlier.iter().any(|breach| breach.affects(lease));
    if has_expired && !is_explained { expiry::check(trace, lease, hold) } else { None }
}

/// Finds that all renewals went to the wrong key, in a hold that survived only because its lease exceeded the TTL.
fn wrong_key<'a>(trace: &Trace<'a>, lease: &Lease, hold: &Hold) -> Option<TracedCause<'a>> {
    let during = hold.entered.max(lease.start)..hold.left;
    let mut renewals = trace.calls(hold.client, Phase::Renew, during.clone());
    let has_outlasted_ttl = trace.healthy_time(hold.client, during.clone()) > trace.header.ttl?;
    if !has_outlasted_ttl || !renewals.all(|call| call.is_answered() && flow::misses_lease(trace, lease, &call)) {
        return None;
    }
    let attempt = trace.last_attempt(hold.client, Phase::Renew, during);
    let claim = Statement::new(
        tr!("{name}'s renewal did not extend its valid lease.", name = trace.name(hold.client)),
        tr!("{name}'s renewal did not extend its lease, which then expired.", name = trace.name(hold.client)),
    );
    let finding = CauseKind::IneffectiveRenewal.at_call(*attempt.last()?, claim);
    Some(flow::with_no_effect_reason(trace, finding, lease, &attempt))
}
