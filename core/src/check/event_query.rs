//! Named event queries, such as `A.acquired` or `B.write-refused`.
//!
//! A query is a client name (or `any`), a dot, and one of the [`event_names`]. Names have the same meaning for every
//! lock.

use super::UnknownName;
use crate::history::{
    ClientEvent, Effect, Event, FaultEvent, GrantEnd, GrantEvent, History, KeyChange, LeaveReason, LockEvent,
    LossReason, Operation, Outcome, Phase, What,
};
use crate::i18n::Text;
use crate::wire::ClientId;

/// A named kind of client event.
#[derive(Clone, Copy, Debug)]
struct Happening {
    name: &'static str,
    en: &'static str,
    zh: &'static str,
    is: fn(&What) -> Option<ClientId>,
}

/// Returns each event name, without the client prefix, and its description.
pub fn happenings() -> impl Iterator<Item = (&'static str, Text)> {
    HAPPENINGS.iter().map(|happening| (happening.name, Text::new(happening.en, happening.zh)))
}

/// Returns whether `history` contains an event that matches `name`, such as `A.write-refused` or `any.acquired`.
///
/// # Errors
///
/// Returns [`UnknownName`] if the client or the event name does not exist.
pub fn happened(history: &History, name: &str) -> Result<bool, UnknownName> {
    let (who, what) = name.split_once('.').unwrap_or((name, ""));
    let clients = || (0..).map(ClientId).zip(history.header.clients.iter().map(|client| client.name.as_str()));
    let client = clients().find(|(_, name)| *name == who).map(|(id, _)| id);
    if client.is_none() && who != "any" {
        return Err(UnknownName::new("client", who, clients().map(|(_, name)| name).chain(["any"])));
    }
    let Some(happening) = HAPPENINGS.iter().find(|happening| happening.name == what) else {
        let names = HAPPENINGS.iter().map(|happening| format!("{who}.{}", happening.name));
        return Err(UnknownName::new("event", name, names));
    };
    let is = |event: &Event| (happening.is)(&event.what).is_some_and(|id| client.is_none_or(|client| client == id));
    Ok(history.events.iter().any(is))
}

macro_rules! on {
    ($($pattern:pat_param)|+ $(if $guard:expr)? => $client:expr) => {
        |what: &What| match what {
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

fn is_refused(effect: &Effect) -> bool {
    matches!(effect.outcome, Outcome::Refused { .. })
}

const HAPPENINGS: &[Happening] = &[
    Happening {
        name: "acquired",
        en: "The client's acquire reported success.",
        zh: "客户端获取锁返回成功。",
        is: on!(What::Client { client, event: ClientEvent::Lock { event: LockEvent::Acquired { .. }, .. } } => *client),
    },
    Happening {
        name: "reentered",
        en: "The client re-entered a lock that it already held.",
        zh: "在持有期间重入。",
        is: on!(What::Client { client, event: ClientEvent::Lock { event: LockEvent::Reentered { .. }, .. } } => *client),
    },
    Happening {
        name: "refused",
        en: "The client failed to acquire the lock and gave up.",
        zh: "获取锁失败并放弃。",
        is: on!(What::Client { client, event: ClientEvent::Lock { event: LockEvent::Refused { .. }, .. } } => *client),
    },
    Happening {
        name: "renewed",
        en: "A renewal reported success.",
        zh: "续期返回成功。",
        is: on!(What::Client { client, event: ClientEvent::Lock { event: LockEvent::Extended { .. }, .. } } => *client),
    },
    Happening {
        name: "renew-failed",
        en: "A renewal failed.",
        zh: "续期失败。",
        is: on!(What::Client { client, event: ClientEvent::Lock { event: LockEvent::ExtendFailed { .. }, .. } } => *client),
    },
    Happening {
        name: "lost",
        en: "The client learned that it had lost the lock.",
        zh: "得知锁已不再属于自己。",
        is: on!(What::Client { client, event: ClientEvent::Lock { event: LockEvent::Lost, .. } } => *client),
    },
    Happening {
        name: "stopped",
        en: "The client stopped working after learning that it had lost the lock.",
        zh: "得知丢锁后停止了工作。",
        is: on!(What::Client { client, event: ClientEvent::Left { why: LeaveReason::Stopped, .. } } => *client),
    },
    Happening {
        name: "check-passed",
        en: "An ownership check confirmed that the client held the lock.",
        zh: "检查时锁仍属于自己。",
        is: on!(What::Client { client, event: ClientEvent::Lock { event: LockEvent::Looked { mine: true }, .. } } => *client),
    },
    Happening {
        name: "check-failed",
        en: "An ownership check found that the client no longer held the lock.",
        zh: "检查时锁已不属于自己。",
        is: on!(What::Client { client, event: ClientEvent::Lock { event: LockEvent::Looked { mine: false }, .. } } => *client),
    },
    Happening {
        name: "released",
        en: "A release reported success.",
        zh: "释放锁返回成功。",
        is: on!(What::Client { client, event: ClientEvent::Lock { event: LockEvent::Released, .. } } => *client),
    },
    Happening {
        name: "release-failed",
        en: "A release failed, or its result is unknown.",
        zh: "释放锁失败，或结果未知。",
        is: on!(What::Client { client, event: ClientEvent::Lock { event: LockEvent::ReleaseFailed { .. }, .. } } => *client),
    },
    Happening {
        name: "entered",
        en: "The client entered the critical section.",
        zh: "进入临界区。",
        is: on!(What::Client { client, event: ClientEvent::Entered { .. } } => *client),
    },
    Happening {
        name: "read",
        en: "The resource accepted the client's read.",
        zh: "资源接受了它的读取。",
        is: on!(What::Effect(effect) if is_read(effect) && is_accepted(effect) => effect.client),
    },
    Happening {
        name: "read-refused",
        en: "The resource's guard rejected the client's read.",
        zh: "资源的防护机制拒绝了它的读取。",
        is: on!(What::Effect(effect) if is_read(effect) && is_refused(effect) => effect.client),
    },
    Happening {
        name: "wrote",
        en: "The resource accepted the client's write.",
        zh: "资源接受了它的写入。",
        is: on!(What::Effect(effect) if !is_read(effect) && is_accepted(effect) => effect.client),
    },
    Happening {
        name: "write-refused",
        en: "The resource's guard rejected the client's write.",
        zh: "资源的防护机制拒绝了它的写入。",
        is: on!(What::Effect(effect) if !is_read(effect) && is_refused(effect) => effect.client),
    },
    Happening {
        name: "sold-out",
        en: "The client found the stock sold out.",
        zh: "库存已售罄。",
        is: on!(What::Effect(effect) if effect.outcome == Outcome::SoldOut => effect.client),
    },
    Happening {
        name: "unanswered",
        en: "A request to the resource timed out.",
        zh: "发往资源的请求超时。",
        is: on!(What::Client { client, event: ClientEvent::Unanswered { .. } } => *client),
    },
    Happening {
        name: "finished",
        en: "The client completed all its steps.",
        zh: "完成了所有步骤。",
        is: on!(What::Client { client, event: ClientEvent::Finished { done: true } } => *client),
    },
    Happening {
        name: "gave-up",
        en: "The client gave up before its last step.",
        zh: "未完成所有步骤即放弃。",
        is: on!(What::Client { client, event: ClientEvent::Finished { done: false } } => *client),
    },
    Happening {
        name: "paused",
        en: "The client was paused.",
        zh: "暂停。",
        is: on!(What::Fault(FaultEvent::Paused { client, .. }) => *client),
    },
    Happening {
        name: "resumed",
        en: "The client resumed after a pause.",
        zh: "暂停后恢复。",
        is: on!(What::Fault(FaultEvent::Resumed { client }) => *client),
    },
    Happening {
        name: "crashed",
        en: "The client crashed.",
        zh: "崩溃。",
        is: on!(What::Fault(FaultEvent::Crashed { client }) => *client),
    },
    Happening {
        name: "restarted",
        en: "The client restarted after a crash.",
        zh: "崩溃后重启。",
        is: on!(What::Fault(FaultEvent::Restarted { client }) => *client),
    },
    Happening {
        name: "granted",
        en: "The lock service granted the client a lease.",
        zh: "锁服务向它授予了租约。",
        is: on!(What::Grant { event: GrantEvent::Granted { holder, .. }, .. } => *holder),
    },
    Happening {
        name: "freed",
        en: "The client's command ended a lease (its own or another client's).",
        zh: "它的命令结束了一个租约（自己的或他人的）。",
        is: on!(What::Grant { event: GrantEvent::Ended { why: GrantEnd::Removed, by: Some(by), .. }, .. } => *by),
    },
    Happening {
        name: "deleted",
        en: "The client's command deleted a key.",
        zh: "它的命令删除了一条记录。",
        is: on!(What::Key { change: KeyChange::Deleted, by: Some(by), .. } => *by),
    },
    Happening {
        name: "timed-out",
        en: "A request to a server timed out.",
        zh: "等待服务器回复超时。",
        is: on!(What::Missed { client, why: LossReason::TimedOut, .. } => *client),
    },
    Happening {
        name: "disconnected",
        en: "A connection to a server was refused or reset.",
        zh: "与服务器的连接被拒绝或重置。",
        is: on!(What::Missed { client, why: LossReason::Disconnected, .. } => *client),
    },
    Happening {
        name: "acquire-executed",
        en: "A server executed the client's acquire command.",
        zh: "服务器执行了它的加锁命令。",
        is: on!(What::Executed { client: Some(client), phase: Phase::Acquire, .. } => *client),
    },
    Happening {
        name: "renew-executed",
        en: "A server executed the client's renew command.",
        zh: "服务器执行了它的续期命令。",
        is: on!(What::Executed { client: Some(client), phase: Phase::Renew, .. } => *client),
    },
    Happening {
        name: "release-executed",
        en: "A server executed the client's release command.",
        zh: "服务器执行了它的解锁命令。",
        is: on!(What::Executed { client: Some(client), phase: Phase::Release, .. } => *client),
    },
];
//@ Happening NamedEvent, HAPPENINGS NAMED_EVENTS, happenings event_names, happening named_event, Happening.is matching_client, is is_match, who client_name, happened.what event_name, is_refused is_rejected
