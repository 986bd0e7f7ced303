//! Labels and descriptions for scene elements.

use unicode_width::UnicodeWidthStr;

use crate::history::{
    CellId, Code, Effect, EndReason, FaultEvent, GrantEnd, Guard, Header, KeyChange, LeaveReason, LossReason, Machine,
    Operation, Outcome, Refusal, Token, Trouble,
};
use crate::i18n::{Short, Text};
use crate::time::{Span, Time};
use crate::tr;
use crate::wire::{ClientId, Command, NodeId, Reply};

/// The maximum display width of a command argument, in columns.
const LONGEST_WORD: usize = 28;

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
    pub fn command(self, command: &Command, code: Option<Code>) -> String {
        if command.is_sql() {
            return command.to_string();
        }
        let name = command.name();
        let mut words = Vec::new();
        for (index, word) in command.words().iter().enumerate() {
            let is_script = index == 1 && matches!(name.as_str(), "EVAL" | "EVALSHA" | "EVAL_RO" | "EVALSHA_RO");
            words.push(match is_script {
                true => self.script(code).unwrap_or_else(|| "<script>".into()),
                false => shorten(&Command::new([word]).to_string()),
            });
        }
        words.join(" ")
    }

    /// Returns a short label, such as `SET NX` or `@release`.
    pub fn command_label(self, command: &Command, code: Option<Code>) -> String {
        let name = command.name();
        let flag = |flag: &str| command.words().iter().skip(1).any(|word| word.eq_ignore_ascii_case(flag.as_bytes()));
        match name.as_str() {
            "SET" if flag("NX") => "SET NX".into(),
            "SELECT" if flag("FOR") => "SELECT FOR UPDATE".into(),
            "SELECT" if command.is_sql() => called(command).unwrap_or(name),
            "EVAL" | "EVALSHA" => self.script(code).unwrap_or(name),
            _ => shorten(&name),
        }
    }

    /// Returns the name of the script on a line of the lock definition, such as `@renew`.
    fn script(self, code: Option<Code>) -> Option<String> {
        let line = self.0.listing.lines().nth(usize::from(code?.line).checked_sub(1)?)?;
        line.split_whitespace().find(|word| word.starts_with('@')).map(str::to_owned)
    }
}

/// Returns the function name in `SELECT pg_...(...)`.
fn called(command: &Command) -> Option<String> {
    let (function, _) = command.word(1)?.split_once('(')?;
    function.starts_with("pg_").then(|| shorten(function))
}

fn shorten(word: &str) -> String {
    if word.width() <= LONGEST_WORD {
        return word.to_owned();
    }
    let mut short = String::new();
    for char in word.chars() {
        if short.width() >= LONGEST_WORD - 2 {
            break;
        }
        short.push(char);
    }
    short + "…"
}

/// Formats a reply compactly, without type annotations.
pub(super) fn reply(reply: &Reply) -> String {
    match reply {
        Reply::Integer(number) => number.to_string(),
        Reply::Nil | Reply::NilArray => "nil".into(),
        Reply::Error(text) => shorten_sentence(text),
        Reply::Array(items) if is_confirmation(items) => "done".into(),
        other => shorten_sentence(&other.to_string()),
    }
}

/// Returns whether `items` acknowledge a SUBSCRIBE or UNSUBSCRIBE.
fn is_confirmation(items: &[Reply]) -> bool {
    let confirms = |item: &Reply| match item {
        Reply::Array(words) => words.first().and_then(Reply::text).is_some_and(|word| word.ends_with("subscribe")),
        _ => false,
    };
    !items.is_empty() && items.iter().all(confirms)
}

fn shorten_sentence(text: &str) -> String {
    match text.char_indices().nth(60) {
        Some((cut, _)) => format!("{}…", &text[..cut]),
        None => text.to_owned(),
    }
}

pub(super) fn token(token: &Token) -> String {
    match token {
        Token::Number(number) => number.to_string(),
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
        Outcome::Accepted(effected) => {
            let value = value(&effected.value);
            let version = effected.version;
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
        Outcome::Refused { because } => {
            let because = shorten(because);
            match guard {
                Guard::Fencing if effect.token.is_none() => {
                    Text::new("rejected: no fencing token", "拒绝：未携带防护令牌")
                }
                Guard::Fencing => {
                    tr!("rejected: already saw token {because}", "拒绝：已经见过令牌 {because}", because)
                }
                Guard::Version => {
                    tr!("rejected: current version is {because}", "拒绝：版本已经是 {because}", because)
                }
                Guard::Timestamp => tr!(
                    "rejected: last modified at {because} (writer's clock)",
                    "拒绝：按写入者的时钟，修改于 {because}",
                    because
                ),
                Guard::UniqueKey => {
                    tr!("rejected: {because} already exists", "拒绝：{because} 已经存在", because)
                }
                Guard::StateMachine | Guard::None => tr!("rejected: {because}", "拒绝：{because}", because),
            }
        }
        Outcome::SoldOut => Text::new("sold out", "已售罄"),
    }
}

/// Returns a short label for the resource's reply.
pub(super) fn effect_label(operation: Operation, outcome: &Outcome) -> Text {
    match (outcome, operation) {
        (Outcome::Accepted(effected), Operation::Read) => {
            tr!("reads {value}", "读到 {value}", value = value(&effected.value))
        }
        (Outcome::Accepted(effected), _) => tr!("now {value}", "变为 {value}", value = value(&effected.value)),
        (Outcome::Refused { .. }, _) => Text::new("rejected", "被拒绝"),
        (Outcome::SoldOut, _) => Text::new("sold out", "已售罄"),
    }
}

pub(super) fn refusal(why: &Refusal) -> Text {
    match why {
        Refusal::Held => Text::new("already held", "锁已被占用"),
        Refusal::Expired => Text::new("lease already expired", "租约已过期"),
        Refusal::NoQuorum => Text::new("no quorum", "未达到多数派"),
        Refusal::NotHolder => Text::new("not the holder", "不是持有者"),
        Refusal::TimedOut => Text::new("timed out", "等待回复超时"),
        Refusal::Disconnected => Text::new("connection lost", "连接中断"),
        Refusal::Error(code) if **code == *Refusal::UNEXPECTED => {
            tr!("unexpected reply", "意外的回复")
        }
        Refusal::Error(code) => tr!("error {code}", "错误 {code}", code),
    }
}

pub(in crate::view) fn loss(why: LossReason) -> Text {
    match why {
        LossReason::RequestLost => Text::new("request lost", "请求丢失"),
        LossReason::ReplyLost => Text::new("reply lost", "回复丢失"),
        LossReason::Disconnected => Text::new("connection lost", "连接中断"),
        LossReason::TimedOut => Text::new("timed out", "等待回复超时"),
    }
}

pub(super) fn left(client: &str, why: LeaveReason) -> Text {
    match why {
        LeaveReason::Releasing => tr!("{client} leaves the critical section", "{client} 离开临界区", client),
        LeaveReason::Died => tr!("{client} crashes in the critical section", "{client} 在临界区内崩溃", client),
        LeaveReason::Stopped => tr!("{client} stops working", "{client} 停止工作", client),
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
    Nobody,
}

/// Describes the end of a lease. `key_suffix` names the lock if the run has several.
pub(super) fn lease_ended(holder: &str, on: &Text, why: GrantEnd, by: Remover<'_>) -> Text {
    match (why, by) {
        (GrantEnd::Expired, _) => {
            tr!("{holder}'s lease{on} expires", "{holder} 的租约{on}到期", holder, on)
        }
        (GrantEnd::Vanished, _) => {
            tr!("{holder}'s lease{on} is lost", "{holder} 的租约{on}丢失", holder, on)
        }
        (GrantEnd::Removed, Remover::Holder) => {
            tr!("{holder}'s lease{on} is released", "{holder} 的租约{on}已释放", holder, on)
        }
        (GrantEnd::Removed, Remover::Successor(by)) => {
            tr!("{by} takes over {holder}'s lease{on}", "{by} 抢占了 {holder} 的租约{on}", by, holder, on)
        }
        (GrantEnd::Removed, Remover::Client(by)) => {
            tr!("{by} deletes {holder}'s lease{on}", "{by} 删除了 {holder} 的租约{on}", by, holder, on)
        }
        (GrantEnd::Removed, Remover::Nobody) => {
            tr!("{holder}'s lease{on} is deleted", "{holder} 的租约{on}结束：记录已被删除", holder, on)
        }
        (GrantEnd::Removed, Remover::Operator) => {
            tr!("an operator deletes {holder}'s lease{on}", "运维人员删除了 {holder} 的租约{on}", holder, on)
        }
    }
}

pub(super) fn lease_until(ends: Option<Time>) -> Text {
    match ends {
        Some(ends) => tr!("expires at {ends}", "持续到 {ends}", ends),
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
        KeyChange::Vanished => tr!("{key} is lost on {node}", "{key} 在 {node} 上丢失", key, node),
    }
}

pub(super) fn ended(why: EndReason) -> Text {
    match why {
        EndReason::Quiet => Text::new("the run ends: no events remain", "运行结束：没有待处理的事件"),
        EndReason::Until => Text::new("the run ends: time limit reached", "运行结束：达到时间上限"),
        EndReason::Bound => Text::new("the run is truncated: limit reached", "运行被截断：达到上限"),
    }
}

/// Formats a signed clock offset, such as `+3s` or `-250ms`.
pub(in crate::view) fn signed(micros: i64) -> Text {
    let sign = if micros < 0 { "-" } else { "+" };
    tr!("{sign}{span}", "{sign}{span}", sign, span = Short(Span(micros.unsigned_abs())))
}

fn trouble(trouble: Trouble) -> Text {
    match trouble {
        Trouble::Lost => Text::new("is lost", "丢失"),
        Trouble::Delayed(span) => tr!("is delayed by {span}", "延迟 {span}", span = Short(span)),
        Trouble::Doubled => Text::new("is delivered twice", "到达两次"),
    }
}

/// Describes a fault or recovery.
pub(super) fn fault(names: Names<'_>, fault: &FaultEvent) -> Text {
    match fault {
        FaultEvent::Paused { client, task, length } => {
            let client = names.client(*client);
            let long = length.map_or(Text::default(), |span| tr!(" for {span}", "，持续 {span}", span = Short(span)));
            match task {
                false => tr!("{client} is paused{long}", "{client} 整个进程暂停{long}", client, long),
                true => tr!(
                    "{client}'s work is paused{long}; its timers keep running",
                    "{client} 的工作暂停{long}，定时器照常运行",
                    client,
                    long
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
        FaultEvent::Promoted { node } => {
            let node = names.node(*node);
            tr!("{node} is promoted to master", "{node} 成为主节点", node)
        }
        FaultEvent::Cut { from, to } => {
            let (from, to) = (names.machine(*from), names.machine(*to));
            tr!("{from} is partitioned from {to}", "{from} 与 {to} 之间发生网络分区", from, to)
        }
        FaultEvent::Healed { from, to } => {
            let (from, to) = (names.machine(*from), names.machine(*to));
            tr!("the partition between {from} and {to} heals", "{from} 与 {to} 之间网络恢复", from, to)
        }
        FaultEvent::Request { client, to, trouble: how, .. } => {
            let (client, to, how) = (names.client(*client), names.machine(*to), trouble(*how));
            tr!("a request from {client} to {to} {how}", "{client} 发给 {to} 的请求{how}", client, to, how)
        }
        FaultEvent::Reply { client, to, trouble: how, .. } => {
            let (client, to, how) = (names.client(*client), names.machine(*to), trouble(*how));
            tr!("a reply from {to} to {client} {how}", "{to} 给 {client} 的回复{how}", to, client, how)
        }
        FaultEvent::Stepped { machine, by } => {
            let (machine, by) = (names.machine(*machine), signed(*by));
            tr!("{machine}'s clock jumps by {by}", "{machine} 的时钟跳变 {by}", machine, by)
        }
        FaultEvent::Drifts { machine, ppm: 0 } => {
            let machine = names.machine(*machine);
            tr!("{machine}'s clock stops drifting", "{machine} 的时钟恢复正常走速", machine)
        }
        FaultEvent::Drifts { machine, ppm } => {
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
//@ LONGEST_WORD MAX_ARG_WIDTH, words args, word arg, called pg_function, shorten_sentence shorten_reply, effected result, because detail, why reason, Nobody Server, on key_suffix, lease_until lease_expiry, ended run_ended, signed clock_offset, trouble message_fault, how effect, long duration, left left_section
