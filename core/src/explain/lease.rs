//! Sentences about leases that expire, are lost, or are changed by another client.

use super::explainer::Explainer;
use super::lock::key_suffix;
use super::names;
use crate::check::Property;
use crate::check::state::Lease;
use crate::history::{FaultEvent, GrantEnd, GrantId, Machine, Phase};
use crate::i18n::Text;
use crate::time::{Span, Time};
use crate::tr;
use crate::wire::{ClientId, LockId};

/// Describes the end of a lease.
pub fn describe_lease_end(
    explainer: &Explainer,
    position: usize,
    at: Time,
    lock: LockId,
    grant: GrantId,
    reason: GrantEnd,
    by: Option<ClientId>,
) -> Option<Text> {
    let lease = explainer.state.lock(lock)?.leases.iter().find(|lease| lease.grant == grant)?.clone();
    let holder = lease.holder;
    let holder_name = names::client(explainer.header, holder);
    let in_section = explainer.state.section(holder, lock).is_some();
    match (reason, by) {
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
        (GrantEnd::Expired, _) if explainer.is_in_scope(holder) && server_with_clock_jump(explainer).is_some() => {
            server_with_clock_jump(explainer).map(|node| {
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

/// Returns the server's name if the most recent server fault was a forward clock jump.
fn server_with_clock_jump(explainer: &Explainer) -> Option<Text> {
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
    if let Some(node) = server_with_clock_jump(explainer) {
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
    let overrun = explainer.leaves_at(position, lease.holder)?.since(at);
    // A session lease can start before the lock is acquired.
    let lasted = at.since(lease.since);
    let used_before_grant = explainer.header.ttl.map_or(Span::ZERO, |ttl| Span(ttl.0.saturating_sub(lasted.0)));
    if used_before_grant >= overrun && used_before_grant > reply_delay + context.paused_time + context.delay_time {
        return Some(tr!(
            "{name}'s lease had only {lasted} left when the lock was granted. It expired at {at} while {name} was still in the critical section.",
            "{name} 拿到锁时，租约只剩 {lasted}：它在 {at}时到期，而 {name} 仍在临界区内。",
            name,
            lasted,
            at
        ));
    }
    if overrun > reply_delay + context.paused_time + context.delay_time {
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
