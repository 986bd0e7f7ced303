//! Finds an acquire that succeeds with the expiry of an earlier attempt.
//!
//! In both cases A asks for 10 s, succeeds at 7 s, and has only 3 s left:
//!
//! | Case | At 0 s | At 7 s |
//! | --- | --- | --- |
//! | Inherited expiry | A sets the key, but the reply is lost. | A new acquire finds A's token, and reports success. |
//! | Stale deadline | A computes the deadline 10 s, and is refused. | A retry stores that same deadline. |

use locklab_history::time::Span;
use locklab_history::{Lease, Phase, ServiceKind, Term};
use locklab_i18n::tr;

use super::shortfall::{ends_too_soon, min_length};
use crate::CauseKind;
use crate::contract::flow;
use crate::finding::TracedCause;
use crate::tolerance::CLIENT_ROUNDING;
use crate::trace::{Call, LockOperation, Trace};

/// Checks a successful acquire.
pub(super) fn check<'a>(trace: &Trace<'a>, acquire: &LockOperation) -> Option<TracedCause<'a>> {
    inherited_expiry(trace, acquire).or_else(|| stale_deadline(trace, acquire))
}

/// Finds that an acquire took over a lease that its client had left behind, and kept the old expiry.
fn inherited_expiry<'a>(trace: &Trace<'a>, acquire: &LockOperation) -> Option<TracedCause<'a>> {
    let LockOperation { client, lock, start, end, .. } = *acquire;
    let is_nested = trace.hold_at(client, Some(lock), start).is_some_and(|hold| hold.contains(start));
    // The expiry of a session does not depend on the acquire.
    if is_nested || trace.header.service() == ServiceKind::Coordinator {
        return None;
    }
    let lease = trace.last_lease(client, lock, start..end).filter(|lease| lease.end > end)?;
    // The expiry that was in force when the acquire returned must have been set before the acquire began.
    let term = lease.terms.iter().rfind(|term| term.position < end).filter(|term| term.position < start)?;
    let left = term.expires_at?.since(trace.time(start));
    let ttl = trace.requested_ttl(client, end)?;
    if left >= min_length(trace, ttl) {
        return None;
    }
    let call = accepting_call(trace, acquire, lease, term)?;
    let claim = tr!(
        "{name} asked for a TTL of {ttl}, but its acquire accepted the lease of an earlier one, which had only {left} left.",
        name = trace.name(client),
        ttl,
        left
    );
    let fix = tr!("Set the TTL again when the acquire finds the caller's own token.");
    let finding = CauseKind::WrongTtl.at_call(call, claim).defect_if(ends_too_soon(trace, lease, start, ttl));
    Some(finding.citing(trace.call_behind(term.position)).affecting(lease).with_fix(fix))
}

/// Returns the command by which `acquire` took the old `lease` for its own: its check of the owner, or else its last.
fn accepting_call<'a>(trace: &Trace<'a>, acquire: &LockOperation, lease: &Lease, term: &Term) -> Option<Call<'a>> {
    let LockOperation { client, start, end, .. } = *acquire;
    let mut calls = trace.calls(client, Phase::Acquire, start..end);
    let owner_check = calls.clone().filter(Call::is_answered).rfind(|call| {
        flow::reads_own_token(trace, call) || (call.is_script() && flow::sends_token_of(trace, lease, *call))
    });
    // An acquire that reports success after a fault, without looking at the owner, breaks `success-needs-lease`.
    // The fault may have hit the very command that stored the earlier lease.
    let stored = trace.call_behind(term.position).map_or(term.position, |call| call.sent);
    if owner_check.is_none() && trace.is_influenced(client, stored..end) {
        return None;
    }
    owner_check.or(calls.next_back())
}

/// Finds that an acquire got a short lease or none, because it stored the deadline of an attempt that was refused.
fn stale_deadline<'a>(trace: &Trace<'a>, acquire: &LockOperation) -> Option<TracedCause<'a>> {
    let LockOperation { client, lock, start, end, .. } = *acquire;
    let ttl = trace.requested_ttl(client, end)?;
    let min = min_length(trace, ttl);
    let lease = trace.last_lease(client, lock, start..end);
    let term = lease.and_then(|lease| lease.terms.iter().rfind(|term| term.position < end));
    let is_long_enough = term.is_some_and(|term| trace.term_length(term).is_none_or(|length| length >= min));
    if is_long_enough || trace.header.uses_quorum() {
        return None;
    }
    let SentDeadline { first, write } = sent_deadline(trace, acquire)?;
    let age = trace.span(first.sent..write.sent);
    // Any deadline ages while a fault holds up the client. Only the rest is due to the lock.
    let age_without_faults = age - trace.lost_time(client, first.sent..write.sent);
    if age_without_faults <= (ttl - min).max(CLIENT_ROUNDING) {
        return None;
    }
    let claim = tr!(
        "{name}'s `{command}` stored a deadline from {age} earlier, before its retries, so its lease had only {left} left.",
        name = trace.name(client),
        command = trace.command(&write),
        age,
        left = term.and_then(|term| trace.term_length(term)).unwrap_or(Span::ZERO)
    );
    let does_harm = lease.is_none_or(|lease| ends_too_soon(trace, lease, write.executed, ttl));
    let finding = CauseKind::WrongTtl.at_call(write, claim).citing([first]).defect_if(does_harm);
    Some(
        TracedCause { lease: lease.map(|lease| lease.start), ..finding }
            .with_fix(tr!("Compute the deadline again for each attempt.")),
    )
}

/// The commands of an acquire that carried the deadline with which it succeeded.
struct SentDeadline<'a> {
    /// The first one that was answered.
    first: Call<'a>,
    /// The one that stored it.
    write: Call<'a>,
}

fn sent_deadline<'a>(trace: &Trace<'a>, acquire: &LockOperation) -> Option<SentDeadline<'a>> {
    let calls = trace.calls(acquire.client, Phase::Acquire, acquire.start..acquire.end);
    // Storing the value that is already there does not count as a write, so fall back on the last command.
    let write = calls.clone().rfind(|call| call.wrote).or(calls.clone().next_back())?;
    let arguments = write.command.str_args()?;
    // The command may carry the current time as well. The deadline is the later one.
    let deadline = arguments.iter().filter(|argument| flow::has_timestamp(trace, &write, argument)).max()?;
    let mut answered = calls.filter(Call::is_answered);
    let first = answered.find(|call| call.command.args().iter().any(|sent| **sent == *deadline.as_bytes()))?;
    Some(SentDeadline { first, write })
}
