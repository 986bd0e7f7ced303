//! Sentences about requests that the resource accepted or rejected.

use super::explainer::{Belief, Teller};
use super::names;
use crate::check::{Property, Violation};
use crate::history::{Effect, Guard, Operation, Outcome, ResourceKind, Token};
use crate::i18n::Text;
use crate::time::Time;
use crate::tr;

/// Describes a resource request. An accepted read is mentioned only with the write that depends on it.
pub fn told(explainer: &mut Teller, position: usize, at: Time, effect: &Effect) -> Option<Text> {
    if effect.operation == Operation::Read && !matches!(effect.outcome, Outcome::Refused { .. }) {
        return None;
    }
    let woke = explainer.notes[usize::from(effect.client.0)].woke.take();
    let opening = opening(explainer, at, effect, woke);
    Some(match &effect.outcome {
        Outcome::Accepted(_) => accepted(explainer, position, effect, opening),
        Outcome::Refused { because } => {
            let reason = refusal(explainer, effect, because);
            tr!(
                "{opening}. The resource rejected the request: {reason}.",
                "{opening}，但被资源拒绝：{reason}。",
                opening,
                reason
            )
        }
        Outcome::SoldOut => tr!("{opening}, but the stock was sold out.", "{opening}，但库存已售罄。", opening),
    })
}

/// Returns the opening clause, such as "At 12.1s, B wrote to the resource".
fn opening(explainer: &Teller, at: Time, effect: &Effect, woke: Option<Time>) -> Text {
    let who = names::client(explainer.header, effect.client);
    let done = matches!(effect.outcome, Outcome::Accepted(_));
    let act = match (effect.operation, done) {
        (Operation::Write, true) => tr!("wrote to the resource", "写入了资源"),
        (Operation::Write, false) => tr!("tried to write", "尝试写入"),
        (Operation::Atomic, true) => tr!("updated the resource atomically", "执行了原子更新"),
        (Operation::Atomic, false) => tr!("attempted an atomic update", "尝试原子更新"),
        (Operation::Call, true) => tr!("called the third party", "调用第三方"),
        (Operation::Call, false) => tr!("tried to call the third party", "尝试调用第三方"),
        (Operation::Read, _) => tr!("tried to read", "尝试读取"),
    };
    let held = explainer.state.hold(effect.client, effect.hold).map(|(lock, _)| lock);
    let lapsed = held.is_some_and(|lock| explainer.state.own_lease(effect.client, lock).is_none())
        && explainer.header.promises.exclusion;
    let inside = held.is_some_and(|lock| explainer.state.section(effect.client, lock).is_some());
    match (lapsed, inside, woke) {
        (true, true, _) if explainer.noted(effect.client).belief == Belief::HasLost => tr!(
            "At {at}, {who} {act} despite knowing that it had lost the lock",
            "{at}时，{who} 明知已经失去锁，仍然{act}",
            at,
            who,
            act
        ),
        (true, true, _) if explainer.noted(effect.client).belief == Belief::NeverHad => tr!(
            "At {at}, {who} {act} without having acquired the lock",
            "{at}时，{who} 并未获取到锁，却{act}",
            at,
            who,
            act
        ),
        (true, true, Some(woke)) if woke == at => tr!(
            "At {at}, {who} resumed and {act}, still believing that it held the lock",
            "{at}时，{who} 恢复运行，仍以为自己持有锁，并{act}",
            who,
            at,
            act
        ),
        (true, true, _) => tr!(
            "At {at}, {who} {act}, still believing that it held the lock",
            "{at}时，{who} 仍以为自己持有锁，并{act}",
            who,
            at,
            act
        ),
        (true, false, _) => tr!(
            "At {at}, a delayed request from {who} arrived and {act}",
            "{at}时，{who} 被延迟的请求到达，并{act}",
            who,
            at,
            act
        ),
        (false, ..) if explainer.is_outside(effect) => {
            tr!("At {at}, {who} {act} without holding the lock", "{at}时，{who} 在没有锁的情况下{act}", at, who, act)
        }
        (false, ..) => tr!("At {at}, {who} {act}", "{at}时，{who} {act}", who, at, act),
    }
}

fn accepted(explainer: &Teller, position: usize, effect: &Effect, opening: Text) -> Text {
    let basis = explainer.noted(effect.client).read_at.filter(|_| effect.operation == Operation::Write);
    let lost = explainer.scope.violation(position, Property::NoLostUpdate);
    let stale = explainer.scope.violation(position, Property::NoStaleWrite);
    let oversold = explainer.scope.violation(position, Property::NoOversell);
    let twice = explainer.scope.violation(position, Property::ExactlyOnce);
    let first = match (basis, lost) {
        (Some(read), Some(lost)) if explainer.noted(effect.client).read_outside => tr!(
            "{opening}. The write was based on a value read without the lock at {read}, before {victim}'s write.",
            "{opening}。这次写入基于 {read}时读到的值，当时它未持有锁，{victim} 也尚未写入。",
            opening,
            read,
            victim = victim(explainer, lost)
        ),
        (Some(read), Some(lost)) => tr!(
            "{opening}. The write was based on a value read at {read}, before {victim}'s write.",
            "{opening}。这次写入基于 {read}时读到的值，当时 {victim} 尚未写入。",
            opening,
            read,
            victim = victim(explainer, lost)
        ),
        _ => tr!("{opening}.", "{opening}。", opening),
    };
    let rest = [
        stale.map(|violation| stale_text(explainer, violation)),
        lost.map(|violation| lost_text(explainer, effect, violation)),
        oversold.map(|_| tr!("This sale exceeded the stock.", "这次售出超过了库存。")),
        twice.map(|_| tr!("The job took effect a second time.", "任务第二次生效。")),
    ];
    rest.into_iter().flatten().fold(first, |text, next| tr!("{text} {next}", "{text}{next}", text, next))
}

/// Returns the name of the newer holder, or of the client whose update was lost.
fn victim(explainer: &Teller, violation: &Violation) -> String {
    violation.clients.get(1).map(|client| names::client(explainer.header, *client)).unwrap_or_default()
}

fn stale_text(explainer: &Teller, violation: &Violation) -> Text {
    let newer = victim(explainer, violation);
    if explainer.header.resource.guard == Guard::None {
        return tr!(
            "The resource has no fencing check, so it accepted this stale write after serving the newer holder, {newer}.",
            "资源不校验防护令牌，因此在处理过新持有者 {newer} 的请求后，仍接受了这次过期写入。",
            newer
        );
    }
    tr!(
        "The resource accepted this stale write after serving the newer holder, {newer}.",
        "资源在处理过新持有者 {newer} 的请求后，仍接受了这次过期写入。",
        newer
    )
}

fn lost_text(explainer: &Teller, effect: &Effect, violation: &Violation) -> Text {
    let value = match &effect.outcome {
        Outcome::Accepted(effected) => names::shorten(&effected.value),
        Outcome::Refused { .. } | Outcome::SoldOut => String::new(),
    };
    tr!(
        "{victim}'s update was lost: the value is now \"{value}\".",
        "{victim} 的更新因此丢失：现在的值是“{value}”。",
        victim = victim(explainer, violation),
        value
    )
}

fn refusal(explainer: &Teller, effect: &Effect, because: &str) -> Text {
    let because = &*names::shorten(because);
    let resource = &explainer.header.resource;
    match (resource.guard, &effect.token) {
        (Guard::Fencing, Some(Token::Number(token))) => tr!(
            "fencing token {token} is older than {because}, the highest it had seen",
            "防护令牌 {token} 比已见过的最大令牌 {because} 旧",
            token,
            because
        ),
        (Guard::Fencing, Some(Token::Opaque(token))) => tr!(
            "the non-numeric token \"{token}\" failed the comparison with {because}",
            "令牌“{token}”不是数字，与已见过的 {because} 比较后被拒",
            token = &**token,
            because
        ),
        (Guard::Fencing, None) => tr!("it carried no fencing token", "请求未携带防护令牌"),
        (Guard::Version, _) => tr!(
            "the value had changed since the read and is now at version {because}",
            "读取之后值已被修改，现在的版本是 {because}",
            because
        ),
        (Guard::Timestamp, _) => tr!(
            "the last-modified time, {because}, is later than the write's timestamp",
            "最后修改时间 {because} 晚于写入携带的时间戳",
            because
        ),
        (Guard::UniqueKey, _) => {
            tr!("the unique key {because} already exists", "唯一键 {because} 已存在", because)
        }
        (Guard::StateMachine, _) if resource.kind == ResourceKind::Job => {
            tr!("the job was already complete ({because})", "任务已经完成（{because}）", because)
        }
        (Guard::StateMachine | Guard::None, _) => Text::same(because),
    }
}
//@ told describe, woke resumed_at, who name, act action, done is_accepted, inside in_section, accepted describe_accepted, refusal rejection_reason, because detail, twice duplicate, basis read_at, effected result
