//! Compares the length of a term with the TTL that the client asked for.
//!
//! For a TTL of 10 s, and a lock that keeps no safety margin, the [tolerances](crate::tolerance) give:
//!
//! ```text
//! 0 s ── too short ── 8 s ── acceptable ── 12 s ── too long ── 21 s ── far too long ──▶
//! ```

use locklab_history::time::Span;
use locklab_history::{Lease, Phase, ServiceKind, Term};
use locklab_i18n::tr;

use super::shortfall::{ends_too_soon, min_length, percent_of};
use crate::CauseKind;
use crate::contract::flow;
use crate::finding::TracedCause;
use crate::tolerance::{CLIENT_ROUNDING, JITTER_PERCENT, LONG_BLOCK_PERCENT, SERVER_ROUNDING};
use crate::trace::{Call, Influence, Trace};

/// How a term differs from the requested TTL.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Deviation {
    /// A defect if it [does harm](super::shortfall), and otherwise a warning.
    Short,
    /// A warning.
    Long,
    /// A defect, because a crashed holder would block the others for that long.
    FarTooLong,
}

/// Checks a term that `call` gave to `lease`.
pub(super) fn check<'a>(trace: &Trace<'a>, lease: &Lease, term: &Term, call: Call<'a>) -> Option<TracedCause<'a>> {
    let ttl = trace.requested_ttl(call.client, term.position)?;
    let length = trace.term_length(term)?;
    let deviation = deviation(trace, lease, term, call, ttl)?;
    // If the client's clock is off by as much, the mistake is to have relied on that clock.
    let error = length.0.cast_signed() - ttl.0.cast_signed();
    if let Some(finding) = flow::expiry_by_client_clock(trace, call, error) {
        return Some(finding);
    }
    let claim = tr!(
        "{name} asked for a TTL of {ttl}, but `{command}` set a lease of {length}.",
        name = trace.name(call.client),
        command = trace.command(&call),
        ttl,
        length
    );
    let is_defect = match deviation {
        Deviation::Short => ends_too_soon(trace, lease, term.position, ttl),
        Deviation::Long => false,
        Deviation::FarTooLong => true,
    };
    let finding = CauseKind::WrongTtl.at_call(call, claim).defect_if(is_defect);
    let previous = lease.terms[..lease.terms.partition_point(|other| other.position < term.position)].last();
    Some(match previous {
        Some(previous) if adds_whole_ttl(previous, term, ttl) => {
            finding.with_fix(tr!("Set the requested TTL, without adding to what is left."))
        }
        None if deviation == Deviation::Short && has_kept_expiry(trace, call, term) => {
            finding.with_fix(tr!("Set the key's TTL on every acquire, not only when the key is created."))
        }
        _ => finding,
    })
}

/// Finds that the holder ended its lease with a `call` that was to set the expiry, such as `EXPIRE lock 0`.
pub(super) fn expired_at_once<'a>(trace: &Trace<'a>, call: Call<'a>) -> Option<TracedCause<'a>> {
    if !call.only_sets_expiry() {
        return None;
    }
    let too_short_by_whole_ttl = -trace.ttl().0.cast_signed();
    if let Some(finding) = flow::expiry_by_client_clock(trace, call, too_short_by_whole_ttl) {
        return Some(finding);
    }
    // A correct deadline can pass while a fault holds up the command. That is not the lock's mistake.
    let start = trace.operation_at(call.client, call.sent)?.start;
    let has_deadline = call.command.str_args()?.iter().any(|argument| flow::has_timestamp(trace, &call, argument));
    let may_be_outdated = has_deadline || trace.lost_time(call.client, start..call.sent) > Span::ZERO;
    let mut influences = trace.influences(call.client, start..call.executed);
    if may_be_outdated && influences.any(|influence| influence == Influence::Time) {
        return None;
    }
    let claim = tr!(
        "{name}'s `{command}` deleted the lock at once, so anyone could take it.",
        name = trace.name(call.client),
        command = trace.command(&call)
    );
    Some(CauseKind::WrongTtl.at_call(call, claim).with_fix(tr!("Make this command set an expiry one TTL from now.")))
}

/// Returns `None` for an acceptable term.
fn deviation(trace: &Trace, lease: &Lease, term: &Term, call: Call, ttl: Span) -> Option<Deviation> {
    let length = by_server_clock(trace, call, trace.term_length(term)?);
    if length > percent_of(ttl, LONG_BLOCK_PERCENT) + CLIENT_ROUNDING {
        return Some(Deviation::FarTooLong);
    }
    if length > ttl + percent_of(ttl, JITTER_PERCENT) + CLIENT_ROUNDING {
        // The application may extend a lease beyond the TTL on purpose.
        let is_manual_extension = call.phase == Phase::Renew && trace.is_manual(&call);
        return (!is_manual_extension).then_some(Deviation::Long);
    }
    let min = min_length(trace, ttl);
    let is_short = length < min && requested_length(trace, lease, term, call).is_some_and(|requested| requested < min);
    is_short.then_some(Deviation::Short)
}

/// Returns how long `span` is by the clock of the server that executed `call`. Its drift is not the lock's mistake.
fn by_server_clock(trace: &Trace, call: Call, span: Span) -> Span {
    let drift = trace.header.server_drifts.iter().find(|(node, _)| *node == call.node);
    let error = i128::from(span.0) * i128::from(drift.map_or(0, |(_, ppm)| *ppm)) / 1_000_000;
    Span(span.0.saturating_add_signed(error as i64))
}

/// Returns the time from the start of the attempt to the term's expiry. Unlike the term's own length, this is not
/// shortened by a delay, so it shows what the client asked for. A deadline of "now + 10 s" that takes 4 s to arrive
/// gives a term of 6 s, but a requested length of 10 s.
///
/// Returns `None` if the expiry can stem from an earlier request: a session's, or one on another node or key.
fn requested_length(trace: &Trace, lease: &Lease, term: &Term, call: Call) -> Option<Span> {
    if trace.header.service() == ServiceKind::Coordinator {
        return None;
    }
    let start = if call.phase == Phase::Acquire {
        if trace.header.uses_quorum() && stores_later_expiry(trace, term, call) {
            return None;
        }
        trace.operation_at(call.client, call.sent)?.start
    } else if may_stem_from_earlier_renewal(trace, lease, term, call) {
        return None;
    } else {
        let latest_first = flow::preceding_calls(trace, call);
        latest_first.last().unwrap_or(&call).sent
    };
    Some(term.expires_at?.since(trace.time(start)))
}

/// Returns whether the expiry of `term` can be that of another node or key, which `call` did not renew.
fn may_stem_from_earlier_renewal(trace: &Trace, lease: &Lease, term: &Term, call: Call) -> bool {
    let has_shortened =
        lease.terms.iter().any(|other| other.position <= term.position && other.expires_at > term.expires_at);
    !has_shortened && (trace.header.uses_quorum() || stores_later_expiry(trace, term, call))
}

/// Returns whether `call` stored a record that outlasts `term`, in which case another key or node limits the lease.
fn stores_later_expiry(trace: &Trace, term: &Term, call: Call) -> bool {
    let term_end = term.expires_at.map(|end| end + SERVER_ROUNDING);
    trace.changes(call).filter_map(|change| change.record).any(|record| record.expires_at > term_end)
}

/// Returns whether `term` ends one `ttl` after the `previous` term would have.
fn adds_whole_ttl(previous: &Term, term: &Term, ttl: Span) -> bool {
    let (Some(old), Some(new)) = (previous.expires_at, term.expires_at) else { return false };
    new.since(old).0.abs_diff(ttl.0) <= SERVER_ROUNDING.0
}

/// Returns whether `term` ends with the expiry that a key already had before `call` changed it.
fn has_kept_expiry(trace: &Trace, call: Call, term: &Term) -> bool {
    let mut records = trace.changes(call).filter_map(|change| trace.record_before(&call, change.key));
    records.any(|record| record.expires_at == term.expires_at)
}
