//! Faults of the scenario that did nothing: a run without its fault says nothing about the lock that was to withstand it.

use crate::history::{History, What};
use crate::i18n::Text;
use crate::tr;

/// A fault that did nothing in a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unstruck {
    /// The fault's place in the scenario's file, counted from 1.
    pub fault: u32,
    /// How it came to that, in one sentence.
    pub why: Text,
}

impl Unstruck {
    /// The sentence about one event of a history.
    pub fn new(fault: u32, at: &str, came: bool) -> Unstruck {
        let why = if came {
            tr!(
                "fault {fault} did nothing: at \"{at}\" there was nothing for it to strike",
                "故障 {fault} 没有起作用：到“{at}”时已没有可作用的对象",
                fault,
                at
            )
        } else {
            tr!(
                "fault {fault} never struck: \"{at}\" never came",
                "故障 {fault} 从未发生：始终没有等到“{at}”",
                fault,
                at
            )
        };
        Unstruck { fault, why }
    }

    /// All of a history, in the order of the file.
    pub fn of(history: &History) -> Vec<Unstruck> {
        let each = history.events.iter().filter_map(|event| match &event.what {
            What::Unstruck { fault, at, came } => Some(Unstruck::new(*fault, at, *came)),
            _ => None,
        });
        let mut found: Vec<Unstruck> = each.collect();
        found.sort_by_key(|unstruck| unstruck.fault);
        found
    }

    /// What it means for the run, as a sentence of its story.
    pub(super) fn sentence(&self) -> Text {
        tr!(
            "But {why}. What the lock makes of it, this run does not say.",
            "但是{why}。锁能否经受它，这次运行说明不了。",
            why = self.why
        )
    }

    /// What follows the verdict of a run in which nothing broke: without which faults; empty where all struck.
    pub fn without(all: &[Unstruck]) -> Text {
        let faults = Text::list(all.iter().map(|unstruck| unstruck.fault.to_string()));
        match all.len() {
            0 => Text::default(),
            1 => tr!(" without fault {faults}", "（没有故障 {faults}）", faults),
            _ => tr!(" without faults {faults}", "（没有故障 {faults}）", faults),
        }
    }
}
