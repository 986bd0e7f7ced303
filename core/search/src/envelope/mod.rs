//! Finds the thresholds at which a verdict changes along one parameter, such as the longest pause that a lock
//! tolerates.
//!
//! Each point is a full [`Search`] with the parameter fixed. An [`Envelope`] selects the points. It
//! starts with a grid, plus the [`candidate_thresholds`] and their neighbors. It then bisects between adjacent points
//! with different verdicts until they are one resolution step apart.
//!
//! # Limits
//!
//! If two adjacent points have the same verdict, the values between them are assumed to have it too.

mod axis;
mod candidates;
mod messages;
mod point;

pub use axis::{Axis, AxisError};
pub use candidates::candidate_thresholds;
pub use point::configure_point;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{Answer, Search};

/// The verdict for one property at one point.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Outcome {
    /// No run reaches the property's precondition.
    #[serde(rename = "not-tested")]
    NotTested,
    /// Some run tests the property, and none violates it.
    #[serde(rename = "holds")]
    Holds,
    /// A counterexample exists.
    #[serde(rename = "violated")]
    Violated,
    /// The search was inconclusive.
    #[serde(rename = "unknown")]
    Unknown,
}

impl From<&Answer> for Outcome {
    fn from(answer: &Answer) -> Outcome {
        match answer {
            Answer::Violated(_) => Outcome::Violated,
            Answer::Holds => Outcome::Holds,
            Answer::NotTested => Outcome::NotTested,
            Answer::Unknown => Outcome::Unknown,
        }
    }
}

/// Returns a search's outcome for each property.
pub fn outcomes(search: &Search) -> Vec<Outcome> {
    search.answers().map(|(_, answer)| Outcome::from(&answer)).collect()
}

/// A range of values with the same verdict for one property.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Interval {
    /// The first value, inclusive.
    pub from: u64,
    /// The last value, inclusive.
    pub to: u64,
    /// The verdict.
    pub outcome: Outcome,
}

/// The points along an axis and their outcomes so far.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Envelope {
    resolution: u64,
    points: BTreeMap<u64, Option<Vec<Outcome>>>,
}

impl Envelope {
    /// Creates a grid over `from..=to` with spacing `step`, and adds the `candidates` and their neighbors.
    ///
    /// All values are in the axis's unit. A `step` or `resolution` of zero is treated as one.
    pub fn new(from: u64, to: u64, step: u64, resolution: u64, candidates: &[u64]) -> Envelope {
        let (resolution, step) = (resolution.max(1), step.max(1));
        let align = |value: u64| from + value.saturating_sub(from) / resolution * resolution;
        let mut points = BTreeMap::new();
        let mut add = |value: u64| {
            if (from..=to).contains(&value) {
                points.insert(value, None);
            }
        };
        add(from);
        add(align(to));
        (0..).map_while(|index: u64| step.checked_mul(index)?.checked_add(from).filter(|value| *value <= to)).for_each(
            |value| {
                add(align(value));
            },
        );
        for value in candidates.iter().map(|value| align(*value)) {
            [value.saturating_sub(resolution), value, value.saturating_add(resolution)].into_iter().for_each(&mut add);
        }
        Envelope { resolution, points }
    }

    /// Returns the next points to search, in increasing order, or none if the envelope is complete.
    pub fn pending(&self) -> Vec<u64> {
        let unsearched: Vec<u64> =
            self.points.iter().filter(|(_, outcomes)| outcomes.is_none()).map(|(value, _)| *value).collect();
        if unsearched.is_empty() { self.midpoints() } else { unsearched }
    }

    /// Records a point's outcome for each property. The order of the properties must not change.
    pub fn record(&mut self, value: u64, outcomes: Vec<Outcome>) {
        self.points.insert(value, Some(outcomes));
    }

    /// Returns the number of points with a known outcome for every property.
    pub fn completed_points(&self) -> usize {
        self.points.values().flatten().filter(|outcomes| !outcomes.contains(&Outcome::Unknown)).count()
    }

    /// Returns the precision to which thresholds are located.
    pub fn resolution(&self) -> u64 {
        self.resolution
    }

    /// Returns the intervals of the property with this index. A gap that has not been bisected yet is unknown.
    pub fn intervals(&self, property: usize) -> Vec<Interval> {
        let mut intervals: Vec<Interval> = Vec::new();
        for (value, outcomes) in &self.points {
            let outcome =
                outcomes.as_ref().and_then(|outcomes| outcomes.get(property).copied()).unwrap_or(Outcome::Unknown);
            match intervals.last_mut() {
                Some(last) if last.outcome == outcome => {
                    last.to = *value;
                    continue;
                }
                Some(Interval { to, outcome: Outcome::NotTested | Outcome::Holds | Outcome::Violated, .. })
                    if outcome != Outcome::Unknown && value - *to > self.resolution =>
                {
                    let gap = Interval {
                        from: *to + self.resolution,
                        to: value - self.resolution,
                        outcome: Outcome::Unknown,
                    };
                    intervals.push(gap);
                }
                _ => {}
            }
            intervals.push(Interval { from: *value, to: *value, outcome });
        }
        intervals
    }

    /// Returns the midpoints between adjacent points whose known outcomes differ.
    fn midpoints(&self) -> Vec<u64> {
        let pairs = self.points.iter().zip(self.points.iter().skip(1));
        let differ = |left: &Option<Vec<Outcome>>, right: &Option<Vec<Outcome>>| {
            let mut outcomes = left.iter().flatten().zip(right.iter().flatten());
            outcomes.any(|(left, right)| left != right && *left.max(right) != Outcome::Unknown)
        };
        pairs
            .filter(|((low, left), (high, right))| *high - *low > self.resolution && differ(left, right))
            .map(|((low, _), (high, _))| low + (high - low) / 2 / self.resolution * self.resolution)
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sweep(mut envelope: Envelope, is_violated: impl Fn(u64) -> bool) -> Envelope {
        loop {
            let pending = envelope.pending();
            if pending.is_empty() {
                return envelope;
            }
            for value in pending {
                let outcome = if is_violated(value) { Outcome::Violated } else { Outcome::Holds };
                envelope.record(value, vec![outcome, Outcome::Holds]);
            }
        }
    }

    #[test]
    fn bisection_finds_every_threshold_exactly() {
        let is_violated = |value: u64| (777..=3_140).contains(&value) || value >= 9_001;
        let envelope = sweep(Envelope::new(0, 10_000, 1_000, 1, &[]), is_violated);
        let interval = |from, to, outcome| Interval { from, to, outcome };
        assert_eq!(
            envelope.intervals(0),
            [
                interval(0, 776, Outcome::Holds),
                interval(777, 3_140, Outcome::Violated),
                interval(3_141, 9_000, Outcome::Holds),
                interval(9_001, 10_000, Outcome::Violated),
            ]
        );
        assert_eq!(envelope.intervals(1), [interval(0, 10_000, Outcome::Holds)]);
        assert!(envelope.completed_points() < 60, "{}", envelope.completed_points());
    }

    #[test]
    fn candidates_reveal_intervals_narrower_than_the_grid() {
        let envelope = sweep(Envelope::new(0, 10_000, 1_000, 1, &[4_321]), |value| value != 4_321);
        assert_eq!(envelope.intervals(0)[1], Interval { from: 4_321, to: 4_321, outcome: Outcome::Holds });
        assert_eq!(sweep(Envelope::new(0, 10_000, 1_000, 1, &[]), |value| value != 4_321).intervals(0).len(), 1);
    }

    #[test]
    fn unbisected_gaps_are_unknown() {
        let mut envelope = Envelope::new(0, 10, 10, 1, &[]);
        envelope.record(0, vec![Outcome::Holds]);
        envelope.record(10, vec![Outcome::Violated]);
        assert_eq!(envelope.intervals(0)[1], Interval { from: 1, to: 9, outcome: Outcome::Unknown });
    }

    #[test]
    fn unknown_points_are_not_bisected() {
        let mut envelope = Envelope::new(0, 10, 10, 1, &[]);
        envelope.record(0, vec![Outcome::Holds]);
        envelope.record(10, vec![Outcome::Unknown]);
        assert!(envelope.pending().is_empty());
        assert_eq!(envelope.completed_points(), 1);
    }
}
