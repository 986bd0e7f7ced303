//! User-visible text and the chart for envelopes.

use super::{AxisValue, EnvelopeReport};
use crate::api::Error;
use crate::explore::Bound;
use crate::explore::envelope::{Axis, Outcome};
use crate::i18n::{Language, Text};
use crate::tr;
use crate::view::chart::{SegmentVerdict, Strip, StripChart, StripSegment, Unit};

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
            title: localize(tr!("{title} ({lock}): {axis}", "{title}（{lock}）：{axis}", title, lock, axis)),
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
                "以下反例不需要任何故障：{names}。",
                names = Text::join_clauses(fault_free.iter().map(|threshold| threshold.property.violation()))
            ));
        }
        if self.axis == Axis::Pause && with_faults.iter().any(|threshold| threshold.value < self.ttl.micros()) {
            notes.push(tr!(
                "A pause shorter than the TTL can cause a violation, because the client's work and network round trips \
                 also use up the lease. The search injects the pause at the worst time. At the threshold, the total \
                 just reaches the lease expiry or the next retry of a waiting client.",
                "短于 TTL 的暂停也可能导致违例，因为客户端的工作和网络往返同样消耗租约时间。搜索会在最不利的时刻注入暂停。\
                 在阈值处，这些时间之和恰好达到租约到期或等待者下一次重试的时刻。"
            ));
        }
        notes
    }

    /// Describes the number of points and the assumption made between them.
    pub fn coverage(&self) -> Text {
        tr!(
            "Checked {points} points. Between adjacent points with the same verdict, that verdict is assumed.",
            "已检查 {points} 个点。相邻两点结论相同时，假定其间的结论也相同。",
            points = self.points
        )
    }
}

pub(super) fn class_not_in_budget(name: &str) -> Error {
    Error::new(tr!(
        "cannot vary {name}: the fault budget does not include it",
        "无法扫描 {name}：故障预算中没有此类故障",
        name
    ))
    .hint(tr!("add {name}=1 to the faults", "请在故障中加入 {name}=1", name))
}

pub(super) fn too_many_points(max: u64) -> Error {
    Error::new(tr!("this step gives more than {max} points", "按此步长，点数超过 {max} 个", max)).hint(tr!(
        "use a larger --step or a smaller range; thresholds between points are found by bisection",
        "请增大 --step 或缩小范围；各点之间的阈值会通过二分查找确定"
    ))
}

pub(super) fn same_axis() -> Error {
    Error::new(tr!("the two parameters are the same", "两个参数不能相同"))
}

pub(super) fn empty_range() -> Error {
    Error::new(tr!("the range is empty", "范围为空"))
}
