//! Sentences about grants, critical sections and the results of lock operations.

use super::explainer::{Belief, Explainer, FreeReason};
use super::names;
use crate::check::Property;
use crate::check::state::Lease;
use crate::history::{ClientEvent, LeaveReason, LockEvent, LockFailure, Mode, NodeRole};
use crate::i18n::Text;
use crate::time::{Span, Time};
use crate::tr;
use crate::wire::{ClientId, LockId, NodeId};

/// An acquire reply that arrives later than this after the grant is described as a separate step.
const LATE_REPLY: Span = Span::from_secs(1);

/// Describes a client event.
pub fn describe(
    explainer: &mut Explainer,
    position: usize,
    at: Time,
    client: ClientId,
    event: &ClientEvent,
) -> Option<Text> {
    let name = names::client(explainer.header, client);
    match event {
        ClientEvent::Lock { lock, event: LockEvent::Acquired { .. } } => {
            Some(describe_acquire(explainer, at, client, *lock))
        }
        ClientEvent::Lock { lock, event: LockEvent::Acquiring } => {
            let is_reentry = explainer.state.section(client, *lock).is_some();
            let taken = explainer.state.lock(*lock).is_some_and(|lock| !lock.leases.is_empty());
            if taken && !is_reentry && !explainer.is_granted_immediately(position, client, *lock) {
                // Describe only the first of a series of retries.
                let already_described =
                    std::mem::replace(&mut explainer.clients[usize::from(client.0)].wait_described, true);
                return (!already_described).then(|| {
                    tr!(
                        "At {at}, {name} tried to acquire the lock{key_suffix}, but it was already held.",
                        "{at}时，{name} 尝试获取锁{key_suffix}，但锁已被占用。",
                        at = explainer.acquire_executed_at(position, client),
                        name,
                        key_suffix = key_suffix(explainer, *lock)
                    )
                });
            }
            is_reentry.then(|| {
                tr!(
                    "At {at}, {name} tried to acquire the lock again while already in the critical section.",
                    "{at}时，{name} 已在临界区内，却再次尝试获取锁。",
                    at,
                    name
                )
            })
        }
        ClientEvent::Lock { lock, event: LockEvent::Renewed { .. } } => {
            explainer.scope.violation(position, Property::NoFalseSuccess)?;
            let has_no_lease = explainer.state.valid_lease(client, *lock).is_none();
            has_no_lease.then(|| {
                tr!(
                    "At {at}, {name}'s renewal reported success, although it had no lease.",
                    "{at}时，{name} 的续期返回成功，但它已经没有租约。",
                    at,
                    name
                )
            })
        }
        ClientEvent::Lock { event: LockEvent::OwnershipChecked { is_owner }, lock } => Some(match is_owner {
            true if explainer.state.valid_lease(client, *lock).is_some() => {
                tr!(
                    "At {at}, {name} checked and confirmed that it still held the lock.",
                    "{at}时，{name} 检查并确认自己仍持有锁。",
                    at,
                    name
                )
            }
            true => tr!(
                "At {at}, {name}'s ownership check passed, although it no longer held the lock.",
                "{at}时，{name} 的持有者检查通过，但此时它已不再持有锁。",
                at,
                name
            ),
            false => tr!(
                "At {at}, {name} checked and found that it no longer held the lock.",
                "{at}时，{name} 查询后发现锁已不属于自己。",
                at,
                name
            ),
        }),
        ClientEvent::Lock { event: LockEvent::Lost, .. } => Some(tr!(
            "At {at}, {name} learned that it had lost the lock.",
            "{at}时，{name} 得知自己已经失去锁。",
            at,
            name
        )),
        ClientEvent::Lock { event: LockEvent::AcquireFailed { reason }, .. } => {
            let previous = explainer.clients[usize::from(client.0)].described_failure.replace(reason.clone());
            if previous.as_ref() == Some(reason) { None } else { describe_failure(at, &name, reason) }
        }
        ClientEvent::Entered { .. } if explainer.context(client).acquire_failed => {
            Some(tr!("{name} entered the critical section anyway.", "{name} 仍然进入了临界区。", name))
        }
        ClientEvent::Left { reason: LeaveReason::Aborted, .. } => Some(match explainer.context(client).belief {
            Belief::Holds if explainer.header.guarantees.exclusion => tr!(
                "At {at}, {name} finished its work without releasing the lock.",
                "{at}时，{name} 做完了工作，却没有释放锁。",
                at,
                name
            ),
            _ => tr!("At {at}, {name} stopped working.", "{at}时，{name} 停止了工作。", at, name),
        }),
        ClientEvent::Left { reason: LeaveReason::Releasing, lock, .. } => {
            let late = explainer.state.valid_lease(client, *lock).is_none() && explainer.header.guarantees.exclusion;
            let resumed_at = explainer.clients[usize::from(client.0)].resumed_at.take_if(|_| late);
            resumed_at.map(|resumed_at| {
                tr!(
                    "{name} resumed at {resumed_at} and left the critical section at {at}, after its lease had ended.",
                    "{name} 在 {resumed_at}恢复运行，{at}时离开临界区，此时租约已经结束。",
                    resumed_at,
                    at,
                    name
                )
            })
        }
        _ => None,
    }
}

/// Describes a grant to a paused client.
pub fn describe_paused_grant(explainer: &Explainer, at: Time, holder: ClientId) -> Text {
    tr!(
        "At {at}, {service} granted the lock to {name}, which was paused and could not process the reply.",
        "{at}时，{service}将锁授予 {name}，但 {name} 正处于暂停状态，无法处理回复。",
        at,
        service = service(explainer, explainer.context(holder).last_server),
        name = names::client(explainer.header, holder)
    )
}

fn describe_acquire(explainer: &mut Explainer, at: Time, client: ClientId, lock: LockId) -> Text {
    let name = names::client(explainer.header, client);
    let own_mode = explainer.state.valid_lease(client, lock).map(|lease| lease.mode).unwrap_or_default();
    let conflicts = |mode: Mode| mode == Mode::Exclusive || own_mode == Mode::Exclusive;
    let others: Vec<ClientId> = explainer
        .state
        .iter_clients()
        .filter(|(id, other)| {
            *id != client && other.sections.iter().any(|section| section.lock == lock && conflicts(section.mode))
        })
        .map(|(id, _)| id)
        .collect();
    let resumed_at = explainer.clients[usize::from(client.0)].resumed_at.take();
    let Some(lease) = explainer.state.valid_lease(client, lock).cloned() else {
        let resumed_at = resumed_at.filter(|_| explainer.context(client).granted);
        return describe_acquire_without_lease(explainer, at, &name, resumed_at);
    };
    let lease_phrase = lease_phrase(explainer, at, &lease);
    let server = explainer.context(client).last_server;
    let freed = explainer.take_free_reason(lock);
    if others.is_empty() {
        let key_suffix = key_suffix(explainer, lock);
        return match freed {
            Some(FreeReason::Described) => tr!(
                "This allowed {name} to acquire the lock{key_suffix} at {at} with {lease_phrase}.",
                "于是 {name} 在 {at}时获得锁{key_suffix}，{lease_phrase}。",
                name,
                key_suffix,
                at,
                lease_phrase
            ),
            Some(FreeReason::Released(previous_holder)) if previous_holder != client => tr!(
                "After {previous_holder} released it, {name} acquired the lock{key_suffix} at {at} with {lease_phrase}.",
                "{previous_holder} 释放之后，{name} 在 {at}时获得锁{key_suffix}，{lease_phrase}。",
                previous_holder = names::client(explainer.header, previous_holder),
                name,
                key_suffix,
                at,
                lease_phrase
            ),
            Some(FreeReason::Expired(previous_holder)) if previous_holder != client => tr!(
                "After {previous_holder}'s lease expired, {name} acquired the lock{key_suffix} at {at} with {lease_phrase}.",
                "{previous_holder} 的租约到期之后，{name} 在 {at}时获得锁{key_suffix}，{lease_phrase}。",
                previous_holder = names::client(explainer.header, previous_holder),
                name,
                key_suffix,
                at,
                lease_phrase
            ),
            _ if at.since(lease.since) > LATE_REPLY => tr!(
                "At {at}, {name} learned that it had acquired the lock{key_suffix} with {lease_phrase}.",
                "{at}时，{name} 得知自己已获得锁{key_suffix}，{lease_phrase}。",
                name,
                key_suffix,
                at,
                lease_phrase
            ),
            _ => tr!(
                "At {at}, {name} acquired the lock{key_suffix} with {lease_phrase}.",
                "{at}时，{name} 获得锁{key_suffix}，{lease_phrase}。",
                name,
                key_suffix,
                at,
                lease_phrase
            ),
        };
    }
    let service = service(explainer, server);
    let occupants = names::clients(explainer.header, &others);
    let unaware = match others.iter().all(|other| explainer.context(*other).belief == Belief::Holds) {
        true => tr!(", unaware of the new holder", "，且并不知情"),
        false => Text::same(""),
    };
    tr!(
        "At {at}, {service} granted the lock to {name} with {lease_phrase}, while {occupants} remained in the critical section{unaware}.",
        "{at}时，{service}将锁授予 {name}，{lease_phrase}；而 {occupants} 仍在临界区内{unaware}。",
        at,
        service,
        name,
        lease_phrase,
        occupants,
        unaware
    )
}

/// Returns the quoted key with a leading space, or an empty string if the run has only one lock.
pub fn key_suffix(explainer: &Explainer, lock: LockId) -> String {
    match &explainer.header.locks[..] {
        locks @ [_, _, ..] => {
            locks.get(usize::from(lock.0)).map_or_else(String::new, |lock| format!(" \"{}\"", lock.key))
        }
        _ => String::new(),
    }
}

fn describe_acquire_without_lease(explainer: &Explainer, at: Time, name: &str, resumed_at: Option<Time>) -> Text {
    if !explainer.header.guarantees.exclusion {
        return tr!(
            "At {at}, {name} entered the critical section, which has no lock.",
            "{at}时，{name} 进入了没有锁保护的临界区。",
            at,
            name
        );
    }
    match resumed_at {
        Some(_) => tr!(
            "At {at}, {name} resumed, processed the earlier acquire reply and entered the critical section, although its lease had already ended.",
            "{at}时，{name} 恢复运行，处理了此前获取成功的回复并进入临界区，而它的租约已经结束。",
            at,
            name
        ),
        None => tr!(
            "At {at}, {name}'s acquire reported success, but the lock service had no lease for it.",
            "{at}时，{name} 获取锁返回成功，但锁服务中并没有它的租约。",
            at,
            name
        ),
    }
}

fn describe_failure(at: Time, name: &str, reason: &LockFailure) -> Option<Text> {
    let reason = match reason {
        LockFailure::Held => return None,
        LockFailure::Expired => {
            tr!("by its own clock, the lease had already expired", "按自己的时钟，得到的锁已经失效")
        }
        LockFailure::NoQuorum => tr!("it did not reach a quorum", "未达到多数派"),
        LockFailure::NotHolder => tr!("it is not the holder", "它不是持有者"),
        LockFailure::TimedOut => tr!("the request timed out", "请求超时"),
        LockFailure::Disconnected => tr!("the connection was lost", "连接已断开"),
        LockFailure::Error(code) if **code == *LockFailure::UNEXPECTED => {
            tr!("the lock definition does not handle the server's reply", "锁定义未处理服务器的这种回复")
        }
        LockFailure::Error(code) => tr!("the server returned {code}", "服务器返回了 {code}", code = &**code),
    };
    Some(tr!(
        "At {at}, {name} failed to acquire the lock: {reason}.",
        "{at}时，{name} 获取锁失败：{reason}。",
        at,
        name,
        reason
    ))
}

/// Describes a lease by its TTL, or by its expiry time if it has an unusual length or is partly used up.
fn lease_phrase(explainer: &Explainer, received_at: Time, lease: &Lease) -> Text {
    let is_usual = |expiry: Time, ttl: Span| {
        let length = expiry.since(lease.since);
        length >= ttl && length <= ttl + Span::from_millis(2) && received_at.since(lease.since) <= Span(ttl.0 / 10)
    };
    match (lease.expires_at, explainer.header.ttl) {
        (None, _) => tr!("no TTL", "没有 TTL"),
        (Some(expiry), Some(ttl)) if is_usual(expiry, ttl) => tr!("a {ttl} lease", "租约 {ttl}", ttl),
        (Some(expiry), _) => tr!("a lease expiring at {expiry}", "租约到 {expiry}为止", expiry),
    }
}

/// Names the grantor: a single server, or a quorum of independent nodes.
fn service(explainer: &Explainer, server: Option<NodeId>) -> Text {
    let independent = explainer.header.nodes.iter().filter(|node| node.role == NodeRole::Independent).count();
    match server {
        _ if independent > 1 => tr!("a majority of the nodes", "多数节点"),
        Some(node) => {
            let name = names::node(explainer.header, node);
            Text::new(name.clone(), format!("{name} "))
        }
        None => tr!("the lock service", "锁服务"),
    }
}
