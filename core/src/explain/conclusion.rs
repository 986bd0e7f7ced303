//! What it comes to: the last sentences of a story.

use super::names;
use super::scope::Scope;
use crate::check::state::Facts;
use crate::check::{Property, Totals, Verdict, Violation};
use crate::history::{ClientEvent, Event, Header, History, LockEvent, Refusal, What};
use crate::i18n::Text;
use crate::time::{Span, Time};
use crate::tr;

/// One sentence for each broken property that the story so far has not told in full; one in all where nothing broke.
///
/// `facts` are those at the end of the run.
pub fn of(
    history: &History,
    verdicts: &[(Property, Verdict)],
    scope: &Scope,
    totals: &Totals,
    facts: &Facts,
) -> Vec<Text> {
    if scope.firsts.is_empty() {
        let first = [unbroken(&history.header, verdicts, totals)];
        return first.into_iter().chain(left_over(totals)).chain(left_waiting(&history.header, facts)).collect();
    }
    Property::ALL
        .into_iter()
        .filter_map(|property| scope.firsts.iter().find(|violation| violation.property == property))
        .filter_map(|violation| sentence(history, verdicts, scope, violation, totals, facts))
        .collect()
}

/// A lock that stays taken for longer than this although nobody is inside is more than a message on its way.
const LONG: Span = Span::from_secs(1);

/// What a run in which nothing broke leaves behind all the same: a lock that is taken, and of use to nobody.
fn left_over(totals: &Totals) -> Option<Text> {
    // Of several that are as long, the first: somebody may have waited for its end.
    let (from, until) = totals.orphan.iter().rev().copied().max_by_key(|(from, until)| until.since(*from))?;
    (until.since(from) > LONG).then(|| {
        tr!(
            "However, nobody was inside from {from} to {until}, and the lock stayed taken all that time.",
            "不过，从 {from}到 {until}临界区里没有人，锁却一直被占着。",
            from,
            until
        )
    })
}

/// Whether the first client of a violation stands still at the end.
fn stands_still(facts: &Facts, violation: &Violation) -> bool {
    violation.clients.first().and_then(|client| facts.client(*client)).is_some_and(|client| client.paused)
}

/// Who still waits for a lock at the end of a run that was cut.
fn left_waiting(header: &Header, facts: &Facts) -> Option<Text> {
    let (who, waiting) = facts.each_client().find_map(|(who, client)| Some((who, client.waiting?)))?;
    (facts.now.since(waiting.since) > LONG).then(|| {
        tr!(
            "However, {who} asked for the lock from {since} on, and had not got it when the run ended.",
            "不过，{who} 从 {since}起等待加锁，直到运行结束也没有得到。",
            who = names::client(header, who),
            since = waiting.since
        )
    })
}

fn sentence(
    history: &History,
    verdicts: &[(Property, Verdict)],
    scope: &Scope,
    violation: &Violation,
    totals: &Totals,
    facts: &Facts,
) -> Option<Text> {
    let header = &history.header;
    let who = names::clients(header, &violation.clients);
    let first = who.first().cloned().unwrap_or_default();
    let second = who.get(1).cloned().unwrap_or_default();
    let forever = violation.until == Time::NEVER;
    Some(match violation.property {
        Property::MutualExclusion => overlaps(header, scope, totals),
        Property::NoOverrun => overrun(header, verdicts, violation, totals),
        // Told where the write was accepted; what is left is why the release did not help.
        Property::NoStaleWrite => return careful_release(history, violation),
        // Told where the first write was accepted that left one out.
        Property::NoLostUpdate => return more_lost(header, verdicts),
        // Told where the grant was removed.
        Property::NoForeignRelease => return None,
        Property::NoFalseSuccess => tr!(
            "So {first} was told of a success at {from} that was none.",
            "结果，{first} 在 {from}得到的“成功”并不是真的成功。",
            first,
            from = violation.from
        ),
        Property::Continuity => tr!(
            "{first}'s lease had ended at {from} and began again at {until}: its hold looks unbroken and is not.",
            "{first} 的租约在 {from}已经结束，{until}又重新开始：看上去一直持有，其实中断过。",
            first,
            from = violation.from,
            until = violation.until
        ),
        Property::NoDeadlock if violation.grant.is_some() && forever => tr!(
            "So the lock stays taken for ever: its owner {first} is gone, and its record has no end of its own.",
            "结果，锁被永远占住：持有者 {first} 已经不在，而锁的记录没有过期时间。",
            first
        ),
        Property::NoDeadlock if violation.grant.is_some() => tr!(
            "The lock stayed taken until an operator removed it at {until}: its owner {first} was gone, and its record had no end of its own.",
            "锁一直被占住，直到 {until}由运维人员删除：持有者 {first} 已经不在，而锁的记录没有过期时间。",
            first,
            until = violation.until
        ),
        Property::NoDeadlock if who.len() < 2 && forever && stands_still(facts, violation) => tr!(
            "So the lock stays taken for ever: {first} stopped before it could go on, and its record has no end of its own.",
            "结果，锁被永远占住：{first} 停住之后再也没有继续，而锁的记录没有过期时间。",
            first
        ),
        Property::NoDeadlock if who.len() < 2 && forever => tr!(
            "So {first} waits for itself, since {from}: it holds the very lock that it wants, and can never go on.",
            "结果，{first} 从 {from}起在等待自己：它想要的锁正被它自己持有，永远无法继续。",
            first,
            from = violation.from
        ),
        Property::NoDeadlock if who.len() < 2 => tr!(
            "So {first} waited for itself from {from} to {until}: only the end of its own lease let it go on.",
            "结果，{first} 从 {from}到 {until}一直在等待自己：直到自己的租约到期才得以继续。",
            first,
            from = violation.from,
            until = violation.until
        ),
        Property::NoDeadlock if !forever => tr!(
            "So {who} waited for each other in a circle from {from} to {until}, when one of them had to give up.",
            "结果，{who} 从 {from}到 {until}循环等待，直到其中一个不得不放弃。",
            who,
            from = violation.from,
            until = violation.until
        ),
        Property::NoDeadlock => tr!(
            "So {who} wait for each other in a circle, since {from}: none of them gives up what the next one needs.",
            "结果，{who} 从 {from}起循环等待：谁也不放开下一个所需的锁。",
            who,
            from = violation.from
        ),
        Property::Progress => tr!(
            "{who} waited from {from} on for a lock that nobody used, and did not get it within {within}.",
            "{who} 从 {from}起等待一把无人使用的锁，在 {within}内没有得到。",
            who,
            from = violation.from,
            within = header.within
        ),
        Property::Available => tr!(
            "With servers unreachable, nobody got the lock from {from} on, for longer than {within}.",
            "在服务器不可达期间，从 {from}起超过 {within}，没有任何客户端得到锁。",
            from = violation.from,
            within = header.within
        ),
        Property::FencingMonotonic => tr!(
            "{first}'s grant is later than {second}'s, but its token is not greater: at {from} the resource cannot tell which one is newer.",
            "{first} 拿到锁晚于 {second}，令牌却没有更大：从 {from}起，资源无法判断谁先谁后。",
            first,
            second,
            from = violation.from
        ),
        Property::NoOversell => {
            tr!("In all {oversold} too many were sold.", "总计超卖 {oversold} 件。", oversold = totals.oversold)
        }
        Property::ExactlyOnce if violation.clients.is_empty() && totals.runs == 0 => {
            tr!("The job never took effect.", "任务始终没有生效。")
        }
        Property::ExactlyOnce if violation.clients.is_empty() => tr!(
            "Of the runs of the job, {runs} took effect and {missed} never did.",
            "任务的各次运行中，{runs} 次生效，{missed} 次始终没有生效。",
            runs = totals.runs,
            missed = totals.missed_runs
        ),
        Property::ExactlyOnce => {
            tr!("In all the job took effect {runs} times.", "任务总计生效 {runs} 次。", runs = totals.runs)
        }
        Property::Fairness => tr!(
            "At {from} {first}, who had come later, got the lock before {second}, who had been overtaken too often already.",
            "{from}时，后到的 {first} 先于 {second} 得到锁，而 {second} 被插队的次数已经超过承诺。",
            from = violation.from,
            first,
            second
        ),
    })
}

/// The lost writes after the first.
fn more_lost(header: &Header, verdicts: &[(Property, Verdict)]) -> Option<Text> {
    /// More than this are only counted.
    const NAMED: usize = 4;
    let (_, more) = evidence(verdicts, Property::NoLostUpdate).split_first()?;
    let each = more.iter().take(NAMED).map(|violation| {
        let who = names::clients(header, &violation.clients);
        tr!(
            "{victim}'s write ({culprit} wrote over it at {at})",
            "{victim} 的写入（{at}时被 {culprit} 覆盖）",
            culprit = who.first().cloned().unwrap_or_default(),
            victim = who.get(1).cloned().unwrap_or_default(),
            at = violation.from
        )
    });
    let each = each.reduce(|left, right| tr!("{left}; {right}", "{left}；{right}", left, right))?;
    let rest = match more.len().saturating_sub(NAMED) {
        0 => Text::same(""),
        count => tr!("; and {count} more", "；另有 {count} 次", count = count as u64),
    };
    Some(tr!("Lost as well: {each}{rest}.", "同样丢失的还有：{each}{rest}。", each, rest))
}

/// The violations of a property, by time.
fn evidence(verdicts: &[(Property, Verdict)], of: Property) -> &[Violation] {
    let found = verdicts.iter().find_map(|(property, verdict)| match verdict {
        Verdict::Broken { evidence } if *property == of => Some(evidence.as_slice()),
        _ => None,
    });
    found.unwrap_or_default()
}

/// Who was inside without a lease; where others were too, how long it was itself.
fn overrun(header: &Header, verdicts: &[(Property, Verdict)], first: &Violation, totals: &Totals) -> Text {
    let who = names::clients(header, &first.clients).first().cloned().unwrap_or_default();
    let all = evidence(verdicts, Property::NoOverrun);
    let (own, others): (Vec<_>, Vec<_>) = all.iter().partition(|violation| violation.clients == first.clients);
    if others.is_empty() || own.iter().any(|violation| violation.until == Time::NEVER) {
        return tr!(
            "{who} was inside without a lease from {from} on; in all {overrun} were spent inside without one.",
            "{who} 从 {from}起在没有租约的情况下处于临界区；这样的时间总计 {overrun}。",
            who,
            from = first.from,
            overrun = totals.overrun
        );
    }
    tr!(
        "{who} was inside without a lease from {from} on, for {own}; with others {overrun} were spent inside without one.",
        "{who} 从 {from}起在没有租约的情况下处于临界区，共 {own}；连同其他客户端，这样的时间总计 {overrun}。",
        who,
        from = first.from,
        own = own.iter().fold(Span::ZERO, |sum, violation| sum + violation.until.since(violation.from)),
        overrun = totals.overrun
    )
}

/// The release after a stale write, where it noticed that the lock was no longer its own.
fn careful_release(history: &History, violation: &Violation) -> Option<Text> {
    let writer = *violation.clients.first()?;
    let of_writer = |event: &Event| match &event.what {
        What::Client { client, event: ClientEvent::Lock { event, .. } } if *client == writer => Some(event.clone()),
        _ => None,
    };
    // Up to the writer's next try only: a later release is another hold's.
    let after = history.events.iter().skip(violation.event);
    let mut reports = after.filter_map(|event| Some((event.at, of_writer(event)?)));
    let (at, _) = reports
        .by_ref()
        .take_while(|(_, event)| *event != LockEvent::Acquiring)
        .find(|(_, event)| *event == LockEvent::ReleaseFailed { why: Refusal::NotHolder })?;
    Some(tr!(
        "{who}'s release could not help: it learned at {at} that the lock was no longer {who}'s, and freed nobody else's. That protects the lock, not the data, and the write was done by then.",
        "{who} 的解锁帮不上忙：{at}时它得知锁已不属于 {who}，没有误删别人的锁。但这样保护的是锁，不是数据，而此时写入早已完成。",
        who = names::client(&history.header, writer),
        at
    ))
}

fn overlaps(header: &Header, scope: &Scope, totals: &Totals) -> Text {
    let overlaps = || scope.firsts.iter().filter(|violation| violation.property == Property::MutualExclusion);
    let told = overlaps().fold(Span::ZERO, |sum, violation| sum + violation.until.since(violation.from));
    let others = match told < totals.overlap {
        true => tr!("; and others later", "；之后还有别的"),
        false => Text::same(""),
    };
    let each = overlaps()
        .map(|violation| {
            tr!(
                "{who} from {from} to {until}",
                "{who}（{from}到 {until}）",
                who = names::clients(header, &violation.clients),
                from = violation.from,
                until = violation.until
            )
        })
        .reduce(|left, right| tr!("{left}; {right}", "{left}；{right}", left, right))
        .unwrap_or_default();
    tr!(
        "So two clients were inside at the same time: {each}{others}; {overlap} of overlap in all.",
        "结果，两个客户端同时处于临界区：{each}{others}；重叠总计 {overlap}。",
        each,
        others,
        overlap = totals.overlap
    )
}

fn unbroken(header: &Header, verdicts: &[(Property, Verdict)], totals: &Totals) -> Text {
    if verdicts.iter().any(|(_, verdict)| *verdict == Verdict::Unknown) {
        return tr!(
            "Nothing broke as far as this run goes; it ends too early to say more.",
            "就这次运行所及，没有任何性质被破坏；但它结束得太早，无法断言更多。"
        );
    }
    match (totals.rejected_writes, totals.grants) {
        (0, _) if !header.promises.exclusion => {
            tr!("Nothing broke, although there was no lock.", "没有任何性质被破坏，尽管没有锁。")
        }
        (0, 0) => tr!("Nothing broke: nobody ever got the lock.", "没有任何性质被破坏：始终没有人得到锁。"),
        (0, 1) => tr!(
            "Nothing broke: the lock was acquired once, and nobody was inside without it.",
            "没有任何性质被破坏：加锁成功 1 次，没有人在无锁的情况下进入临界区。"
        ),
        (0, grants) => tr!(
            "Nothing broke: the lock was acquired {grants} times, and nobody was inside who had to wait.",
            "没有任何性质被破坏：加锁成功 {grants} 次，没有人在该等待时进入临界区。",
            grants
        ),
        (_, _) => tr!(
            "Nothing broke: the resource's guard refused what came too late.",
            "没有任何性质被破坏：资源的防护拒绝了迟到的请求。"
        ),
    }
}
