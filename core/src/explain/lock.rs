//! Sentences about grants, sections and what a lock client reports.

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

/// Who hears of a lease as long after it began does not simply acquire the lock.
const LATE: Span = Span::from_secs(1);

/// What a client did or was told.
pub fn told(teller: &mut Teller, position: usize, at: Time, client: ClientId, did: &ClientEvent) -> Option<Text> {
    let who = names::client(teller.header, client);
    match did {
        ClientEvent::Lock { lock, event: LockEvent::Acquired { .. } } => Some(acquired(teller, at, client, *lock)),
        ClientEvent::Lock { lock, event: LockEvent::Acquiring } => {
            let own = teller.facts.section(client, *lock).is_some();
            let taken = teller.facts.lock(*lock).is_some_and(|lock| !lock.leases.is_empty());
            if taken && !own && !teller.gets_it_at_once(position, client, *lock) {
                // Whoever tries again and again is told of once.
                let was_told = std::mem::replace(&mut teller.notes[usize::from(client.0)].wait_told, true);
                return (!was_told).then(|| {
                    tr!(
                        "At {at} {who} wanted the lock{which} too, but it was taken.",
                        "{at}时，{who} 也来加锁{which}，但锁已被占用。",
                        at = teller.heard_at(position, client),
                        who,
                        which = which(teller, *lock)
                    )
                });
            }
            own.then(|| {
                tr!(
                    "At {at} {who} tried to get the lock once more, although it was inside already.",
                    "{at}时，{who} 已经持有锁，却再次去加锁。",
                    at,
                    who
                )
            })
        }
        ClientEvent::Lock { lock, event: LockEvent::Extended { .. } } => {
            teller.scope.violation(position, Property::NoFalseSuccess)?;
            let ended = teller.facts.own_lease(client, *lock).is_none();
            ended.then(|| {
                tr!(
                    "At {at} {who} was told that its lease was extended, although it had none.",
                    "{at}时，{who} 被告知续期成功，其实它已经没有租约。",
                    at,
                    who
                )
            })
        }
        ClientEvent::Lock { event: LockEvent::Looked { mine }, lock } => Some(match mine {
            true if teller.facts.own_lease(client, *lock).is_some() => {
                tr!(
                    "At {at} {who} asked whether the lock was still its own: it was.",
                    "{at}时，{who} 查询锁是否仍属于自己：是的。",
                    at,
                    who
                )
            }
            true => tr!(
                "At {at} {who} heard that the lock was still its own; by then that was no longer true.",
                "{at}时，{who} 得到“锁仍属于自己”的答复，但此时已经不是了。",
                at,
                who
            ),
            false => tr!(
                "At {at} {who} looked, and the lock was no longer its own.",
                "{at}时，{who} 查询后发现锁已不属于自己。",
                at,
                who
            ),
        }),
        ClientEvent::Lock { event: LockEvent::Lost, .. } => {
            Some(tr!("At {at} {who} learned that it had lost the lock.", "{at}时，{who} 得知自己已经失去锁。", at, who))
        }
        ClientEvent::Lock { event: LockEvent::Refused { why }, .. } => {
            let told = teller.notes[usize::from(client.0)].refusal_told.replace(why.clone());
            if told.as_ref() == Some(why) { None } else { refused(at, &who, why) }
        }
        ClientEvent::Entered { .. } if teller.noted(client).refused => {
            Some(tr!("{who} went on all the same, as if it had the lock.", "{who} 仍然继续，就像拿到了锁一样。", who))
        }
        ClientEvent::Left { why: LeaveReason::Stopped, .. } => Some(match teller.noted(client).belief {
            Belief::Holds if teller.header.promises.exclusion => tr!(
                "At {at} {who} had done its work, and did not give the lock back.",
                "{at}时，{who} 做完了工作，却没有释放锁。",
                at,
                who
            ),
            _ => tr!("So {who} stopped its work at {at}.", "于是 {who} 在 {at}时停止了工作。", at, who),
        }),
        ClientEvent::Left { why: LeaveReason::Releasing, lock, .. } => {
            let late = teller.facts.own_lease(client, *lock).is_none() && teller.header.promises.exclusion;
            let woke = teller.notes[usize::from(client.0)].woke.take_if(|_| late);
            woke.map(|woke| {
                tr!(
                    "{who} woke at {woke} and left its section at {at}, long after its lease.",
                    "{who} 在 {woke}醒来，{at}时离开临界区，此时租约早已结束。",
                    woke,
                    at,
                    who
                )
            })
        }
        _ => None,
    }
}

/// A lease for a client that stands still.
pub fn unheard(teller: &Teller, at: Time, holder: ClientId) -> Text {
    tr!(
        "At {at} {service} gave the lock to {who}, which stood still and did not hear of it.",
        "{at}时，{service}把锁给了 {who}，而停顿中的 {who} 并不知道。",
        at,
        service = service(teller, teller.noted(holder).asked),
        who = names::client(teller.header, holder)
    )
}

/// A lease that is over.
pub fn ended(
    teller: &Teller,
    position: usize,
    at: Time,
    lock: LockId,
    grant: GrantId,
    why: GrantEnd,
    by: Option<ClientId>,
) -> Option<Text> {
    let lease = teller.facts.lock(lock)?.leases.iter().find(|lease| lease.grant == grant)?.clone();
    let holder = lease.holder;
    let whose = names::client(teller.header, holder);
    let inside = teller.facts.section(holder, lock).is_some();
    match (why, by) {
        (GrantEnd::Removed, Some(by)) if by != holder => {
            let takes = teller.facts.client(by).is_some_and(|by| by.phase == Some(Phase::Acquire));
            let renews = teller.facts.client(by).is_some_and(|by| by.phase == Some(Phase::Renew));
            let by = names::client(teller.header, by);
            match teller.scope.violation(position, Property::NoForeignRelease) {
                Some(_) if renews => Some(tr!(
                    "However, at {at} {by} renewed a lock without looking whose it was: it wrote over {whose}'s record, and the lock was {by}'s from then on.",
                    "然而 {at}时，{by} 没有核对归属就去续期：它覆盖了 {whose} 的记录，锁从此归了 {by}。",
                    at,
                    by,
                    whose
                )),
                Some(_) => Some(tr!(
                    "However, at {at} {by} gave back a lock that was not its own: it removed {whose}'s.",
                    "然而 {at}时，{by} 释放了一把不属于自己的锁：它删除的是 {whose} 的锁。",
                    at,
                    by,
                    whose
                )),
                None if takes && teller.follows(holder) => Some(tr!(
                    "At {at} {by} took the lock although {whose} had it: its command wrote over {whose}'s record.",
                    "{at}时，{by} 抢走了 {whose} 持有的锁：它的命令覆盖了 {whose} 的记录。",
                    at,
                    by,
                    whose
                )),
                None if teller.follows(holder) => Some(tr!(
                    "At {at} {by} removed {whose}'s lock.",
                    "{at}时，{by} 删除了 {whose} 的锁。",
                    at,
                    by,
                    whose
                )),
                None => None,
            }
        }
        (GrantEnd::Removed, None) => {
            Some(tr!("At {at} an operator removed {whose}'s lock.", "{at}时，运维人员删除了 {whose} 的锁。", at, whose))
        }
        (GrantEnd::Removed, Some(_)) => None,
        (GrantEnd::Expired, _) if inside && teller.follows(holder) => Some(expired(teller, position, lock, &lease)),
        (GrantEnd::Expired, _) if teller.follows(holder) && jumped_ahead(teller).is_some() => {
            jumped_ahead(teller).map(|node| {
                tr!(
                    "Because the clock of {node} had jumped ahead, it took {whose}'s lease for over at {at}.",
                    "由于 {node} 的时钟向前跳变，它在 {at}时就认为 {whose} 的租约已到期。",
                    node,
                    whose,
                    at
                )
            })
        }
        (GrantEnd::Expired, _) if lease.holder_died.is_some() && teller.follows(holder) => Some(tr!(
            "At {at} {whose}'s lease ended by itself, although its holder was gone.",
            "{at}时，{whose} 虽已崩溃，它的租约自行到期。",
            at,
            whose
        )),
        (GrantEnd::Vanished, _) => Some(vanished(teller, position, at, &lease)),
        (GrantEnd::Expired, _) => None,
    }
}

/// A lease whose end somebody moved: told where it was another's.
pub fn moved(
    teller: &mut Teller,
    position: usize,
    at: Time,
    lock: LockId,
    grant: GrantId,
    by: Option<ClientId>,
) -> Option<Text> {
    let meddler = by?;
    let holder = teller.facts.lock(lock)?.leases.iter().find(|lease| lease.grant == grant)?.holder;
    let (by, whose) = (names::client(teller.header, meddler), names::client(teller.header, holder));
    if teller.scope.violation(position, Property::NoForeignRelease).is_none() {
        let asks = teller.facts.client(meddler).is_some_and(|client| client.phase == Some(Phase::Acquire));
        let told =
            asks && meddler != holder && !std::mem::replace(&mut teller.notes[usize::from(meddler.0)].meddled, true);
        return told.then(|| {
            tr!(
                "At {at} {by} asked for the lock by a command that changes its record even while it is taken: it was {whose}'s.",
                "{at}时，{by} 用来加锁的命令不管锁有没有被占，都会改动它的记录：而当时锁是 {whose} 的。",
                at,
                by,
                whose
            )
        });
    }
    Some(tr!(
        "However, at {at} {by} renewed a lock without looking whose it was: it moved the end of {whose}'s lease.",
        "然而 {at}时，{by} 没有核对归属就去续期：它改动的是 {whose} 的租约。",
        at,
        by,
        whose
    ))
}

fn acquired(teller: &mut Teller, at: Time, client: ClientId, lock: LockId) -> Text {
    let who = names::client(teller.header, client);
    let mine = teller.facts.own_lease(client, lock).map(|lease| lease.mode).unwrap_or_default();
    let excluded = |mode: Mode| mode == Mode::Exclusive || mine == Mode::Exclusive;
    let others: Vec<ClientId> = teller
        .facts
        .each_client()
        .filter(|(id, other)| {
            *id != client && other.inside.iter().any(|inside| inside.lock == lock && excluded(inside.mode))
        })
        .map(|(id, _)| id)
        .collect();
    let woke = teller.notes[usize::from(client.0)].woke.take();
    let Some(lease) = teller.facts.own_lease(client, lock).cloned() else {
        let woke = woke.filter(|_| teller.noted(client).granted);
        return without_lease(teller, at, &who, woke);
    };
    let term = term(teller, at, &lease);
    let free = teller.noted(client).asked;
    let freed = teller.take_freed(lock);
    if others.is_empty() {
        let which = which(teller, lock);
        return match freed {
            Some(Freed::Told) => tr!(
                "So {who} acquired the lock{which} at {at}, with {term}.",
                "于是 {who} 在 {at}时获得锁{which}，{term}。",
                who,
                which,
                at,
                term
            ),
            Some(Freed::GivenBack(before)) if before != client => tr!(
                "When {before} had given it back, {who} acquired the lock{which} at {at}, with {term}.",
                "{before} 释放之后，{who} 在 {at}时获得锁{which}，{term}。",
                before = names::client(teller.header, before),
                who,
                which,
                at,
                term
            ),
            Some(Freed::Expired(before)) if before != client => tr!(
                "When {before}'s lease had ended by itself, {who} acquired the lock{which} at {at}, with {term}.",
                "{before} 的租约自行到期之后，{who} 在 {at}时获得锁{which}，{term}。",
                before = names::client(teller.header, before),
                who,
                which,
                at,
                term
            ),
            _ if at.since(lease.since) > LATE => tr!(
                "At {at} {who} heard that it had got the lock{which}, with {term}.",
                "{at}时，{who} 得知自己已获得锁{which}，{term}。",
                who,
                which,
                at,
                term
            ),
            _ => tr!(
                "At {at} {who} acquired the lock{which}, with {term}.",
                "{at}时，{who} 获得锁{which}，{term}。",
                who,
                which,
                at,
                term
            ),
        };
    }
    let service = service(teller, free);
    let inside = names::clients(teller.header, &others);
    let unaware = match others.iter().all(|other| teller.noted(*other).belief == Belief::Holds) {
        true => tr!(" and knew nothing of it", "，对此一无所知"),
        false => Text::same(""),
    };
    tr!(
        "So at {at} {service} gave the lock to {who}, with {term}, while {inside} was still inside{unaware}.",
        "于是 {at}时，{service}把锁给了 {who}，{term}；而 {inside} 仍在临界区内{unaware}。",
        at,
        service,
        who,
        term,
        inside,
        unaware
    )
}

/// Which lock it is, where a run has several: behind the word.
fn which(teller: &Teller, lock: LockId) -> String {
    match &teller.header.locks[..] {
        locks @ [_, _, ..] => locks.get(usize::from(lock.0)).map_or_else(String::new, |lock| format!(" {}", lock.key)),
        _ => String::new(),
    }
}

fn without_lease(teller: &Teller, at: Time, who: &str, woke: Option<Time>) -> Text {
    if !teller.header.promises.exclusion {
        return tr!("At {at} {who} went in: there is no lock to ask.", "{at}时，{who} 直接进入：没有锁可问。", at, who);
    }
    match woke {
        Some(_) => tr!(
            "However, {who} woke at {at} and found the old answer \"acquired\": it went in, although its lease was over by then.",
            "然而 {who} 在 {at}时醒来，看到的是早先“加锁成功”的答复，于是进入临界区，而它的租约此时已经结束。",
            at,
            who
        ),
        None => tr!(
            "At {at} {who} was told \"acquired\", although the service's records show no lease of it.",
            "{at}时，{who} 被告知加锁成功，可服务端的记录里并没有它的租约。",
            at,
            who
        ),
    }
}

/// The server whose clock has jumped ahead, as long as nothing has followed from it.
fn jumped_ahead(teller: &Teller) -> Option<Text> {
    match teller.last_server_fault {
        Some(FaultEvent::Stepped { machine: machine @ Machine::Node(_), by }) if by > 0 => {
            Some(names::machine(teller.header, machine))
        }
        _ => None,
    }
}

/// A lease that ended by itself while its holder was inside, and what used it up.
fn expired(teller: &Teller, position: usize, lock: LockId, lease: &Lease) -> Text {
    let at = teller.history.events[position].at;
    let who = names::client(teller.header, lease.holder);
    let notes = teller.noted(lease.holder);
    if let Some(node) = jumped_ahead(teller) {
        return tr!(
            "Because the clock of {node} had jumped ahead, it took {who}'s lease for over at {at}, while {who} was still inside.",
            "由于 {node} 的时钟向前跳变，它在 {at}时就认为 {who} 的租约已到期，而 {who} 仍在临界区内。",
            node,
            who,
            at
        );
    }
    if notes.paused_since.is_some() {
        return tr!(
            "At {at} {who}'s lease ended, while {who} still stood inside its section.",
            "{at}时，{who} 的租约到期，而停顿中的 {who} 仍处于临界区内。",
            at,
            who
        );
    }
    if let Some(node) = notes.cut_from.first().filter(|_| notes.renews) {
        return tr!(
            "Because {who} could not reach {node} to renew it, its lease ended at {at}, while {who} was still inside.",
            "由于 {who} 联系不上 {node}、无法续期，它的租约在 {at}时到期，而 {who} 仍在临界区内。",
            who,
            node = names::node(teller.header, *node),
            at
        );
    }
    if notes.failed_renewals > 0 {
        return tr!(
            "Because its renewals had failed, {who}'s lease ended at {at}, while {who} was still inside.",
            "由于续期失败，{who} 的租约在 {at}时到期，而 {who} 仍在临界区内。",
            who,
            at
        );
    }
    match teller.facts.client(lease.holder).and_then(|client| client.waiting) {
        Some(waiting) if waiting.lock == lock => {
            return tr!(
                "{who}'s lease ended at {at}, while {who} was inside and waited for the very lock that it held.",
                "{who} 的租约在 {at}时到期，而 {who} 还在临界区内等待自己持有的这把锁。",
                who,
                at
            );
        }
        Some(waiting) => {
            return tr!(
                "{who}'s lease of the lock{held} ended at {at}, while {who} was inside and still waited for the lock{wanted}.",
                "{who} 的锁{held}在 {at}时到期，而 {who} 还在临界区内等待锁{wanted}。",
                who,
                held = which(teller, lock),
                at,
                wanted = which(teller, waiting.lock)
            );
        }
        None => {}
    }
    used_up(teller, position, lock, lease).unwrap_or_else(|| {
        tr!(
            "{who}'s work took longer than its lease, which ended at {at}, while {who} was still inside.",
            "{who} 的工作比租约更长：租约在 {at}时到期，而 {who} 仍在临界区内。",
            who,
            at
        )
    })
}

/// What took so much of a lease that its holder was late, though its work was not too long; `None`: the work was.
fn used_up(teller: &Teller, position: usize, lock: LockId, lease: &Lease) -> Option<Text> {
    let at = teller.history.events[position].at;
    let (who, notes) = (names::client(teller.header, lease.holder), teller.noted(lease.holder));
    let told = teller.facts.section(lease.holder, lock)?.since;
    let unheard = told.since(lease.since);
    let overdue = teller.leaves_at(position, lease.holder)?.since(at);
    // A lease may have begun before there was a lock on it.
    let lasted = at.since(lease.since);
    let missed = teller.header.ttl.map_or(Span::ZERO, |ttl| Span(ttl.0.saturating_sub(lasted.0)));
    if missed >= overdue && missed > unheard + notes.stood + notes.kept_waiting {
        return Some(tr!(
            "Of {who}'s lease, {lasted} were left when it got the lock: it ended at {at}, while {who} was still inside.",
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
            "{who} had heard of its lease only at {told}, {unheard} after it began: it ended at {at}, while {who} was still inside.",
            "{who} 在 {told}才得知自己的租约，这时租约已经开始了 {unheard}：它在 {at}时到期，而 {who} 仍在临界区内。",
            who,
            told,
            unheard,
            at
        )
    } else if notes.stood >= notes.kept_waiting {
        tr!(
            "{who} had stood still for {stood} of its lease, which ended at {at}, while {who} was still inside.",
            "{who} 的租约有 {stood}耗在停顿上，在 {at}时到期，而 {who} 仍在临界区内。",
            who,
            stood = notes.stood,
            at
        )
    } else {
        tr!(
            "A late message had kept {who} waiting for {waited} of its lease, which ended at {at}, while {who} was still inside.",
            "{who} 的租约有 {waited}耗在等待迟到的消息上，在 {at}时到期，而 {who} 仍在临界区内。",
            who,
            waited = notes.kept_waiting,
            at
        )
    })
}

fn vanished(teller: &Teller, position: usize, at: Time, lease: &Lease) -> Text {
    let who = names::client(teller.header, lease.holder);
    let fault = match &teller.last_server_fault {
        // What a server that went down has taken with it shows when another follows, or when it is back.
        Some(FaultEvent::Down { .. }) => teller.successor(position),
        fault => fault.as_ref(),
    };
    match fault {
        Some(FaultEvent::Promoted { node }) => tr!(
            "But the record of the lock had never reached {node}: {who}'s lock was gone, and nobody told {who}.",
            "可是这把锁的记录从未到达 {node}：{who} 的锁就此消失，而没有人告诉 {who}。",
            node = names::node(teller.header, *node),
            who
        ),
        Some(FaultEvent::Up { node, data_kept: false }) => tr!(
            "Because {node} kept no data over its restart, {who}'s lock was gone at {at}, and nobody told {who}.",
            "由于 {node} 重启后没有数据，{who} 的锁在 {at}消失，而没有人告诉 {who}。",
            node = names::node(teller.header, *node),
            at,
            who
        ),
        Some(FaultEvent::Evicted { node, .. }) => tr!(
            "Because {node} evicted the record to make room, {who}'s lock was gone at {at}, and nobody told {who}.",
            "由于 {node} 为腾出内存淘汰了这条记录，{who} 的锁在 {at}消失，而没有人告诉 {who}。",
            node = names::node(teller.header, *node),
            at,
            who
        ),
        _ => match teller.noted(lease.holder).cut_from.first() {
            Some(node) => tr!(
                "Because {who}'s connection to {node} was gone, so was its lock at {at}, and nobody told {who}.",
                "由于 {who} 与 {node} 的连接已断，它的锁在 {at}随之消失，而没有人告诉 {who}。",
                who,
                node = names::node(teller.header, *node),
                at
            ),
            None if teller.hears_of_it(position, lease.holder) => {
                tr!("At {at} the service took {who}'s lock away.", "{at}时，服务端收回了 {who} 的锁。", at, who)
            }
            None => tr!(
                "At {at} the record of {who}'s lock was gone, and nobody told {who}.",
                "{at}时，{who} 的锁的记录消失了，而没有人告诉 {who}。",
                at,
                who
            ),
        },
    }
}

fn refused(at: Time, who: &str, why: &Refusal) -> Option<Text> {
    let reason = match why {
        Refusal::Held => return None,
        Refusal::Expired => tr!("what it got was no longer valid by its own clock", "按自己的时钟，得到的锁已经失效"),
        Refusal::NoQuorum => tr!("it reached no majority", "没有得到多数节点的同意"),
        Refusal::NotHolder => tr!("it is not the holder", "它不是持有者"),
        Refusal::TimedOut => tr!("no answer came in time", "没有及时收到答复"),
        Refusal::Disconnected => tr!("its connection broke", "连接已断开"),
        Refusal::Error(code) if **code == *Refusal::UNEXPECTED => {
            tr!("the server's answer is none that the lock's code lists", "服务器的答复不在锁的代码所列之中")
        }
        Refusal::Error(code) => tr!("the server answered {code}", "服务器返回了 {code}", code = &**code),
    };
    Some(tr!("At {at} {who} gave up acquiring: {reason}.", "{at}时，{who} 放弃加锁：{reason}。", at, who, reason))
}

/// The lease of a client that was told of it: how long it lasts, or only until when, where it is another length or much of it has passed.
fn term(teller: &Teller, told: Time, lease: &Lease) -> Text {
    let is_usual = |ends: Time, ttl: Span| {
        let length = ends.since(lease.since);
        length >= ttl && length <= ttl + Span::from_millis(2) && told.since(lease.since) <= Span(ttl.0 / 10)
    };
    match (lease.ends, teller.header.ttl) {
        (None, _) => tr!("a lease that never ends by itself", "它不会自行到期"),
        (Some(ends), Some(ttl)) if is_usual(ends, ttl) => tr!("a lease of {ttl}", "租约 {ttl}", ttl),
        (Some(ends), _) => tr!("a lease until {ends}", "租约到 {ends}为止", ends),
    }
}

/// Who gave the lock: the server that was asked, or the majority of nodes that know nothing of each other.
fn service(teller: &Teller, asked: Option<crate::wire::NodeId>) -> Text {
    let independent = teller.header.nodes.iter().filter(|node| node.role == NodeRole::Independent).count();
    match asked {
        _ if independent > 1 => tr!("a majority of the nodes", "多数节点"),
        Some(node) => {
            let name = names::node(teller.header, node);
            Text::new(name.clone(), format!("{name} "))
        }
        None => tr!("the service", "锁服务"),
    }
}
