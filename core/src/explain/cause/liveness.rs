//! Traces a blocked client back to the lease in its way, and explains why that lease remained.

use std::collections::BTreeSet;
use std::ops::Range;

use super::{CauseKind, Finding, command, expiry};
use crate::check::{Manner, Property, Report, Violation};
use crate::explain::names;
use crate::explain::trace::{Call, Lease, NEVER, Trace};
use crate::history::{ClientEvent, EndReason, EventKind, FaultEvent, LeaveReason, LockEvent, Phase};
use crate::i18n::Text;
use crate::time::Time;
use crate::tr;
use crate::wire::{ClientId, LockId};

/// Explains a violation of `no-leak`.
pub fn leak<'a>(trace: &Trace<'a>, lease: &Lease, violation: &Violation) -> Option<Finding<'a>> {
    let (holder, name, end) = (lease.holder, trace.name(lease.holder), violation.event + 1);
    let until = names::until(violation);
    let attempt = |phase| trace.last_attempt(holder, phase, lease.start..end);
    let finding = match violation.manner? {
        Manner::IneffectiveRelease => {
            let claim = tr!(
                "{name} held the lock, but its release left the lease in place {until}.",
                "{name} 是锁的持有者，但它的释放操作没有解除租约，锁一直被占用，{until}。",
                name,
                until
            );
            let twice = attempt(Phase::Acquire).into_iter().find_map(|call| command::repeated(trace, call));
            let release = attempt(Phase::Release);
            let position = release.last().map_or(violation.event, Call::position);
            twice
                .unwrap_or_else(|| CauseKind::IneffectiveRelease.at(position, claim).with_fix(release_fix(&release)))
                .citing(release)
        }
        Manner::OwnKey => {
            let claim = tr!(
                "{name} was refused by its own key: its earlier attempt had taken the lock, which then stayed unused {until}.",
                "{name} 被自己的键拒绝：它先前的尝试已经拿到锁，此后锁一直无人使用，{until}。",
                name,
                until
            );
            let creator = trace.creator(lease)?;
            let mut later = trace.calls(holder, Phase::Acquire, lease.start..end);
            let retry =
                later.find(|call| !call.wrote && call.reply.is_some() && call.command.is_like(creator.command))?;
            CauseKind::OwnKey.at(retry.position(), claim).citing([retry])
        }
        Manner::FailedAcquire => {
            let claim = tr!(
                "{name}'s acquire reported failure after it had taken the lock, and left the lease in place {until}.",
                "{name} 的获取操作拿到锁之后却返回失败，并且没有解除租约，锁一直被占用，{until}。",
                name,
                until
            );
            CauseKind::NoRollback
                .at(violation.event, claim)
                .citing(attempt(Phase::Acquire).pop())
                .citing(attempt(Phase::Release))
        }
        Manner::RenewedAfterWork => {
            let (kind, ending) = departure(trace, lease);
            let kind = if kind == CauseKind::NoUnlock { kind } else { CauseKind::RenewedAfterRelease };
            let claim = tr!(
                "{ending}, and its renewals kept the unused lock alive {until}.",
                "{ending}，而它的续期让这把无人使用的锁一直有效，{until}。",
                ending,
                until
            );
            return Some(kind.at(violation.event, claim).citing(attempt(Phase::Release)).citing(attempt(Phase::Renew)));
        }
        Manner::Removed | Manner::Extended | Manner::Shortened => return None,
    };
    Some(finding.citing(trace.creator(lease)))
}

/// Returns the remedy for a release whose commands left the lease in place.
fn release_fix(release: &[Call]) -> Text {
    match release.last() {
        None => tr!(
            "The release sent no command: make it remove the lease. If the lease is meant to expire, do not unlock.",
            "释放操作没有发送任何命令，应让它解除租约。如果本意是等待租约到期，就不要执行释放。"
        ),
        Some(call) if call.is_error() => tr!(
            "Fix or handle the error that the server returns for the release.",
            "修复或处理服务器对释放命令返回的错误。"
        ),
        Some(_) => CauseKind::IneffectiveRelease.fix(),
    }
}

/// Detects a lease that is renewed for work that never resumes. No property forbids this: the lock is still in use.
pub fn hung_holder<'a>(trace: &Trace<'a>) -> Option<Finding<'a>> {
    trace.faults(0..NEVER).find_map(|(position, fault)| {
        let FaultEvent::Paused { client, worker_only: true, duration: None } = *fault else { return None };
        let hold = trace.hold_at(client, None, position).filter(|hold| hold.left == NEVER)?;
        let lease = trace
            .leases_during(hold.lock, position..NEVER)
            .find(|lease| lease.holder == client && lease.end == NEVER)?;
        let renewal = trace
            .origin(lease.last_term().position)
            .filter(|call| call.phase == Phase::Renew && call.sent > position)?;
        let claim = tr!(
            "{name}'s work hung at {at}, but its renewals kept the lock held until the run ended.",
            "{name} 的工作在 {at}挂起，续期却让锁一直被占用到运行结束。",
            name = trace.name(client),
            at = trace.time(position)
        );
        Some(CauseKind::HungHolder.at(position, claim).citing([renewal]))
    })
}

/// Says how the holder stopped using a lease without ending it.
fn departure(trace: &Trace, lease: &Lease) -> (CauseKind, Text) {
    let name = trace.name(lease.holder);
    let found = trace.events(lease.start..lease.end).find_map(|(position, kind)| {
        let at = trace.time(position);
        match *kind {
            EventKind::Fault(FaultEvent::Crashed { client }) if client == lease.holder => {
                Some((CauseKind::Abandoned, tr!("{name} crashed at {at}", "{name} 在 {at}崩溃", name, at)))
            }
            EventKind::Client { client, event: ClientEvent::Left { lock, reason, .. } }
                if (client, lock) == (lease.holder, lease.lock) && reason != LeaveReason::Crashed =>
            {
                Some(if reason == LeaveReason::Aborted {
                    let text = tr!(
                        "{name} ended its work at {at} without unlocking",
                        "{name} 在 {at}结束工作却没有释放锁",
                        name,
                        at
                    );
                    (CauseKind::NoUnlock, text)
                } else {
                    let text = tr!(
                        "{name}'s release at {at} did not free the lock",
                        "{name} 在 {at}的释放没能解除锁",
                        name,
                        at
                    );
                    (CauseKind::Abandoned, text)
                })
            }
            _ => None,
        }
    });
    found.unwrap_or((CauseKind::Abandoned, tr!("{name} never released the lock", "{name} 始终没有释放锁", name)))
}

/// Explains why a lease outlived its use.
pub fn abandoned<'a>(trace: &Trace<'a>, report: &Report, lease: &Lease) -> Option<Finding<'a>> {
    let is_about = |violation: &&Violation| {
        let id = violation.lock.zip(violation.grant);
        id.and_then(|id| trace.leases.get(&id)).is_some_and(|other| other.start == lease.start)
    };
    let about = |property| report.verdict(property).violations().iter().find(is_about);
    if let Some(violation) = about(Property::NoLeak) {
        // With the intended TTL, a lease that nobody renews would not have blocked anyone for long.
        let is_too_long = lease.terms.len() == 1 && trace.length(lease.last_term()) > trace.header.ttl;
        return expiry::wrong_unit(trace, lease).filter(|_| is_too_long).or_else(|| leak(trace, lease, violation));
    }
    if let Some(extension) = about(Property::NoForeignRelease).filter(|found| found.manner == Some(Manner::Extended)) {
        return command::interference(trace, lease, extension.event);
    }
    let ((kind, ending), term) = (departure(trace, lease), lease.last_term());
    let set_by = trace.origin(term.position);
    if let Some(at) = term.expires_at {
        let claim = tr!(
            "{ending}, and its lease, valid until {at}, kept other attempts out.",
            "{ending}，而它的租约有效期到 {at}，挡住了其他获取尝试。",
            ending,
            at
        );
        return expiry::wrong_unit(trace, lease).or(Some(kind.at(term.position, claim).citing(set_by)));
    }
    if let Some(next) = set_by.and_then(|call| pending_expiry(trace, call)) {
        let claim = tr!(
            "The lock is created first and gets its TTL from a separate command{next}; {ending} before that took effect, so the lock never expires.",
            "锁先被创建，再由另一条命令{next}设置 TTL；该命令生效之前，{ending}，锁因此永不过期。",
            next,
            ending
        );
        return Some(CauseKind::SeparateExpiry.at(term.position, claim).citing(set_by));
    }
    let claim = tr!("{ending}, and the lock has no TTL to free it.", "{ending}，而锁没有 TTL，不会自动解除。", ending);
    let kind = if kind == CauseKind::NoUnlock { kind } else { CauseKind::NoExpiry };
    Some(kind.at(term.position, claim).citing(set_by))
}

/// Names the command that was to set the TTL after `creator`, if the history or the definition shows one.
fn pending_expiry(trace: &Trace, creator: Call) -> Option<Text> {
    let expires = |name: &str| name.to_ascii_uppercase().contains("EXPIRE");
    let line = creator.location.map_or(NEVER, |location| usize::from(location.line));
    let rest = trace.header.definition.lines().zip(1_u32..).skip(line).take_while(|(text, _)| !text.ends_with(':'));
    let mut commands = rest.filter_map(|(text, number)| Some((text.split_whitespace().next()?, number)));
    if let Some((name, number)) = commands.find(|(name, _)| expires(name)) {
        return Some(tr!(" (`{name}`, line {number})", "（`{name}`，第 {number} 行）", name, number));
    }
    let call = trace.calls.iter().find(|call| call.phase == creator.phase && expires(&call.command.name()))?;
    Some(tr!(" (`{name}`)", "（`{name}`）", name = call.command.name()))
}

/// Explains a cycle in the wait-for graph.
pub fn cycle<'a>(trace: &Trace<'a>, report: &Report, violation: &Violation) -> Option<Finding<'a>> {
    let (client, end) = (*violation.clients.first()?, violation.event);
    if trace.holds.iter().any(|hold| hold.client == client && (hold.entered..hold.left).contains(&end)) {
        return Some(circular_wait(trace, &violation.clients, end));
    }
    let mut leases = trace.leases_during(violation.lock?, end.saturating_sub(1)..end);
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
        [_] => (
            CauseKind::Reentry,
            tr!(
                "{names} asked for a lock that it already held, and waited for itself.",
                "{names} 再次请求自己已持有的锁，于是陷入对自己的等待。",
                names
            ),
        ),
        _ => (
            CauseKind::LockOrder,
            tr!(
                "{names} each held one lock while waiting for another's.",
                "{names} 各自持有一把锁，同时等待对方的锁。",
                names
            ),
        ),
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
    let longest = trace.leases_during(lock, range.clone()).filter(is_leftover).max_by_key(covered);
    let (name, nodes) = (trace.name(client), if trace.is_quorum() { trace.header.nodes.len() } else { 1 });
    let is_over = |call: &Call| call.received.min(call.failed) < range.end;
    let calls = || trace.calls(client, Phase::Acquire, 0..range.end).rev();
    let last = calls().next();
    let is_refused = |call: &Call| call.reply.map_or(call.executed == NEVER, |reply| reply.is_transient_error());
    let failed: Vec<Call> = calls().filter(is_over).take(nodes).filter(is_refused).collect();
    let unreachable: BTreeSet<String> = failed.iter().map(|call| names::node(trace.header, call.node)).collect();
    if unreachable.len() * 2 >= nodes || (last.is_none() && longest.is_none()) {
        let servers: Vec<String> = unreachable.into_iter().collect();
        let servers = if servers.is_empty() {
            tr!("the lock service", "锁服务")
        } else {
            tr!("{servers}", "{servers} ", servers)
        };
        let claim = tr!(
            "{name} could not acquire the lock because {servers} could not be reached or refused requests.",
            "{servers}不可达或拒绝请求，{name} 因此无法获取锁。",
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
    let is_hanging =
        |call: &Call| !is_over(call) && trace.span(call.sent..range.end).0 >= trace.span(range.clone()).0 / 2;
    if let Some(call) = last.filter(is_hanging) {
        let claim =
            tr!("{name} kept waiting for a reply that did not arrive.", "{name} 一直在等待一个没有到达的回复。", name);
        return Some(CauseKind::NoTimeout.at(call.sent, claim).citing([call]));
    }
    let end = calls().find(is_over).map_or(range.end, |call| call.sent + 1);
    let attempt = trace.last_attempt(client, Phase::Acquire, 0..end);
    let (kind, reason) = failed_attempt(trace, &attempt, &failed);
    let claim = tr!(
        "No other client was using the lock, but {name} did not acquire it: {reason}.",
        "没有其他客户端在使用锁，{name} 却没能获取：{reason}。",
        name,
        reason
    );
    Some(kind.at(range.start, claim).citing(attempt).citing(failed.first().copied()))
}

/// Says how an attempt on a free lock went wrong. `failed` are its commands that no server executed.
fn failed_attempt(trace: &Trace, attempt: &[Call], failed: &[Call]) -> (CauseKind, Text) {
    let reason = if attempt.iter().any(|call| call.command.name().starts_with("WAIT")) {
        return (CauseKind::Outage, tr!("too few replicas confirmed its write", "确认其写入的副本太少"));
    } else if !failed.is_empty() {
        tr!("it failed although only a minority of the nodes was unreachable", "只有少数节点不可达，它却失败了")
    } else if attempt.iter().any(Call::is_error) {
        tr!("the server answered with an error", "服务器返回了错误")
    } else if trace.is_quorum() {
        tr!("none of its attempts won a majority of the nodes in time", "它的尝试都没能及时赢得多数节点")
    } else if let crashed @ [_, ..] = &crashed_waiters(trace, attempt.last().map_or(0, Call::position))[..] {
        tr!(
            "it was still refused after {crashed} had crashed while waiting, leaving entries on the server",
            "{crashed} 在等待期间崩溃并在服务器上留下了记录，此后它一直被拒绝",
            crashed
        )
    } else {
        tr!("its last attempt did not succeed", "它的最后一次尝试没有成功")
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
        "{name} 在 {at}{stopped}时，任务的一次运行尚未生效，此后也没有客户端重新执行。",
        name = trace.name(client),
        stopped = if crash.is_some() { tr!("crashed", "崩溃") } else { tr!("stopped", "停止") },
        at = trace.time(position)
    );
    Some(CauseKind::GaveUp.at(position, claim))
}

/// Describes the acquire that overtook a waiter.
pub fn overtaking<'a>(trace: &Trace<'a>, violation: &Violation) -> Option<Finding<'a>> {
    let [winner, waiter] = violation.clients[..] else { return None };
    let claim = tr!(
        "The lock service served {winner} first, although {waiter} had started to acquire earlier.",
        "{waiter} 更早开始获取锁，锁服务却先满足了 {winner}。",
        winner = trace.name(winner),
        waiter = trace.name(waiter)
    );
    let calls = [waiter, winner].map(|client| trace.last_attempt(client, Phase::Acquire, 0..violation.event).pop());
    let was_disturbed = trace.faults(0..violation.event).next().is_some();
    let kind = if was_disturbed { CauseKind::LostPlace } else { CauseKind::Unfair };
    Some(kind.at(violation.event, claim).citing(calls.into_iter().flatten()))
}
