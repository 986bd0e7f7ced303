//! Optional bounds on fault durations.
//!
//! Pauses that start between the same two events of a client differ only in when they end. A search's
//! [adversary](super) therefore injects one such pause with an [`EndWindow`], chooses its end later, and computes the
//! start from that. For example, a 5 s pause of a client that is idle from 1 s to 3 s can end between 6 s and 8 s.

use locklab_history::time::{Span, Time};

use super::budget::FaultClass;

/// Bounds on the size of each fault class: a duration, a clock step or a message delay.
///
/// The adversary chooses the size for classes without a bound, which is the default.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct FaultDurations([Option<(Span, Span)>; FaultClass::ALL.len()]);

impl FaultDurations {
    /// Returns the inclusive `(min, max)` bounds for `class`, if any.
    pub fn bounds(&self, class: FaultClass) -> Option<(Span, Span)> {
        self.0[class as usize]
    }

    /// Sets a fixed size for `class`.
    pub fn with(self, class: FaultClass, duration: Span) -> FaultDurations {
        self.with_range(class, duration, duration)
    }

    /// Sets an inclusive range for `class`. Clock steps and message delays always use `max`.
    pub fn with_range(mut self, class: FaultClass, min: Span, max: Span) -> FaultDurations {
        self.0[class as usize] = Some((min.min(max), max));
        self
    }

    /// Iterates over the bounded classes with their maximum size.
    pub fn iter(&self) -> impl Iterator<Item = (FaultClass, Span)> + '_ {
        FaultClass::ALL.into_iter().filter_map(|class| Some((class, self.bounds(class)?.1)))
    }
}

/// The inclusive range of end times for a fault with a bounded duration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct EndWindow {
    /// The earliest end time.
    pub from: Time,
    /// The latest end time.
    pub to: Time,
    /// The earliest start at which the fault has the same effect. For a message delay, the normal arrival time.
    pub earliest_start: Time,
}

impl EndWindow {
    /// Returns `(end_times, must_end)` for the gap between two events, after `now` and up to `latest`.
    ///
    /// The end times are the first and last times that are in both the gap and the window, and any `others` between
    /// them. `must_end` is set if the window closes by `latest`, so that the fault cannot outlast the gap.
    pub fn candidates(self, now: Time, latest: Time, others: &[Time]) -> (Vec<Time>, bool) {
        if self.to <= now {
            return (vec![now], true);
        }
        let (first, last) = (self.from.max(now + Span(1)), self.to.min(latest));
        let mut candidates = vec![first, last];
        candidates.dedup();
        candidates.extend(others.iter().filter(|at| (first..last).contains(at) && **at != first));
        if first > last {
            candidates.clear();
        }
        (candidates, self.to <= latest)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn candidates_cover_both_ends_of_each_gap_until_the_window_closes() {
        let window = EndWindow { from: Time(10), to: Time(20), earliest_start: Time(1) };
        assert_eq!(window.candidates(Time(2), Time(9), &[]), (vec![], false));
        assert_eq!(window.candidates(Time(9), Time(15), &[]), (vec![Time(10), Time(15)], false));
        assert_eq!(window.candidates(Time(15), Time(16), &[]), (vec![Time(16)], false));
        let others = [10, 12, 15, 18].map(Time);
        assert_eq!(window.candidates(Time(9), Time(15), &others), (vec![Time(10), Time(15), Time(12)], false));
        assert_eq!(window.candidates(Time(16), Time(90), &[]), (vec![Time(17), Time(20)], true));
        assert_eq!(window.candidates(Time(20), Time(90), &[]), (vec![Time(20)], true));
    }
}
