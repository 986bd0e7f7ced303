//! Optional bounds on fault durations.
//!
//! Pauses that start between the same two events of a client differ only in when they end. The adversary therefore
//! injects one such pause with an [`EndWindow`], and computes the start time once it has chosen the end time.

use super::budget::FaultClass;
use crate::time::{Span, Time};

/// Bounds on the size of each fault class: a duration, a clock step or a message delay.
///
/// The adversary chooses the size for classes without a bound, which is the default.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Lengths([Option<(Span, Span)>; FaultClass::ALL.len()]);

impl Lengths {
    /// Returns the inclusive `(min, max)` bounds for `class`, if any.
    pub fn of(&self, class: FaultClass) -> Option<(Span, Span)> {
        self.0[class as usize]
    }

    /// Sets a fixed size for `class`.
    pub fn with(self, class: FaultClass, length: Span) -> Lengths {
        self.between(class, length, length)
    }

    /// Sets an inclusive range for `class`. Clock steps and message delays always use `max`.
    pub fn between(mut self, class: FaultClass, least: Span, most: Span) -> Lengths {
        self.0[class as usize] = Some((least.min(most), most));
        self
    }

    /// Iterates over the bounded classes with their maximum size.
    pub fn each(&self) -> impl Iterator<Item = (FaultClass, Span)> + '_ {
        FaultClass::ALL.iter().filter_map(|(_, class)| Some((*class, self.of(*class)?.1)))
    }
}

/// The inclusive range of end times for a fault with a bounded duration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::sim) struct Window {
    /// The earliest end time.
    pub from: Time,
    /// The latest end time.
    pub to: Time,
    /// The earliest equivalent start time.
    pub soonest: Time,
}

impl Window {
    /// Returns the candidate end times after `now` and up to `latest`: the first and last allowed times, and any
    /// `others` between them. The flag is set if the window closes by `latest`, so that one of them must be chosen.
    pub fn ends(self, now: Time, late: Time, others: &[Time]) -> (Vec<Time>, bool) {
        if self.to <= now {
            return (vec![now], true);
        }
        let (first, last) = (self.from.max(now + Span(1)), self.to.min(late));
        let mut ends = vec![first, last];
        ends.dedup();
        ends.extend(others.iter().filter(|at| (first..last).contains(at) && **at != first));
        if first > last {
            ends.clear();
        }
        (ends, self.to <= late)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_window_is_tried_at_both_ends_of_each_stretch_and_left_at_its_own() {
        let window = Window { from: Time(10), to: Time(20), soonest: Time(1) };
        assert_eq!(window.ends(Time(2), Time(9), &[]), (vec![], false));
        assert_eq!(window.ends(Time(9), Time(15), &[]), (vec![Time(10), Time(15)], false));
        assert_eq!(window.ends(Time(15), Time(16), &[]), (vec![Time(16)], false));
        let others = [10, 12, 15, 18].map(Time);
        assert_eq!(window.ends(Time(9), Time(15), &others), (vec![Time(10), Time(15), Time(12)], false));
        assert_eq!(window.ends(Time(16), Time(90), &[]), (vec![Time(17), Time(20)], true));
        assert_eq!(window.ends(Time(20), Time(90), &[]), (vec![Time(20)], true));
    }
}
//@ Lengths FaultDurations, of bounds, between with_range, each iter, Window EndWindow, soonest earliest_start, ends candidates, late latest, a_window_is_tried_at_both_ends_of_each_stretch_and_left_at_its_own candidates_cover_both_ends_of_each_gap_until_the_window_closes
//@ most max, least min, length duration
