//! Sentences about faults.

use super::explainer::Explainer;
use super::names;
use crate::history::{FaultEvent, Header, Machine, MessageFault};
use crate::i18n::Text;
use crate::time::{Span, Time};
use crate::tr;
use crate::wire::{ClientId, NodeId};

/// Describes a fault or recovery event.
pub fn describe(explainer: &Explainer, position: usize, at: Time, fault: &FaultEvent) -> Option<Text> {
    let header = explainer.header;
    let server = |node: &NodeId| names::node(header, *node);
    Some(match fault {
        FaultEvent::Paused { client, worker_only, duration } if explainer.is_in_scope(*client) => {
            return Some(describe_pause(
                explainer,
                at,
                *client,
                *worker_only,
                explainer.pause_duration(position, *client, *duration),
            ));
        }
        FaultEvent::Crashed { client } if explainer.is_in_scope(*client) => describe_crash(explainer, at, *client),
        FaultEvent::Restarted { client } if explainer.is_in_scope(*client) => {
            tr!(
                "At {at}, {name} restarted with none of its previous state.",
                "{at}时，{name} 重启，之前的状态全部丢失。",
                at,
                name = names::client(header, *client)
            )
        }
        FaultEvent::Paused { .. }
        | FaultEvent::Resumed { .. }
        | FaultEvent::Crashed { .. }
        | FaultEvent::Restarted { .. } => return None,
        FaultEvent::Down { node } => {
            tr!("At {at}, {node} went down.", "{at}时，{node} 宕机。", at, node = server(node))
        }
        FaultEvent::Up { node, data_kept: true } => {
            tr!(
                "At {at}, {node} came back up with its data intact.",
                "{at}时，{node} 恢复，数据仍在。",
                at,
                node = server(node)
            )
        }
        FaultEvent::Up { node, data_kept: false } => {
            tr!(
                "At {at}, {node} restarted without its data.",
                "{at}时，{node} 恢复，但数据已丢失。",
                at,
                node = server(node)
            )
        }
        FaultEvent::FailureDetected { node } => {
            tr!("At {at}, {node} was declared failed.", "{at}时，{node} 被判定为故障。", at, node = server(node))
        }
        FaultEvent::Demoted { node, master } => tr!(
            "At {at}, {node} became a replica of {master} and lost its unreplicated writes.",
            "{at}时，{node} 降为 {master} 的副本，丢失了尚未复制的写入。",
            at,
            node = server(node),
            master = server(master)
        ),
        FaultEvent::Promoted { node } => {
            tr!("At {at}, {node} was promoted to master.", "{at}时，{node} 被提升为主节点。", at, node = server(node))
        }
        FaultEvent::Partitioned { from, to, silent: true } => tr!(
            "At {at}, the network began to drop all packets between {from} and {to}.",
            "{at}时，{from} 与 {to} 之间的数据包被静默丢弃。",
            at,
            from = names::machine(header, *from),
            to = names::machine(header, *to)
        ),
        FaultEvent::Reset { client, node: Some(node) } => tr!(
            "At {at}, {client}'s connection to {node} was reset.",
            "{at}时，{client} 到 {node} 的连接被重置。",
            at,
            client = names::client(header, *client),
            node = server(node)
        ),
        FaultEvent::Reset { client, node: None } => tr!(
            "At {at}, {client}'s connections were reset.",
            "{at}时，{client} 的连接被重置。",
            at,
            client = names::client(header, *client)
        ),
        FaultEvent::RenewalStarved { client, active: true } => tr!(
            "At {at}, {client}'s renewal timer stopped while its work continued.",
            "{at}时，{client} 的续期定时器停止，工作仍在继续。",
            at,
            client = names::client(header, *client)
        ),
        FaultEvent::RenewalStarved { client, active: false } => tr!(
            "At {at}, {client}'s renewal timer resumed.",
            "{at}时，{client} 的续期定时器恢复。",
            at,
            client = names::client(header, *client)
        ),
        FaultEvent::WritesRefused { node, error: Some(error) } => tr!(
            "At {at}, {node} began to reject writes with {code}.",
            "{at}时，{node} 开始以 {code} 拒绝写入。",
            at,
            node = server(node),
            code = error.code()
        ),
        FaultEvent::WritesRefused { node, error: None } => {
            tr!("At {at}, {node} accepted writes again.", "{at}时，{node} 恢复接受写入。", at, node = server(node))
        }
        FaultEvent::Partitioned { from, to, .. } => tr!(
            "At {at}, a network partition separated {from} from {to}.",
            "{at}时，{from} 与 {to} 之间发生网络分区。",
            at,
            from = names::machine(header, *from),
            to = names::machine(header, *to)
        ),
        FaultEvent::Healed { from, to } => tr!(
            "At {at}, the partition between {from} and {to} healed.",
            "{at}时，{from} 与 {to} 之间的网络恢复。",
            at,
            from = names::machine(header, *from),
            to = names::machine(header, *to)
        ),
        FaultEvent::Request { client, to, fault: kind, .. } => {
            let (name, to) = (names::client(header, *client), names::machine(header, *to));
            match kind {
                MessageFault::Lost => tr!(
                    "At {at}, a request from {name} to {to} was lost.",
                    "{at}时，{name} 发往 {to} 的一个请求丢失。",
                    at,
                    name,
                    to
                ),
                MessageFault::Delayed(by) => tr!(
                    "At {at}, a request from {name} to {to} was delayed by {by}.",
                    "{at}时，{name} 发往 {to} 的一个请求被延迟了 {by}。",
                    at,
                    name,
                    to,
                    by
                ),
                MessageFault::Duplicated => tr!(
                    "At {at}, a request from {name} to {to} was delivered twice.",
                    "{at}时，{name} 发往 {to} 的一个请求被送达两次。",
                    at,
                    name,
                    to
                ),
            }
        }
        FaultEvent::Reply { client, to, fault: kind, .. } => {
            let (name, to) = (names::client(header, *client), names::machine(header, *to));
            match kind {
                MessageFault::Lost => tr!(
                    "At {at}, {to} executed {name}'s request, but the reply was lost.",
                    "{at}时，{to} 已执行 {name} 的请求，但回复丢失。",
                    at,
                    name,
                    to
                ),
                MessageFault::Delayed(by) => tr!(
                    "At {at}, {to}'s reply to {name} was delayed by {by}.",
                    "{at}时，{to} 给 {name} 的回复被延迟了 {by}。",
                    at,
                    name,
                    to,
                    by
                ),
                MessageFault::Duplicated => tr!(
                    "At {at}, {to}'s reply to {name} was delivered twice.",
                    "{at}时，{to} 给 {name} 的回复被送达两次。",
                    at,
                    name,
                    to
                ),
            }
        }
        FaultEvent::ClockJumped { machine, by } => {
            let (machine, duration) = (names::machine(header, *machine), Span(by.unsigned_abs()));
            if *by >= 0 {
                tr!(
                    "At {at}, {machine}'s clock jumped forward by {duration}.",
                    "{at}时，{machine} 的时钟向前跳了 {duration}。",
                    at,
                    machine,
                    duration
                )
            } else {
                tr!(
                    "At {at}, {machine}'s clock jumped back by {duration}.",
                    "{at}时，{machine} 的时钟向后跳了 {duration}。",
                    at,
                    machine,
                    duration
                )
            }
        }
        FaultEvent::ClockDrifted { machine, ppm: 0 } => {
            let machine = names::machine(header, *machine);
            tr!("At {at}, {machine}'s clock stopped drifting.", "{at}时，{machine} 的时钟停止漂移。", at, machine)
        }
        FaultEvent::ClockDrifted { machine, ppm } => {
            let (machine, rate) = (names::machine(header, *machine), ppm.unsigned_abs());
            if *ppm > 0 {
                tr!(
                    "From {at}, {machine}'s clock ran fast by {rate} ppm.",
                    "从 {at}起，{machine} 的时钟偏快，误差为百万分之 {rate}。",
                    at,
                    machine,
                    rate
                )
            } else {
                tr!(
                    "From {at}, {machine}'s clock ran slow by {rate} ppm.",
                    "从 {at}起，{machine} 的时钟偏慢，误差为百万分之 {rate}。",
                    at,
                    machine,
                    rate
                )
            }
        }
        FaultEvent::Slowed { node, by } if *by == Span::ZERO => {
            tr!("At {at}, {node} returned to normal speed.", "{at}时，{node} 恢复正常速度。", at, node = server(node))
        }
        FaultEvent::Slowed { node, by } => {
            tr!(
                "From {at}, {node} took {by} per command.",
                "从 {at}起，{node} 执行每条命令需要 {by}。",
                at,
                node = server(node),
                by
            )
        }
        FaultEvent::Evicted { node, key } => tr!(
            "At {at}, {node} evicted {key} to free memory.",
            "{at}时，{node} 为腾出内存淘汰了 {key}。",
            at,
            node = server(node),
            key = names::shorten(key)
        ),
        FaultEvent::ScriptsFlushed { node } => {
            tr!(
                "At {at}, {node}'s script cache was flushed.",
                "{at}时，{node} 的脚本缓存被清空。",
                at,
                node = server(node)
            )
        }
        FaultEvent::Operator { node, command } => tr!(
            "At {at}, an operator ran {command} on {node}.",
            "{at}时，运维人员在 {node} 上执行了 {command}。",
            at,
            node = server(node),
            command = names::command(header, command, None)
        ),
    })
}

/// Describes a clock that is `offset` microseconds ahead from the start.
pub fn describe_clock(header: &Header, machine: Machine, offset: i64) -> Text {
    let (machine, error) = (names::machine(header, machine), Span(offset.unsigned_abs()));
    let direction = if offset < 0 { tr!("behind", "慢") } else { tr!("ahead", "快") };
    tr!(
        "{machine}'s clock was {error} {direction}.",
        "{machine} 的时钟{direction} {error}。",
        machine,
        error,
        direction
    )
}

fn describe_pause(
    explainer: &Explainer,
    at: Time,
    client: ClientId,
    worker_only: bool,
    duration: Option<Span>,
) -> Text {
    let name = names::client(explainer.header, client);
    let in_section = explainer.state.client(client).is_some_and(|client| !client.sections.is_empty());
    let resumes = duration.is_some();
    let has_lease = explainer.header.guarantees.exclusion;
    let duration = match duration {
        Some(duration) => tr!("for {duration}", "暂停了 {duration}", duration),
        None => tr!("indefinitely", "无限期暂停"),
    };
    match (in_section, worker_only) {
        (true, false) if !has_lease => tr!(
            "At {at}, {name} was paused {duration} in the middle of its work.",
            "{at}时，{name} 在工作途中{duration}。",
            at,
            name,
            duration
        ),
        (true, false) if resumes => tr!(
            "At {at}, {name} was paused {duration} in the critical section. It could not finish its work or renew its lease until it resumed.",
            "{at}时，{name} 在临界区内{duration}。恢复之前，它既无法完成工作，也无法续期。",
            at,
            name,
            duration
        ),
        (true, false) => tr!(
            "At {at}, {name} was paused {duration} in the critical section.",
            "{at}时，{name} 在临界区内{duration}。",
            at,
            name,
            duration
        ),
        (true, true) => tr!(
            "At {at}, {name}'s work was paused {duration} in the critical section, while its timers kept running.",
            "{at}时，{name} 的工作在临界区内{duration}，而它的定时器仍在运行。",
            at,
            name,
            duration
        ),
        (false, _) if has_pending_grant(explainer, client) => tr!(
            "At {at}, {name} was paused {duration}, after the lock was granted but before it processed the reply.",
            "{at}时，{name} {duration}：此时锁已授予，但它尚未处理回复。",
            at,
            name,
            duration
        ),
        (false, _) => {
            tr!("At {at}, {name} was paused {duration}.", "{at}时，{name} {duration}。", at, name, duration)
        }
    }
}

fn has_pending_grant(explainer: &Explainer, client: ClientId) -> bool {
    explainer.state.leases.held_by(client).any(|lease| explainer.state.is_reply_pending(lease))
}

fn describe_crash(explainer: &Explainer, at: Time, client: ClientId) -> Text {
    let name = names::client(explainer.header, client);
    match explainer.state.leases.held_by(client).next().map(|lease| lease.expires_at) {
        Some(None) => tr!(
            "At {at}, {name} crashed without releasing the lock, which has no TTL.",
            "{at}时，{name} 未释放锁就崩溃了，而锁没有 TTL。",
            at,
            name
        ),
        Some(Some(expiry)) => tr!(
            "At {at}, {name} crashed without releasing the lock. Its lease was due to expire at {expiry}.",
            "{at}时，{name} 未释放锁就崩溃了，其租约将在 {expiry}时到期。",
            at,
            name,
            expiry
        ),
        None => tr!("At {at}, {name} crashed.", "{at}时，{name} 崩溃。", at, name),
    }
}
