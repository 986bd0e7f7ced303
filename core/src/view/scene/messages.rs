//! Labels and descriptions for scene elements.

use crate::explain::names::{self, shorten};
pub(super) use crate::explain::names::{lock_failure, reply};
use crate::history::{
    CellId, CodeLocation, Effect, EndReason, FaultEvent, GrantEnd, Guard, Header, KeyChange, LeaveReason, LossReason,
    Machine, MessageFault, NodeRole, Operation, Outcome, Token,
};
use crate::i18n::{Short, Text};
use crate::time::{Span, Time};
use crate::tr;
use crate::wire::{ClientId, Command, NodeId};

/// Looks up client and server names, with a placeholder for unknown ids.
#[derive(Clone, Copy)]
pub(in crate::view) struct Names<'h>(pub &'h Header);

impl Names<'_> {
    pub fn client(self, id: ClientId) -> String {
        self.0.clients.get(usize::from(id.0)).map_or_else(|| format!("client-{}", id.0), |client| client.name.clone())
    }

    pub fn node(self, id: NodeId) -> String {
        self.0.nodes.get(usize::from(id.0)).map_or_else(|| format!("node-{}", id.0), |node| node.name.clone())
    }

    pub fn machine(self, machine: Machine) -> Text {
        match machine {
            Machine::Client(id) => Text::same(self.client(id)),
            Machine::Node(id) => Text::same(self.node(id)),
            Machine::Resource => Text::new("the resource", "资源"),
        }
    }

    /// Returns the cell's name if the resource has several cells.
    pub fn cell(&self, id: CellId) -> Option<&str> {
        let cells = &self.0.resource.cells;
        cells.get(usize::from(id.0)).filter(|_| cells.len() > 1).map(String::as_str)
    }

    /// Formats a command, replacing a script with its name and truncating long arguments.
    pub fn command(self, command: &Command, location: Option<CodeLocation>) -> String {
        names::command(self.0, command, location)
    }

    /// Returns a short label, such as `SET NX` or `@release`.
    pub fn command_label(self, command: &Command, location: Option<CodeLocation>) -> String {
        let name = command.name();
        let flag = |flag: &str| command.args().iter().skip(1).any(|arg| arg.eq_ignore_ascii_case(flag.as_bytes()));
        match name.as_str() {
            "SET" if flag("NX") => "SET NX".into(),
            "SELECT" if flag("FOR") => "SELECT FOR UPDATE".into(),
            "SELECT" if command.is_sql() => pg_function(command).unwrap_or(name),
            "EVAL" | "EVALSHA" => names::script(self.0, command, location).unwrap_or(name),
            _ => shorten(&name),
        }
    }
}

/// Returns the function name in `SELECT pg_...(...)`.
fn pg_function(command: &Command) -> Option<String> {
    let (function, _) = command.arg(1)?.split_once('(')?;
    function.starts_with("pg_").then(|| shorten(function))
}

pub(super) fn token(token: &Token) -> String {
    match token {
        Token::Fencing(number) => number.to_string(),
        Token::Opaque(text) => shorten(text),
    }
}

/// Names a resource operation and, if given, its cell.
pub(super) fn operation(operation: Operation, cell: Option<&str>) -> Text {
    let verb = match operation {
        Operation::Read => tr!("read", "读取"),
        Operation::Write => tr!("write", "写入"),
        Operation::Atomic => tr!("atomic update", "原子更新"),
        Operation::Call => tr!("call", "调用"),
    };
    match cell {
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

/// Describes the end of a lease. `key_suffix` names the lock if the run has several.
pub(super) fn lease_ended(holder: &str, key_suffix: &Text, reason: GrantEnd, by: Remover<'_>) -> Text {
    match (reason, by) {
        (GrantEnd::Expired, _) => {
            tr!("{holder}'s lease{key_suffix} expires", "{holder} 的租约{key_suffix}到期", holder, key_suffix)
        }
        (GrantEnd::Lost, _) => {
            tr!("{holder}'s lease{key_suffix} is lost", "{holder} 的租约{key_suffix}丢失", holder, key_suffix)
        }
        (GrantEnd::Removed, Remover::Holder) => {
            tr!("{holder}'s lease{key_suffix} is released", "{holder} 的租约{key_suffix}已释放", holder, key_suffix)
        }
        (GrantEnd::Removed, Remover::Successor(by)) => {
            tr!(
                "{by} takes over {holder}'s lease{key_suffix}",
                "{by} 抢占了 {holder} 的租约{key_suffix}",
                by,
                holder,
                key_suffix
            )
        }
        (GrantEnd::Removed, Remover::Client(by)) => {
            tr!(
                "{by} deletes {holder}'s lease{key_suffix}",
                "{by} 删除了 {holder} 的租约{key_suffix}",
                by,
                holder,
                key_suffix
            )
        }
        (GrantEnd::Removed, Remover::Server) => {
            tr!(
                "{holder}'s lease{key_suffix} is deleted",
                "{holder} 的租约{key_suffix}结束：记录已被删除",
                holder,
                key_suffix
            )
        }
        (GrantEnd::Removed, Remover::Operator) => {
            tr!(
                "an operator deletes {holder}'s lease{key_suffix}",
                "运维人员删除了 {holder} 的租约{key_suffix}",
                holder,
                key_suffix
            )
        }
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

/// Formats a signed clock offset, such as `+3s` or `-250ms`.
pub(in crate::view) fn clock_offset(micros: i64) -> Text {
    let sign = if micros < 0 { "-" } else { "+" };
    tr!("{sign}{span}", "{sign}{span}", sign, span = Short(Span(micros.unsigned_abs())))
}

pub(super) fn message_fault(message_fault: MessageFault) -> Text {
    match message_fault {
        MessageFault::Lost => Text::new("is lost", "丢失"),
        MessageFault::Delayed(span) => tr!("is delayed by {span}", "延迟 {span}", span = Short(span)),
        MessageFault::Duplicated => Text::new("is delivered twice", "到达两次"),
    }
}

/// Describes a fault or recovery.
pub(super) fn fault(names: Names<'_>, fault: &FaultEvent) -> Text {
    match fault {
        FaultEvent::Paused { client, worker_only, duration } => {
            let client = names.client(*client);
            let duration =
                duration.map_or(Text::default(), |span| tr!(" for {span}", "，持续 {span}", span = Short(span)));
            match worker_only {
                false => tr!("{client} is paused{duration}", "{client} 整个进程暂停{duration}", client, duration),
                true => tr!(
                    "{client}'s work is paused{duration}; its timers keep running",
                    "{client} 的工作暂停{duration}，定时器照常运行",
                    client,
                    duration
                ),
            }
        }
        FaultEvent::Resumed { client } => {
            let client = names.client(*client);
            tr!("{client} resumes", "{client} 恢复运行", client)
        }
        FaultEvent::Crashed { client } => {
            let client = names.client(*client);
            tr!("{client} crashes", "{client} 崩溃", client)
        }
        FaultEvent::Restarted { client } => {
            let client = names.client(*client);
            tr!("{client} restarts", "{client} 重新启动", client)
        }
        FaultEvent::Down { node } => {
            let node = names.node(*node);
            tr!("{node} goes down", "{node} 宕机", node)
        }
        FaultEvent::Up { node, data_kept } => {
            let node = names.node(*node);
            match data_kept {
                true => tr!("{node} comes back up with its data", "{node} 恢复，数据完好", node),
                false => tr!("{node} restarts without its data", "{node} 重启，数据丢失", node),
            }
        }
        FaultEvent::FailureDetected { node } => {
            let node = names.node(*node);
            match names.0.nodes.iter().any(|node| node.role == NodeRole::Sentinel) {
                true => tr!("the Sentinels agree that {node} has failed", "Sentinel 判定 {node} 故障", node),
                false => tr!("the cluster agrees that {node} has failed", "集群判定 {node} 故障", node),
            }
        }
        FaultEvent::Demoted { node, master } => {
            let (node, master) = (names.node(*node), names.node(*master));
            tr!("{node} is demoted to a replica of {master}", "{node} 降为 {master} 的副本", node, master)
        }
        FaultEvent::Promoted { node } => {
            let node = names.node(*node);
            tr!("{node} is promoted to master", "{node} 成为主节点", node)
        }
        FaultEvent::Partitioned { from, to, silent: true } => tr!(
            "all packets between {from} and {to} are dropped",
            "{from} 与 {to} 之间的数据包被静默丢弃",
            from = names.machine(*from),
            to = names.machine(*to)
        ),
        FaultEvent::Reset { client, node: Some(node) } => tr!(
            "{client}'s connection to {node} is reset",
            "{client} 到 {node} 的连接被重置",
            client = names.client(*client),
            node = names.node(*node)
        ),
        FaultEvent::Reset { client, node: None } => {
            tr!("{client}'s connections are reset", "{client} 的连接被重置", client = names.client(*client))
        }
        FaultEvent::RenewalStarved { client, active: true } => tr!(
            "{client}'s renewal timer stops; its work continues",
            "{client} 的续期定时器停止，工作仍在继续",
            client = names.client(*client)
        ),
        FaultEvent::RenewalStarved { client, active: false } => {
            tr!("{client}'s renewal timer resumes", "{client} 的续期定时器恢复", client = names.client(*client))
        }
        FaultEvent::WritesRefused { node, error: Some(error) } => tr!(
            "{node} rejects writes with {code}",
            "{node} 开始以 {code} 拒绝写入",
            node = names.node(*node),
            code = error.code()
        ),
        FaultEvent::WritesRefused { node, error: None } => {
            tr!("{node} accepts writes again", "{node} 恢复接受写入", node = names.node(*node))
        }
        FaultEvent::Partitioned { from, to, .. } => {
            let (from, to) = (names.machine(*from), names.machine(*to));
            tr!("{from} is partitioned from {to}", "{from} 与 {to} 之间发生网络分区", from, to)
        }
        FaultEvent::Healed { from, to } => {
            let (from, to) = (names.machine(*from), names.machine(*to));
            tr!("the partition between {from} and {to} heals", "{from} 与 {to} 之间网络恢复", from, to)
        }
        FaultEvent::Request { client, to, fault: effect, .. } => {
            let (client, to, effect) = (names.client(*client), names.machine(*to), message_fault(*effect));
            tr!("a request from {client} to {to} {effect}", "{client} 发给 {to} 的请求{effect}", client, to, effect)
        }
        FaultEvent::Reply { client, to, fault: effect, .. } => {
            let (client, to, effect) = (names.client(*client), names.machine(*to), message_fault(*effect));
            tr!("a reply from {to} to {client} {effect}", "{to} 给 {client} 的回复{effect}", to, client, effect)
        }
        FaultEvent::ClockJumped { machine, by } => {
            let (machine, by) = (names.machine(*machine), clock_offset(*by));
            tr!("{machine}'s clock jumps by {by}", "{machine} 的时钟跳变 {by}", machine, by)
        }
        FaultEvent::ClockDrifted { machine, ppm: 0 } => {
            let machine = names.machine(*machine);
            tr!("{machine}'s clock stops drifting", "{machine} 的时钟恢复正常走速", machine)
        }
        FaultEvent::ClockDrifted { machine, ppm } => {
            let machine = names.machine(*machine);
            tr!(
                "{machine}'s clock drifts by {ppm} ppm",
                "{machine} 的时钟漂移 {ppm} ppm",
                machine,
                ppm = ppm.to_string()
            )
        }
        FaultEvent::Slowed { node, by: Span::ZERO } => {
            let node = names.node(*node);
            tr!("{node} returns to normal speed", "{node} 恢复正常速度", node)
        }
        FaultEvent::Slowed { node, by } => {
            let node = names.node(*node);
            tr!("{node} slows to {by} per command", "{node} 变慢：每条命令 {by}", node, by = Short(*by))
        }
        FaultEvent::Evicted { node, key } => {
            let node = names.node(*node);
            tr!("{node} evicts {key}", "{node} 淘汰了 {key}", node, key)
        }
        FaultEvent::ScriptsFlushed { node } => {
            let node = names.node(*node);
            tr!("{node}'s script cache is flushed", "{node} 的脚本缓存被清空", node)
        }
        FaultEvent::Operator { node, command } => {
            let (node, command) = (names.node(*node), names.command(command, None));
            tr!("an operator runs {command} on {node}", "运维人员在 {node} 上执行：{command}", node, command)
        }
    }
}
