//! The sentences of the drawing, in both languages.

use unicode_width::UnicodeWidthStr;

use crate::history::{
    CellId, Code, Effect, EndReason, FaultEvent, GrantEnd, Guard, Header, KeyChange, LeaveReason, LossReason, Machine,
    Operation, Outcome, Refusal, Token, Trouble,
};
use crate::i18n::{Short, Text};
use crate::time::{Span, Time};
use crate::tr;
use crate::wire::{ClientId, Command, NodeId, Reply};

/// The longest word of a command that is printed in full, in columns.
const LONGEST_WORD: usize = 28;

/// Names of a run's clients and servers; made up for ids that the header does not name.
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

    /// A cell of the resource, where it has several.
    pub fn cell(&self, id: CellId) -> Option<&str> {
        let cells = &self.0.resource.cells;
        cells.get(usize::from(id.0)).filter(|_| cells.len() > 1).map(String::as_str)
    }

    /// A command as a reader wants it: scripts by the name that the listing gives them, long words cut.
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

    /// The short form of a command: its script's name, or its own and the option that makes it a lock.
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

    /// The name of the script that a line of the listing runs, such as `@renew`.
    fn script(self, code: Option<Code>) -> Option<String> {
        let line = self.0.listing.lines().nth(usize::from(code?.line).checked_sub(1)?)?;
        line.split_whitespace().find(|word| word.starts_with('@')).map(str::to_owned)
    }
}

/// The function that a `SELECT pg_...(...)` calls.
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

/// A reply as a reader wants it: the integer's type is clear from its digits.
pub(super) fn reply(reply: &Reply) -> String {
    match reply {
        Reply::Integer(number) => number.to_string(),
        Reply::Nil | Reply::NilArray => "nil".into(),
        Reply::Error(text) => shorten_sentence(text),
        Reply::Array(items) if is_confirmation(items) => "done".into(),
        other => shorten_sentence(&other.to_string()),
    }
}

/// Whether these are the answers to SUBSCRIBE or UNSUBSCRIBE, which only repeat what was asked.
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

/// What was asked of the resource, as an infinitive; `cell` says of which cell, where there are several.
pub(super) fn operation(operation: Operation, cell: Option<&str>) -> Text {
    let verb = match operation {
        Operation::Read => tr!("read", "读取"),
        Operation::Write => tr!("write", "写入"),
        Operation::Atomic => tr!("atomic step", "原子操作"),
        Operation::Call => tr!("call", "调用"),
    };
    match cell {
        Some(cell) => tr!("{verb} {cell}", "{verb} {cell}", verb, cell),
        None => verb,
    }
}

/// A value of the resource; that there is none can be read, too.
pub(in crate::view) fn value(text: &str) -> Text {
    match text {
        "" => Text::new("(empty)", "（空）"),
        text => Text::same(shorten(text)),
    }
}

/// What the resource answered.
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
                    Text::new("REFUSED: no token is shown", "拒绝：没有出示令牌")
                }
                Guard::Fencing => {
                    tr!("REFUSED: it has seen token {because}", "拒绝：已经见过令牌 {because}", because)
                }
                Guard::Version => {
                    tr!("REFUSED: the version is {because} now", "拒绝：版本已经是 {because}", because)
                }
                Guard::Timestamp => tr!(
                    "REFUSED: changed at {because} by the writer's clock",
                    "拒绝：按写入者的时钟，修改于 {because}",
                    because
                ),
                Guard::UniqueKey => {
                    tr!("REFUSED: {because} is there already", "拒绝：{because} 已经存在", because)
                }
                Guard::StateMachine | Guard::None => tr!("REFUSED: {because}", "拒绝：{because}", because),
            }
        }
        Outcome::SoldOut => Text::new("sold out", "已售罄"),
    }
}

/// What the resource did, in one or two words.
pub(super) fn effect_label(operation: Operation, outcome: &Outcome) -> Text {
    match (outcome, operation) {
        (Outcome::Accepted(effected), Operation::Read) => {
            tr!("reads {value}", "读到 {value}", value = value(&effected.value))
        }
        (Outcome::Accepted(effected), _) => tr!("now {value}", "变为 {value}", value = value(&effected.value)),
        (Outcome::Refused { .. }, _) => Text::new("REFUSED", "被拒绝"),
        (Outcome::SoldOut, _) => Text::new("sold out", "已售罄"),
    }
}

pub(super) fn refusal(why: &Refusal) -> Text {
    match why {
        Refusal::Held => Text::new("somebody else holds it", "锁在别人手里"),
        Refusal::Expired => Text::new("what it got was no longer valid", "拿到时已经过期"),
        Refusal::NoQuorum => Text::new("no quorum", "没有达到多数"),
        Refusal::NotHolder => Text::new("it does not count as the holder", "它不算持有者"),
        Refusal::TimedOut => Text::new("no answer in time", "等待回复超时"),
        Refusal::Disconnected => Text::new("connection lost", "连接中断"),
        Refusal::Error(code) if **code == *Refusal::UNEXPECTED => {
            tr!("an answer that its code does not list", "代码中没有列出这种答复")
        }
        Refusal::Error(code) => tr!("error {code}", "错误 {code}", code),
    }
}

pub(in crate::view) fn loss(why: LossReason) -> Text {
    match why {
        LossReason::RequestLost => Text::new("the request is lost", "请求丢失"),
        LossReason::ReplyLost => Text::new("the reply is lost", "回复丢失"),
        LossReason::Disconnected => Text::new("connection lost", "连接中断"),
        LossReason::TimedOut => Text::new("no answer in time", "等待回复超时"),
    }
}

pub(super) fn left(client: &str, why: LeaveReason) -> Text {
    match why {
        LeaveReason::Releasing => tr!("{client} leaves", "{client} 离开临界区", client),
        LeaveReason::Died => tr!("{client} dies inside", "{client} 在临界区内死亡", client),
        LeaveReason::Stopped => tr!("{client} stops its work", "{client} 停止工作", client),
    }
}

/// Who removed a lease, and by which command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Remover<'a> {
    /// Its holder.
    Holder,
    /// Another client that released or renewed.
    Client(&'a str),
    /// Another client that acquired, or renewed what was no longer its own: it has taken the lock for itself.
    Successor(&'a str),
    /// An operator.
    Operator,
    /// Nobody's command: a replica follows its master.
    Nobody,
}

/// How a lease ended, told by who ended it; `on` says which lock, where there are several.
pub(super) fn lease_ended(holder: &str, on: &Text, why: GrantEnd, by: Remover<'_>) -> Text {
    match (why, by) {
        (GrantEnd::Expired, _) => {
            tr!("{holder}'s lease{on} is over: time is up", "{holder} 的租约{on}到期", holder, on)
        }
        (GrantEnd::Vanished, _) => {
            tr!("{holder}'s lease{on} is gone with its record", "{holder} 的租约{on}随记录一起消失", holder, on)
        }
        (GrantEnd::Removed, Remover::Holder) => {
            tr!("{holder}'s lease{on} ends: released", "{holder} 的租约{on}结束：已释放", holder, on)
        }
        (GrantEnd::Removed, Remover::Successor(by)) => {
            tr!("{by} TAKES OVER {holder}'s lease{on}", "{by} 抢占了 {holder} 的租约{on}", by, holder, on)
        }
        (GrantEnd::Removed, Remover::Client(by)) => {
            tr!("{by} REMOVES {holder}'s lease{on}", "{by} 删掉了 {holder} 的租约{on}", by, holder, on)
        }
        (GrantEnd::Removed, Remover::Nobody) => {
            tr!("{holder}'s lease{on} ends: its record is deleted", "{holder} 的租约{on}结束：记录已被删除", holder, on)
        }
        (GrantEnd::Removed, Remover::Operator) => {
            tr!("an operator REMOVES {holder}'s lease{on}", "运维人员删掉了 {holder} 的租约{on}", holder, on)
        }
    }
}

/// When a lease is over, if ever.
pub(super) fn lease_until(ends: Option<Time>) -> Text {
    match ends {
        Some(ends) => tr!("until {ends}", "持续到 {ends}", ends),
        None => Text::new("without end", "永不到期"),
    }
}

pub(super) fn key_changed(node: &str, key: &str, change: KeyChange) -> Text {
    match change {
        KeyChange::Created => tr!("{key} appears on {node}", "{key} 出现在 {node} 上", key, node),
        KeyChange::Changed => tr!("{key} changes on {node}", "{key} 在 {node} 上被修改", key, node),
        KeyChange::Deleted => tr!("{key} is deleted on {node}", "{key} 在 {node} 上被删除", key, node),
        KeyChange::Expired => tr!("{key} expires on {node}", "{key} 在 {node} 上过期", key, node),
        KeyChange::Evicted => tr!("{node} evicts {key}", "{node} 淘汰了 {key}", node, key),
        KeyChange::Vanished => tr!("{key} is gone from {node}", "{key} 从 {node} 上消失", key, node),
    }
}

pub(super) fn ended(why: EndReason) -> Text {
    match why {
        EndReason::Quiet => Text::new("the run ends: nothing left to happen", "运行结束：不会再发生什么"),
        EndReason::Until => Text::new("the run ends: its time is over", "运行结束：时间到"),
        EndReason::Bound => Text::new("the run is cut off: it would not end", "运行被截断：它不会自己结束"),
    }
}

/// A signed clock error: `+3s`, `-250ms`; `+3 秒`, `-250 毫秒`.
pub(in crate::view) fn signed(micros: i64) -> Text {
    let sign = if micros < 0 { "-" } else { "+" };
    tr!("{sign}{span}", "{sign}{span}", sign, span = Short(Span(micros.unsigned_abs())))
}

fn trouble(trouble: Trouble) -> Text {
    match trouble {
        Trouble::Lost => Text::new("is lost", "丢失"),
        Trouble::Delayed(span) => tr!("is delayed by {span}", "延迟 {span}", span = Short(span)),
        Trouble::Doubled => Text::new("arrives twice", "到达两次"),
    }
}

/// What a fault does, in a sentence.
pub(super) fn fault(names: Names<'_>, fault: &FaultEvent) -> Text {
    match fault {
        FaultEvent::Paused { client, task, length } => {
            let client = names.client(*client);
            let long = length.map_or(Text::default(), |span| tr!(" for {span}", "，持续 {span}", span = Short(span)));
            match task {
                false => tr!("{client} STOPS{long}", "{client} 整个进程停顿{long}", client, long),
                true => tr!(
                    "{client}'s work STOPS{long}; its timers run on",
                    "{client} 的工作停顿{long}，定时器照常运行",
                    client,
                    long
                ),
            }
        }
        FaultEvent::Resumed { client } => {
            let client = names.client(*client);
            tr!("{client} goes on, unaware of the pause", "{client} 恢复运行，并不知道自己停过", client)
        }
        FaultEvent::Crashed { client } => {
            let client = names.client(*client);
            tr!("{client} CRASHES", "{client} 崩溃", client)
        }
        FaultEvent::Restarted { client } => {
            let client = names.client(*client);
            tr!("{client} starts again", "{client} 重新启动", client)
        }
        FaultEvent::Down { node } => {
            let node = names.node(*node);
            tr!("{node} goes DOWN", "{node} 宕机", node)
        }
        FaultEvent::Up { node, data_kept } => {
            let node = names.node(*node);
            match data_kept {
                true => tr!("{node} is back with its data", "{node} 恢复，数据还在", node),
                false => tr!("{node} is back WITHOUT its data", "{node} 恢复，数据全丢", node),
            }
        }
        FaultEvent::Promoted { node } => {
            let node = names.node(*node);
            tr!("{node} becomes the MASTER", "{node} 成为主节点", node)
        }
        FaultEvent::Cut { from, to } => {
            let (from, to) = (names.machine(*from), names.machine(*to));
            tr!("{from} and {to} are CUT OFF from each other", "{from} 与 {to} 之间网络断开", from, to)
        }
        FaultEvent::Healed { from, to } => {
            let (from, to) = (names.machine(*from), names.machine(*to));
            tr!("{from} and {to} reach each other again", "{from} 与 {to} 之间网络恢复", from, to)
        }
        FaultEvent::Request { client, to, trouble: how, .. } => {
            let (client, to, how) = (names.client(*client), names.machine(*to), trouble(*how));
            tr!("a request of {client} to {to} {how}", "{client} 发给 {to} 的请求{how}", client, to, how)
        }
        FaultEvent::Reply { client, to, trouble: how, .. } => {
            let (client, to, how) = (names.client(*client), names.machine(*to), trouble(*how));
            tr!("a reply of {to} to {client} {how}", "{to} 给 {client} 的回复{how}", to, client, how)
        }
        FaultEvent::Stepped { machine, by } => {
            let (machine, by) = (names.machine(*machine), signed(*by));
            tr!("the clock of {machine} JUMPS by {by}", "{machine} 的时钟跳变 {by}", machine, by)
        }
        FaultEvent::Drifts { machine, ppm: 0 } => {
            let machine = names.machine(*machine);
            tr!("the clock of {machine} runs true again", "{machine} 的时钟恢复正常走速", machine)
        }
        FaultEvent::Drifts { machine, ppm } => {
            let machine = names.machine(*machine);
            tr!(
                "the clock of {machine} drifts by {ppm} ppm",
                "{machine} 的时钟漂移 {ppm} ppm",
                machine,
                ppm = ppm.to_string()
            )
        }
        FaultEvent::Slowed { node, by: Span::ZERO } => {
            let node = names.node(*node);
            tr!("{node} is fast again", "{node} 恢复正常速度", node)
        }
        FaultEvent::Slowed { node, by } => {
            let node = names.node(*node);
            tr!("{node} is SLOW: {by} a command", "{node} 变慢：每条命令 {by}", node, by = Short(*by))
        }
        FaultEvent::Evicted { node, key } => {
            let node = names.node(*node);
            tr!("{node} evicts {key}", "{node} 淘汰了 {key}", node, key)
        }
        FaultEvent::ScriptsFlushed { node } => {
            let node = names.node(*node);
            tr!("{node} forgets its scripts", "{node} 的脚本缓存被清空", node)
        }
        FaultEvent::Operator { node, command } => {
            let (node, command) = (names.node(*node), names.command(command, None));
            tr!("an operator on {node}: {command}", "运维人员在 {node} 上执行：{command}", node, command)
        }
    }
}
