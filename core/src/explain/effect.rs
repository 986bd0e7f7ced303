//! Sentences about what the resource accepted and refused.

use super::explainer::{Belief, Teller};
use super::names;
use crate::check::{Property, Violation};
use crate::history::{Effect, Guard, Operation, Outcome, ResourceKind, Token};
use crate::i18n::Text;
use crate::time::Time;
use crate::tr;

/// A request that the resource answered. Reads are told with the write that follows from them.
pub fn told(teller: &mut Teller, position: usize, at: Time, effect: &Effect) -> Option<Text> {
    if effect.operation == Operation::Read && !matches!(effect.outcome, Outcome::Refused { .. }) {
        return None;
    }
    let woke = teller.notes[usize::from(effect.client.0)].woke.take();
    let opening = opening(teller, at, effect, woke);
    Some(match &effect.outcome {
        Outcome::Accepted(_) => accepted(teller, position, effect, opening),
        Outcome::Refused { because } => {
            let reason = refusal(teller, effect, because);
            tr!(
                "{opening}, but the resource refused: {reason}.",
                "{opening}，但资源拒绝了：{reason}。",
                opening,
                reason
            )
        }
        Outcome::SoldOut => tr!("{opening}, but nothing was left.", "{opening}，但已经没有剩余。", opening),
    })
}

/// "At 12.1s B wrote", or how a client that woke came to write.
fn opening(teller: &Teller, at: Time, effect: &Effect, woke: Option<Time>) -> Text {
    let who = names::client(teller.header, effect.client);
    let done = matches!(effect.outcome, Outcome::Accepted(_));
    let act = match (effect.operation, done) {
        (Operation::Write, true) => tr!("wrote", "写入"),
        (Operation::Write, false) => tr!("tried to write", "尝试写入"),
        (Operation::Atomic, true) => tr!("changed the resource in one step", "一步完成修改"),
        (Operation::Atomic, false) => tr!("tried to change the resource in one step", "尝试一步完成修改"),
        (Operation::Call, true) => tr!("called the third party", "调用第三方"),
        (Operation::Call, false) => tr!("tried to call the third party", "尝试调用第三方"),
        (Operation::Read, _) => tr!("tried to read", "尝试读取"),
    };
    let held = teller.facts.hold(effect.client, effect.hold).map(|(lock, _)| lock);
    let lapsed = held.is_some_and(|lock| teller.facts.own_lease(effect.client, lock).is_none())
        && teller.header.promises.exclusion;
    let inside = held.is_some_and(|lock| teller.facts.section(effect.client, lock).is_some());
    match (lapsed, inside, woke) {
        (true, true, _) if teller.noted(effect.client).belief == Belief::HasLost => tr!(
            "However, at {at} {who}, though it knew that it had lost the lock, {act}",
            "然而 {at}时，{who} 明知已经失去锁，仍然{act}",
            at,
            who,
            act
        ),
        (true, true, _) if teller.noted(effect.client).belief == Belief::NeverHad => tr!(
            "However, at {at} {who}, which had never got the lock, {act}",
            "然而 {at}时，{who} 并没有拿到锁，却{act}",
            at,
            who,
            act
        ),
        (true, true, Some(woke)) if woke == at => tr!(
            "However, {who} woke at {at}, still believing that it held the lock, and {act}",
            "然而 {who} 在 {at}时醒来，仍以为自己持有锁，并{act}",
            who,
            at,
            act
        ),
        (true, true, _) => tr!(
            "However, at {at} {who}, still believing that it held the lock, {act}",
            "然而 {at}时，仍以为自己持有锁的 {who} {act}",
            who,
            at,
            act
        ),
        (true, false, _) => tr!(
            "However, at {at} a late request of {who} arrived: it {act}",
            "然而 {at}时，{who} 迟到的请求才到达：{act}",
            who,
            at,
            act
        ),
        (false, ..) if teller.is_outside(effect) => {
            tr!("At {at} {who}, without the lock, {act}", "{at}时，{who} 在没有锁的情况下{act}", at, who, act)
        }
        (false, ..) => tr!("At {at} {who} {act}", "{at}时，{who} {act}", who, at, act),
    }
}

fn accepted(teller: &Teller, position: usize, effect: &Effect, opening: Text) -> Text {
    let basis = teller.noted(effect.client).read_at.filter(|_| effect.operation == Operation::Write);
    let lost = teller.scope.violation(position, Property::NoLostUpdate);
    let stale = teller.scope.violation(position, Property::NoStaleWrite);
    let oversold = teller.scope.violation(position, Property::NoOversell);
    let twice = teller.scope.violation(position, Property::ExactlyOnce);
    let first = match (basis, lost) {
        (Some(read), Some(lost)) if teller.noted(effect.client).read_outside => tr!(
            "{opening} what it had computed from the value that it read at {read}, when it did not have the lock, and before {victim} wrote.",
            "{opening}了根据 {read}时读到的值算出的结果，而那时它还没有锁，{victim} 也还没有写入。",
            opening,
            read,
            victim = victim(teller, lost)
        ),
        (Some(read), Some(lost)) => tr!(
            "{opening} what it had computed from the value that it read at {read}, before {victim} wrote.",
            "{opening}了根据 {read}时（{victim} 写入之前）读到的值算出的结果。",
            opening,
            read,
            victim = victim(teller, lost)
        ),
        _ => tr!("{opening}.", "{opening}。", opening),
    };
    let rest = [
        stale.map(|violation| stale_text(teller, violation)),
        lost.map(|violation| lost_text(teller, effect, violation)),
        oversold.map(|_| tr!("That is more than there was: oversold.", "卖出的已经超过库存：超卖。")),
        twice.map(|_| tr!("So the job took effect a second time.", "于是任务第二次生效。")),
    ];
    rest.into_iter()
        .flatten()
        .fold(first, |text, next| Text::new(format!("{} {}", text.en, next.en), text.zh + &next.zh))
}

/// Whose grant is newer, or whose update is lost: the second client of a violation.
fn victim(teller: &Teller, violation: &Violation) -> String {
    violation.clients.get(1).map(|client| names::client(teller.header, *client)).unwrap_or_default()
}

fn stale_text(teller: &Teller, violation: &Violation) -> Text {
    let newer = victim(teller, violation);
    if teller.header.resource.guard == Guard::None {
        return tr!(
            "The resource cannot tell an old grant from a new one, and accepted it although it had already served {newer}, whose grant is newer.",
            "资源分不清谁先谁后：{newer} 拿到锁更晚，它的请求也已经处理过，资源却仍然接受了这次迟到的写入。",
            newer
        );
    }
    tr!(
        "The resource accepted it although it had already served {newer}, whose grant is newer.",
        "{newer} 拿到锁更晚，它的请求也已经处理过，资源却仍然接受了这次迟到的写入。",
        newer
    )
}

fn lost_text(teller: &Teller, effect: &Effect, violation: &Violation) -> Text {
    let value = match &effect.outcome {
        Outcome::Accepted(effected) => names::shorten(&effected.value),
        Outcome::Refused { .. } | Outcome::SoldOut => String::new(),
    };
    tr!(
        "So {victim}'s write is lost: the value is now \"{value}\".",
        "于是 {victim} 的写入丢失了：现在的值是“{value}”。",
        victim = victim(teller, violation),
        value
    )
}

fn refusal(teller: &Teller, effect: &Effect, because: &str) -> Text {
    let because = &*names::shorten(because);
    let resource = &teller.header.resource;
    match (resource.guard, &effect.token) {
        (Guard::Fencing, Some(Token::Number(token))) => tr!(
            "the token {token} is older than {because}, which it had already seen",
            "令牌 {token} 比它已见过的 {because} 旧",
            token,
            because
        ),
        (Guard::Fencing, Some(Token::Opaque(token))) => tr!(
            "the token \"{token}\" is no number, and did not stand the comparison with {because}",
            "令牌“{token}”不是数字，与已见过的 {because} 比较后被拒",
            token = &**token,
            because
        ),
        (Guard::Fencing, None) => tr!("it showed no token", "它没有出示令牌"),
        (Guard::Version, _) => tr!(
            "the value had been changed since it was read, its version is now {because}",
            "读取之后值已被修改，现在的版本是 {because}",
            because
        ),
        (Guard::Timestamp, _) => tr!(
            "its time of change was {because}, later than the one that came with the write",
            "它的修改时间是 {because}，晚于写入时带来的时间",
            because
        ),
        (Guard::UniqueKey, _) => {
            tr!("the key {because} had been used already", "唯一键 {because} 已经用过", because)
        }
        (Guard::StateMachine, _) if resource.kind == ResourceKind::Job => {
            tr!("the job had been done already ({because})", "任务已经完成（{because}）", because)
        }
        (Guard::StateMachine | Guard::None, _) => Text::same(because),
    }
}
