//! Scene elements for faults and clock offsets.

use super::build::{Builder, Open};
use super::lanes::whose;
use super::messages::{self, Names};
use super::{BarKind, Element, LaneId, MarkKind, Point, Scene, Tone, Weight, Whose};
use crate::history::{FaultEvent, Machine};
use crate::i18n::{Short, Text};
use crate::time::Span;
use crate::tr;
use crate::wire::LockId;

impl Builder<'_> {
    pub(super) fn fault(&mut self, point: Point, fault: &FaultEvent) -> Element {
        let words = messages::fault(self.names, fault);
        let mut kind = MarkKind::Strikes;
        let label = fault_label(self.names, fault);
        match fault {
            FaultEvent::Paused { client, length, .. } => {
                let words = words.clone();
                let label = lasting(tr!("paused", "暂停"), *length);
                self.open(
                    Open::Paused(*client),
                    Whose::Client(*client),
                    0,
                    BarKind::Paused,
                    Tone::Fault,
                    point,
                    label,
                    words,
                );
            }
            FaultEvent::Resumed { client } => {
                self.close(Open::Paused(*client), point);
                kind = MarkKind::Heals;
            }
            FaultEvent::Crashed { client } => {
                for open in [Open::Paused(*client), Open::Work(*client)] {
                    self.close(open, point);
                }
                for lock in 0..self.history.header.locks.len() as u8 {
                    self.close(Open::Waiting(*client, LockId(lock)), point);
                }
                let label = Text::new("crashed", "崩溃");
                self.open(
                    Open::Dead(*client),
                    Whose::Client(*client),
                    0,
                    BarKind::Dead,
                    Tone::Fault,
                    point,
                    label,
                    words.clone(),
                );
            }
            FaultEvent::Restarted { client } => {
                self.close(Open::Dead(*client), point);
                self.restarted(*client);
                kind = MarkKind::Heals;
            }
            FaultEvent::Down { node } => {
                let label = Text::new("down", "宕机");
                self.open(
                    Open::Down(*node),
                    Whose::Node(*node),
                    0,
                    BarKind::Down,
                    Tone::Fault,
                    point,
                    label,
                    words.clone(),
                );
            }
            FaultEvent::Up { node, .. } => {
                self.close(Open::Down(*node), point);
                kind = MarkKind::Heals;
            }
            FaultEvent::Promoted { node } => {
                self.promote(point, *node);
                kind = MarkKind::Promoted;
            }
            FaultEvent::Cut { from, to } => {
                let open = Open::Cut(*from.min(to), *from.max(to));
                self.open(open, Whose::Faults, 0, BarKind::Cut, Tone::Fault, point, label.clone(), words.clone());
            }
            FaultEvent::Healed { from, to } => {
                self.close(Open::Cut(*from.min(to), *from.max(to)), point);
                kind = MarkKind::Heals;
            }
            FaultEvent::Slowed { node, by } => {
                self.close(Open::Slow(*node), point);
                if *by == Span::ZERO {
                    kind = MarkKind::Heals;
                } else {
                    self.open(
                        Open::Slow(*node),
                        Whose::Faults,
                        0,
                        BarKind::Slow,
                        Tone::Fault,
                        point,
                        label.clone(),
                        words.clone(),
                    );
                }
            }
            FaultEvent::Stepped { .. } | FaultEvent::Drifts { .. } => kind = MarkKind::ClockStep,
            FaultEvent::Request { .. }
            | FaultEvent::Reply { .. }
            | FaultEvent::Evicted { .. }
            | FaultEvent::ScriptsFlushed { .. }
            | FaultEvent::Operator { .. } => {}
        }
        self.mark(Whose::Faults, point, kind, Tone::Fault, Weight::Loud, label, words)
    }

    pub(super) fn clock(&mut self, point: Point, machine: Machine, error: i64) -> Element {
        self.close(Open::Clock(machine), point);
        let name = self.names.machine(machine);
        if error == 0 {
            let words = tr!("{name}'s clock is accurate", "{name} 的时钟准确", name);
            return self.note(whose(machine), point, Weight::Quiet, words);
        }
        let off = messages::signed(error);
        let words = tr!("{name}'s clock is off by {off}", "{name} 的时钟偏差 {off}", name, off);
        let label = tr!("clock {off}", "时钟 {off}", off);
        self.open(Open::Clock(machine), whose(machine), 0, BarKind::ClockOff, Tone::Fault, point, label, words)
    }
}

fn lasting(what: Text, length: Option<Span>) -> Text {
    match length {
        Some(length) => tr!("{what} {length}", "{what} {length}", what, length = Short(length)),
        None => what,
    }
}

/// Returns the short label of a fault mark.
fn fault_label(names: Names<'_>, fault: &FaultEvent) -> Text {
    match fault {
        FaultEvent::Paused { client, length, .. } => {
            let client = names.client(*client);
            lasting(tr!("{client} paused", "{client} 暂停", client), *length)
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
        FaultEvent::Promoted { node } => {
            let node = names.node(*node);
            tr!("{node} promoted", "{node} 升主", node)
        }
        FaultEvent::Cut { from, to } => {
            let (from, to) = (names.machine(*from), names.machine(*to));
            tr!("partition {from} | {to}", "分区 {from} | {to}", from, to)
        }
        FaultEvent::Healed { .. } => Text::new("healed", "恢复"),
        FaultEvent::Request { .. } => Text::new("request", "请求"),
        FaultEvent::Reply { .. } => Text::new("reply", "回复"),
        FaultEvent::Stepped { by, .. } => {
            tr!("clock {by}", "时钟 {by}", by = messages::signed(*by))
        }
        FaultEvent::Drifts { ppm, .. } => tr!("drift {ppm} ppm", "漂移 {ppm} ppm", ppm = ppm.to_string()),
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
pub(super) fn stack(scene: &mut Scene) {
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
//@ Builder.fault on_fault, clock on_clock_change, off offset, lasting with_duration, what label, length duration, stack assign_rows, open key
//@ words description, whose owner
