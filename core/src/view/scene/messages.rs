//! Labels and descriptions for scene elements.

use crate::explain::names::shorten;
use crate::history::{
    CellId, Effect, EndReason, GrantEnd, Guard, Header, KeyChange, LeaveReason, LossReason, Operation, Outcome, Token,
};
use crate::i18n::Text;
use crate::time::Time;
use crate::tr;

pub(super) fn token(token: &Token) -> String {
    match token {
        Token::Fencing(number) => number.to_string(),
        Token::Opaque(text) => shorten(text),
    }
}

/// Names a resource operation and, if the resource has several, its cell.
pub(super) fn operation(header: &Header, operation: Operation, cell: CellId) -> Text {
    let verb = match operation {
        Operation::Read => tr!("read", "读取"),
        Operation::Write => tr!("write", "写入"),
        Operation::Atomic => tr!("atomic update", "原子更新"),
        Operation::Call => tr!("call", "调用"),
    };
    let cells = &header.resource.cells;
    match cells.get(usize::from(cell.0)).filter(|_| cells.len() > 1) {
        Some(cell) => tr!("{verb} {cell}", "{verb} {cell}", verb, cell),
        None => verb,
    }
}

/// Formats a resource value, which may be empty.
pub(in crate::view) fn value(text: &str) -> Text {
    match text {
        "" => Text::new("(empty)", "（空）"),
        text => Text::same(shorten(text)),
    }
}

/// Describes the resource's reply.
pub(super) fn outcome(guard: Guard, effect: &Effect) -> Text {
    let operation = effect.operation;
    match &effect.outcome {
        Outcome::Accepted(result) => {
            let value = value(&result.value);
            let version = result.version;
            match operation {
                Operation::Read => tr!(
                    "{value} (version {version})",
                    "{value}（版本 {version}）",
                    value,
                    version = version.to_string()
                ),
                _ => tr!(
                    "accepted: {value} (version {version})",
                    "接受：{value}（版本 {version}）",
                    value,
                    version = version.to_string(),
                ),
            }
        }
        Outcome::Rejected { conflict } => {
            let conflict = shorten(conflict);
            match guard {
                Guard::Fencing if effect.token.is_none() => {
                    Text::new("rejected: no fencing token", "拒绝：未携带防护令牌")
                }
                Guard::Fencing => {
                    tr!("rejected: already saw token {conflict}", "拒绝：已经见过令牌 {conflict}", conflict)
                }
                Guard::Version => {
                    tr!("rejected: current version is {conflict}", "拒绝：版本已经是 {conflict}", conflict)
                }
                Guard::Timestamp => tr!(
                    "rejected: last modified at {conflict} (writer's clock)",
                    "拒绝：按写入者的时钟，修改于 {conflict}",
                    conflict
                ),
                Guard::UniqueKey => {
                    tr!("rejected: {conflict} already exists", "拒绝：{conflict} 已经存在", conflict)
                }
                Guard::StateMachine | Guard::None => tr!("rejected: {conflict}", "拒绝：{conflict}", conflict),
            }
        }
        Outcome::SoldOut => Text::new("sold out", "已售罄"),
    }
}

/// Returns a short label for the resource's reply.
pub(super) fn effect_label(operation: Operation, outcome: &Outcome) -> Text {
    match (outcome, operation) {
        (Outcome::Accepted(result), Operation::Read) => {
            tr!("reads {value}", "读到 {value}", value = value(&result.value))
        }
        (Outcome::Accepted(result), _) => tr!("now {value}", "变为 {value}", value = value(&result.value)),
        (Outcome::Rejected { .. }, _) => Text::new("rejected", "被拒绝"),
        (Outcome::SoldOut, _) => Text::new("sold out", "已售罄"),
    }
}

pub(in crate::view) fn loss(reason: LossReason) -> Text {
    match reason {
        LossReason::RequestLost => Text::new("request lost", "请求丢失"),
        LossReason::ReplyLost => Text::new("reply lost", "回复丢失"),
        LossReason::Cancelled => Text::new("cancelled", "已取消"),
        LossReason::Disconnected => Text::new("connection lost", "连接中断"),
        LossReason::TimedOut => Text::new("timed out", "等待回复超时"),
    }
}

pub(super) fn left_section(client: &str, reason: LeaveReason) -> Text {
    match reason {
        LeaveReason::Releasing => tr!("{client} leaves the critical section", "{client} 离开临界区", client),
        LeaveReason::Crashed => tr!("{client} crashes in the critical section", "{client} 在临界区内崩溃", client),
        LeaveReason::Aborted => tr!("{client} stops working", "{client} 停止工作", client),
    }
}

/// The party that removed a lease.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Remover<'a> {
    Holder,
    /// Another client that deleted it.
    Client(&'a str),
    /// Another client whose acquire or renewal overwrote it.
    Successor(&'a str),
    Operator,
    /// No command, as when a replica applies its master's deletion.
    Server,
}

/// Describes the end of `lease`, which is a phrase such as "A's lease".
pub(super) fn lease_ended(lease: &Text, reason: GrantEnd, by: Remover<'_>) -> Text {
    match (reason, by) {
        (GrantEnd::Expired, _) => tr!("{lease} expires", "{lease}到期", lease),
        (GrantEnd::Lost, _) => tr!("{lease} is lost", "{lease}丢失", lease),
        (GrantEnd::Removed, Remover::Holder) => tr!("{lease} is released", "{lease}已释放", lease),
        (GrantEnd::Removed, Remover::Successor(by)) => tr!("{by} takes over {lease}", "{by} 抢占了 {lease}", by, lease),
        (GrantEnd::Removed, Remover::Client(by)) => tr!("{by} deletes {lease}", "{by} 删除了 {lease}", by, lease),
        (GrantEnd::Removed, Remover::Server) => tr!("{lease} is deleted", "{lease}结束：记录已被删除", lease),
        (GrantEnd::Removed, Remover::Operator) => tr!("an operator deletes {lease}", "运维人员删除了 {lease}", lease),
    }
}

pub(super) fn lease_expiry(expires_at: Option<Time>) -> Text {
    match expires_at {
        Some(expires_at) => tr!("expires at {expires_at}", "持续到 {expires_at}", expires_at),
        None => Text::new("has no TTL", "永不到期"),
    }
}

pub(super) fn key_changed(node: &str, key: &str, change: KeyChange) -> Text {
    match change {
        KeyChange::Created => tr!("{key} is created on {node}", "{key} 在 {node} 上被创建", key, node),
        KeyChange::Changed => tr!("{key} changes on {node}", "{key} 在 {node} 上被修改", key, node),
        KeyChange::Deleted => tr!("{key} is deleted on {node}", "{key} 在 {node} 上被删除", key, node),
        KeyChange::Expired => tr!("{key} expires on {node}", "{key} 在 {node} 上过期", key, node),
        KeyChange::Evicted => tr!("{node} evicts {key}", "{node} 淘汰了 {key}", node, key),
        KeyChange::Lost => tr!("{key} is lost on {node}", "{key} 在 {node} 上丢失", key, node),
    }
}

pub(super) fn run_ended(reason: EndReason) -> Text {
    match reason {
        EndReason::Idle => Text::new("the run ends: no events remain", "运行结束：没有待处理的事件"),
        EndReason::TimeLimit => Text::new("the run ends: time limit reached", "运行结束：达到时间上限"),
        EndReason::EventLimit => Text::new("the run is truncated: limit reached", "运行被截断：达到上限"),
    }
}
