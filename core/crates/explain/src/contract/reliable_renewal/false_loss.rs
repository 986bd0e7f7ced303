//! A holder that is told that it has lost a lease which is still valid. A [`Hold`] is its critical section.

use locklab_history::{Lease, Phase};
use locklab_i18n::tr;

use crate::CauseKind;
use crate::contract::{Rule, flow};
use crate::finding::TracedCause;
use crate::tolerance::RENEWAL_INTERVAL_PERCENT;
use crate::trace::{Call, Hold, Trace};

/// Finds that the holder was told of a loss although much of its lease was left, and no fault had reached it.
pub fn check<'a>(trace: &Trace<'a>, lease: &Lease, hold: &Hold) -> Option<TracedCause<'a>> {
    let during = hold.entered.max(lease.start)..hold.left.min(lease.end);
    let report = trace.loss_report(hold.client, during)?;
    if trace.is_influenced(hold.client, flow::requested_at(trace, lease).min(hold.entered)..report) {
        return None;
    }
    let remaining = trace.leases.term_before(hold.client, report)?.expires_at?.since(trace.time(report));
    if trace.minus_margin(remaining) <= trace.percent_of_ttl(RENEWAL_INTERVAL_PERCENT) {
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
    if renewal.last().is_some_and(|call| is_from_earlier_hold(trace, lease, call)) {
        let finding = CauseKind::RenewedAfterRelease.at(report, claim).by(hold.client, Phase::Renew).citing(renewal);
        return Some(TracedCause { rule: Some(Rule::NoLeftovers), ..finding });
    }
    let finding = CauseKind::FalseLoss.at(report, claim).by(hold.client, Phase::Renew).citing(renewal.iter().copied());
    // A renewal that worked, and whose reply came at the moment of the report, was misread as a failure.
    let misread = renewal.iter().rfind(|call| call.wrote && trace.time(call.received) == trace.time(report));
    Some(match misread {
        Some(write) => {
            finding.adding(flow::describe_outcome(write)).with_fix(tr!("Treat this reply as a successful renewal."))
        }
        // If there was no renewal, or it worked, nothing more is known. Otherwise, say why it had no effect.
        None if renewal.is_empty() || renewal.iter().any(|call| call.wrote) => finding,
        None => {
            let finding = finding.with_fix(CauseKind::IneffectiveRenewal.remedy());
            flow::with_no_effect_reason(trace, finding, lease, &renewal)
        }
    })
}

/// Returns whether `renewal` comes from the watchdog of an earlier critical section, which was never stopped.
///
/// Such a renewal lacks the token of `lease`, although other calls of the same command have it.
fn is_from_earlier_hold(trace: &Trace, lease: &Lease, renewal: &Call) -> bool {
    let renewals = trace.calls(lease.holder, Phase::Renew, lease.start..lease.end);
    let mut alike = renewals.filter(|call| {
        call.location == renewal.location
            && call.command.name() == renewal.command.name()
            && call.first_key() == renewal.first_key()
    });
    !flow::sends_token_of(trace, lease, *renewal) && alike.any(|call| flow::sends_token_of(trace, lease, call))
}
