//! Sentences about grants, critical sections and the results of lock operations.

use super::explainer::{Belief, Explainer, FreeReason};
use super::names;
use crate::check::Property;
use crate::check::state::Lease;
use crate::history::{
    ClientEvent, FaultEvent, GrantEnd, GrantId, LeaveReason, LockEvent, LockFailure, Machine, Mode, NodeRole, Phase,
};
use crate::i18n::Text;
use crate::time::{Span, Time};
use crate::tr;
use crate::wire::{ClientId, LockId};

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
        ClientEvent::Lock { event: LockEvent::OwnershipChecked { is_owner: is_holder }, lock } => {
            Some(match is_holder {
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
            })
        }
        ClientEvent::Lock { event: LockEvent::Lost, .. } => Some(tr!(
            "At {at}, {name} learned that it had lost the lock.",
            "{at}时，{name} 得知自己已经失去锁。",
            at,
            name
        )),
        ClientEvent::Lock { event: LockEvent::AcquireFailed { reason: cause }, .. } => {
            let previous = explainer.clients[usize::from(client.0)].described_failure.replace(cause.clone());
            if previous.as_ref() == Some(cause) { None } else { describe_failure(at, &name, cause) }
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

/// Describes the end of a lease.
pub fn describe_lease_end(
    explainer: &Explainer,
    position: usize,
    at: Time,
    lock: LockId,
    grant: GrantId,
    cause: GrantEnd,
    by: Option<ClientId>,
) -> Option<Text> {
    let lease = explainer.state.lock(lock)?.leases.iter().find(|lease| lease.grant == grant)?.clone();
    let holder = lease.holder;
    let holder_name = names::client(explainer.header, holder);
    let in_section = explainer.state.section(holder, lock).is_some();
    match (cause, by) {
        (GrantEnd::Removed, Some(by)) if by != holder => {
            let is_acquiring = explainer.state.client(by).is_some_and(|by| by.phase == Some(Phase::Acquire));
            let is_renewing = explainer.state.client(by).is_some_and(|by| by.phase == Some(Phase::Renew));
            let by = names::client(explainer.header, by);
            match explainer.scope.violation(position, Property::NoForeignRelease) {
                Some(_) if is_renewing => Some(tr!(
                    "At {at}, {by}'s renewal overwrote {holder_name}'s lock and made {by} the holder.",
                    "{at}时，{by} 的续期覆盖了 {holder_name} 的锁，{by} 成为持有者。",
                    at,
                    by,
                    holder_name
                )),
                Some(_) => Some(tr!(
                    "At {at}, {by}'s release deleted the lock that {holder_name} now held.",
                    "{at}时，{by} 的释放操作误删了 {holder_name} 持有的锁。",
                    at,
                    by,
                    holder_name
                )),
                None if is_acquiring && explainer.is_in_scope(holder) => Some(tr!(
                    "At {at}, {by}'s acquire overwrote the lock that {holder_name} held.",
                    "{at}时，{by} 的获取操作覆盖了 {holder_name} 持有的锁。",
                    at,
                    by,
                    holder_name
                )),
                None if explainer.is_in_scope(holder) => Some(tr!(
                    "At {at}, {by} deleted {holder_name}'s lock.",
                    "{at}时，{by} 删除了 {holder_name} 的锁。",
                    at,
                    by,
                    holder_name
                )),
                None => None,
            }
        }
        (GrantEnd::Removed, None) => Some(tr!(
            "At {at}, an operator deleted {holder_name}'s lock.",
            "{at}时，运维人员删除了 {holder_name} 的锁。",
            at,
            holder_name
        )),
        (GrantEnd::Removed, Some(_)) => None,
        (GrantEnd::Expired, _) if in_section && explainer.is_in_scope(holder) => {
            Some(describe_expiry(explainer, position, lock, &lease))
        }
        (GrantEnd::Expired, _) if explainer.is_in_scope(holder) && jumped_ahead(explainer).is_some() => {
            jumped_ahead(explainer).map(|node| {
                tr!(
                    "Because {node}'s clock had jumped forward, {holder_name}'s lease expired at {at}.",
                    "由于 {node} 的时钟向前跳变，它在 {at}时就认为 {holder_name} 的租约已到期。",
                    node,
                    holder_name,
                    at
                )
            })
        }
        (GrantEnd::Expired, _) if lease.holder_crashed_at.is_some() && explainer.is_in_scope(holder) => Some(tr!(
            "At {at}, the lease left behind by {holder_name}'s crash expired.",
            "{at}时，{holder_name} 崩溃后遗留的租约到期。",
            at,
            holder_name
        )),
        (GrantEnd::Lost, _) => Some(describe_lost_lock(explainer, position, at, &lease)),
        (GrantEnd::Expired, _) => None,
    }
}

/// Describes a change to the expiry of another client's lease.
pub fn describe_expiry_change(
    explainer: &mut Explainer,
    position: usize,
    at: Time,
    lock: LockId,
    grant: GrantId,
    by: Option<ClientId>,
) -> Option<Text> {
    let actor = by?;
    let holder = explainer.state.lock(lock)?.leases.iter().find(|lease| lease.grant == grant)?.holder;
    let (by, holder_name) = (names::client(explainer.header, actor), names::client(explainer.header, holder));
    if explainer.scope.violation(position, Property::NoForeignRelease).is_none() {
        let is_acquiring = explainer.state.client(actor).is_some_and(|client| client.phase == Some(Phase::Acquire));
        let is_first = is_acquiring
            && actor != holder
            && !std::mem::replace(&mut explainer.clients[usize::from(actor.0)].overwrite_described, true);
        return is_first.then(|| {
            tr!(
                "At {at}, {by}'s acquire attempt modified the lock, although {holder_name} held it.",
                "{at}时，{by} 的获取操作修改了锁的记录，而当时锁由 {holder_name} 持有。",
                at,
                by,
                holder_name
            )
        });
    }
    Some(tr!(
        "At {at}, {by}'s renewal changed the expiry of a lease that belonged to {holder_name}.",
        "{at}时，{by} 的续期修改了属于 {holder_name} 的租约的到期时间。",
        at,
        by,
        holder_name
    ))
}

fn describe_acquire(explainer: &mut Explainer, at: Time, client: ClientId, lock: LockId) -> Text {
    let name = names::client(explainer.header, client);
    let own_mode = explainer.state.valid_lease(client, lock).map(|lease| lease.mode).unwrap_or_default();
    let conflicts = |mode: Mode| mode == Mode::Exclusive || own_mode == Mode::Exclusive;
    let others: Vec<ClientId> = explainer
        .state
        .iter_clients()
        .filter(|(id, other)| {
            *id != client && other.sections.iter().any(|occupant| occupant.lock == lock && conflicts(occupant.mode))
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
    let freed = explainer.take_freed(lock);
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
    let occupant = names::clients(explainer.header, &others);
    let unaware = match others.iter().all(|other| explainer.context(*other).belief == Belief::Holds) {
        true => tr!(", unaware of the new holder", "，且并不知情"),
        false => Text::same(""),
    };
    tr!(
        "At {at}, {service} granted the lock to {name} with {lease_phrase}, while {occupant} remained in the critical section{unaware}.",
        "{at}时，{service}将锁授予 {name}，{lease_phrase}；而 {occupant} 仍在临界区内{unaware}。",
        at,
        service,
        name,
        lease_phrase,
        occupant,
        unaware
    )
}

/// Returns the quoted key with a leading space, or an empty string if the run has only one lock.
fn key_suffix(explainer: &Explainer, lock: LockId) -> String {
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

/// Returns the server's name if the most recent server fault was a forward clock jump.
fn jumped_ahead(explainer: &Explainer) -> Option<Text> {
    match explainer.last_server_fault {
        Some(FaultEvent::ClockJumped { machine: machine @ Machine::Node(_), by }) if by > 0 => {
            Some(names::machine(explainer.header, machine))
        }
        _ => None,
    }
}

/// Explains why a lease expired while its holder was in the critical section.
fn describe_expiry(explainer: &Explainer, position: usize, lock: LockId, lease: &Lease) -> Text {
    let at = explainer.history.events[position].at;
    let name = names::client(explainer.header, lease.holder);
    let context = explainer.context(lease.holder);
    if let Some(node) = jumped_ahead(explainer) {
        return tr!(
            "Because {node}'s clock had jumped forward, {name}'s lease expired at {at}, while {name} was still in the critical section.",
            "由于 {node} 的时钟向前跳变，它在 {at}时就认为 {name} 的租约已到期，而 {name} 仍在临界区内。",
            node,
            name,
            at
        );
    }
    if context.paused_since.is_some() {
        return tr!(
            "At {at}, {name}'s lease expired while {name} was still paused.",
            "{at}时，{name} 的租约到期，而暂停中的 {name} 仍处于临界区内。",
            at,
            name
        );
    }
    if let Some(node) = context.partitioned_from.first().filter(|_| context.renews) {
        return tr!(
            "{name} could not reach {node} to renew its lease, which expired at {at} while {name} was still in the critical section.",
            "由于 {name} 无法连接 {node} 进行续期，它的租约在 {at}时到期，而 {name} 仍在临界区内。",
            name,
            node = names::node(explainer.header, *node),
            at
        );
    }
    if context.failed_renewals > 0 {
        return tr!(
            "Because renewal had failed, {name}'s lease expired at {at} while {name} was still in the critical section.",
            "由于续期失败，{name} 的租约在 {at}时到期，而 {name} 仍在临界区内。",
            name,
            at
        );
    }
    match explainer.state.client(lease.holder).and_then(|client| client.waiting) {
        Some(waiting) if waiting.lock == lock => {
            return tr!(
                "At {at}, {name}'s lease expired while {name} was in the critical section, waiting for its own lock.",
                "{name} 的租约在 {at}时到期，而 {name} 还在临界区内等待自己持有的这把锁。",
                name,
                at
            );
        }
        Some(waiting) => {
            return tr!(
                "At {at}, {name}'s lease on{held} expired while {name} was in the critical section, waiting for the lock{wanted}.",
                "{name} 的锁{held}在 {at}时到期，而 {name} 还在临界区内等待锁{wanted}。",
                name,
                held = key_suffix(explainer, lock),
                at,
                wanted = key_suffix(explainer, waiting.lock)
            );
        }
        None => {}
    }
    describe_delay(explainer, position, lock, lease).unwrap_or_else(|| {
        tr!(
            "{name}'s work took longer than its lease, which expired at {at} while {name} was still in the critical section.",
            "{name} 的工作耗时超过了租约：租约在 {at}时到期，而 {name} 仍在临界区内。",
            name,
            at
        )
    })
}

/// Describes the delay that consumed the lease. Returns `None` if the work alone was too long.
fn describe_delay(explainer: &Explainer, position: usize, lock: LockId, lease: &Lease) -> Option<Text> {
    let at = explainer.history.events[position].at;
    let (name, context) = (names::client(explainer.header, lease.holder), explainer.context(lease.holder));
    let entered_at = explainer.state.section(lease.holder, lock)?.since;
    let reply_delay = entered_at.since(lease.since);
    let overdue = explainer.leaves_at(position, lease.holder)?.since(at);
    // A session lease can start before the lock is acquired.
    let lasted = at.since(lease.since);
    let missed = explainer.header.ttl.map_or(Span::ZERO, |ttl| Span(ttl.0.saturating_sub(lasted.0)));
    if missed >= overdue && missed > reply_delay + context.paused_time + context.delay_time {
        return Some(tr!(
            "{name}'s lease had only {lasted} left when the lock was granted. It expired at {at} while {name} was still in the critical section.",
            "{name} 拿到锁时，租约只剩 {lasted}：它在 {at}时到期，而 {name} 仍在临界区内。",
            name,
            lasted,
            at
        ));
    }
    if overdue > reply_delay + context.paused_time + context.delay_time {
        return None;
    }
    Some(if reply_delay >= context.paused_time.max(context.delay_time) {
        tr!(
            "{name} learned of its lease at {entered_at}, {reply_delay} after it was granted. It expired at {at} while {name} was still in the critical section.",
            "{name} 在 {entered_at}才得知自己的租约，这时租约已经开始了 {reply_delay}：它在 {at}时到期，而 {name} 仍在临界区内。",
            name,
            entered_at,
            reply_delay,
            at
        )
    } else if context.paused_time >= context.delay_time {
        tr!(
            "{name} spent {paused} of its lease paused. The lease expired at {at} while {name} was still in the critical section.",
            "{name} 的租约有 {paused}耗在暂停上，在 {at}时到期，而 {name} 仍在临界区内。",
            name,
            paused = context.paused_time,
            at
        )
    } else {
        tr!(
            "{name} spent {waited} of its lease waiting for a delayed message. The lease expired at {at} while {name} was still in the critical section.",
            "{name} 的租约有 {waited}耗在等待延迟的消息上，在 {at}时到期，而 {name} 仍在临界区内。",
            name,
            waited = context.delay_time,
            at
        )
    })
}

fn describe_lost_lock(explainer: &Explainer, position: usize, at: Time, lease: &Lease) -> Text {
    let name = names::client(explainer.header, lease.holder);
    let fault = match &explainer.last_server_fault {
        // A crash loses the lock only through the failover or empty restart that follows it.
        Some(FaultEvent::Down { .. }) => explainer.next_recovery(position),
        fault => fault.as_ref(),
    };
    match fault {
        Some(FaultEvent::Promoted { node }) => tr!(
            "{name}'s lock had not been replicated to {node}, so it was lost in the failover. {name} was not notified.",
            "{name} 的锁尚未复制到 {node}，因此在故障转移中丢失，而 {name} 没有收到通知。",
            node = names::node(explainer.header, *node),
            name
        ),
        Some(FaultEvent::Up { node, data_kept: false }) => tr!(
            "{name}'s lock was lost at {at} because {node}'s data did not survive the restart. {name} was not notified.",
            "由于 {node} 重启后没有数据，{name} 的锁在 {at}消失，而 {name} 没有收到通知。",
            node = names::node(explainer.header, *node),
            at,
            name
        ),
        Some(FaultEvent::Evicted { node, .. }) => tr!(
            "At {at}, {node} evicted {name}'s lock to free memory. {name} was not notified.",
            "由于 {node} 为腾出内存淘汰了这条记录，{name} 的锁在 {at}消失，而 {name} 没有收到通知。",
            node = names::node(explainer.header, *node),
            at,
            name
        ),
        _ => match explainer.context(lease.holder).partitioned_from.first() {
            Some(node) => tr!(
                "At {at}, {name} lost the lock along with its connection to {node}. {name} was not notified.",
                "由于 {name} 与 {node} 的连接已断，它的锁在 {at}随之消失，而 {name} 没有收到通知。",
                name,
                node = names::node(explainer.header, *node),
                at
            ),
            None if explainer.is_notified(position, lease.holder) => {
                tr!("At {at}, the lock service revoked {name}'s lock.", "{at}时，服务端收回了 {name} 的锁。", at, name)
            }
            None => tr!(
                "At {at}, {name}'s lock disappeared from the lock service. {name} was not notified.",
                "{at}时，{name} 的锁的记录消失了，而 {name} 没有收到通知。",
                at,
                name
            ),
        },
    }
}

fn describe_failure(at: Time, name: &str, cause: &LockFailure) -> Option<Text> {
    let reason = match cause {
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
fn service(explainer: &Explainer, server: Option<crate::wire::NodeId>) -> Text {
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
