//! User-visible text for axes and intervals.

use locklab_history::time::Span;
use locklab_i18n::{Language, Localize, Text, suggest_or_list, tr};

use super::{Axis, AxisError, Interval, Outcome};

impl Axis {
    /// Returns the display name.
    pub fn title(self) -> Text {
        match self {
            Axis::Pause => tr!("pause duration"),
            Axis::Ttl => tr!("lease TTL"),
            Axis::Latency => tr!("one-way latency"),
            Axis::Drift => tr!("server clock drift"),
            Axis::ClockStep => tr!("clock jump size"),
            Axis::Lag => tr!("replication lag"),
        }
    }

    /// Describes intervals, such as "holds from 1ms to 8s, violated from 8.001s to 20s".
    pub fn describe_intervals(self, intervals: &[Interval]) -> Text {
        Text::join_clauses(intervals.iter().map(|interval| {
            let verdict = match interval.outcome {
                Outcome::NotTested => tr!("not tested"),
                Outcome::Holds => tr!("holds"),
                Outcome::Violated => tr!("violated"),
                Outcome::Unknown => tr!("unknown"),
            };
            let (from, to) = (self.localize_value(interval.from), self.localize_value(interval.to));
            tr!("{verdict} from {from} to {to}", verdict, from, to)
        }))
    }

    /// Formats the parameter with a value, such as "latency 2s".
    pub fn label(self, value: u64) -> Text {
        let name = Text::new(self.name(), self.title().in_language(Language::Chinese));
        let value = self.localize_value(value);
        Text::from_fn(|language| format!("{} {}", name.in_language(language), value.in_language(language).trim_end()))
    }

    fn localize_value(self, value: u64) -> Text {
        let english = self.format_value(value);
        let chinese = if self.is_time() { Span(value).localize(Language::Chinese) } else { format!("{english} ") };
        Text::new(english, chinese)
    }
}

pub(super) fn unknown_axis(name: &str) -> AxisError {
    AxisError {
        message: tr!("cannot vary \"{name}\"", name),
        hint: suggest_or_list(name, &Axis::ALL.map(|(known, _)| known)),
    }
}

pub(super) fn invalid_value(axis: Axis, text: &str) -> AxisError {
    AxisError {
        message: tr!("invalid value \"{text}\" for {name}", text, name = axis.name()),
        hint: if axis.is_time() { tr!("use a duration such as 250ms or 12s") } else { tr!("use 0ppm to 200000ppm") },
    }
}

pub(super) fn out_of_range(axis: Axis, value: u64, min: u64, max: u64) -> AxisError {
    let (min, max) = (axis.format_value(min), axis.format_value(max));
    AxisError { hint: tr!("allowed: {min} to {max}", min, max), ..invalid_value(axis, &axis.format_value(value)) }
}

pub(super) fn no_replicas() -> AxisError {
    AxisError {
        message: tr!("this scenario has no replicas"),
        hint: tr!("use a scenario with redis = \"replicated\", such as failover/before-replication"),
    }
}

pub(super) fn no_scripted_fault(name: &str) -> AxisError {
    AxisError {
        message: tr!("this scenario has no {name} fault", name),
        hint: tr!("omit --scripted-faults to let the search inject one"),
    }
}
