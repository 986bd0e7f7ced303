//! Sentences about requests that the resource accepted or rejected.

use locklab_checker::{Property, Violation};
use locklab_history::time::Time;
use locklab_history::{Effect, Guard, Operation, Outcome, ResourceKind, Token, VersionedValue};
use locklab_i18n::{Text, tr};

use super::explainer::{Explainer, HolderBelief, ValueSource};
use super::names;

/// Describes a resource request. An accepted read is mentioned only with the write that depends on it.
pub fn describe(explainer: &mut Explainer, position: usize, at: Time, effect: &Effect) -> Option<Text> {
    if effect.operation == Operation::Read && !matches!(effect.outcome, Outcome::Rejected { .. }) {
        return None;
    }
    let resumed_at = explainer.clients[usize::from(effect.client.0)].resumed_at.take();
    let opening = opening(explainer, at, effect, resumed_at);
    Some(match &effect.outcome {
        Outcome::Accepted(result) => describe_accepted(explainer, position, effect, result, opening),
        Outcome::Rejected { conflict } => {
            let reason = rejection_reason(explainer, effect, conflict);
            tr!("{opening}. The resource rejected the request: {reason}.", opening, reason)
        }
        Outcome::SoldOut => tr!("{opening}, but the stock was sold out.", opening),
    })
}

/// Returns the opening clause, such as "At 12.1s, B wrote to the resource".
fn opening(explainer: &Explainer, at: Time, effect: &Effect, resumed_at: Option<Time>) -> Text {
    let name = names::client(explainer.header, effect.client);
    let is_accepted = matches!(effect.outcome, Outcome::Accepted(_));
    let action = match (effect.operation, is_accepted) {
        (Operation::Write, true) => tr!("wrote to the resource"),
        (Operation::Write, false) => tr!("tried to write"),
        (Operation::Atomic, true) => tr!("updated the resource atomically"),
        (Operation::Atomic, false) => tr!("attempted an atomic update"),
        (Operation::Call, true) => tr!("called the third party"),
        (Operation::Call, false) => tr!("tried to call the third party"),
        (Operation::Read, _) => tr!("tried to read"),
    };
    let action = match effect.token {
        Some(Token::Fencing(token)) => {
            tr!("{action} with fencing token {token}", action, token)
        }
        _ => action,
    };
    let held = explainer.state.hold(effect.client, effect.hold).map(|(lock, _)| lock);
    // The request comes from a critical section, but its client is known to have no valid lease now.
    let lacks_lease = held.is_some_and(|lock| explainer.state.valid_lease(effect.client, lock).is_none())
        && explainer.header.guarantees.exclusion
        && explainer.scope.knows_holders;
    let in_section = held.is_some_and(|lock| explainer.state.section(effect.client, lock).is_some());
    match (lacks_lease, in_section, resumed_at) {
        (true, true, _) if explainer.context(effect.client).belief == HolderBelief::HasLost => {
            tr!("At {at}, {name} {action} despite knowing that it had lost the lock", at, name, action)
        }
        (true, true, _) if explainer.context(effect.client).belief == HolderBelief::NeverAcquired => {
            tr!("At {at}, {name} {action} without having acquired the lock", at, name, action)
        }
        (true, true, Some(resumed_at)) if resumed_at == at => {
            tr!("At {at}, {name} resumed and {action}, still believing that it held the lock", name, at, action)
        }
        (true, true, _) => tr!("At {at}, {name} {action}, still believing that it held the lock", name, at, action),
        (true, false, _) => tr!("At {at}, a delayed request from {name} arrived and {action}", name, at, action),
        (false, ..) if explainer.is_unlocked(effect) => {
            tr!("At {at}, {name} {action} without holding the lock", at, name, action)
        }
        (false, ..) => tr!("At {at}, {name} {action}", name, at, action),
    }
}

fn describe_accepted(
    explainer: &Explainer,
    position: usize,
    effect: &Effect,
    result: &VersionedValue,
    opening: Text,
) -> Text {
    // When and how the client learned the value that a write is based on.
    let base =
        explainer.context(effect.client).known.get(&result.base).filter(|_| effect.operation == Operation::Write);
    let lost = explainer.scope.violation(position, Property::NoLostUpdate);
    let stale = explainer.scope.violation(position, Property::NoStaleWrite);
    let oversold = explainer.scope.violation(position, Property::NoOversell);
    let duplicate = explainer.scope.violation(position, Property::ExactlyOnce);
    let first = match (base.copied(), lost) {
        (Some((read, ValueSource::UnlockedRead)), Some(lost)) => tr!(
            "{opening}. The write was based on a value read without the lock at {read}, before {victim}'s write.",
            opening,
            read,
            victim = victim(explainer, lost)
        ),
        (Some((read, ValueSource::Read)), Some(lost)) => tr!(
            "{opening}. The write was based on a value read at {read}, before {victim}'s write.",
            opening,
            read,
            victim = victim(explainer, lost)
        ),
        (Some((at, ValueSource::OwnUpdate)), Some(lost)) => tr!(
            "{opening}. The write was based on the result of its own update at {at}, before {victim}'s write.",
            opening,
            at,
            victim = victim(explainer, lost)
        ),
        _ => tr!("{opening}.", opening),
    };
    let is_harmless = stale.is_some() && result.follows_latest() && !explainer.scope.is_data_corrupted;
    let rest = [
        stale.map(|violation| stale_text(explainer, effect, violation)),
        is_harmless.then(|| tr!("It was based on the latest value, so it overwrote no update.")),
        lost.map(|violation| lost_text(explainer, effect, violation)),
        oversold.map(|_| tr!("This sale exceeded the stock.")),
        duplicate.map(|_| tr!("The job took effect a second time.")),
    ];
    rest.into_iter().flatten().fold(first, |text, next| tr!("{text} {next}", text, next))
}

/// Returns the name of the newer holder, or of the client whose update was lost.
fn victim(explainer: &Explainer, violation: &Violation) -> String {
    violation.clients.get(1).map(|client| names::client(explainer.header, *client)).unwrap_or_default()
}

fn stale_text(explainer: &Explainer, effect: &Effect, violation: &Violation) -> Text {
    let newer = victim(explainer, violation);
    if effect.operation == Operation::Call {
        return tr!("The third party accepted this stale call after one from the holder, {newer}.", newer);
    }
    if explainer.state.hold(effect.client, effect.hold).is_some_and(|(_, grant)| grant.is_none()) {
        return tr!(
            "The resource accepted this write, made without any lease, after serving the holder, {newer}.",
            newer
        );
    }
    if explainer.header.resource.guard == Guard::None {
        return tr!(
            "The resource has no fencing check, so it accepted this stale write after serving the newer holder, \
             {newer}.",
            newer
        );
    }
    tr!("The resource accepted this stale write after serving the newer holder, {newer}.", newer)
}

fn lost_text(explainer: &Explainer, effect: &Effect, violation: &Violation) -> Text {
    let value = match &effect.outcome {
        Outcome::Accepted(result) => names::shorten(&result.value),
        Outcome::Rejected { .. } | Outcome::SoldOut => String::new(),
    };
    tr!("{victim}'s update was lost: the value is now \"{value}\".", victim = victim(explainer, violation), value)
}

fn rejection_reason(explainer: &Explainer, effect: &Effect, conflict: &str) -> Text {
    let conflict = &*names::shorten(conflict);
    let resource = &explainer.header.resource;
    match (resource.guard, &effect.token) {
        (Guard::Fencing, Some(Token::Fencing(token))) => {
            tr!("fencing token {token} is older than {conflict}, the highest it had seen", token, conflict)
        }
        (Guard::Fencing, Some(Token::Opaque(token))) => {
            tr!("the non-numeric token \"{token}\" failed the comparison with {conflict}", token = &**token, conflict)
        }
        (Guard::Fencing, None) => tr!("it carried no fencing token"),
        (Guard::Version, _) => tr!("the value had changed since the read and is now at version {conflict}", conflict),
        (Guard::Timestamp, _) => {
            tr!("the last-modified time, {conflict}, is later than the write's timestamp", conflict)
        }
        (Guard::UniqueKey, _) => {
            tr!("the unique key {conflict} already exists", conflict)
        }
        (Guard::StateMachine, _) if resource.kind == ResourceKind::Job => {
            tr!("the job was already complete ({conflict})", conflict)
        }
        (Guard::StateMachine | Guard::None, _) => Text::same(conflict),
    }
}
