//! Sentences about a client's commands and the results of its lock operations.

use super::explainer::{Belief, Explainer, Topic};
use super::names;
use super::trace::Call;
use crate::history::{ClientEvent, LeaveReason, LockEvent, LockFailure, Phase};
use crate::i18n::Text;
use crate::time::Span;
use crate::tr;
use crate::wire::{ClientId, LockId, Reply};

/// An acquire that returns later than this after the grant is described as a separate step.
const LATE_REPLY: Span = Span::from_millis(250);

/// Describes a command that changed no lease: the first attempt on a held lock, or one that a root cause cites.
pub fn describe_command(explainer: &mut Explainer, call: Call) -> Option<Text> {
    let name = explainer.trace.name(call.client);
    let clause = contention(explainer, call).or_else(|| {
        let is_cited = explainer.scope.commands.contains(&call.executed);
        is_cited.then(|| tr!("{name}'s {operation} ran a command", name, operation = names::phase(call.phase)))
    })?;
    Some(explainer.sentence(call.executed, &clause, Some(call)))
}

fn contention(explainer: &mut Explainer, call: Call) -> Option<Text> {
    let (trace, client) = (explainer.trace, call.client);
    let lock = explainer.state.client(client)?.waiting.filter(|_| call.phase == Phase::Acquire)?.lock;
    let leases = explainer.state.leases.of(lock);
    let own = leases.iter().find(|lease| lease.holder == client).and_then(|own| trace.leases.find(lock, own.grant));
    let mut holders: Vec<ClientId> = leases.iter().map(|lease| lease.holder).collect();
    holders.dedup();
    let key = trace.header.locks.get(usize::from(lock.0))?.key.as_str();
    let is_attempt = match own {
        Some(own) => {
            trace.creator(own).is_some_and(|first| first.node == call.node && first.command.is_like(call.command))
        }
        None => {
            !holders.is_empty() && call.command.str_args()?.iter().any(|arg| arg.contains(key) && !arg.starts_with('-'))
        }
    };
    let is_reentry = call.wrote && explainer.state.section(client, lock).is_some();
    if !is_attempt || is_reentry || !explainer.is_new(client, Topic::Contention { own: own.is_some() }) {
        return None;
    }
    let (name, key) = (trace.name(client), names::key_suffix(trace.header, lock));
    Some(match own {
        Some(_) => tr!("{name}'s acquire met its own key{key}", name, key),
        None => tr!(
            "{name} tried to acquire the lock{key} while {holders} held it",
            name,
            key,
            holders = names::clients(trace.header, &holders)
        ),
    })
}

/// Describes a client event.
pub fn describe(explainer: &mut Explainer, position: usize, client: ClientId, event: &ClientEvent) -> Option<Text> {
    let (trace, name) = (explainer.trace, explainer.trace.name(client));
    let (clause, phase) = match event {
        ClientEvent::Lock { lock, event } => result(explainer, client, *lock, event)?,
        ClientEvent::Entered { .. } if explainer.context(client).belief == Belief::NeverAcquired => {
            (tr!("{name} entered the critical section anyway", name), None)
        }
        ClientEvent::Left { reason: LeaveReason::Aborted, .. } => match explainer.context(client).belief {
            Belief::Holds if trace.header.guarantees.exclusion => {
                (tr!("{name} finished its work without releasing the lock", name), None)
            }
            _ => (tr!("{name} stopped working", name), None),
        },
        _ => return None,
    };
    let since = explainer.context(client).requested;
    let call = phase.and_then(|phase| trace.last_attempt(client, phase, since..position).pop());
    // One node's reply does not account for a quorum's result, nor does a final clean-up for a failed release.
    let is_clean_up = |call: &Call| call.phase == Phase::Release && call.reply == Some(&Reply::ok());
    Some(explainer.sentence(position, &clause, call.filter(|call| !trace.header.uses_quorum() && !is_clean_up(call))))
}

/// Returns a clause about a lock event, and the phase whose last command led to it.
fn result(
    explainer: &mut Explainer,
    client: ClientId,
    lock: LockId,
    event: &LockEvent,
) -> Option<(Text, Option<Phase>)> {
    let name = explainer.trace.name(client);
    let has_lease = explainer.state.valid_lease(client, lock).is_some();
    let lacks_lease = !has_lease && explainer.scope.knows_holders;
    let is_inside = explainer.state.section(client, lock).is_some();
    let (clause, phase) = match event {
        LockEvent::Acquired { .. } => (entry(explainer, client, lock)?, Phase::Acquire),
        LockEvent::Acquiring if is_inside => {
            let clause = tr!("{name} tried to acquire the lock again while already in the critical section", name);
            return Some((clause, None));
        }
        LockEvent::Reentered { count } => {
            (tr!("{name} re-entered the lock (hold count {count})", name, count), Phase::Acquire)
        }
        LockEvent::AcquireFailed { reason } if explainer.is_new(client, Topic::AcquireFailure(reason.clone())) => {
            (failure(&name, Phase::Acquire, reason), Phase::Acquire)
        }
        LockEvent::RenewFailed { reason } if explainer.is_new(client, Topic::RenewFailure) => {
            (failure(&name, Phase::Renew, reason), Phase::Renew)
        }
        LockEvent::Renewed { .. } if lacks_lease && explainer.is_new(client, Topic::FalseRenewal) => {
            (tr!("{name}'s renewal reported success, although it had no lease", name), Phase::Renew)
        }
        LockEvent::OwnershipChecked { is_owner } => {
            let answer = match (is_owner, lacks_lease) {
                (true, false) => tr!("passed"),
                (true, true) => tr!("passed, although it no longer held the lock"),
                (false, _) => tr!("failed"),
            };
            (tr!("{name}'s ownership check {answer}", name, answer), Phase::Check)
        }
        LockEvent::Lost => {
            return Some((tr!("{name} concluded that it had lost the lock", name), None));
        }
        LockEvent::Released | LockEvent::ReleasedNested { .. } | LockEvent::ReleaseFailed { .. }
            if has_lease && !is_inside =>
        {
            (tr!("{name}'s release returned with its lease still in place", name), Phase::Release)
        }
        LockEvent::ReleaseFailed { reason } => (failure(&name, Phase::Release, reason), Phase::Release),
        _ => return None,
    };
    Some((clause, Some(phase)))
}

/// Describes a successful acquire, unless the sentence about its grant has done so.
fn entry(explainer: &mut Explainer, client: ClientId, lock: LockId) -> Option<Text> {
    let name = explainer.trace.name(client);
    explainer.clients[usize::from(client.0)].resumed_at = None;
    Some(match explainer.state.valid_lease(client, lock).map(|lease| explainer.state.now.since(lease.since)) {
        Some(delay) if delay <= LATE_REPLY => return None,
        Some(delay) => tr!("{name}'s acquire returned, {delay} after the grant", name, delay),
        None if !explainer.header.guarantees.exclusion => {
            tr!("{name} entered the critical section, which has no lock", name)
        }
        None if !explainer.scope.knows_holders => {
            tr!("{name}'s acquire reported success", name)
        }
        None => tr!("{name}'s acquire reported success, although it had no valid lease", name),
    })
}

fn failure(name: &str, phase: Phase, reason: &LockFailure) -> Text {
    let (operation, reason) = (names::phase(phase), names::lock_failure(reason));
    tr!("{name}'s {operation} failed ({reason})", name, operation, reason)
}
