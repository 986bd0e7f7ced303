//! Rule 6: a lease does not outlive its use.
//!
//! A *leak* is a lease that a running client leaves behind. A *rollback* removes what a failed acquire has stored. On a
//! quorum, a *vote* is the lock's key on one node, and a majority of the votes is a lease. A *creator* is the
//! command that created a lease. Values such as `call.sent` are positions in the history, or [`NEVER`].

use locklab_checker::{Property, Report, Violation, ViolationKind};
use locklab_history::time::Span;
use locklab_history::{FaultEvent, Lease, LockEvent, LockFailure, NEVER, Phase, ServiceKind};
use locklab_i18n::tr;

use super::flow;
use crate::finding::TracedCause;
use crate::statement::Statement;
use crate::tolerance::BRIEF_PERCENT;
use crate::trace::{Call, Influence, LockOperation, Trace};
use crate::{Action, CauseKind, names};

/// Finds the violations of `no-leak`, the failed acquires that did not try to clean up, and late renewals.
pub fn check<'a>(trace: &Trace<'a>, report: &Report) -> Vec<TracedCause<'a>> {
    let leaks = report.verdict(Property::NoLeak).violations();
    let mut breaches: Vec<TracedCause> = leaks.iter().filter_map(|leak| diagnose_leak(trace, leak)).collect();
    for operation in trace.operations.iter().filter(|operation| operation.result.is_some()) {
        if operation.phase == Phase::Release {
            breaches.extend(late_renewal(trace, operation));
        } else if !operation.has_succeeded() && !breaches.iter().any(|known| known.is_during(operation)) {
            breaches.extend(no_rollback(trace, operation));
        }
    }
    breaches
}

/// Finds the mistake behind a violation of `no-leak`.
fn diagnose_leak<'a>(trace: &Trace<'a>, violation: &Violation) -> Option<TracedCause<'a>> {
    let lease = trace.lease_of(violation)?;
    let operation = trace.operation_at(lease.holder, violation.event)?;
    // A lease that was written back with another client's token belongs to nobody, so nobody releases it.
    if let Some(finding) = trace.creator(lease).and_then(|creator| flow::stale_write_back(trace, creator)) {
        return Some(finding.affecting(lease));
    }
    let leak = Leak { trace, violation, lease, operation };
    match violation.kind? {
        ViolationKind::IneffectiveRelease => Some(leak.ineffective_release()),
        ViolationKind::OwnKey => Some(leak.leftover_votes().unwrap_or_else(|| leak.own_key())),
        ViolationKind::FailedAcquire => Some(leak.failed_acquire()),
        ViolationKind::RenewedAfterWork => leak.renewed_after_release(),
        _ => None,
    }
}

/// A lease that a running client left behind, with one method for each way to do so.
struct Leak<'t, 'a> {
    trace: &'t Trace<'a>,
    violation: &'t Violation,
    lease: &'t Lease,
    /// The holder's last acquire or release before the violation.
    operation: &'t LockOperation<'a>,
}

impl<'a> Leak<'_, 'a> {
    /// Describes a release that left the lease in place.
    fn ineffective_release(&self) -> TracedCause<'a> {
        let Leak { trace, violation, lease, operation: release } = *self;
        let (name, until) = (trace.name(lease.holder), names::until(violation));
        let claim = Statement::new(
            tr!("{name} held the lock, but its release left the lease in place {until}.", name, until),
            tr!("{name}'s release left the lock in place.", name),
        );
        let attempt = self.last_attempt(Phase::Release);
        // A real program that cannot connect sends nothing and may report no error, so an empty attempt is excused.
        let could_not_connect = attempt.is_empty() && was_cut_off(trace, release);
        let is_unavoidable = could_not_connect || has_lost_token(trace, lease, release);
        let created = trace.creator(lease).map_or(lease.start, |call| call.executed);

        let finding = self.finding(CauseKind::IneffectiveRelease, Phase::Release, claim).negligible_if(is_unavoidable);
        let finding = flow::with_no_effect_reason(trace, finding, lease, &attempt);
        flow::with_repetition(trace, self.with_lost_release(finding), created..violation.event)
    }

    /// Adds that the release wrote to a lease that two acquires had entered, because a release between them failed.
    fn with_lost_release(&self, finding: TracedCause<'a>) -> TracedCause<'a> {
        let Leak { trace, lease, operation: release, .. } = *self;
        let calls = |phase, start| trace.calls(lease.holder, phase, start..release.start);
        let Some(lost) = calls(Phase::Release, lease.start).rfind(|call| !call.is_answered() && !call.wrote) else {
            return finding;
        };
        let has_reentered = calls(Phase::Acquire, lost.sent).any(|call| trace.has_changed_value(call));
        if !has_reentered || !self.last_attempt(Phase::Release).iter().any(|call| call.wrote) {
            return finding;
        }
        let reason = tr!(
            "Its release at {at} had failed, and its next acquire added to the count that was left.",
            at = trace.time(lost.sent)
        );
        let fix = tr!("Start a new count in an outermost acquire, and stop renewing after every outermost release.");
        finding.adding(reason).citing([lost]).with_fix(fix)
    }

    /// Finds that the lease includes a vote from an earlier attempt, which failed and was not rolled back.
    fn leftover_votes(&self) -> Option<TracedCause<'a>> {
        let Leak { trace, violation, lease, operation: acquire } = *self;
        let vote = stale_vote(trace, lease, acquire)?;
        let claim = tr!(
            "{name}'s failed attempts left their votes in place, and together these made a majority, which stayed unused {until}.",
            name = trace.name(vote.client),
            until = names::until(violation)
        );
        Some(self.finding(CauseKind::NoRollback, Phase::Acquire, claim).citing([vote]))
    }

    /// Describes an acquire that was refused because its own earlier attempt had taken the lock.
    fn own_key(&self) -> TracedCause<'a> {
        let Leak { trace, violation, lease, operation: acquire } = *self;
        let claim = Statement::new(
            tr!(
                "{name} was refused by its own key: its earlier attempt had taken the lock, \
             which then stayed unused {until}.",
                name = trace.name(lease.holder),
                until = names::until(violation)
            ),
            tr!(
                "{name}'s first attempt had taken the lock, so its own key refused its next one.",
                name = trace.name(lease.holder)
            ),
        );
        let finding = self.finding(CauseKind::OwnKey, Phase::Acquire, claim);
        let Some(creator) = trace.creator(lease) else { return finding };

        let mut influences = trace.influences(lease.holder, flow::requested_at(trace, lease)..finding.event);
        let got_every_reply =
            creator.failed == NEVER && influences.all(|influence| influence == Influence::Interleaving);
        if got_every_reply {
            let fix = tr!("Check how the acquire reads its replies: after this command, it has the lock.");
            return finding.adding(flow::describe_outcome(&creator)).with_fix(fix);
        }
        // No lock can recall a request of an earlier acquire that arrives after its timeout, so that is negligible.
        let arrived_after_timeout = creator.failed < creator.executed;
        finding.negligible_if(arrived_after_timeout && creator.sent < acquire.start)
    }

    /// Describes an acquire that took the lock but reported failure, and what its rollback did, if it had one.
    fn failed_acquire(&self) -> TracedCause<'a> {
        let Leak { trace, violation, lease, operation: acquire } = *self;
        let (name, until) = (trace.name(lease.holder), names::until(violation));
        let claim = if lease.start > acquire.end {
            Statement::new(
                tr!("{name}'s acquire reported failure, but its late request took the lock {until}.", name, until),
                tr!("{name}'s acquire reported failure, but its late request took the lock.", name),
            )
        } else {
            Statement::new(
                tr!(
                    "{name}'s acquire reported failure after it had taken the lock, \
                 and left the lease in place {until}.",
                    name,
                    until
                ),
                tr!("{name}'s acquire took the lock, but reported failure and did not undo it.", name),
            )
        };
        let finding = self.finding(CauseKind::NoRollback, Phase::Acquire, claim);
        let Some(rollback) = trace.last_attempt(lease.holder, Phase::Release, lease.start..acquire.end).pop() else {
            return finding;
        };
        let fix = CauseKind::IneffectiveRelease.remedy();
        finding.adding(flow::describe_outcome(&rollback)).citing([rollback]).with_fix(fix)
    }

    /// Finds that renewals kept the lease alive after a release or a failed acquire.
    fn renewed_after_release(&self) -> Option<TracedCause<'a>> {
        // If the application never unlocked, or less often than it locked, the lock is not at fault.
        let Leak { trace, lease, operation, .. } = *self;
        let is_inner = trace
            .hold_at(lease.holder, Some(lease.lock), operation.start)
            .is_some_and(|hold| hold.contains(operation.end));
        if (operation.phase == Phase::Release && is_inner)
            || (operation.phase != Phase::Release && operation.has_succeeded())
        {
            return None;
        }
        let claim = Statement::new(
            tr!(
                "{name} gave up the lock at {at}, but its renewals kept the lease alive {until}.",
                name = self.trace.name(self.lease.holder),
                at = self.violation.from,
                until = names::until(self.violation)
            ),
            tr!(
                "{name} gave up the lock, but its watchdog went on renewing it.",
                name = self.trace.name(self.lease.holder)
            ),
        );
        Some(self.finding(CauseKind::RenewedAfterRelease, Phase::Renew, claim))
    }

    /// Builds a finding that blames the holder's commands of `phase`, rated by how long the lease stayed unused.
    fn finding(&self, kind: CauseKind, phase: Phase, claim: impl Into<Statement>) -> TracedCause<'a> {
        let Leak { trace, violation, lease, operation } = *self;
        let unused_since = match violation.kind {
            Some(ViolationKind::OwnKey) => violation.from,
            _ => trace.time(violation.event).min(trace.time(operation.end)),
        };
        let creator = if phase == Phase::Renew { None } else { trace.creator(lease) };
        let finding = kind
            .at(violation.event.min(operation.end), claim)
            .by(lease.holder, phase)
            .citing(self.last_attempt(phase))
            .citing(creator);
        rate_leftover(trace, finding, lease, violation.until.since(unused_since))
    }

    fn last_attempt(&self, phase: Phase) -> Vec<Call<'a>> {
        self.trace.last_attempt(self.lease.holder, phase, self.lease.start..self.violation.event + 1)
    }
}

/// Returns a vote for `lease` that an earlier attempt of `acquire` had got, and did not try to undo when it failed.
fn stale_vote<'a>(trace: &Trace<'a>, lease: &Lease, acquire: &LockOperation) -> Option<Call<'a>> {
    if !trace.header.uses_quorum() {
        return None;
    }
    let creator = trace.creator(lease)?;
    let calls: Vec<Call> = trace.calls_of(lease.holder, acquire.start..creator.sent).collect();
    let previous_try = calls.iter().rfind(|call| call.node == creator.node && call.is_repeat_of(&creator))?;
    // The earlier attempts end where the previous try on the creator's node finished.
    let mut votes = calls.iter().filter(|call| trace.time(call.sent) <= trace.time(previous_try.end()));
    votes.rfind(|call| call.is_answered() && trace.has_stored(**call) && !may_be_undone(trace, call, &calls)).copied()
}

/// Returns whether a fault or a rival replaced or removed the owner token, so that `release` cannot recognize `lease`.
fn has_lost_token(trace: &Trace, lease: &Lease, release: &LockOperation) -> bool {
    was_overwritten_late(trace, lease, release)
        || was_overwritten_by_rival(trace, lease, release)
        || was_partly_evicted(trace, lease, release)
}

/// Returns whether another client's plain command, such as `GETSET`, changed the value of `lease` before `release`.
fn was_overwritten_by_rival(trace: &Trace, lease: &Lease, release: &LockOperation) -> bool {
    let earlier = lease.terms.iter().filter(|term| term.position < release.start);
    let mut writes = earlier.filter_map(|term| trace.call_behind(term.position));
    writes.any(|write| write.client != lease.holder && !write.is_script() && trace.has_changed_value(write))
}

/// Returns whether a timed-out command of an earlier acquire has replaced the token that `release` presents.
fn was_overwritten_late(trace: &Trace, lease: &Lease, release: &LockOperation) -> bool {
    let Some(hold) = trace.hold_at(release.client, Some(release.lock), release.start) else { return false };
    let own = trace.calls(hold.client, Phase::Acquire, hold.requested..hold.entered);
    let mut writes = lease.terms.iter().filter_map(|term| trace.call_behind(term.position));
    writes.any(|write| {
        let is_late = write.failed < hold.requested && write.executed > hold.requested;
        is_late && write.client == hold.client && own.clone().all(|call| call.command != write.command)
    })
}

/// Returns whether the server evicted one of the keys of `lease`, which lasted nevertheless, before `release`.
fn was_partly_evicted(trace: &Trace, lease: &Lease, release: &LockOperation) -> bool {
    if trace.header.uses_quorum() {
        return false;
    }
    let Some(creator) = trace.creator(lease) else { return false };
    trace.faults(lease.start..release.end).any(|fault| match fault.event {
        FaultEvent::Evicted { key, .. } => trace.changes(creator).any(|change| *change.key == **key),
        _ => false,
    })
}

fn was_cut_off(trace: &Trace, operation: &LockOperation) -> bool {
    trace.time_with(operation.start..operation.end, |faults| trace.is_cut_off(faults, operation.client)) > Span::ZERO
}

/// Rates a leftover `lease` as negligible if it was `unused` only briefly. Otherwise it is a defect if it needed no
/// fault or if renewals kept it for long, and else a warning. A wrong TTL is left to `bounded-lease`.
fn rate_leftover<'a>(trace: &Trace, finding: TracedCause<'a>, lease: &Lease, unused: Span) -> TracedCause<'a> {
    let later_terms = lease.terms.iter().filter(|term| term.position > finding.event);
    let is_renewed =
        later_terms.filter_map(|term| trace.call_behind(term.position)).any(|call| call.phase == Phase::Renew);
    let is_kept_alive = finding.operation == Phase::Renew || (finding.operation == Phase::Release && is_renewed);
    let is_blocking = is_kept_alive && trace.is_long_block(unused);
    let needed_fault = trace.is_influenced(lease.holder, flow::requested_at(trace, lease)..finding.event);
    let is_brief = trace.minus_margin(unused) < trace.percent_of_ttl(BRIEF_PERCENT);
    finding.affecting(lease).defect_if(is_blocking || !needed_fault).negligible_if(is_brief)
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
    let no_unlock = Action::Command(Phase::Release).not_by(client, write.sent..trace.next_acquire(client, end));
    let finding = CauseKind::NoRollback.at(end, claim).by(client, Phase::Acquire).citing([write]).lacking([no_unlock]);
    // A queue can also grant the lock after the failure, in the course of another client's command.
    let leftover = trace.leases.during(lock, end..next).find(|lease| lease.holder == client && lease.start < next);
    match leftover {
        // The lease was left by an earlier acquire. This one only extended it, and so has nothing to roll back.
        Some(lease) if lease.start < start && !trace.has_changed_value(write) => None,
        Some(lease) => {
            let unused = trace.end_time(lease).since(trace.time(end.max(lease.start)));
            Some(rate_leftover(trace, finding, lease, unused))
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
fn late_renewal<'a>(trace: &Trace<'a>, release: &LockOperation) -> Option<TracedCause<'a>> {
    let LockOperation { client, end, .. } = *release;
    // One renewal can race with the release, so only a second one shows that the watchdog is still running.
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
