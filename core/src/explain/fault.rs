//! Sentences about faults.

use super::explainer::Teller;
use super::names;
use crate::history::{FaultEvent, Machine, Trouble};
use crate::i18n::Text;
use crate::time::{Span, Time};
use crate::tr;
use crate::wire::{ClientId, NodeId};

/// Describes a fault or recovery event.
pub fn told(explainer: &Teller, position: usize, at: Time, fault: &FaultEvent) -> Option<Text> {
    let header = explainer.header;
    let server = |node: &NodeId| names::node(header, *node);
    Some(match fault {
        FaultEvent::Paused { client, task, length } if explainer.follows(*client) => {
            return Some(paused(explainer, at, *client, *task, explainer.pause_length(position, *client, *length)));
        }
        FaultEvent::Crashed { client } if explainer.follows(*client) => crashed(explainer, at, *client),
        FaultEvent::Restarted { client } if explainer.follows(*client) => {
            tr!(
                "At {at}, {who} restarted with none of its previous state.",
                "{at}时，{who} 重启，之前的状态全部丢失。",
                at,
                who = names::client(header, *client)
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
        FaultEvent::Promoted { node } => {
            tr!("At {at}, {node} was promoted to master.", "{at}时，{node} 被提升为主节点。", at, node = server(node))
        }
        FaultEvent::Cut { from, to } => tr!(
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
        FaultEvent::Request { client, to, trouble, .. } => {
            let (who, to) = (names::client(header, *client), names::machine(header, *to));
            match trouble {
                Trouble::Lost => tr!(
                    "At {at}, a request from {who} to {to} was lost.",
                    "{at}时，{who} 发往 {to} 的一个请求丢失。",
                    at,
                    who,
                    to
                ),
                Trouble::Delayed(by) => tr!(
                    "At {at}, a request from {who} to {to} was delayed by {by}.",
                    "{at}时，{who} 发往 {to} 的一个请求被延迟了 {by}。",
                    at,
                    who,
                    to,
                    by
                ),
                Trouble::Doubled => tr!(
                    "At {at}, a request from {who} to {to} was delivered twice.",
                    "{at}时，{who} 发往 {to} 的一个请求被送达两次。",
                    at,
                    who,
                    to
                ),
            }
        }
        FaultEvent::Reply { client, to, trouble, .. } => {
            let (who, to) = (names::client(header, *client), names::machine(header, *to));
            match trouble {
                Trouble::Lost => tr!(
                    "At {at}, {to} executed {who}'s request, but the reply was lost.",
                    "{at}时，{to} 已执行 {who} 的请求，但回复丢失。",
                    at,
                    who,
                    to
                ),
                Trouble::Delayed(by) => tr!(
                    "At {at}, {to}'s reply to {who} was delayed by {by}.",
                    "{at}时，{to} 给 {who} 的回复被延迟了 {by}。",
                    at,
                    who,
                    to,
                    by
                ),
                Trouble::Doubled => tr!(
                    "At {at}, {to}'s reply to {who} was delivered twice.",
                    "{at}时，{to} 给 {who} 的回复被送达两次。",
                    at,
                    who,
                    to
                ),
            }
        }
        FaultEvent::Stepped { machine, by } => {
            let (machine, length) = (names::machine(header, *machine), Span(by.unsigned_abs()));
            if *by >= 0 {
                tr!(
                    "At {at}, {machine}'s clock jumped forward by {length}.",
                    "{at}时，{machine} 的时钟向前跳了 {length}。",
                    at,
                    machine,
                    length
                )
            } else {
                tr!(
                    "At {at}, {machine}'s clock jumped back by {length}.",
                    "{at}时，{machine} 的时钟向后跳了 {length}。",
                    at,
                    machine,
                    length
                )
            }
        }
        FaultEvent::Drifts { machine, ppm } => {
            let (machine, rate) = (names::machine(header, *machine), ppm.unsigned_abs());
            if *ppm >= 0 {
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
        // The eviction of a lock key is described when its lease ends.
        FaultEvent::Evicted { key, .. } if header.locks.iter().any(|lock| lock.key == **key) => return None,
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
            command = names::shorten(&command.to_string())
        ),
    })
}

/// Returns the client and server at the ends of a link, or `None` for any other kind of link.
pub fn links(from: Machine, to: Machine) -> Option<(ClientId, NodeId)> {
    match (from, to) {
        (Machine::Client(client), Machine::Node(node)) | (Machine::Node(node), Machine::Client(client)) => {
            Some((client, node))
        }
        _ => None,
    }
}

fn paused(explainer: &Teller, at: Time, client: ClientId, task: bool, length: Option<Span>) -> Text {
    let who = names::client(explainer.header, client);
    let inside = explainer.state.client(client).is_some_and(|client| !client.inside.is_empty());
    let woke = length.is_some();
    let has_lease = explainer.header.promises.exclusion;
    let length = match length {
        Some(length) => tr!("for {length}", "暂停了 {length}", length),
        None => tr!("indefinitely", "无限期暂停"),
    };
    match (inside, task) {
        (true, false) if !has_lease => tr!(
            "At {at}, {who} was paused {length} in the middle of its work.",
            "{at}时，{who} 在工作途中{length}。",
            at,
            who,
            length
        ),
        (true, false) if woke => tr!(
            "At {at}, {who} was paused {length} in the critical section. It could not finish its work or renew its lease until it resumed.",
            "{at}时，{who} 在临界区内{length}。恢复之前，它既无法完成工作，也无法续期。",
            at,
            who,
            length
        ),
        (true, false) => tr!(
            "At {at}, {who} was paused {length} in the critical section.",
            "{at}时，{who} 在临界区内{length}。",
            at,
            who,
            length
        ),
        (true, true) => tr!(
            "At {at}, {who}'s work was paused {length} in the critical section, while its timers kept running.",
            "{at}时，{who} 的工作在临界区内{length}，而它的定时器仍在运行。",
            at,
            who,
            length
        ),
        (false, _) if has_unheard_lease(explainer, client) => tr!(
            "At {at}, {who} was paused {length}, after the lock was granted but before it processed the reply.",
            "{at}时，{who} {length}：此时锁已授予，但它尚未处理回复。",
            at,
            who,
            length
        ),
        (false, _) => {
            tr!("At {at}, {who} was paused {length}.", "{at}时，{who} {length}。", at, who, length)
        }
    }
}

fn has_unheard_lease(explainer: &Teller, client: ClientId) -> bool {
    let mut leases =
        explainer.state.each_lock().flat_map(|(id, lock)| lock.leases.iter().map(move |lease| (id, lease)));
    leases.any(|(lock, lease)| lease.holder == client && explainer.state.is_unheard(lock, lease))
}

fn crashed(explainer: &Teller, at: Time, client: ClientId) -> Text {
    let who = names::client(explainer.header, client);
    let leases = explainer.state.locks.iter().flat_map(|lock| &lock.leases);
    match leases.filter(|lease| lease.holder == client).map(|lease| lease.ends).next() {
        Some(None) => tr!(
            "At {at}, {who} crashed without releasing the lock, which has no TTL.",
            "{at}时，{who} 未释放锁就崩溃了，而锁没有 TTL。",
            at,
            who
        ),
        Some(Some(ends)) => tr!(
            "At {at}, {who} crashed without releasing the lock. Its lease was due to expire at {ends}.",
            "{at}时，{who} 未释放锁就崩溃了，其租约将在 {ends}时到期。",
            at,
            who,
            ends
        ),
        None => tr!("At {at}, {who} crashed.", "{at}时，{who} 崩溃。", at, who),
    }
}
//@ told describe, who name, trouble kind, links client_server_link, paused describe_pause, crashed describe_crash, inside in_section, woke resumes, has_unheard_lease has_pending_grant, length duration, ends expiry
