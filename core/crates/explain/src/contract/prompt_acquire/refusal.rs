//! Why the attempts on a free lock did not succeed: an error, a faulty node, or the lock's own logic.
//!
//! Throughout, `range` is the part of the history in which the lock was free, and `claim` is the sentence that says so.

use std::collections::BTreeSet;
use std::ops::Range;

use locklab_history::{ActiveFault, ActiveFaults, EventKind, KeyChange, Machine, NEVER, Phase};
use locklab_i18n::{Text, tr};

use crate::contract::flow;
use crate::finding::TracedCause;
use crate::tolerance::{SLOW_REPLY_PERCENT, is_most_of};
use crate::trace::{Call, LockOperation, Trace};
use crate::{CauseKind, names};

/// Says what kept the attempts within `range` from a free lock.
///
/// Returns `None` if the lock has a single node and is not to blame. A quorum lock always gets a finding.
pub fn explain<'a>(
    trace: &Trace<'a>,
    acquire: &LockOperation,
    range: Range<usize>,
    claim: Text,
) -> Option<TracedCause<'a>> {
    let calls: Vec<Call> = trace.calls(acquire.client, Phase::Acquire, acquire.start..range.end).collect();
    if let Some(error) = persistent_error(&calls, &range) {
        return Some(CauseKind::AcquireError.at(range.start, claim).citing([error]));
    }
    if trace.header.uses_quorum() {
        // The rollback of an attempt can also wait for a node.
        let rollbacks = trace.calls(acquire.client, Phase::Release, acquire.start..range.end);
        let stuck = rollbacks.filter(|call| {
            let waited = trace.span(call.sent.max(range.start)..call.end().min(range.end));
            call.received == NEVER && is_most_of(waited, trace.span(range.clone()))
        });
        let calls: Vec<Call> = stuck.chain(calls).collect();
        Some(on_quorum(trace, &calls, range, claim))
    } else {
        on_single_node(trace, acquire, &calls, range, claim)
    }
}

/// Blames the lock's own logic, unless no command had finished or the service itself failed.
fn on_single_node<'a>(
    trace: &Trace<'a>,
    acquire: &LockOperation,
    calls: &[Call<'a>],
    range: Range<usize>,
    claim: Text,
) -> Option<TracedCause<'a>> {
    let last_finished = calls.iter().rfind(|call| call.end() < range.end)?;
    if trace.was_ever(range.clone(), has_failed_node) || is_unserved(last_finished, &range) {
        return None;
    }
    let attempt = trace.last_attempt(acquire.client, Phase::Acquire, acquire.start..range.end);
    let finding = CauseKind::Stalled.at(range.start, claim).citing(attempt);
    if meets_marker(trace, last_finished) {
        let fix = tr!(
            "Another key turned the acquire away. If that is intended, as for a job that runs once, review the lock without that test."
        );
        return Some(finding.citing([*last_finished]).warning().with_fix(fix));
    }
    Some(finding)
}

/// Returns whether `call` read a marker, such as "job done": a key outside the lock that a release has created.
fn meets_marker(trace: &Trace, call: &Call) -> bool {
    let last_change = trace.events(0..call.end()).rev().find_map(|(position, kind)| match kind {
        EventKind::Key { key, change, .. }
            if *change != KeyChange::Changed && trace.header.is_side_key(key) && flow::may_read(call, key) =>
        {
            Some((position, *change))
        }
        _ => None,
    });
    let Some((position, KeyChange::Created)) = last_change else { return false };
    trace.call_behind(position).is_some_and(|writer| writer.phase == Phase::Release)
}

/// Names the kind of faulty node that the lock failed to tolerate. If there was none, blames the lock's own logic.
fn on_quorum<'a>(trace: &Trace<'a>, calls: &[Call<'a>], range: Range<usize>, claim: Text) -> TracedCause<'a> {
    if let Some(refusal) = first_refusal(trace, calls, &range) {
        let node = names::node(trace.header, refusal.node);
        let finding = CauseKind::Stalled.at(range.start, claim).citing([refusal]);
        return finding.adding(tr!("The key already existed on {node}.", node));
    }
    let last_held_up = calls.iter().copied().rfind(|call| is_unserved(call, &range) || is_slow(trace, call, &range));
    match last_held_up {
        Some(call) if trace.has_failed_fast(&call) => CauseKind::FailedNode.at(range.start, claim).citing([call]),
        Some(call) => silent_node(trace, call, range, claim),
        None if trace.was_ever(range.clone(), has_failed_node) => CauseKind::FailedNode.at(range.start, claim),
        None => CauseKind::Stalled.at(range.start, claim).citing(calls.last().copied()),
    }
}

/// Finds a node whose first answer within `range` was a refusal because the lock's key already existed there.
///
/// The acquire then lacked the [vote](crate::contract::no_leftovers) of a node that worked, so the failure of another
/// node proves nothing.
fn first_refusal<'a>(trace: &Trace<'a>, calls: &[Call<'a>], range: &Range<usize>) -> Option<Call<'a>> {
    let mut nodes = BTreeSet::new();
    let answered = calls.iter().filter(|call| call.is_answered() && call.executed >= range.start);
    let mut first_answers = answered.filter(|call| !trace.is_on_side_key(call) && nodes.insert(call.node));
    let has_met_vote = |call: &&Call| call.first_key().is_some_and(|key| trace.record_before(call, key).is_some());
    first_answers.find(|call| !call.wrote && has_met_vote(call)).copied()
}

/// Blames the node that did not answer `call` in time, with the remedy that the client still lacks.
fn silent_node<'a>(trace: &Trace<'a>, call: Call<'a>, range: Range<usize>, claim: Text) -> TracedCause<'a> {
    let finding = CauseKind::SilentNode.at(range.start, claim).citing([call]);
    if call.failed == NEVER {
        return finding;
    }
    let timeout = trace.span(call.sent..call.failed);
    finding.with_fix(if timeout > trace.percent_of_ttl(SLOW_REPLY_PERCENT) {
        tr!("Use a timeout far below the TTL, and count it as one missing vote. This request took {timeout}.", timeout)
    } else {
        tr!("Count a timeout as one missing vote, and go on to the other nodes.")
    })
}

/// Returns the last command that was answered within `range`, if all those answers were permanent errors.
fn persistent_error<'a>(calls: &[Call<'a>], range: &Range<usize>) -> Option<Call<'a>> {
    let answered: Vec<&Call> =
        calls.iter().filter(|call| call.executed >= range.start && call.received < range.end).collect();
    let last = **answered.last()?;
    let are_all_permanent_errors = answered.iter().all(|call| call.has_error_reply() && !call.is_rejected());
    // If the client reacted to the error but that command was lost, the error is not the lock's fault.
    // `failed` is where the client learned that it would get no reply, or `NEVER` (`usize::MAX`) if it did not.
    let has_lost_follow_up = calls.iter().any(|later| later.sent >= last.received && later.failed < range.end);
    if has_lost_follow_up || !are_all_permanent_errors {
        return None;
    }
    Some(last)
}

fn has_failed_node(faults: &ActiveFaults) -> bool {
    faults.iter().any(|fault| matches!(fault, ActiveFault::Down(_) | ActiveFault::Partition(Machine::Node(_), _)))
}

/// Returns whether `call` was outstanding within `range`, and got either no reply in it or a transient error.
fn is_unserved(call: &Call, range: &Range<usize>) -> bool {
    // `end()` is where the client stopped waiting. Without a reply, `received` is `NEVER`, which is after any event.
    let is_unanswered = call.end() >= range.start && call.received > range.end;
    let is_rejected = call.received >= range.start && call.is_rejected();
    is_unanswered || is_rejected
}

/// Returns whether the reply to `call` was late, and had not arrived before `range`. A blocking command is never late.
fn is_slow(trace: &Trace, call: &Call, range: &Range<usize>) -> bool {
    let waited = trace.span(call.sent..call.end().min(range.end));
    call.received >= range.start && waited > trace.percent_of_ttl(SLOW_REPLY_PERCENT) && !trace.is_blocked(call)
}
