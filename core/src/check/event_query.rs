//! Named event queries, such as `A.acquired` or `B.write-rejected`.
//!
//! A query is a client name (or `any`), a dot, and one of the [`event_names`]. Names have the same meaning for every
//! lock.

use super::UnknownName;
use crate::history::{
    ClientEvent, Effect, Event, EventKind, FaultEvent, GrantEnd, GrantEvent, History, KeyChange, LeaveReason,
    LockEvent, LossReason, Operation, Outcome, Phase,
};
use crate::i18n::Text;
use crate::wire::ClientId;

/// A named kind of client event.
#[derive(Clone, Copy, Debug)]
struct NamedEvent {
    name: &'static str,
    en: &'static str,
    zh: &'static str,
    matching_client: fn(&EventKind) -> Option<ClientId>,
}

/// Returns each event name, without the client prefix, and its description.
pub fn event_names() -> impl Iterator<Item = (&'static str, Text)> {
    NAMED_EVENTS.iter().map(|named_event| (named_event.name, Text::new(named_event.en, named_event.zh)))
}

/// Returns whether `history` contains an event that matches `name`, such as `A.write-rejected` or `any.acquired`.
///
/// # Errors
///
/// Returns [`UnknownName`] if the client or the event name does not exist.
pub fn happened(history: &History, name: &str) -> Result<bool, UnknownName> {
    let (client_name, event_name) = name.split_once('.').unwrap_or((name, ""));
    let clients = || (0..).map(ClientId).zip(history.header.clients.iter().map(|client| client.name.as_str()));
    let client = clients().find(|(_, name)| *name == client_name).map(|(id, _)| id);
    if client.is_none() && client_name != "any" {
        return Err(UnknownName::new("client", client_name, clients().map(|(_, name)| name).chain(["any"])));
    }
    let Some(named_event) = NAMED_EVENTS.iter().find(|named_event| named_event.name == event_name) else {
        let names = NAMED_EVENTS.iter().map(|named_event| format!("{client_name}.{}", named_event.name));
        return Err(UnknownName::new("event", name, names));
    };
    let is_match = |event: &Event| {
        (named_event.matching_client)(&event.kind).is_some_and(|id| client.is_none_or(|client| client == id))
    };
    Ok(history.events.iter().any(is_match))
}

macro_rules! on {
    ($($pattern:pat_param)|+ $(if $guard:expr)? => $client:expr) => {
        |kind: &EventKind| match kind {
            $($pattern)|+ $(if $guard)? => Some($client),
            _ => None,
        }
    };
}

fn is_read(effect: &Effect) -> bool {
    effect.operation == Operation::Read
}

fn is_accepted(effect: &Effect) -> bool {
    matches!(effect.outcome, Outcome::Accepted(_))
}

fn is_rejected(effect: &Effect) -> bool {
    matches!(effect.outcome, Outcome::Rejected { .. })
}

const NAMED_EVENTS: &[NamedEvent] = &[
    NamedEvent {
        name: "acquired",
        en: "The client's acquire reported success.",
        zh: "客户端获取锁返回成功。",
        matching_client: on!(EventKind::Client { client, event: ClientEvent::Lock { event: LockEvent::Acquired { .. }, .. } } => *client),
    },
    NamedEvent {
        name: "reentered",
        en: "The client re-entered a lock that it already held.",
        zh: "在持有期间重入。",
        matching_client: on!(EventKind::Client { client, event: ClientEvent::Lock { event: LockEvent::Reentered { .. }, .. } } => *client),
    },
    NamedEvent {
        name: "acquire-failed",
        en: "The client failed to acquire the lock and gave up.",
        zh: "获取锁失败并放弃。",
        matching_client: on!(EventKind::Client { client, event: ClientEvent::Lock { event: LockEvent::AcquireFailed { .. }, .. } } => *client),
    },
    NamedEvent {
        name: "renewed",
        en: "A renewal reported success.",
        zh: "续期返回成功。",
        matching_client: on!(EventKind::Client { client, event: ClientEvent::Lock { event: LockEvent::Renewed { .. }, .. } } => *client),
    },
    NamedEvent {
        name: "renew-failed",
        en: "A renewal failed.",
        zh: "续期失败。",
        matching_client: on!(EventKind::Client { client, event: ClientEvent::Lock { event: LockEvent::RenewFailed { .. }, .. } } => *client),
    },
    NamedEvent {
        name: "lost",
        en: "The client learned that it had lost the lock.",
        zh: "得知锁已不再属于自己。",
        matching_client: on!(EventKind::Client { client, event: ClientEvent::Lock { event: LockEvent::Lost, .. } } => *client),
    },
    NamedEvent {
        name: "aborted",
        en: "The client left the critical section without releasing, for example after losing the lock.",
        zh: "未释放锁就离开了临界区，例如得知锁已丢失之后。",
        matching_client: on!(EventKind::Client { client, event: ClientEvent::Left { reason: LeaveReason::Aborted, .. } } => *client),
    },
    NamedEvent {
        name: "check-passed",
        en: "An ownership check confirmed that the client held the lock.",
        zh: "检查时锁仍属于自己。",
        matching_client: on!(EventKind::Client { client, event: ClientEvent::Lock { event: LockEvent::OwnershipChecked { is_owner: true }, .. } } => *client),
    },
    NamedEvent {
        name: "check-failed",
        en: "An ownership check found that the client no longer held the lock.",
        zh: "检查时锁已不属于自己。",
        matching_client: on!(EventKind::Client { client, event: ClientEvent::Lock { event: LockEvent::OwnershipChecked { is_owner: false }, .. } } => *client),
    },
    NamedEvent {
        name: "released",
        en: "A release reported success.",
        zh: "释放锁返回成功。",
        matching_client: on!(EventKind::Client { client, event: ClientEvent::Lock { event: LockEvent::Released, .. } } => *client),
    },
    NamedEvent {
        name: "release-failed",
        en: "A release failed, or its result is unknown.",
        zh: "释放锁失败，或结果未知。",
        matching_client: on!(EventKind::Client { client, event: ClientEvent::Lock { event: LockEvent::ReleaseFailed { .. }, .. } } => *client),
    },
    NamedEvent {
        name: "entered",
        en: "The client entered the critical section.",
        zh: "进入临界区。",
        matching_client: on!(EventKind::Client { client, event: ClientEvent::Entered { .. } } => *client),
    },
    NamedEvent {
        name: "read",
        en: "The resource accepted the client's read.",
        zh: "资源接受了它的读取。",
        matching_client: on!(EventKind::Effect(effect) if is_read(effect) && is_accepted(effect) => effect.client),
    },
    NamedEvent {
        name: "read-rejected",
        en: "The resource's guard rejected the client's read.",
        zh: "资源的防护机制拒绝了它的读取。",
        matching_client: on!(EventKind::Effect(effect) if is_read(effect) && is_rejected(effect) => effect.client),
    },
    NamedEvent {
        name: "wrote",
        en: "The resource accepted the client's write.",
        zh: "资源接受了它的写入。",
        matching_client: on!(EventKind::Effect(effect) if !is_read(effect) && is_accepted(effect) => effect.client),
    },
    NamedEvent {
        name: "write-rejected",
        en: "The resource's guard rejected the client's write.",
        zh: "资源的防护机制拒绝了它的写入。",
        matching_client: on!(EventKind::Effect(effect) if !is_read(effect) && is_rejected(effect) => effect.client),
    },
    NamedEvent {
        name: "sold-out",
        en: "The client found the stock sold out.",
        zh: "库存已售罄。",
        matching_client: on!(EventKind::Effect(effect) if effect.outcome == Outcome::SoldOut => effect.client),
    },
    NamedEvent {
        name: "resource-timed-out",
        en: "A request to the resource timed out.",
        zh: "发往资源的请求超时。",
        matching_client: on!(EventKind::Client { client, event: ClientEvent::ResourceTimeout { .. } } => *client),
    },
    NamedEvent {
        name: "finished",
        en: "The client completed all its steps.",
        zh: "完成了所有步骤。",
        matching_client: on!(EventKind::Client { client, event: ClientEvent::Finished { done: true } } => *client),
    },
    NamedEvent {
        name: "gave-up",
        en: "The client gave up before its last step.",
        zh: "未完成所有步骤即放弃。",
        matching_client: on!(EventKind::Client { client, event: ClientEvent::Finished { done: false } } => *client),
    },
    NamedEvent {
        name: "paused",
        en: "The client was paused.",
        zh: "暂停。",
        matching_client: on!(EventKind::Fault(FaultEvent::Paused { client, .. }) => *client),
    },
    NamedEvent {
        name: "resumed",
        en: "The client resumed after a pause.",
        zh: "暂停后恢复。",
        matching_client: on!(EventKind::Fault(FaultEvent::Resumed { client }) => *client),
    },
    NamedEvent {
        name: "crashed",
        en: "The client crashed.",
        zh: "崩溃。",
        matching_client: on!(EventKind::Fault(FaultEvent::Crashed { client }) => *client),
    },
    NamedEvent {
        name: "restarted",
        en: "The client restarted after a crash.",
        zh: "崩溃后重启。",
        matching_client: on!(EventKind::Fault(FaultEvent::Restarted { client }) => *client),
    },
    NamedEvent {
        name: "granted",
        en: "The lock service granted the client a lease.",
        zh: "锁服务向它授予了租约。",
        matching_client: on!(EventKind::Grant { event: GrantEvent::Granted { holder, .. }, .. } => *holder),
    },
    NamedEvent {
        name: "lease-removed",
        en: "The client's command ended a lease (its own or another client's).",
        zh: "它的命令结束了一个租约（自己的或他人的）。",
        matching_client: on!(EventKind::Grant { event: GrantEvent::Ended { reason: GrantEnd::Removed, by: Some(by), .. }, .. } => *by),
    },
    NamedEvent {
        name: "key-deleted",
        en: "The client's command deleted a key.",
        zh: "它的命令删除了一条记录。",
        matching_client: on!(EventKind::Key { change: KeyChange::Deleted, by: Some(by), .. } => *by),
    },
    NamedEvent {
        name: "timed-out",
        en: "A request to a server timed out.",
        zh: "等待服务器回复超时。",
        matching_client: on!(EventKind::RequestFailed { client, reason: LossReason::TimedOut, .. } => *client),
    },
    NamedEvent {
        name: "disconnected",
        en: "A connection to a server was refused or reset.",
        zh: "与服务器的连接被拒绝或重置。",
        matching_client: on!(EventKind::RequestFailed { client, reason: LossReason::Disconnected, .. } => *client),
    },
    NamedEvent {
        name: "acquire-executed",
        en: "A server executed the client's acquire command.",
        zh: "服务器执行了它的加锁命令。",
        matching_client: on!(EventKind::Executed { client: Some(client), phase: Phase::Acquire, .. } => *client),
    },
    NamedEvent {
        name: "renew-executed",
        en: "A server executed the client's renew command.",
        zh: "服务器执行了它的续期命令。",
        matching_client: on!(EventKind::Executed { client: Some(client), phase: Phase::Renew, .. } => *client),
    },
    NamedEvent {
        name: "release-executed",
        en: "A server executed the client's release command.",
        zh: "服务器执行了它的解锁命令。",
        matching_client: on!(EventKind::Executed { client: Some(client), phase: Phase::Release, .. } => *client),
    },
];
