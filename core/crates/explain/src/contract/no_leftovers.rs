//! Rule 6: a lease does not outlive its use.

use locklab_checker::{Manner, Property, Report, Violation};
use locklab_history::time::Span;
use locklab_history::wire::ClientId;
use locklab_history::{FaultEvent, Lease, LockEvent, LockFailure, NEVER, Phase, ServiceKind};
use locklab_i18n::tr;

use super::flow;
use crate::finding::TracedCause;
use crate::tolerance::BRIEF_PERCENT;
use crate::trace::{Call, Influence, LockOperation, Trace};
use crate::{CauseKind, names};

/// Finds the violations of `no-leak`, the failed acquires that did not try to clean up, and late renewals.
pub fn check<'a>(trace: &Trace<'a>, report: &Report) -> Vec<TracedCause<'a>> {
    let leaks = report.verdict(Property::NoLeak).violations();
    let mut breaches: Vec<TracedCause> = leaks.iter().filter_map(|violation| leak(trace, violation)).collect();
    for operation in trace.operations.iter().filter(|operation| operation.result.is_some()) {
        if operation.phase == Phase::Release {
            breaches.extend(renewal_after(trace, operation));
        } else if !operation.has_succeeded() && !breaches.iter().any(|known| known.is_during(operation)) {
            breaches.extend(no_rollback(trace, operation));
        }
    }
    breaches
}

/// Judges a violation of `no-leak`.
fn leak<'a>(trace: &Trace<'a>, violation: &Violation) -> Option<TracedCause<'a>> {
    let lease = trace.lease_of(violation)?;
    let operation = trace.operation_at(lease.holder, violation.event)?;
    // The lease is then nobody's, and its creator could not have used it.
    if let Some(revival) = trace.creator(lease).and_then(|creator| flow::revival(trace, creator)) {
        return Some(revival.affecting(lease));
    }
    let mut finding = describe_leak(trace, violation, lease.holder, operation)?;
    let after_violation = violation.event + 1;
    let attempt = trace.last_attempt(lease.holder, finding.operation, lease.start..after_violation);
    let creator = if finding.operation == Phase::Renew { None } else { trace.creator(lease) };
    if finding.operation == Phase::Release {
        finding = flow::with_reason(trace, finding, lease, &attempt);
        let created = creator.map_or(lease.start, |call| call.executed);
        finding = flow::with_repetition(trace, finding, created..violation.event);
    }
    finding = match finding.kind {
        CauseKind::OwnKey => match stale_vote(trace, lease, operation) {
            Some(vote) => as_missing_rollback(trace, finding, vote, violation),
            None => with_misread_reply(trace, finding, lease),
        },
        CauseKind::NoRollback => with_failed_rollback(trace, finding, lease, operation),
        _ => finding,
    };
    let unused_since = match violation.manner {
        Some(Manner::OwnKey) => violation.from,
        _ => trace.time(violation.event).min(trace.time(operation.end)),
    };
    let is_unavoidable = match finding.kind {
        // No lock can recall the request of an earlier acquire that arrives after its timeout.
        CauseKind::OwnKey => creator.is_some_and(|call| call.failed < call.executed && call.sent < operation.start),
        // Nor can a release know that such a request has replaced its lease.
        CauseKind::IneffectiveRelease if was_overwritten_late(trace, lease, operation) => true,
        // Nor can it recognize a lease whose owner has been evicted.
        CauseKind::IneffectiveRelease if was_partly_evicted(trace, lease, operation) => true,
        // A program that cannot connect sends nothing, and may not say so.
        CauseKind::IneffectiveRelease => attempt.is_empty() && was_cut_off(trace, operation),
        _ => false,
    };
    let finding = finding.citing(attempt).citing(creator);
    Some(classify(trace, finding, lease, violation.until.since(unused_since)).negligible_if(is_unavoidable))
}

/// Returns a vote for `lease` that an earlier attempt of `acquire` had got, and did not try to undo when it failed.
fn stale_vote<'a>(trace: &Trace<'a>, lease: &Lease, acquire: &LockOperation) -> Option<Call<'a>> {
    let creator = trace.creator(lease).filter(|_| trace.header.uses_quorum())?;
    let calls: Vec<Call> = trace.calls_of(lease.holder, acquire.start..creator.sent).collect();
    let previous_try = calls.iter().rfind(|call| call.node == creator.node && call.is_repeat_of(&creator))?;
    let mut votes = calls.iter().filter(|call| trace.time(call.sent) <= trace.time(previous_try.end()));
    votes.rfind(|call| call.is_answered() && trace.has_stored(**call) && !may_be_undone(trace, call, &calls)).copied()
}

/// Blames the missing rollback of `vote` for a lease that its holder never knew of.
fn as_missing_rollback<'a>(
    trace: &Trace<'a>,
    finding: TracedCause<'a>,
    vote: Call<'a>,
    violation: &Violation,
) -> TracedCause<'a> {
    let claim = tr!(
        "{name}'s failed attempts left their votes in place. Together these made a majority, which stayed unused {until}.",
        name = trace.name(vote.client),
        until = names::until(violation)
    );
    TracedCause { kind: CauseKind::NoRollback, claim, ..finding }.citing([vote])
}

/// Adds that the client got every reply, and still did not see that it had taken `lease`.
fn with_misread_reply<'a>(trace: &Trace<'a>, finding: TracedCause<'a>, lease: &Lease) -> TracedCause<'a> {
    let mut influences = trace.influences(lease.holder, flow::requested_at(trace, lease)..finding.event);
    let got_replies = influences.all(|influence| influence == Influence::Interleaving);
    let Some(creator) = trace.creator(lease).filter(|call| got_replies && call.failed == NEVER) else { return finding };
    let fix = tr!("Check how the acquire reads its replies: after this command, it has the lock.");
    finding.adding(flow::outcome(&creator)).with_fix(fix)
}

/// Adds what the rollback of `acquire` did, if it had one.
fn with_failed_rollback<'a>(
    trace: &Trace<'a>,
    finding: TracedCause<'a>,
    lease: &Lease,
    acquire: &LockOperation,
) -> TracedCause<'a> {
    let Some(last) = trace.last_attempt(lease.holder, Phase::Release, lease.start..acquire.end).pop() else {
        return finding;
    };
    finding.adding(flow::outcome(&last)).citing([last]).with_fix(CauseKind::IneffectiveRelease.remedy())
}

/// Names the variant of a leak and the operation at fault. `operation` is the holder's last one before the violation.
fn describe_leak<'a>(
    trace: &Trace,
    violation: &Violation,
    holder: ClientId,
    operation: &LockOperation,
) -> Option<TracedCause<'a>> {
    let name = trace.name(holder);
    let until = names::until(violation);
    let position = violation.event.min(operation.end);
    match violation.manner? {
        Manner::IneffectiveRelease => {
            let claim = tr!("{name} held the lock, but its release left the lease in place {until}.", name, until);
            Some(CauseKind::IneffectiveRelease.at(position, claim).by(holder, Phase::Release))
        }
        Manner::OwnKey => {
            let claim = tr!(
                "{name} was refused by its own key: its earlier attempt had taken the lock, \
                 which then stayed unused {until}.",
                name,
                until
            );
            Some(CauseKind::OwnKey.at(position, claim).by(holder, Phase::Acquire))
        }
        Manner::FailedAcquire => {
            let claim = if trace.lease_of(violation).is_some_and(|lease| lease.start > operation.end) {
                tr!("{name}'s acquire reported failure, but its late request took the lock {until}.", name, until)
            } else {
                tr!(
                    "{name}'s acquire reported failure after it had taken the lock, \
                     and left the lease in place {until}.",
                    name,
                    until
                )
            };
            Some(CauseKind::NoRollback.at(position, claim).by(holder, Phase::Acquire))
        }
        // If the application never unlocked, the lock is not at fault.
        Manner::RenewedAfterWork if operation.phase == Phase::Release || !operation.has_succeeded() => {
            let claim = tr!(
                "{name} gave up the lock at {at}, but its renewals kept the lease alive {until}.",
                name,
                at = violation.from,
                until
            );
            Some(CauseKind::RenewedAfterRelease.at(position, claim).by(holder, Phase::Renew))
        }
        Manner::RenewedAfterWork | Manner::Removed | Manner::Extended | Manner::Shortened => None,
    }
}

/// Returns whether a timed-out command of an earlier acquire has replaced the token that `release` presents.
fn was_overwritten_late(trace: &Trace, lease: &Lease, release: &LockOperation) -> bool {
    let Some(hold) = trace.hold_at(release.client, Some(release.lock), release.start) else { return false };
    let own = trace.calls(hold.client, Phase::Acquire, hold.requested..hold.entered);
    let mut writes = lease.terms.iter().filter_map(|term| trace.origin(term.position));
    writes.any(|write| {
        let is_late = write.failed < hold.requested && write.executed > hold.requested;
        is_late && write.client == hold.client && own.clone().all(|call| call.command != write.command)
    })
}

/// Returns whether the server evicted one of the keys of `lease`, which lasted nevertheless, before `release`.
fn was_partly_evicted(trace: &Trace, lease: &Lease, release: &LockOperation) -> bool {
    let Some(creator) = trace.creator(lease).filter(|_| !trace.header.uses_quorum()) else { return false };
    trace.faults(lease.start..release.end).any(|fault| match fault.event {
        FaultEvent::Evicted { key, .. } => trace.changes(creator).any(|change| *change.key == **key),
        _ => false,
    })
}

fn was_cut_off(trace: &Trace, operation: &LockOperation) -> bool {
    trace.time_with(operation.start..operation.end, |faults| trace.is_cut_off(faults, operation.client)) > Span::ZERO
}

/// Rates a breach that left `lease` unused for some time as a defect, a warning or negligible.
///
/// If the lease has no end or too late an end, that is a breach of its own, and does not count here.
fn classify<'a>(trace: &Trace, finding: TracedCause<'a>, lease: &Lease, unused: Span) -> TracedCause<'a> {
    let is_blocking = finding.operation == Phase::Renew && trace.is_long_block(unused);
    let is_serious = is_blocking || !trace.is_influenced(lease.holder, flow::requested_at(trace, lease)..finding.event);
    let is_brief = trace.at_least(unused) < trace.percent_of_ttl(BRIEF_PERCENT);
    finding.affecting(lease).defect_if(is_serious).negligible_if(is_brief)
}

/// Finds that a failed acquire made no attempt to remove a lease, a vote or a place in a queue.
fn no_rollback<'a>(trace: &Trace<'a>, acquire: &LockOperation) -> Option<TracedCause<'a>> {
    let LockOperation { client, lock, start, end, .. } = *acquire;
    let next = next_operation_start(trace, acquire);
    let calls: Vec<Call> = trace.calls_of(client, start..next).collect();
    let write = *calls.iter().rfind(|call| {
        call.phase == Phase::Acquire && trace.has_stored(**call) && !may_be_undone(trace, call, &calls)
    })?;
    let claim = tr!(
        "{name}'s acquire failed at {at}, and did not try to remove what it had stored.",
        name = trace.name(client),
        at = trace.time(end)
    );
    let finding = CauseKind::NoRollback.at(end, claim).by(client, Phase::Acquire).citing([write]);
    // A queue can also grant the lock after the failure, in the course of another client's command.
    let leftover = trace.leases.during(lock, end..next).find(|lease| lease.holder == client && lease.start < next);
    match leftover {
        // The acquire has only extended what an earlier one had left.
        Some(lease) if lease.start < start && !trace.has_changed_value(write) => None,
        Some(lease) => {
            let unused = trace.end_time(lease).since(trace.time(end.max(lease.start)));
            Some(classify(trace, finding, lease, unused))
        }
        // Votes on a minority of the nodes are no lease, but can still keep others from a majority.
        None if trace.header.uses_quorum() && write.wrote => Some(finding.warning()),
        None => None,
    }
}

/// Returns whether one of `calls` can be an attempt to undo `write`: a later, different command to the same node.
fn may_be_undone(trace: &Trace, write: &Call, calls: &[Call]) -> bool {
    let mut later = calls.iter().filter(|call| call.sent > write.sent && call.node == write.node);
    later.any(|call| {
        let is_unrelated = call.is_housekeeping() || (write.wrote && trace.is_on_side_key(call));
        !call.is_repeat_of(write) && !is_unrelated
    })
}

/// Finds that a Redis lock's watchdog went on after the release. Other services keep a session alive between holds.
fn renewal_after<'a>(trace: &Trace<'a>, release: &LockOperation) -> Option<TracedCause<'a>> {
    let LockOperation { client, end, .. } = *release;
    // One renewal can race with the release.
    let mut renewals = trace.calls(client, Phase::Renew, end..next_operation_start(trace, release));
    let first = renewals.next()?;
    let second = renewals.find(|call| call.node == first.node && call.is_repeat_of(&first))?;
    let is_holding = trace.hold_at(client, None, end).is_some_and(|hold| hold.left > end);
    // Nothing can stop the watchdog of a hold whose release never ran.
    let has_skipped_release = trace
        .lock_events(client, 0..release.start)
        .any(|(_, event)| *event == LockEvent::ReleaseFailed { reason: LockFailure::Cancelled });
    let may_renew_other_hold = is_holding || has_skipped_release || trace.header.locks.len() > 1;
    if may_renew_other_hold || trace.header.service() != ServiceKind::Redis {
        return None;
    }
    let claim = tr!(
        "{name}'s release returned at {at}, but it went on sending renewals.",
        name = trace.name(client),
        at = trace.time(end)
    );
    Some(CauseKind::RenewedAfterRelease.at_call(second, claim).warning())
}

/// Returns where the same client began its next operation, or [`NEVER`].
fn next_operation_start(trace: &Trace, operation: &LockOperation) -> usize {
    trace.operation_after(operation.client, operation.end).map_or(NEVER, |next| next.start)
}
