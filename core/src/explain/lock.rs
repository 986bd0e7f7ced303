//! Sentences about grants, critical sections and the results of lock operations.

use super::explainer::{Belief, Freed, Teller};
use super::names;
use crate::check::Property;
use crate::check::state::Lease;
use crate::history::{
    ClientEvent, FaultEvent, GrantEnd, GrantId, LeaveReason, LockEvent, Machine, Mode, NodeRole, Phase, Refusal,
};
use crate::i18n::Text;
use crate::time::{Span, Time};
use crate::tr;
use crate::wire::{ClientId, LockId};

/// An acquire reply that arrives later than this after the grant is described as a separate step.
const LATE: Span = Span::from_secs(1);

/// Describes a client event.
pub fn told(explainer: &mut Teller, position: usize, at: Time, client: ClientId, did: &ClientEvent) -> Option<Text> {
    let who = names::client(explainer.header, client);
    match did {
        ClientEvent::Lock { lock, event: LockEvent::Acquired { .. } } => Some(acquired(explainer, at, client, *lock)),
        ClientEvent::Lock { lock, event: LockEvent::Acquiring } => {
            let own = explainer.state.section(client, *lock).is_some();
            let taken = explainer.state.lock(*lock).is_some_and(|lock| !lock.leases.is_empty());
            if taken && !own && !explainer.gets_it_at_once(position, client, *lock) {
                // Describe only the first of a series of retries.
                let was_told = std::mem::replace(&mut explainer.notes[usize::from(client.0)].wait_told, true);
                return (!was_told).then(|| {
                    tr!(
                        "At {at}, {who} tried to acquire the lock{which}, but it was already held.",
                        "{at}时，{who} 尝试获取锁{which}，但锁已被占用。",
                        at = explainer.heard_at(position, client),
                        who,
                        which = which(explainer, *lock)
                    )
                });
            }
            own.then(|| {
                tr!(
                    "At {at}, {who} tried to acquire the lock again while already in the critical section.",
                    "{at}时，{who} 已在临界区内，却再次尝试获取锁。",
                    at,
                    who
                )
            })
        }
        ClientEvent::Lock { lock, event: LockEvent::Extended { .. } } => {
            explainer.scope.violation(position, Property::NoFalseSuccess)?;
            let ended = explainer.state.own_lease(client, *lock).is_none();
            ended.then(|| {
                tr!(
                    "At {at}, {who}'s renewal reported success, although it had no lease.",
                    "{at}时，{who} 的续期返回成功，但它已经没有租约。",
                    at,
                    who
                )
            })
        }
        ClientEvent::Lock { event: LockEvent::Looked { mine }, lock } => Some(match mine {
            true if explainer.state.own_lease(client, *lock).is_some() => {
                tr!(
                    "At {at}, {who} checked and confirmed that it still held the lock.",
                    "{at}时，{who} 检查并确认自己仍持有锁。",
                    at,
                    who
                )
            }
            true => tr!(
                "At {at}, {who}'s ownership check passed, although it no longer held the lock.",
                "{at}时，{who} 的持有者检查通过，但此时它已不再持有锁。",
                at,
                who
            ),
            false => tr!(
                "At {at}, {who} checked and found that it no longer held the lock.",
                "{at}时，{who} 查询后发现锁已不属于自己。",
                at,
                who
            ),
        }),
        ClientEvent::Lock { event: LockEvent::Lost, .. } => Some(tr!(
            "At {at}, {who} learned that it had lost the lock.",
            "{at}时，{who} 得知自己已经失去锁。",
            at,
            who
        )),
        ClientEvent::Lock { event: LockEvent::Refused { why }, .. } => {
            let told = explainer.notes[usize::from(client.0)].refusal_told.replace(why.clone());
            if told.as_ref() == Some(why) { None } else { refused(at, &who, why) }
        }
        ClientEvent::Entered { .. } if explainer.noted(client).refused => {
            Some(tr!("{who} entered the critical section anyway.", "{who} 仍然进入了临界区。", who))
        }
        ClientEvent::Left { why: LeaveReason::Stopped, .. } => Some(match explainer.noted(client).belief {
            Belief::Holds if explainer.header.promises.exclusion => tr!(
                "At {at}, {who} finished its work without releasing the lock.",
                "{at}时，{who} 做完了工作，却没有释放锁。",
                at,
                who
            ),
            _ => tr!("At {at}, {who} stopped working.", "{at}时，{who} 停止了工作。", at, who),
        }),
        ClientEvent::Left { why: LeaveReason::Releasing, lock, .. } => {
            let late = explainer.state.own_lease(client, *lock).is_none() && explainer.header.promises.exclusion;
            let woke = explainer.notes[usize::from(client.0)].woke.take_if(|_| late);
            woke.map(|woke| {
                tr!(
                    "{who} resumed at {woke} and left the critical section at {at}, after its lease had ended.",
                    "{who} 在 {woke}恢复运行，{at}时离开临界区，此时租约已经结束。",
                    woke,
                    at,
                    who
                )
            })
        }
        _ => None,
    }
}

/// Describes a grant to a paused client.
pub fn unheard(explainer: &Teller, at: Time, holder: ClientId) -> Text {
    tr!(
        "At {at}, {service} granted the lock to {who}, which was paused and could not process the reply.",
        "{at}时，{service}将锁授予 {who}，但 {who} 正处于暂停状态，无法处理回复。",
        at,
        service = service(explainer, explainer.noted(holder).asked),
        who = names::client(explainer.header, holder)
    )
}

/// Describes the end of a lease.
pub fn ended(
    explainer: &Teller,
    position: usize,
    at: Time,
    lock: LockId,
    grant: GrantId,
    why: GrantEnd,
    by: Option<ClientId>,
) -> Option<Text> {
    let lease = explainer.state.lock(lock)?.leases.iter().find(|lease| lease.grant == grant)?.clone();
    let holder = lease.holder;
    let whose = names::client(explainer.header, holder);
    let inside = explainer.state.section(holder, lock).is_some();
    match (why, by) {
        (GrantEnd::Removed, Some(by)) if by != holder => {
            let takes = explainer.state.client(by).is_some_and(|by| by.phase == Some(Phase::Acquire));
            let renews = explainer.state.client(by).is_some_and(|by| by.phase == Some(Phase::Renew));
            let by = names::client(explainer.header, by);
            match explainer.scope.violation(position, Property::NoForeignRelease) {
                Some(_) if renews => Some(tr!(
                    "At {at}, {by}'s renewal overwrote {whose}'s lock and made {by} the holder.",
                    "{at}时，{by} 的续期覆盖了 {whose} 的锁，{by} 成为持有者。",
                    at,
                    by,
                    whose
                )),
                Some(_) => Some(tr!(
                    "At {at}, {by}'s release deleted the lock that {whose} now held.",
                    "{at}时，{by} 的释放操作误删了 {whose} 持有的锁。",
                    at,
                    by,
                    whose
                )),
                None if takes && explainer.follows(holder) => Some(tr!(
                    "At {at}, {by}'s acquire overwrote the lock that {whose} held.",
                    "{at}时，{by} 的获取操作覆盖了 {whose} 持有的锁。",
                    at,
                    by,
                    whose
                )),
                None if explainer.follows(holder) => Some(tr!(
                    "At {at}, {by} deleted {whose}'s lock.",
                    "{at}时，{by} 删除了 {whose} 的锁。",
                    at,
                    by,
                    whose
                )),
                None => None,
            }
        }
        (GrantEnd::Removed, None) => Some(tr!(
            "At {at}, an operator deleted {whose}'s lock.",
            "{at}时，运维人员删除了 {whose} 的锁。",
            at,
            whose
        )),
        (GrantEnd::Removed, Some(_)) => None,
        (GrantEnd::Expired, _) if inside && explainer.follows(holder) => {
            Some(expired(explainer, position, lock, &lease))
        }
        (GrantEnd::Expired, _) if explainer.follows(holder) && jumped_ahead(explainer).is_some() => {
            jumped_ahead(explainer).map(|node| {
                tr!(
                    "Because {node}'s clock had jumped forward, {whose}'s lease expired at {at}.",
                    "由于 {node} 的时钟向前跳变，它在 {at}时就认为 {whose} 的租约已到期。",
                    node,
                    whose,
                    at
                )
            })
        }
        (GrantEnd::Expired, _) if lease.holder_died.is_some() && explainer.follows(holder) => Some(tr!(
            "At {at}, the lease left behind by {whose}'s crash expired.",
            "{at}时，{whose} 崩溃后遗留的租约到期。",
            at,
            whose
        )),
        (GrantEnd::Vanished, _) => Some(vanished(explainer, position, at, &lease)),
        (GrantEnd::Expired, _) => None,
    }
}

/// Describes a change to the expiry of another client's lease.
pub fn moved(
    explainer: &mut Teller,
    position: usize,
    at: Time,
    lock: LockId,
    grant: GrantId,
    by: Option<ClientId>,
) -> Option<Text> {
    let meddler = by?;
    let holder = explainer.state.lock(lock)?.leases.iter().find(|lease| lease.grant == grant)?.holder;
    let (by, whose) = (names::client(explainer.header, meddler), names::client(explainer.header, holder));
    if explainer.scope.violation(position, Property::NoForeignRelease).is_none() {
        let asks = explainer.state.client(meddler).is_some_and(|client| client.phase == Some(Phase::Acquire));
        let told =
            asks && meddler != holder && !std::mem::replace(&mut explainer.notes[usize::from(meddler.0)].meddled, true);
        return told.then(|| {
            tr!(
                "At {at}, {by}'s acquire attempt modified the lock, although {whose} held it.",
                "{at}时，{by} 的获取操作修改了锁的记录，而当时锁由 {whose} 持有。",
                at,
                by,
                whose
            )
        });
    }
    Some(tr!(
        "At {at}, {by}'s renewal changed the expiry of a lease that belonged to {whose}.",
        "{at}时，{by} 的续期修改了属于 {whose} 的租约的到期时间。",
        at,
        by,
        whose
    ))
}

fn acquired(explainer: &mut Teller, at: Time, client: ClientId, lock: LockId) -> Text {
    let who = names::client(explainer.header, client);
    let mine = explainer.state.own_lease(client, lock).map(|lease| lease.mode).unwrap_or_default();
    let excluded = |mode: Mode| mode == Mode::Exclusive || mine == Mode::Exclusive;
    let others: Vec<ClientId> = explainer
        .state
        .each_client()
        .filter(|(id, other)| {
            *id != client && other.inside.iter().any(|inside| inside.lock == lock && excluded(inside.mode))
        })
        .map(|(id, _)| id)
        .collect();
    let woke = explainer.notes[usize::from(client.0)].woke.take();
    let Some(lease) = explainer.state.own_lease(client, lock).cloned() else {
        let woke = woke.filter(|_| explainer.noted(client).granted);
        return without_lease(explainer, at, &who, woke);
    };
    let term = term(explainer, at, &lease);
    let free = explainer.noted(client).asked;
    let freed = explainer.take_freed(lock);
    if others.is_empty() {
        let which = which(explainer, lock);
        return match freed {
            Some(Freed::Told) => tr!(
                "This allowed {who} to acquire the lock{which} at {at} with {term}.",
                "于是 {who} 在 {at}时获得锁{which}，{term}。",
                who,
                which,
                at,
                term
            ),
            Some(Freed::GivenBack(before)) if before != client => tr!(
                "After {before} released it, {who} acquired the lock{which} at {at} with {term}.",
                "{before} 释放之后，{who} 在 {at}时获得锁{which}，{term}。",
                before = names::client(explainer.header, before),
                who,
                which,
                at,
                term
            ),
            Some(Freed::Expired(before)) if before != client => tr!(
                "After {before}'s lease expired, {who} acquired the lock{which} at {at} with {term}.",
                "{before} 的租约到期之后，{who} 在 {at}时获得锁{which}，{term}。",
                before = names::client(explainer.header, before),
                who,
                which,
                at,
                term
            ),
            _ if at.since(lease.since) > LATE => tr!(
                "At {at}, {who} learned that it had acquired the lock{which} with {term}.",
                "{at}时，{who} 得知自己已获得锁{which}，{term}。",
                who,
                which,
                at,
                term
            ),
            _ => tr!(
                "At {at}, {who} acquired the lock{which} with {term}.",
                "{at}时，{who} 获得锁{which}，{term}。",
                who,
                which,
                at,
                term
            ),
        };
    }
    let service = service(explainer, free);
    let inside = names::clients(explainer.header, &others);
    let unaware = match others.iter().all(|other| explainer.noted(*other).belief == Belief::Holds) {
        true => tr!(", unaware of the new holder", "，且并不知情"),
        false => Text::same(""),
    };
    tr!(
        "At {at}, {service} granted the lock to {who} with {term}, while {inside} remained in the critical section{unaware}.",
        "{at}时，{service}将锁授予 {who}，{term}；而 {inside} 仍在临界区内{unaware}。",
        at,
        service,
        who,
        term,
        inside,
        unaware
    )
}

/// Returns the quoted key with a leading space, or an empty string if the run has only one lock.
fn which(explainer: &Teller, lock: LockId) -> String {
    match &explainer.header.locks[..] {
        locks @ [_, _, ..] => {
            locks.get(usize::from(lock.0)).map_or_else(String::new, |lock| format!(" \"{}\"", lock.key))
        }
        _ => String::new(),
    }
}

fn without_lease(explainer: &Teller, at: Time, who: &str, woke: Option<Time>) -> Text {
    if !explainer.header.promises.exclusion {
        return tr!(
            "At {at}, {who} entered the critical section, which has no lock.",
            "{at}时，{who} 进入了没有锁保护的临界区。",
            at,
            who
        );
    }
    match woke {
        Some(_) => tr!(
            "At {at}, {who} resumed, processed the earlier acquire reply and entered the critical section, although its lease had already ended.",
            "{at}时，{who} 恢复运行，处理了此前获取成功的回复并进入临界区，而它的租约已经结束。",
            at,
            who
        ),
        None => tr!(
            "At {at}, {who}'s acquire reported success, but the lock service had no lease for it.",
            "{at}时，{who} 获取锁返回成功，但锁服务中并没有它的租约。",
            at,
            who
        ),
    }
}

/// Returns the server's name if the most recent server fault was a forward clock jump.
fn jumped_ahead(explainer: &Teller) -> Option<Text> {
    match explainer.last_server_fault {
        Some(FaultEvent::Stepped { machine: machine @ Machine::Node(_), by }) if by > 0 => {
            Some(names::machine(explainer.header, machine))
        }
        _ => None,
    }
}

/// Explains why a lease expired while its holder was in the critical section.
fn expired(explainer: &Teller, position: usize, lock: LockId, lease: &Lease) -> Text {
    let at = explainer.history.events[position].at;
    let who = names::client(explainer.header, lease.holder);
    let notes = explainer.noted(lease.holder);
    if let Some(node) = jumped_ahead(explainer) {
        return tr!(
            "Because {node}'s clock had jumped forward, {who}'s lease expired at {at}, while {who} was still in the critical section.",
            "由于 {node} 的时钟向前跳变，它在 {at}时就认为 {who} 的租约已到期，而 {who} 仍在临界区内。",
            node,
            who,
            at
        );
    }
    if notes.paused_since.is_some() {
        return tr!(
            "At {at}, {who}'s lease expired while {who} was still paused.",
            "{at}时，{who} 的租约到期，而暂停中的 {who} 仍处于临界区内。",
            at,
            who
        );
    }
    if let Some(node) = notes.cut_from.first().filter(|_| notes.renews) {
        return tr!(
            "{who} could not reach {node} to renew its lease, which expired at {at} while {who} was still in the critical section.",
            "由于 {who} 无法连接 {node} 进行续期，它的租约在 {at}时到期，而 {who} 仍在临界区内。",
            who,
            node = names::node(explainer.header, *node),
            at
        );
    }
    if notes.failed_renewals > 0 {
        return tr!(
            "Because renewal had failed, {who}'s lease expired at {at} while {who} was still in the critical section.",
            "由于续期失败，{who} 的租约在 {at}时到期，而 {who} 仍在临界区内。",
            who,
            at
        );
    }
    match explainer.state.client(lease.holder).and_then(|client| client.waiting) {
        Some(waiting) if waiting.lock == lock => {
            return tr!(
                "At {at}, {who}'s lease expired while {who} was in the critical section, waiting for its own lock.",
                "{who} 的租约在 {at}时到期，而 {who} 还在临界区内等待自己持有的这把锁。",
                who,
                at
            );
        }
        Some(waiting) => {
            return tr!(
                "At {at}, {who}'s lease on{held} expired while {who} was in the critical section, waiting for the lock{wanted}.",
                "{who} 的锁{held}在 {at}时到期，而 {who} 还在临界区内等待锁{wanted}。",
                who,
                held = which(explainer, lock),
                at,
                wanted = which(explainer, waiting.lock)
            );
        }
        None => {}
    }
    used_up(explainer, position, lock, lease).unwrap_or_else(|| {
        tr!(
            "{who}'s work took longer than its lease, which expired at {at} while {who} was still in the critical section.",
            "{who} 的工作耗时超过了租约：租约在 {at}时到期，而 {who} 仍在临界区内。",
            who,
            at
        )
    })
}

/// Describes the delay that consumed the lease. Returns `None` if the work alone was too long.
fn used_up(explainer: &Teller, position: usize, lock: LockId, lease: &Lease) -> Option<Text> {
    let at = explainer.history.events[position].at;
    let (who, notes) = (names::client(explainer.header, lease.holder), explainer.noted(lease.holder));
    let told = explainer.state.section(lease.holder, lock)?.since;
    let unheard = told.since(lease.since);
    let overdue = explainer.leaves_at(position, lease.holder)?.since(at);
    // A session lease can start before the lock is acquired.
    let lasted = at.since(lease.since);
    let missed = explainer.header.ttl.map_or(Span::ZERO, |ttl| Span(ttl.0.saturating_sub(lasted.0)));
    if missed >= overdue && missed > unheard + notes.stood + notes.kept_waiting {
        return Some(tr!(
            "{who}'s lease had only {lasted} left when the lock was granted. It expired at {at} while {who} was still in the critical section.",
            "{who} 拿到锁时，租约只剩 {lasted}：它在 {at}时到期，而 {who} 仍在临界区内。",
            who,
            lasted,
            at
        ));
    }
    if overdue > unheard + notes.stood + notes.kept_waiting {
        return None;
    }
    Some(if unheard >= notes.stood.max(notes.kept_waiting) {
        tr!(
            "{who} learned of its lease at {told}, {unheard} after it was granted. It expired at {at} while {who} was still in the critical section.",
            "{who} 在 {told}才得知自己的租约，这时租约已经开始了 {unheard}：它在 {at}时到期，而 {who} 仍在临界区内。",
            who,
            told,
            unheard,
            at
        )
    } else if notes.stood >= notes.kept_waiting {
        tr!(
            "{who} spent {stood} of its lease paused. The lease expired at {at} while {who} was still in the critical section.",
            "{who} 的租约有 {stood}耗在暂停上，在 {at}时到期，而 {who} 仍在临界区内。",
            who,
            stood = notes.stood,
            at
        )
    } else {
        tr!(
            "{who} spent {waited} of its lease waiting for a delayed message. The lease expired at {at} while {who} was still in the critical section.",
            "{who} 的租约有 {waited}耗在等待延迟的消息上，在 {at}时到期，而 {who} 仍在临界区内。",
            who,
            waited = notes.kept_waiting,
            at
        )
    })
}

fn vanished(explainer: &Teller, position: usize, at: Time, lease: &Lease) -> Text {
    let who = names::client(explainer.header, lease.holder);
    let fault = match &explainer.last_server_fault {
        // A crash loses the lock only through the failover or empty restart that follows it.
        Some(FaultEvent::Down { .. }) => explainer.successor(position),
        fault => fault.as_ref(),
    };
    match fault {
        Some(FaultEvent::Promoted { node }) => tr!(
            "{who}'s lock had not been replicated to {node}, so it was lost in the failover. {who} was not notified.",
            "{who} 的锁尚未复制到 {node}，因此在故障转移中丢失，而 {who} 没有收到通知。",
            node = names::node(explainer.header, *node),
            who
        ),
        Some(FaultEvent::Up { node, data_kept: false }) => tr!(
            "{who}'s lock was lost at {at} because {node}'s data did not survive the restart. {who} was not notified.",
            "由于 {node} 重启后没有数据，{who} 的锁在 {at}消失，而 {who} 没有收到通知。",
            node = names::node(explainer.header, *node),
            at,
            who
        ),
        Some(FaultEvent::Evicted { node, .. }) => tr!(
            "At {at}, {node} evicted {who}'s lock to free memory. {who} was not notified.",
            "由于 {node} 为腾出内存淘汰了这条记录，{who} 的锁在 {at}消失，而 {who} 没有收到通知。",
            node = names::node(explainer.header, *node),
            at,
            who
        ),
        _ => match explainer.noted(lease.holder).cut_from.first() {
            Some(node) => tr!(
                "At {at}, {who} lost the lock along with its connection to {node}. {who} was not notified.",
                "由于 {who} 与 {node} 的连接已断，它的锁在 {at}随之消失，而 {who} 没有收到通知。",
                who,
                node = names::node(explainer.header, *node),
                at
            ),
            None if explainer.hears_of_it(position, lease.holder) => {
                tr!("At {at}, the lock service revoked {who}'s lock.", "{at}时，服务端收回了 {who} 的锁。", at, who)
            }
            None => tr!(
                "At {at}, {who}'s lock disappeared from the lock service. {who} was not notified.",
                "{at}时，{who} 的锁的记录消失了，而 {who} 没有收到通知。",
                at,
                who
            ),
        },
    }
}

fn refused(at: Time, who: &str, why: &Refusal) -> Option<Text> {
    let reason = match why {
        Refusal::Held => return None,
        Refusal::Expired => tr!("by its own clock, the lease had already expired", "按自己的时钟，得到的锁已经失效"),
        Refusal::NoQuorum => tr!("it did not reach a quorum", "未达到多数派"),
        Refusal::NotHolder => tr!("it is not the holder", "它不是持有者"),
        Refusal::TimedOut => tr!("the request timed out", "请求超时"),
        Refusal::Disconnected => tr!("the connection was lost", "连接已断开"),
        Refusal::Error(code) if **code == *Refusal::UNEXPECTED => {
            tr!("the lock definition does not handle the server's reply", "锁定义未处理服务器的这种回复")
        }
        Refusal::Error(code) => tr!("the server returned {code}", "服务器返回了 {code}", code = &**code),
    };
    Some(tr!(
        "At {at}, {who} failed to acquire the lock: {reason}.",
        "{at}时，{who} 获取锁失败：{reason}。",
        at,
        who,
        reason
    ))
}

/// Describes a lease by its TTL, or by its expiry time if it has an unusual length or is partly used up.
fn term(explainer: &Teller, told: Time, lease: &Lease) -> Text {
    let is_usual = |ends: Time, ttl: Span| {
        let length = ends.since(lease.since);
        length >= ttl && length <= ttl + Span::from_millis(2) && told.since(lease.since) <= Span(ttl.0 / 10)
    };
    match (lease.ends, explainer.header.ttl) {
        (None, _) => tr!("no TTL", "没有 TTL"),
        (Some(ends), Some(ttl)) if is_usual(ends, ttl) => tr!("a {ttl} lease", "租约 {ttl}", ttl),
        (Some(ends), _) => tr!("a lease expiring at {ends}", "租约到 {ends}为止", ends),
    }
}

/// Names the grantor: a single server, or a quorum of independent nodes.
fn service(explainer: &Teller, asked: Option<crate::wire::NodeId>) -> Text {
    let independent = explainer.header.nodes.iter().filter(|node| node.role == NodeRole::Independent).count();
    match asked {
        _ if independent > 1 => tr!("a majority of the nodes", "多数节点"),
        Some(node) => {
            let name = names::node(explainer.header, node);
            Text::new(name.clone(), format!("{name} "))
        }
        None => tr!("the lock service", "锁服务"),
    }
}
//@ LATE LATE_REPLY, told describe, used_up.told entered_at, term.told received_at, told.told previous, moved.told is_first, did event, who name, whose holder_name, was_told already_described, woke resumed_at, unheard describe_paused_grant, used_up.unheard reply_delay, ended describe_lease_end, told.ended has_no_lease, moved describe_expiry_change, meddler actor, asks is_acquiring, takes is_acquiring, renews is_renewing, ended.inside in_section, inside occupant, acquired describe_acquire, acquired.mine own_mode, mine is_holder, excluded conflicts, free server, which key_suffix, without_lease describe_acquire_without_lease, expired describe_expiry, used_up describe_delay, vanished describe_lost_lock, refused describe_failure, stood paused, notes context, term lease_phrase, asked server, why cause, ends expiry, own is_reentry, before previous_holder
