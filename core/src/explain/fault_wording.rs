//! The words for each fault event, shared by timelines and explanations.

use super::names;
use crate::history::{FaultEvent, Header, MessageFault, NodeRole};
use crate::i18n::{Short, Text};
use crate::time::Span;
use crate::tr;

/// The forms in which a fault event is named.
pub struct FaultWording {
    /// A label for a mark: "redis down".
    pub label: Text,
    /// A clause for a row of a timeline: "redis goes down".
    pub present: Text,
    /// A clause for an explanation: "redis went down".
    pub past: Text,
}

impl FaultWording {
    pub fn new(header: &Header, fault: &FaultEvent) -> FaultWording {
        let [label, present, past] = forms(header, fault);
        FaultWording { label, present, past }
    }
}

/// Returns the label, the present tense and the past tense.
fn forms(header: &Header, fault: &FaultEvent) -> [Text; 3] {
    let (subject, peer) = fault.machines();
    let name = names::machine(header, subject);
    let peer = peer.map_or_else(Text::default, |peer| names::machine(header, peer));
    match fault {
        FaultEvent::Paused { worker_only, duration, .. } => {
            let length =
                duration.map_or_else(Text::default, |span| tr!(" for {span}", "，持续 {span}", span = Short(span)));
            let present = match worker_only {
                false => tr!("{name} is paused{length}", "{name} 整个进程暂停{length}", name, length),
                true => tr!(
                    "{name}'s work is paused{length}; its timers keep running",
                    "{name} 的工作暂停{length}，定时器照常运行",
                    name,
                    length
                ),
            };
            [
                tr!("{name} {paused}", "{name} {paused}", name, paused = pause_label(*duration)),
                present,
                tr!("{name} was paused {duration}", "{name} {duration}", name, duration = pause_duration(*duration)),
            ]
        }
        FaultEvent::Resumed { .. } => {
            let present = tr!("{name} resumes", "{name} 恢复运行", name);
            [present.clone(), present, tr!("{name} resumed", "{name} 恢复运行", name)]
        }
        FaultEvent::Crashed { .. } => {
            let present = tr!("{name} crashes", "{name} 崩溃", name);
            [present.clone(), present, tr!("{name} crashed", "{name} 崩溃", name)]
        }
        FaultEvent::Restarted { .. } => {
            let present = tr!("{name} restarts", "{name} 重启", name);
            let past = tr!("{name} restarted with none of its previous state", "{name} 重启，之前的状态全部丢失", name);
            [present.clone(), present, past]
        }
        FaultEvent::Down { .. } => [
            tr!("{name} down", "{name} 宕机", name),
            tr!("{name} goes down", "{name} 宕机", name),
            tr!("{name} went down", "{name} 宕机", name),
        ],
        FaultEvent::Up { data_kept: true, .. } => [
            tr!("{name} up", "{name} 恢复", name),
            tr!("{name} comes back up with its data", "{name} 恢复，数据完好", name),
            tr!("{name} came back up with its data intact", "{name} 恢复，数据仍在", name),
        ],
        FaultEvent::Up { data_kept: false, .. } => [
            tr!("{name} up", "{name} 恢复", name),
            tr!("{name} restarts without its data", "{name} 重启，数据丢失", name),
            tr!("{name} restarted without its data", "{name} 恢复，但数据已丢失", name),
        ],
        FaultEvent::FailureDetected { .. } => [
            tr!("failure detected", "判定故障"),
            match header.has_role(NodeRole::Sentinel) {
                true => tr!("the Sentinels agree that {name} has failed", "Sentinel 判定 {name} 故障", name),
                false => tr!("the cluster agrees that {name} has failed", "集群判定 {name} 故障", name),
            },
            tr!("{name} was declared failed", "{name} 被判定为故障", name),
        ],
        FaultEvent::Promoted { .. } => [
            tr!("{name} promoted", "{name} 升主", name),
            tr!("{name} is promoted to master", "{name} 成为主节点", name),
            tr!("{name} was promoted to master", "{name} 被提升为主节点", name),
        ],
        FaultEvent::Demoted { .. } => [
            tr!("{name} demoted", "{name} 降为副本", name),
            tr!("{name} is demoted to a replica of {peer}", "{name} 降为 {peer} 的副本", name, peer),
            tr!(
                "{name} became a replica of {peer} and lost its unreplicated writes",
                "{name} 降为 {peer} 的副本，丢失了尚未复制的写入",
                name,
                peer
            ),
        ],
        FaultEvent::Partitioned { silent: false, .. } => [
            tr!("partition {name} | {peer}", "分区 {name} | {peer}", name, peer),
            tr!("{name} is partitioned from {peer}", "{name} 与 {peer} 之间发生网络分区", name, peer),
            tr!("a network partition separated {name} from {peer}", "{name} 与 {peer} 之间发生网络分区", name, peer),
        ],
        FaultEvent::Partitioned { silent: true, .. } => [
            tr!("silent partition {name} | {peer}", "静默分区 {name} | {peer}", name, peer),
            tr!(
                "all packets between {name} and {peer} are dropped",
                "{name} 与 {peer} 之间的数据包被静默丢弃",
                name,
                peer
            ),
            tr!(
                "the network began to drop all packets between {name} and {peer}",
                "{name} 与 {peer} 之间的数据包被静默丢弃",
                name,
                peer
            ),
        ],
        FaultEvent::Healed { .. } => [
            tr!("healed", "恢复"),
            tr!("the partition between {name} and {peer} heals", "{name} 与 {peer} 之间网络恢复", name, peer),
            tr!("the partition between {name} and {peer} healed", "{name} 与 {peer} 之间的网络恢复", name, peer),
        ],
        FaultEvent::Reset { node: Some(_), .. } => [
            tr!("{name} reset", "{name} 连接重置", name),
            tr!("{name}'s connection to {peer} is reset", "{name} 到 {peer} 的连接被重置", name, peer),
            tr!("{name}'s connection to {peer} was reset", "{name} 到 {peer} 的连接被重置", name, peer),
        ],
        FaultEvent::Reset { node: None, .. } => [
            tr!("{name} reset", "{name} 连接重置", name),
            tr!("{name}'s connections are reset", "{name} 的连接被重置", name),
            tr!("{name}'s connections were reset", "{name} 的连接被重置", name),
        ],
        FaultEvent::RenewalStarved { active: true, .. } => [
            tr!("{name} renewal stops", "{name} 续期停止", name),
            tr!("{name}'s renewal timer stops; its work continues", "{name} 的续期定时器停止，工作仍在继续", name),
            tr!(
                "{name}'s renewal timer stopped while its work continued",
                "{name} 的续期定时器停止，工作仍在继续",
                name
            ),
        ],
        FaultEvent::RenewalStarved { active: false, .. } => [
            tr!("{name} renewal resumes", "{name} 续期恢复", name),
            tr!("{name}'s renewal timer resumes", "{name} 的续期定时器恢复", name),
            tr!("{name}'s renewal timer resumed", "{name} 的续期定时器恢复", name),
        ],
        FaultEvent::WritesRefused { error: Some(error), .. } => {
            let code = error.code();
            [
                tr!("{name} rejects writes ({code})", "{name} 拒绝写入（{code}）", name, code),
                tr!("{name} rejects writes with {code}", "{name} 开始以 {code} 拒绝写入", name, code),
                tr!("{name} began to reject writes with {code}", "{name} 开始以 {code} 拒绝写入", name, code),
            ]
        }
        FaultEvent::WritesRefused { error: None, .. } => [
            tr!("{name} recovers", "{name} 恢复", name),
            tr!("{name} accepts writes again", "{name} 恢复接受写入", name),
            tr!("{name} accepted writes again", "{name} 恢复接受写入", name),
        ],
        FaultEvent::Request { fault, .. } => {
            let [is, was] = message_fault(*fault);
            let clause = |effect| {
                tr!("a request from {name} to {peer} {effect}", "{name} 发给 {peer} 的请求{effect}", name, peer, effect)
            };
            [tr!("request {is}", "请求{is}", is), clause(&is), clause(&was)]
        }
        FaultEvent::Reply { fault, .. } => {
            let [is, was] = message_fault(*fault);
            let past = match fault {
                MessageFault::Lost => tr!(
                    "{peer} executed {name}'s request, but the reply was lost",
                    "{peer} 已执行 {name} 的请求，但回复丢失",
                    name,
                    peer
                ),
                _ => tr!("{peer}'s reply to {name} {was}", "{peer} 给 {name} 的回复{was}", name, peer, was),
            };
            let present = tr!("a reply from {peer} to {name} {is}", "{peer} 给 {name} 的回复{is}", name, peer, is);
            [tr!("reply {is}", "回复{is}", is), present, past]
        }
        FaultEvent::ClockJumped { by, .. } => {
            let (offset, span) = (names::clock_offset(*by), Span(by.unsigned_abs()));
            [
                tr!("{name} clock {offset}", "{name} 时钟 {offset}", name, offset),
                tr!("{name}'s clock jumps by {offset}", "{name} 的时钟跳变 {offset}", name, offset),
                match by {
                    0.. => tr!("{name}'s clock jumped forward by {span}", "{name} 的时钟向前跳了 {span}", name, span),
                    _ => tr!("{name}'s clock jumped back by {span}", "{name} 的时钟向后跳了 {span}", name, span),
                },
            ]
        }
        FaultEvent::ClockDrifted { ppm: 0, .. } => [
            tr!("drift ends", "漂移结束"),
            tr!("{name}'s clock stops drifting", "{name} 的时钟恢复正常走速", name),
            tr!("{name}'s clock stopped drifting", "{name} 的时钟停止漂移", name),
        ],
        FaultEvent::ClockDrifted { ppm, .. } => {
            let (ppm, rate, pace) =
                (ppm.to_string(), ppm.unsigned_abs(), if *ppm > 0 { tr!("fast", "快") } else { tr!("slow", "慢") });
            [
                tr!("drift {ppm} ppm", "漂移 {ppm} ppm", ppm),
                tr!("{name}'s clock drifts by {ppm} ppm", "{name} 的时钟漂移 {ppm} ppm", name, ppm),
                tr!(
                    "{name}'s clock began to run {pace} by {rate} ppm",
                    "{name} 的时钟开始偏{pace}，误差为百万分之 {rate}",
                    name,
                    pace,
                    rate
                ),
            ]
        }
        FaultEvent::Slowed { by: Span::ZERO, .. } => [
            tr!("{name} recovers", "{name} 恢复", name),
            tr!("{name} returns to normal speed", "{name} 恢复正常速度", name),
            tr!("{name} returned to normal speed", "{name} 恢复正常速度", name),
        ],
        FaultEvent::Slowed { by, .. } => [
            tr!("{name} slow", "{name} 变慢", name),
            tr!("{name} slows to {by} per command", "{name} 变慢：每条命令 {by}", name, by = Short(*by)),
            tr!("{name} slowed to {by} per command", "{name} 变慢，执行每条命令需要 {by}", name, by),
        ],
        FaultEvent::Evicted { key, .. } => [
            tr!("evicted", "淘汰"),
            tr!("{name} evicts {key}", "{name} 淘汰了 {key}", name, key),
            tr!(
                "{name} evicted {key} to free memory",
                "{name} 为腾出内存淘汰了 {key}",
                name,
                key = names::shorten(key)
            ),
        ],
        FaultEvent::ScriptsFlushed { .. } => [
            tr!("scripts flushed", "脚本清空"),
            tr!("{name}'s script cache is flushed", "{name} 的脚本缓存被清空", name),
            tr!("{name}'s script cache was flushed", "{name} 的脚本缓存被清空", name),
        ],
        FaultEvent::Operator { command, .. } => {
            let command = names::command(header, command, None);
            [
                tr!("operator", "运维"),
                tr!("an operator runs {command} on {name}", "运维人员在 {name} 上执行：{command}", name, command),
                tr!("an operator ran {command} on {name}", "运维人员在 {name} 上执行了 {command}", name, command),
            ]
        }
    }
}

/// Returns the label of a pause without its client: "paused 15s".
pub fn pause_label(duration: Option<Span>) -> Text {
    match duration {
        Some(duration) => tr!("paused {duration}", "暂停 {duration}", duration = Short(duration)),
        None => tr!("paused", "暂停"),
    }
}

/// Returns the end of "was paused": "for 15 s" or "indefinitely".
pub fn pause_duration(duration: Option<Span>) -> Text {
    match duration {
        Some(duration) => tr!("for {duration}", "暂停了 {duration}", duration),
        None => tr!("indefinitely", "无限期暂停"),
    }
}

/// Returns what happens to the message, in the present and the past tense.
fn message_fault(fault: MessageFault) -> [Text; 2] {
    match fault {
        MessageFault::Lost => [tr!("is lost", "丢失"), tr!("was lost", "丢失")],
        MessageFault::Delayed(by) => {
            [tr!("is delayed by {by}", "延迟 {by}", by = Short(by)), tr!("was delayed by {by}", "被延迟了 {by}", by)]
        }
        MessageFault::Duplicated => [tr!("is delivered twice", "到达两次"), tr!("was delivered twice", "被送达两次")],
    }
}
