//! Finds the thresholds at which a verdict changes along one parameter, such as the longest pause that a lock
//! tolerates.
//!
//! Each point is a full [`Search`](super::Search) with the parameter fixed. An [`Envelope`] selects the points. It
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
pub use candidates::critical;
pub use point::point;

use std::collections::BTreeMap;

use super::{Answer, Search};
use serde::{Deserialize, Serialize};

/// The verdict for one property at one point.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Outcome {
    /// No run violates the property, or no run exercises it.
    #[serde(rename = "holds")]
    Held,
    /// A counterexample exists.
    #[serde(rename = "broken")]
    Broken,
    /// The search was inconclusive.
    #[serde(rename = "unknown")]
    Unknown,
}

impl From<&Answer> for Outcome {
    fn from(answer: &Answer) -> Outcome {
        match answer {
            Answer::Broken(_) => Outcome::Broken,
            Answer::Holds | Answer::NotApplicable => Outcome::Held,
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
pub struct Stretch {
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
    unit: u64,
    points: BTreeMap<u64, Option<Vec<Outcome>>>,
}

impl Envelope {
    /// Creates a grid over `from..=to` with spacing `step`, and adds the `candidates` and their neighbors.
    ///
    /// All values are in the axis's unit. A `step` or `resolution` of zero is treated as one.
    pub fn new(from: u64, to: u64, step: u64, unit: u64, critical: &[u64]) -> Envelope {
        let (unit, step) = (unit.max(1), step.max(1));
        let on_grid = |value: u64| from + value.saturating_sub(from) / unit * unit;
        let mut points = BTreeMap::new();
        let mut add = |value: u64| {
            if (from..=to).contains(&value) {
                points.insert(value, None);
            }
        };
        add(from);
        add(on_grid(to));
        (0..).map_while(|index: u64| step.checked_mul(index)?.checked_add(from).filter(|value| *value <= to)).for_each(
            |value| {
                add(on_grid(value));
            },
        );
        for value in critical.iter().map(|value| on_grid(*value)) {
            [value.saturating_sub(unit), value, value.saturating_add(unit)].into_iter().for_each(&mut add);
        }
        Envelope { unit, points }
    }

    /// Returns the next points to search, in increasing order, or none if the envelope is complete.
    pub fn pending(&self) -> Vec<u64> {
        let open: Vec<u64> = self.points.iter().filter(|(_, known)| known.is_none()).map(|(value, _)| *value).collect();
        if open.is_empty() { self.between() } else { open }
    }

    /// Records a point's outcome for each property. The order of the properties must not change.
    pub fn settle(&mut self, value: u64, outcomes: Vec<Outcome>) {
        self.points.insert(value, Some(outcomes));
    }

    /// Returns the number of points with a known outcome for every property.
    pub fn decided(&self) -> usize {
        self.points.values().flatten().filter(|outcomes| !outcomes.contains(&Outcome::Unknown)).count()
    }

    /// Returns the precision to which thresholds are located.
    pub fn unit(&self) -> u64 {
        self.unit
    }

    /// Returns the intervals of the property with this index. A gap that has not been bisected yet is unknown.
    pub fn stretches(&self, property: usize) -> Vec<Stretch> {
        let mut stretches: Vec<Stretch> = Vec::new();
        for (value, known) in &self.points {
            let outcome = known.as_ref().and_then(|known| known.get(property).copied()).unwrap_or(Outcome::Unknown);
            match stretches.last_mut() {
                Some(last) if last.outcome == outcome => {
                    last.to = *value;
                    continue;
                }
                Some(Stretch { to, outcome: Outcome::Held | Outcome::Broken, .. })
                    if outcome != Outcome::Unknown && value - *to > self.unit =>
                {
                    let between = Stretch { from: *to + self.unit, to: value - self.unit, outcome: Outcome::Unknown };
                    stretches.push(between);
                }
                _ => {}
            }
            stretches.push(Stretch { from: *value, to: *value, outcome });
        }
        stretches
    }

    /// Returns the midpoints between adjacent points whose known outcomes differ.
    fn between(&self) -> Vec<u64> {
        let pairs = self.points.iter().zip(self.points.iter().skip(1));
        let differ = |one: &Option<Vec<Outcome>>, other: &Option<Vec<Outcome>>| {
            let known = one.iter().flatten().zip(other.iter().flatten());
            known.into_iter().any(|(one, other)| one != other && *one.max(other) != Outcome::Unknown)
        };
        pairs
            .filter(|((low, one), (high, other))| *high - *low > self.unit && differ(one, other))
            .map(|((low, _), (high, _))| low + (high - low) / 2 / self.unit * self.unit)
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn decide(mut envelope: Envelope, broken: impl Fn(u64) -> bool) -> Envelope {
        loop {
            let pending = envelope.pending();
            if pending.is_empty() {
                return envelope;
            }
            for value in pending {
                let outcome = if broken(value) { Outcome::Broken } else { Outcome::Held };
                envelope.settle(value, vec![outcome, Outcome::Held]);
            }
        }
    }

    #[test]
    fn every_edge_between_samples_is_found_to_the_unit() {
        let broken = |value: u64| (777..=3_140).contains(&value) || value >= 9_001;
        let envelope = decide(Envelope::new(0, 10_000, 1_000, 1, &[]), broken);
        let stretch = |from, to, outcome| Stretch { from, to, outcome };
        assert_eq!(
            envelope.stretches(0),
            [
                stretch(0, 776, Outcome::Held),
                stretch(777, 3_140, Outcome::Broken),
                stretch(3_141, 9_000, Outcome::Held),
                stretch(9_001, 10_000, Outcome::Broken),
            ]
        );
        assert_eq!(envelope.stretches(1), [stretch(0, 10_000, Outcome::Held)]);
        assert!(envelope.decided() < 60, "{}", envelope.decided());
    }

    #[test]
    fn a_gap_narrower_than_the_grid_is_found_by_its_critical_value() {
        let envelope = decide(Envelope::new(0, 10_000, 1_000, 1, &[4_321]), |value| value != 4_321);
        assert_eq!(envelope.stretches(0)[1], Stretch { from: 4_321, to: 4_321, outcome: Outcome::Held });
        assert_eq!(decide(Envelope::new(0, 10_000, 1_000, 1, &[]), |value| value != 4_321).stretches(0).len(), 1);
    }

    #[test]
    fn an_edge_that_is_still_looked_for_lies_in_the_unknown() {
        let mut envelope = Envelope::new(0, 10, 10, 1, &[]);
        envelope.settle(0, vec![Outcome::Held]);
        envelope.settle(10, vec![Outcome::Broken]);
        assert_eq!(envelope.stretches(0)[1], Stretch { from: 1, to: 9, outcome: Outcome::Unknown });
    }

    #[test]
    fn what_is_unknown_is_not_bisected() {
        let mut envelope = Envelope::new(0, 10, 10, 1, &[]);
        envelope.settle(0, vec![Outcome::Held]);
        envelope.settle(10, vec![Outcome::Unknown]);
        assert!(envelope.pending().is_empty());
        assert_eq!(envelope.decided(), 1);
    }
}
//@ Held Holds, Broken Violated, Stretch Interval, stretch interval, stretches intervals, unit resolution, new.critical candidates, on_grid align, settle record, decided completed_points, Envelope.between midpoints, stretches.between gap, open unsearched, one left, other right, decide sweep, broken is_violated, every_edge_between_samples_is_found_to_the_unit bisection_finds_every_threshold_exactly, a_gap_narrower_than_the_grid_is_found_by_its_critical_value candidates_reveal_intervals_narrower_than_the_grid, an_edge_that_is_still_looked_for_lies_in_the_unknown unbisected_gaps_are_unknown, what_is_unknown_is_not_bisected unknown_points_are_not_bisected
