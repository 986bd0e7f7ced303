//! A holder whose own command removes its lease during the critical section (the [`Hold`]).

use locklab_history::{Lease, NEVER, Phase};
use locklab_i18n::tr;

use crate::CauseKind;
use crate::contract::flow;
use crate::finding::TracedCause;
use crate::tolerance::SAME_MOMENT_PERCENT;
use crate::trace::{Call, Hold, Trace};

/// Judges the command with which the holder removed `lease`.
pub fn check<'a>(trace: &Trace<'a>, lease: &Lease, hold: &Hold) -> Option<TracedCause<'a>> {
    let removal = trace.call_behind(lease.end)?;
    // It is no mistake to replace the lease, to release that of a nested acquire, or to clean up after a reported loss.
    let mut leases = trace.leases.during(lease.lock, hold.entered..trace.last_effect(removal));
    let has_other_lease = leases.any(|other| other.holder == lease.holder && other.start != lease.start);
    if has_other_lease || trace.loss_report(hold.client, hold.entered..lease.end).is_some() {
        return None;
    }
    if let Some(finding) = gave_up(trace, lease, hold, removal) {
        return Some(finding);
    }
    let claim = tr!(
        "{name}'s own `{command}` removed its lock while {name} still relied on it.",
        name = trace.name(removal.client),
        command = trace.command(&removal)
    );
    let finding = CauseKind::SelfRemoval
        .at_call(removal, claim)
        .citing(flow::preceding_calls(trace, removal))
        .citing(trace.creator(lease));
    let arrived_after_timeout = removal.failed <= removal.executed;
    if arrived_after_timeout {
        let fix = if flow::sends_token_of(trace, lease, removal) {
            tr!("Use a new token for each attempt, so that a late command cannot match it.")
        } else {
            tr!("Make this command check a token that is new for each attempt, so that it does nothing if it is late.")
        };
        return Some(finding.warning().with_fix(fix));
    }
    if removal.phase == Phase::Renew {
        return Some(finding.with_fix(tr!("Keep the lock in a renewal. An expiry of zero or in the past removes it.")));
    }
    // One COMMIT ends all of a client's locks just before it leaves their critical sections, which is negligible.
    let is_leaving = hold.left != NEVER && trace.span(lease.end..hold.left) < trace.percent_of_ttl(SAME_MOMENT_PERCENT);
    Some(flow::with_repetition(trace, finding, lease.start..lease.end).negligible_if(is_leaving))
}

/// Finds that the holder reacted to a failed renewal with `removal`, and reported the loss at once.
fn gave_up<'a>(trace: &Trace<'a>, lease: &Lease, hold: &Hold, removal: Call<'a>) -> Option<TracedCause<'a>> {
    let report = trace.loss_report(hold.client, lease.end..hold.left)?;
    if trace.minus_margin(trace.span(lease.end..report)) >= trace.percent_of_ttl(SAME_MOMENT_PERCENT) {
        return None;
    }
    let since = trace.call_behind(lease.last_term().position).map_or(lease.start, |last| last.sent);
    let mut renewals = trace.calls(hold.client, Phase::Renew, since..removal.sent);
    let failed = renewals.rfind(|renewal| renewal.failed != NEVER || renewal.is_rejected())?;
    let claim =
        tr!("{name} gave up its valid lease as soon as a renewal had failed.", name = trace.name(removal.client));
    Some(CauseKind::RenewalNotRetried.at_call(removal, claim).citing([failed]).warning())
}
