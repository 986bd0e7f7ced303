//! An acquire that reports failure although the client and the service were healthy.

use locklab_history::{LockEvent, LockFailure, Phase, ServiceKind};
use locklab_i18n::tr;

use super::refusal;
use crate::finding::TracedCause;
use crate::trace::{Call, Influence, LockOperation, Trace};
use crate::{CauseKind, names};

/// Finds that an acquire failed with an error that no fault accounts for, or gave up on a lock that was free.
pub fn check<'a>(trace: &Trace<'a>, acquire: &LockOperation) -> Option<TracedCause<'a>> {
    let LockOperation { client, start, end, .. } = *acquire;
    let Some(LockEvent::AcquireFailed { reason }) = acquire.result else { return None };
    if *reason == LockFailure::Cancelled || trace.was_ever(start..end, |faults| !trace.is_healthy(faults, client)) {
        return None;
    }
    let name = trace.name(client);
    let at = trace.time(end);
    let attempt = trace.last_attempt(client, Phase::Acquire, start..end);

    if is_unexcused_error(trace, acquire, reason, &attempt) {
        let reason = names::lock_failure(reason);
        let claim =
            tr!("{name}'s acquire failed at {at} ({reason}), although the service was healthy.", name, at, reason);
        return Some(CauseKind::AcquireError.at(end, claim).citing(attempt.last().copied()));
    }

    if !was_free_during(trace, acquire) || has_recent_rival(trace, acquire) {
        return None;
    }
    let claim = tr!("The lock was free, but {name}'s acquire failed at {at}.", name, at);
    let finding = refusal::explain(trace, acquire, start..end, claim)?;
    // `Stalled` blames the lock's own logic, which is not proven if any fault has reached the client.
    if finding.kind == CauseKind::Stalled && trace.is_influenced(client, 0..end) {
        return None;
    }
    Some(finding)
}

/// Returns whether `acquire` failed with an error that neither a held lock nor a fault accounts for.
///
/// `attempt` has its last commands.
fn is_unexcused_error(trace: &Trace, acquire: &LockOperation, reason: &LockFailure, attempt: &[Call]) -> bool {
    if !is_error(trace, reason, attempt) || is_due_to_fault(trace, acquire, attempt) {
        return false;
    }
    if was_free_during(trace, acquire) {
        return true;
    }
    // A database ends a wait for a held lock with an error, after a timeout or in a deadlock, so that is normal.
    if trace.header.service() != ServiceKind::Redis {
        return false;
    }
    match reason {
        LockFailure::Error(code) => !can_be_refusal(trace, acquire, code),
        _ => true,
    }
}

/// Returns whether `reason` is an error. A timeout counts only if the client gave up on a blocking command.
fn is_error(trace: &Trace, reason: &LockFailure, attempt: &[Call]) -> bool {
    match reason {
        LockFailure::Error(_) => true,
        LockFailure::TimedOut => attempt.iter().any(|call| trace.has_timed_out_blocked(call)),
        _ => false,
    }
}

/// Returns whether the lock is known to have had no lease during `acquire`, except those of its own attempts.
fn was_free_during(trace: &Trace, acquire: &LockOperation) -> bool {
    let mut leases = trace.leases.during(acquire.lock, acquire.start..acquire.end);
    trace.header.untracked().is_none()
        && leases.all(|lease| lease.holder == acquire.client && lease.start > acquire.start)
}

/// Returns whether the error `code` may only mean that the lock was held.
///
/// That is possible if the lock definition has no case for the reply, or if the client retried after an error.
fn can_be_refusal(trace: &Trace, acquire: &LockOperation, code: &str) -> bool {
    let calls = trace.calls(acquire.client, Phase::Acquire, acquire.start..acquire.end);
    let has_retried_after_error = calls.filter(Call::has_error_reply).count() > 1;
    code == LockFailure::UNEXPECTED || has_retried_after_error
}

/// Returns whether a fault can account for the error that ended `acquire`, whose last commands are `attempt`.
fn is_due_to_fault(trace: &Trace, acquire: &LockOperation, attempt: &[Call]) -> bool {
    let was_rejected = attempt.iter().any(|call| call.is_rejected() && !call.is_redirected());
    // A lock must cope with a flushed script cache and with any order of commands, so neither is an excuse.
    let mut influences = trace.influences(acquire.client, 0..acquire.end);
    was_rejected || influences.any(|influence| !matches!(influence, Influence::ScriptCache | Influence::Interleaving))
}

/// Returns whether another client used a lock during `acquire` or within one TTL before it.
///
/// Rivals can split the votes of a quorum or be ahead in a queue, and their entries last for up to one TTL.
fn has_recent_rival(trace: &Trace, acquire: &LockOperation) -> bool {
    let mut rivals =
        trace.operations.iter().filter(|other| other.client != acquire.client && other.start < acquire.end);
    rivals.any(|rival| trace.span(rival.end.min(acquire.start)..acquire.start) <= trace.ttl())
}
