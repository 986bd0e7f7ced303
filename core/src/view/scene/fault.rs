//! Scene elements for faults and clock offsets.

use super::build::{BarKey, Builder};
use super::lanes::lane_owner;
use super::messages::{self, Names};
use super::{BarKind, Element, LaneId, LaneOwner, MarkKind, Point, Prominence, Scene, Tone};
use crate::history::{FaultEvent, Machine, NodeRole};
use crate::i18n::{Short, Text};
use crate::time::Span;
use crate::tr;
use crate::wire::{LockId, NodeId};

impl Builder<'_> {
    pub(super) fn on_fault(&mut self, point: Point, fault: &FaultEvent) -> Element {
        let description = messages::fault(self.names, fault);
        let mut kind = MarkKind::Fault;
        let label = fault_label(self.names, fault);
        match fault {
            FaultEvent::Paused { client, duration, .. } => {
                let description = description.clone();
                let label = with_duration(tr!("paused", "暂停"), *duration);
                self.open(
                    BarKey::Paused(*client),
                    LaneOwner::Client(*client),
                    0,
                    BarKind::Paused,
                    Tone::Fault,
                    point,
                    label,
                    description,
                );
            }
            FaultEvent::Resumed { client } => {
                self.close(BarKey::Paused(*client), point);
                kind = MarkKind::Recovery;
            }
            FaultEvent::Crashed { client } => {
                for key in [BarKey::Paused(*client), BarKey::Work(*client), BarKey::RenewalStarved(*client)] {
                    self.close(key, point);
                }
                for lock in 0..self.history.header.locks.len() as u8 {
                    self.close(BarKey::Waiting(*client, LockId(lock)), point);
                }
                let label = Text::new("crashed", "崩溃");
                self.open(
                    BarKey::Crashed(*client),
                    LaneOwner::Client(*client),
                    0,
                    BarKind::Crashed,
                    Tone::Fault,
                    point,
                    label,
                    description.clone(),
                );
            }
            FaultEvent::Restarted { client } => {
                self.close(BarKey::Crashed(*client), point);
                self.on_restart(*client);
                kind = MarkKind::Recovery;
            }
            FaultEvent::Down { node } => {
                let label = Text::new("down", "宕机");
                self.open(
                    BarKey::Down(*node),
                    LaneOwner::Node(*node),
                    0,
                    BarKind::Down,
                    Tone::Fault,
                    point,
                    label,
                    description.clone(),
                );
            }
            FaultEvent::Up { node, .. } => {
                self.close(BarKey::Down(*node), point);
                kind = MarkKind::Recovery;
            }
            FaultEvent::FailureDetected { node } => {
                let sentinels = self.history.header.nodes.iter().position(|node| node.role == NodeRole::Sentinel);
                let owner = LaneOwner::Node(sentinels.map_or(*node, |index| NodeId(index as u8)));
                return self.add_mark(owner, point, kind, Tone::Fault, Prominence::High, label, description);
            }
            FaultEvent::Demoted { .. } => kind = MarkKind::Recovery,
            FaultEvent::Promoted { node } => {
                self.promote(point, *node);
                kind = MarkKind::Promoted;
            }
            FaultEvent::Partitioned { from, to, .. } => {
                let key = BarKey::Partition(*from.min(to), *from.max(to));
                self.open(
                    key,
                    LaneOwner::Faults,
                    0,
                    BarKind::Partition,
                    Tone::Fault,
                    point,
                    label.clone(),
                    description.clone(),
                );
            }
            FaultEvent::Healed { from, to } => {
                self.close(BarKey::Partition(*from.min(to), *from.max(to)), point);
                kind = MarkKind::Recovery;
            }
            FaultEvent::Slowed { node, by } => {
                kind = self.set_degraded(BarKey::Slow(*node), *by > Span::ZERO, point, fault)
            }
            FaultEvent::WritesRefused { node, error } => {
                kind = self.set_degraded(BarKey::WritesRefused(*node), error.is_some(), point, fault)
            }
            FaultEvent::RenewalStarved { client, active } => {
                kind = self.set_degraded(BarKey::RenewalStarved(*client), *active, point, fault)
            }
            FaultEvent::ClockJumped { .. } | FaultEvent::ClockDrifted { .. } => kind = MarkKind::ClockFault,
            FaultEvent::Request { .. }
            | FaultEvent::Reply { .. }
            | FaultEvent::Reset { .. }
            | FaultEvent::Evicted { .. }
            | FaultEvent::ScriptsFlushed { .. }
            | FaultEvent::Operator { .. } => {}
        }
        self.add_mark(LaneOwner::Faults, point, kind, Tone::Fault, Prominence::High, label, description)
    }

    /// Starts or ends the bar of a fault under which a machine keeps running. Returns the kind of its mark.
    fn set_degraded(&mut self, key: BarKey, is_active: bool, point: Point, fault: &FaultEvent) -> MarkKind {
        self.close(key, point);
        if !is_active {
            return MarkKind::Recovery;
        }
        let (label, description) = (fault_label(self.names, fault), messages::fault(self.names, fault));
        self.open(key, LaneOwner::Faults, 0, BarKind::Slow, Tone::Fault, point, label, description);
        MarkKind::Fault
    }

    pub(super) fn on_clock_change(&mut self, point: Point, machine: Machine, error: i64) -> Element {
        self.close(BarKey::Clock(machine), point);
        let name = self.names.machine(machine);
        if error == 0 {
            let description = tr!("{name}'s clock is accurate", "{name} 的时钟准确", name);
            return self.add_note(lane_owner(machine), point, Prominence::Low, description);
        }
        let offset = messages::clock_offset(error);
        let description = tr!("{name}'s clock is off by {offset}", "{name} 的时钟偏差 {offset}", name, offset);
        let label = tr!("clock {offset}", "时钟 {offset}", offset);
        self.open(
            BarKey::Clock(machine),
            lane_owner(machine),
            0,
            BarKind::ClockOffset,
            Tone::Fault,
            point,
            label,
            description,
        )
    }
}

fn with_duration(label: Text, duration: Option<Span>) -> Text {
    match duration {
        Some(duration) => tr!("{label} {duration}", "{label} {duration}", label, duration = Short(duration)),
        None => label,
    }
}

/// Returns the short label of a fault mark.
fn fault_label(names: Names<'_>, fault: &FaultEvent) -> Text {
    match fault {
        FaultEvent::Paused { client, duration, .. } => {
            let client = names.client(*client);
            with_duration(tr!("{client} paused", "{client} 暂停", client), *duration)
        }
        FaultEvent::Resumed { client } => {
            let client = names.client(*client);
            tr!("{client} resumes", "{client} 恢复", client)
        }
        FaultEvent::Crashed { client } => {
            let client = names.client(*client);
            tr!("{client} crashes", "{client} 崩溃", client)
        }
        FaultEvent::Restarted { client } => {
            let client = names.client(*client);
            tr!("{client} restarts", "{client} 重启", client)
        }
        FaultEvent::Down { node } => {
            let node = names.node(*node);
            tr!("{node} down", "{node} 宕机", node)
        }
        FaultEvent::Up { node, .. } => {
            let node = names.node(*node);
            tr!("{node} up", "{node} 恢复", node)
        }
        FaultEvent::FailureDetected { .. } => tr!("failure detected", "判定故障"),
        FaultEvent::Demoted { node, .. } => tr!("{node} demoted", "{node} 降为副本", node = names.node(*node)),
        FaultEvent::Promoted { node } => {
            let node = names.node(*node);
            tr!("{node} promoted", "{node} 升主", node)
        }
        FaultEvent::Partitioned { from, to, silent: true } => tr!(
            "silent partition {from} | {to}",
            "静默分区 {from} | {to}",
            from = names.machine(*from),
            to = names.machine(*to)
        ),
        FaultEvent::Reset { client, .. } => tr!("{client} reset", "{client} 连接重置", client = names.client(*client)),
        FaultEvent::RenewalStarved { client, active: true } => {
            tr!("{client} renewal stops", "{client} 续期停止", client = names.client(*client))
        }
        FaultEvent::RenewalStarved { client, active: false } => {
            tr!("{client} renewal resumes", "{client} 续期恢复", client = names.client(*client))
        }
        FaultEvent::WritesRefused { node, error: Some(error) } => tr!(
            "{node} rejects writes ({code})",
            "{node} 拒绝写入（{code}）",
            node = names.node(*node),
            code = error.code()
        ),
        FaultEvent::WritesRefused { node, error: None } => {
            tr!("{node} recovers", "{node} 恢复", node = names.node(*node))
        }
        FaultEvent::Partitioned { from, to, .. } => {
            let (from, to) = (names.machine(*from), names.machine(*to));
            tr!("partition {from} | {to}", "分区 {from} | {to}", from, to)
        }
        FaultEvent::Healed { .. } => Text::new("healed", "恢复"),
        FaultEvent::Request { fault, .. } => {
            tr!("request {effect}", "请求{effect}", effect = messages::message_fault(*fault))
        }
        FaultEvent::Reply { fault, .. } => {
            tr!("reply {effect}", "回复{effect}", effect = messages::message_fault(*fault))
        }
        FaultEvent::ClockJumped { machine, by } => {
            tr!(
                "{name} clock {by}",
                "{name} 时钟 {by}",
                name = names.machine(*machine),
                by = messages::clock_offset(*by)
            )
        }
        FaultEvent::ClockDrifted { ppm: 0, .. } => Text::new("drift ends", "漂移结束"),
        FaultEvent::ClockDrifted { ppm, .. } => tr!("drift {ppm} ppm", "漂移 {ppm} ppm", ppm = ppm.to_string()),
        FaultEvent::Slowed { node, by: Span::ZERO } => tr!("{node} recovers", "{node} 恢复", node = names.node(*node)),
        FaultEvent::Slowed { node, .. } => {
            let node = names.node(*node);
            tr!("{node} slow", "{node} 变慢", node)
        }
        FaultEvent::Evicted { .. } => Text::new("evicted", "淘汰"),
        FaultEvent::ScriptsFlushed { .. } => Text::new("scripts flushed", "脚本清空"),
        FaultEvent::Operator { .. } => Text::new("operator", "运维"),
    }
}

/// Assigns overlapping bars in the fault lane to separate rows.
pub(super) fn assign_rows(scene: &mut Scene) {
    let mut free_from: Vec<Point> = Vec::new();
    for bar in scene.bars.iter_mut().filter(|bar| bar.lane == LaneId(0)) {
        let row = free_from.iter().position(|free| *free <= bar.from).unwrap_or(free_from.len()).min(7);
        if row == free_from.len() {
            free_from.push(bar.until);
        }
        free_from[row] = bar.until;
        bar.row = row as u8;
    }
    scene.lanes[0].rows = free_from.len().max(1) as u8;
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::view::test_support::HistoryBuilder;

    #[test]
    fn the_end_of_a_slowdown_is_labelled_as_a_recovery() {
        let header = HistoryBuilder::new(&["A"], &[("redis", NodeRole::Master)]).history.header;
        let label = fault_label(Names(&header), &FaultEvent::Slowed { node: NodeId(0), by: Span::ZERO });
        assert_eq!(label.english(), "redis recovers");
    }
}
