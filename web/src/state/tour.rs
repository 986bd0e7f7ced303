//! The tour: every level of the game, with a few slides of the lessons between them.

use locklab_core::i18n::Message;
use locklab_core::msg;

/// The stem of the stop that shows the comparison table.
pub const TABLE: &str = "table";

/// A level, a part of a lesson, or the table.
#[derive(Debug, PartialEq, Eq)]
pub struct TourStop {
    /// The short name, such as `v3`. Consecutive stops can share it.
    pub name: Message,
    /// The name of its level, the stem of its lesson, or [`TABLE`].
    pub stem: &'static str,
    /// The numbers of the lesson's slides that it shows, starting at 1.
    pub slides: &'static [usize],
}

/// The stops, ordered so that the learner attacks a lock before a slide gives its weakness away.
pub static TOUR: [TourStop; 21] = [
    stop(msg!("stop" => "Start"), "00-lost-update", &[1, 3, 7, 9]),
    stop(msg!("v1"), "v1", &[]),
    stop(msg!("v1"), "01-setnx", &[5, 6, 8, 10]),
    stop(msg!("v2"), "v2", &[]),
    stop(msg!("v2"), "02-setnx-and-expire", &[2, 3, 5, 6, 7]),
    stop(msg!("v3"), "v3", &[]),
    stop(msg!("v3"), "03-foreign-release", &[1, 3, 4, 7, 11, 13]),
    stop(msg!("v4"), "v4", &[]),
    stop(msg!("v4"), "07-the-watchdog", &[8, 10, 12]),
    stop(msg!("v5"), "v5", &[]),
    stop(msg!("v5"), "08-watchdog-limits", &[3, 5, 7]),
    stop(msg!("Failover"), "failover", &[]),
    stop(msg!("Failover"), "11-failover", &[1, 3, 4, 6]),
    stop(msg!("Redlock"), "redlock", &[]),
    stop(msg!("Redlock"), "14-redlock-clocks", &[1, 2, 3, 5]),
    stop(msg!("Fencing"), "fencing", &[]),
    stop(msg!("Fencing"), "09-fencing", &[1, 4, 6, 8, 10, 13]),
    stop(msg!("stop" => "Payment"), "double-charge", &[]),
    stop(msg!("stop" => "Payment"), "21-a-lock-is-not-exactly-once", &[1, 2, 5, 8, 9]),
    stop(msg!("stop" => "Table"), TABLE, &[]),
    stop(msg!("stop" => "No lock?"), "18-do-you-need-a-lock", &[1, 2, 3, 4, 5]),
];

const fn stop(name: Message, stem: &'static str, slides: &'static [usize]) -> TourStop {
    TourStop { name, stem, slides }
}

impl TourStop {
    /// Looks up a stop by its stem.
    pub fn find(stem: &str) -> Option<&'static TourStop> {
        TOUR.iter().find(|stop| stop.stem == stem)
    }
}
