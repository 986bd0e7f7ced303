//! Traces a blocked client back to the lease, server or other client in its way.

use std::collections::BTreeSet;
use std::ops::Range;

use super::leftover::{abandoned, leak};
use super::{CauseKind, Finding, expiry};
use crate::check::{Property, Report, Violation};
use crate::explain::names;
use crate::explain::trace::{Call, Trace};
use crate::history::{ClientEvent, EndReason, EventKind, FaultEvent, Lease, LockEvent, NEVER, Phase};
use crate::i18n::Text;
use crate::time::Time;
use crate::tr;
use crate::wire::{ClientId, Command, LockId};

/// Explains a cycle in the wait-for graph.
pub fn cycle<'a>(trace: &Trace<'a>, report: &Report, violation: &Violation) -> Option<Finding<'a>> {
    let (client, end) = (*violation.clients.first()?, violation.event);
    if trace.holds.iter().any(|hold| hold.client == client && (hold.entered..hold.left).contains(&end)) {
        return Some(circular_wait(trace, &violation.clients, end));
    }
    let mut leases = trace.leases.during(violation.lock?, end.saturating_sub(1)..end);
    abandoned(trace, report, leases.find(|lease| lease.holder == client)?)
}

/// Describes clients that wait for each other before `end`, or one that waits for itself.
pub fn circular_wait<'a>(trace: &Trace<'a>, clients: &[ClientId], end: usize) -> Finding<'a> {
    let request = |client: &ClientId| {
        let (start, _) = trace.lock_events(*client, 0..end).rfind(|(_, event)| **event == LockEvent::Acquiring)?;
        trace.calls(*client, Phase::Acquire, start..end).find(|call| !call.is_housekeeping())
    };
    let calls: Vec<Call> = clients.iter().filter_map(request).collect();
    let position = calls.iter().map(Call::position).max().unwrap_or(end);
    let names = names::clients(trace.header, clients);
    let (kind, claim) = match clients {
        [_] => {
            (CauseKind::Reentry, tr!("{names} asked for a lock that it already held, and waited for itself.", names))
        }
        _ => (CauseKind::LockOrder, tr!("{names} each held one lock while waiting for another's.", names)),
    };
    kind.at(position, claim).citing(calls)
}

/// Explains why no client acquired an unused lock in time.
pub fn stall<'a>(trace: &Trace<'a>, report: &Report, violation: &Violation) -> Option<Finding<'a>> {
    let position = |at: Time| trace.history.events.partition_point(|event| event.at < at);
    let range = position(violation.from)..position(violation.until);
    let last_caller = || trace.calls.iter().rfind(|call| call.phase == Phase::Acquire && call.sent < range.end);
    let client = violation.clients.first().copied().or_else(|| Some(last_caller()?.client))?;
    obstacle(trace, report, client, violation.lock?, range)
}

/// Finds what kept `client` from the lock during `range`: a lease, the servers, or its own way of acquiring.
fn obstacle<'a>(
    trace: &Trace<'a>,
    report: &Report,
    client: ClientId,
    lock: LockId,
    range: Range<usize>,
) -> Option<Finding<'a>> {
    let covered = |lease: &&Lease| trace.span(lease.start.max(range.start)..lease.end.min(range.end)).0;
    let is_leftover =
        |lease: &&Lease| lease.end >= range.end || lease.ended_by.is_some_and(|(_, by)| by != Some(lease.holder));
    let longest = trace.leases.during(lock, range.clone()).filter(is_leftover).max_by_key(covered);
    let (name, nodes) = (trace.name(client), if trace.header.uses_quorum() { trace.header.nodes.len() } else { 1 });
    let is_over = |call: &Call| call.received.min(call.failed) < range.end;
    let calls = || trace.calls(client, Phase::Acquire, 0..range.end).rev();
    let last = calls().next();
    let is_refused = |call: &Call| call.reply.map_or(call.executed == NEVER, |reply| reply.is_transient_error());
    let failed: Vec<Call> = calls().filter(is_over).take(nodes).filter(is_refused).collect();
    let unreachable: BTreeSet<String> = failed.iter().map(|call| names::node(trace.header, call.node)).collect();
    if unreachable.len() * 2 >= nodes || (last.is_none() && longest.is_none()) {
        let servers: Vec<String> = unreachable.into_iter().collect();
        let servers = if servers.is_empty() { tr!("the lock service") } else { tr!("{servers}", servers) };
        let claim = tr!(
            "{name} could not acquire the lock because {servers} could not be reached or refused requests.",
            name,
            servers
        );
        return Some(CauseKind::Outage.at(range.start, claim).citing(failed.first().copied()));
    }
    if let Some(lease) = longest.filter(|lease| covered(lease) >= trace.span(range.clone()).0 / 2) {
        let is_unheard = trace.creator(lease).is_some_and(|call| call.client == client && !is_over(&call));
        // If nothing was left to happen after the lease had ended, the client would have waited for ever.
        let is_idle =
            trace.events(lease.end.min(range.end)..range.end).any(|(_, kind)| *kind == EventKind::End(EndReason::Idle));
        let is_never_woken = is_idle && last.is_some_and(|call| !is_over(&call));
        if !is_unheard && !is_never_woken {
            return abandoned(trace, report, lease);
        }
    }
    let is_long = |call: &Call| {
        let end = call.received.min(call.failed).min(range.end);
        trace.span(call.sent..end).0 >= trace.span(range.clone()).0 / 2
    };
    if let Some(call) = calls()
        .find(|call| is_long(call) && call.received.min(call.failed) > range.start)
        .filter(|call| awaits_signal(trace, call))
    {
        let claim = tr!("No other client was using the lock, but {name} stayed blocked waiting for a signal.", name);
        return Some(CauseKind::MissedWakeup.at(call.sent, claim).citing([call]));
    }
    if let Some(call) = last.filter(|call| !is_over(call) && is_long(call)) {
        let claim = tr!("{name} kept waiting for a reply that did not arrive.", name);
        return Some(CauseKind::NoTimeout.at(call.sent, claim).citing([call]));
    }
    let end = calls().find(is_over).map_or(range.end, |call| call.sent + 1);
    let attempt = trace.last_attempt(client, Phase::Acquire, 0..end);
    let leaked = report
        .verdict(Property::NoLeak)
        .violations()
        .iter()
        .find(|leak| leak.lock == Some(lock) && range.contains(&leak.event));
    let leaked = leaked.and_then(|found| leak(trace, trace.leases.find(lock, found.grant?)?, found));
    if let Some(finding) = leaked.filter(|_| failed.is_empty()).or_else(|| foreign_key(trace, *attempt.first()?)) {
        return Some(finding);
    }
    let (kind, reason) = failed_attempt(trace, &attempt, &failed);
    let claim = tr!("No other client was using the lock, but {name} did not acquire it: {reason}.", name, reason);
    Some(kind.at(range.start, claim).citing(attempt).citing(failed.first().copied()))
}

/// Returns whether a command blocked on an empty list or sorted set, and no fault can have withheld its reply.
fn awaits_signal(trace: &Trace, call: &Call) -> bool {
    let is_blocked = matches!(trace.history.events[call.position()].kind, EventKind::Executed { reply: None, .. });
    let is_elsewhere = |fault: &FaultEvent| matches!(fault, FaultEvent::Crashed { client } if *client != call.client);
    is_blocked
        && Command::is_blocking_pop(&call.command.name())
        && trace.faults(call.sent..call.received.min(call.failed)).all(|(_, fault)| is_elsewhere(fault))
}

/// Detects that `refused` met a key which an injected command had written.
fn foreign_key<'a>(trace: &Trace<'a>, refused: Call<'a>) -> Option<Finding<'a>> {
    let (written, key, is_foreign) =
        trace.events(0..refused.position()).rev().find_map(|(position, kind)| match kind {
            EventKind::Key { node, key, record, .. }
                if *node == refused.node && refused.command.str_args()?.contains(&&**key) =>
            {
                Some((position, key, record.as_ref().is_some_and(|record| record.created_by.is_none())))
            }
            _ => None,
        })?;
    let (_, FaultEvent::Operator { command, .. }) = trace.faults(0..written).next_back()? else { return None };
    let claim = tr!(
        "{name} could not acquire the lock, because `{command}` had stored other data in the key \"{key}\".",
        name = trace.name(refused.client),
        command = names::command(trace.header, command, None),
        key = names::shorten(key)
    );
    is_foreign.then(|| CauseKind::KeyInUse.at(written, claim).citing([refused]))
}

/// Says how an attempt on a free lock went wrong. `failed` are its commands that no server executed.
fn failed_attempt(trace: &Trace, attempt: &[Call], failed: &[Call]) -> (CauseKind, Text) {
    let reason = if attempt.iter().any(|call| call.command.name().starts_with("WAIT")) {
        return (CauseKind::Outage, tr!("too few replicas confirmed its write"));
    } else if !failed.is_empty() {
        tr!("it failed although only a minority of the nodes was unreachable")
    } else if attempt.iter().any(Call::is_error) {
        tr!("the server answered with an error")
    } else if trace.header.uses_quorum() {
        tr!("none of its attempts won a majority of the nodes in time")
    } else if let crashed @ [_, ..] = &crashed_waiters(trace, attempt.last().map_or(0, Call::position))[..] {
        tr!("it was still refused after {crashed} had crashed while waiting, leaving entries on the server", crashed)
    } else {
        tr!("its last attempt did not succeed")
    };
    (CauseKind::Stalled, reason)
}

/// Names the clients that crashed before `end` during an acquire that had written to a server.
fn crashed_waiters(trace: &Trace, end: usize) -> Vec<String> {
    let crashed = trace.faults(0..end).filter_map(|(position, fault)| {
        let FaultEvent::Crashed { client } = *fault else { return None };
        let (start, LockEvent::Acquiring) = trace.lock_events(client, 0..position).next_back()? else { return None };
        trace.calls(client, Phase::Acquire, start..position).any(|call| call.wrote).then(|| trace.name(client))
    });
    crashed.collect()
}

/// Explains a job that never took effect, from the last client that failed to run it.
pub fn missed_job<'a>(trace: &Trace<'a>, report: &Report) -> Option<Finding<'a>> {
    let refusal = trace.events(0..NEVER).rev().find_map(|(position, kind)| match *kind {
        EventKind::Client { client, event: ClientEvent::Lock { lock, event: LockEvent::AcquireFailed { .. } } } => {
            Some((client, lock, position..position))
        }
        _ => None,
    });
    let state = expiry::state_before(trace, NEVER);
    let end = trace.history.events.len();
    let waiter = state.iter_clients().find_map(|(id, client)| Some((id, client.waiting?.lock, end..end)));
    if let Some((client, lock, range)) = waiter.or(refusal)
        && let Some(finding) = obstacle(trace, report, client, lock, range.clone())
        && (finding.kind == CauseKind::Outage || !expiry::state_before(trace, range.end).is_occupied(lock))
    {
        return Some(finding);
    }
    let stop = trace.events(0..NEVER).filter_map(|(position, kind)| match *kind {
        EventKind::Client { client, event: ClientEvent::Finished { done } } => Some((done, position, client)),
        _ => None,
    });
    let crash = trace.faults(0..NEVER).find_map(|(position, fault)| match fault {
        FaultEvent::Crashed { client } => Some((position, *client)),
        _ => None,
    });
    let (position, client) = crash.or(stop.min().map(|(_, position, client)| (position, client)))?;
    let claim = tr!(
        "A run of the job had not taken effect when {name} {stopped} at {at}, and no client repeated it.",
        name = trace.name(client),
        stopped = if crash.is_some() { tr!("crashed") } else { tr!("stopped") },
        at = trace.time(position)
    );
    Some(CauseKind::GaveUp.at(position, claim))
}

/// Describes the acquire that overtook a waiter.
pub fn overtaking<'a>(trace: &Trace<'a>, violation: &Violation) -> Option<Finding<'a>> {
    let [winner, waiter] = violation.clients[..] else { return None };
    let claim = tr!(
        "The lock service served {winner} first, although {waiter} had started to acquire earlier.",
        winner = trace.name(winner),
        waiter = trace.name(waiter)
    );
    let calls = [waiter, winner].map(|client| trace.last_attempt(client, Phase::Acquire, 0..violation.event).pop());
    let was_disturbed = trace.faults(0..violation.event).next().is_some();
    let kind = if was_disturbed { CauseKind::LostPlace } else { CauseKind::Unfair };
    Some(kind.at(violation.event, claim).citing(calls.into_iter().flatten()))
}
