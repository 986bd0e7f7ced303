//! User-visible text and the chart for parameter sweeps.

use locklab_i18n::{Language, Text, tr};
use locklab_search::Bound;
use locklab_search::envelope::{Axis, Outcome};
use locklab_view::chart::{SegmentVerdict, Strip, StripChart, StripSegment, Unit};

use super::{AxisValue, EnvelopeReport};
use crate::Error;

impl AxisValue {
    /// Formats the parameter and its value, such as "ttl 10s".
    pub fn label(self) -> Text {
        self.axis.label(self.value)
    }
}

impl EnvelopeReport {
    /// Builds a chart with one strip per property and row.
    pub fn chart(&self, language: Language) -> StripChart {
        let localize = |text: Text| text.in_language(language).to_owned();
        let strips = self.by_property().map(|(second_axis, result)| {
            let segments = result.intervals.iter().map(|interval| StripSegment {
                from: interval.from,
                to: interval.to,
                verdict: match interval.outcome {
                    Outcome::NotTested => SegmentVerdict::NotTested,
                    Outcome::Holds => SegmentVerdict::Holds,
                    Outcome::Violated => SegmentVerdict::Violated,
                    Outcome::Unknown => SegmentVerdict::Unknown,
                },
            });
            Strip::new(
                localize(result.property.label()),
                second_axis.map(AxisValue::label).map(localize),
                segments.collect(),
            )
        });
        let (title, lock, axis) = (&self.title, &self.lock, self.axis.title());
        StripChart {
            title: localize(tr!("{title} ({lock}): {axis}", title, lock, axis)),
            axis,
            unit: if self.axis.is_time() { Unit::Micros } else { Unit::Ppm },
            from: self.from,
            to: self.to,
            strips: strips.collect(),
        }
    }

    /// Explains thresholds that are surprisingly low.
    pub fn notes(&self) -> Vec<Text> {
        let mut notes = Vec::new();
        if self.axis.fault_class().is_none() || self.bounds.contains(&Bound::ScriptedFaults) {
            return notes;
        }
        let (fault_free, with_faults): (Vec<_>, Vec<_>) =
            self.thresholds.iter().partition(|threshold| threshold.counterexample.cost.faults() == 0);
        if !fault_free.is_empty() {
            notes.push(tr!(
                "These counterexamples need no fault at all: {names}.",
                names = Text::join_clauses(fault_free.iter().map(|threshold| threshold.property.violation()))
            ));
        }
        if self.axis == Axis::Pause && with_faults.iter().any(|threshold| threshold.value < self.ttl.micros()) {
            notes.push(tr!(
                "A pause shorter than the TTL can cause a violation, because the client's work and network round trips \
                 also use up the lease. The search injects the pause at the worst time. At the threshold, the total \
                 just reaches the lease expiry or the next retry of a waiting client."
            ));
        }
        notes
    }

    /// Describes the number of points and the assumption made between them.
    pub fn extent(&self) -> Text {
        tr!(
            "Checked {points} point. Between adjacent points with the same verdict, that verdict is assumed."
                | "Checked {points} points. Between adjacent points with the same verdict, that verdict is assumed.",
            points = self.points
        )
    }
}

pub(super) fn class_not_in_budget(name: &str) -> Error {
    Error::new(tr!("cannot vary {name}: the fault budget does not include it", name))
        .hint(tr!("add {name}=1 to the faults", name))
}

pub(super) fn too_many_points(max: u64) -> Error {
    Error::new(tr!("this step gives more than {max} points", max))
        .hint(tr!("use a larger --step or a smaller range; thresholds between points are found by bisection"))
}

pub(super) fn same_axis() -> Error {
    Error::new(tr!("the two parameters are the same"))
}

pub(super) fn empty_range() -> Error {
    Error::new(tr!("the range is empty"))
}
