//! Strip charts, which show each property's verdict over a parameter range.
//!
//! With a second parameter, each property becomes a group of strips, one for each value of that parameter.

use std::fmt::Write as _;

use locklab_i18n::{Language, Text, tr};
use unicode_width::UnicodeWidthStr;

use super::scale::Scale;
use super::{Unit, begin_chart};
use crate::markup::Markup;
use crate::svg::StyleSheet;

/// The verdict shown by a segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SegmentVerdict {
    /// The property holds.
    Holds,
    /// The property is violated.
    Violated,
    /// The result is unknown.
    Unknown,
    /// Nothing could have violated the property.
    NotTested,
}

/// An inclusive parameter range with a single verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StripSegment {
    /// The first value.
    pub from: u64,
    /// The last value.
    pub to: u64,
    /// The verdict.
    pub verdict: SegmentVerdict,
}

/// One row of a strip chart.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Strip {
    /// The heading shared by consecutive strips of a two-parameter chart.
    pub group: Option<String>,
    /// The row label.
    pub label: String,
    /// The segments, in ascending order.
    pub segments: Vec<StripSegment>,
}

/// A stack of strips with a shared x axis.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StripChart {
    /// The chart title.
    pub title: String,
    /// The x axis label.
    pub axis: Text,
    /// The x axis unit.
    pub unit: Unit,
    /// The minimum x value.
    pub from: u64,
    /// The maximum x value.
    pub to: u64,
    /// The strips, from top to bottom.
    pub strips: Vec<Strip>,
}

impl SegmentVerdict {
    fn symbol(self) -> char {
        match self {
            SegmentVerdict::Holds => '·',
            SegmentVerdict::Violated => '█',
            SegmentVerdict::Unknown => '?',
            SegmentVerdict::NotTested => '-',
        }
    }

    fn class(self) -> &'static str {
        match self {
            SegmentVerdict::Holds => "held",
            SegmentVerdict::Violated => "broken",
            SegmentVerdict::Unknown => "unknown",
            SegmentVerdict::NotTested => "untested",
        }
    }

    fn title(self) -> Text {
        match self {
            SegmentVerdict::Holds => tr!("holds"),
            SegmentVerdict::Violated => tr!("violated"),
            SegmentVerdict::Unknown => tr!("unknown"),
            SegmentVerdict::NotTested => tr!("not tested"),
        }
    }
}

impl Strip {
    /// Creates a strip for `property`. In a two-parameter chart, `row` is the second parameter's value.
    pub fn new(property: String, row: Option<String>, segments: Vec<StripSegment>) -> Strip {
        match row {
            Some(label) => Strip { group: Some(property), label, segments },
            None => Strip { group: None, label: property, segments },
        }
    }

    /// Returns the height in pixels, including threshold labels.
    fn height(&self) -> u64 {
        if self.group.is_some() { 20 } else { 34 }
    }
}

impl StripChart {
    /// Renders the chart as text for a terminal that is `columns` wide.
    pub fn text(&self, language: Language, columns: usize) -> String {
        let label_width = self.strips.iter().map(|strip| strip.label.width()).max().unwrap_or(0);
        let scale =
            Scale { from: self.from, to: self.to, size: columns.saturating_sub(label_width + 3).max(10) as u64 };
        let mut out = String::new();
        for (index, strip) in self.strips.iter().enumerate() {
            if let Some(heading) = self.heading(index) {
                let _ = writeln!(out, "{}{}  {heading}", if index > 0 { "\n" } else { "" }, " ".repeat(label_width));
            }
            let gap = " ".repeat(label_width - strip.label.width());
            let cells: String = (0..scale.size).map(|column| self.symbol(strip, scale, column)).collect();
            let _ = writeln!(out, "{gap}{}  {cells}", strip.label);
        }
        let mut ruler = String::new();
        for tick in scale.ticks(scale.size / 12) {
            let text = self.unit.format(tick);
            let position = scale.position(tick) as usize;
            if position >= ruler.width() && position + text.width() <= scale.size as usize + 1 {
                let _ = write!(ruler, "{}{text} ", " ".repeat(position - ruler.width()));
            }
        }
        let _ = writeln!(out, "{}  {}", " ".repeat(label_width), ruler.trim_end());
        let legend: Vec<String> = self
            .verdicts()
            .into_iter()
            .map(|verdict| format!("{} {}", verdict.symbol(), verdict.title().in_language(language)))
            .collect();
        let key = tr!("{axis}: {legend}", axis = self.axis, legend = legend.join("  "));
        let _ = writeln!(out, "{}  {}", " ".repeat(label_width), key.in_language(language));
        out
    }

    /// Returns the group heading if strip `index` is the first of its group.
    fn heading(&self, index: usize) -> Option<&str> {
        let group = self.strips[index].group.as_deref()?;
        let before = index.checked_sub(1).and_then(|before| self.strips[before].group.as_deref());
        (before != Some(group)).then_some(group)
    }

    /// Returns the symbol for the worst verdict in a terminal column.
    fn symbol(&self, strip: &Strip, scale: Scale, column: u64) -> char {
        let touches =
            |segment: &&StripSegment| (scale.position(segment.from)..=scale.position(segment.to)).contains(&column);
        let verdicts = || strip.segments.iter().filter(touches).map(|segment| segment.verdict);
        let worst =
            [SegmentVerdict::Violated, SegmentVerdict::Unknown, SegmentVerdict::NotTested, SegmentVerdict::Holds]
                .into_iter()
                .find(|verdict| verdicts().any(|other| other == *verdict));
        // A column between two samples takes the earlier sample's verdict.
        let before = || {
            strip
                .segments
                .iter()
                .rev()
                .find(|segment| scale.position(segment.from) <= column)
                .map(|segment| segment.verdict)
        };
        worst.or_else(before).map_or(' ', SegmentVerdict::symbol)
    }

    fn verdicts(&self) -> Vec<SegmentVerdict> {
        let all = [SegmentVerdict::Holds, SegmentVerdict::Violated, SegmentVerdict::Unknown, SegmentVerdict::NotTested];
        let has = |verdict: &SegmentVerdict| {
            self.strips.iter().any(|strip| strip.segments.iter().any(|segment| segment.verdict == *verdict))
        };
        all.into_iter().filter(has).collect()
    }

    /// Renders an SVG element that is `width` pixels wide.
    pub fn svg(&self, language: Language, width: u64, style: StyleSheet) -> String {
        const TOP: u64 = 40;
        const HEADING: u64 = 32;
        let widest = self.strips.iter().map(|strip| strip.label.width()).max().unwrap_or(0) as u64;
        let left = widest * 7 + 24;
        let scale = Scale { from: self.from, to: self.to, size: width.saturating_sub(left + 30).max(100) };
        let mut bottom = TOP;
        let mut tops = Vec::new();
        for (index, strip) in self.strips.iter().enumerate() {
            bottom += self.heading(index).map_or(0, |_| HEADING);
            tops.push(bottom);
            bottom += strip.height();
        }
        let height = bottom + 56;
        let mut out = begin_chart(&self.title, (width, height), style);
        for (index, (strip, top)) in self.strips.iter().zip(tops).enumerate() {
            if let Some(heading) = self.heading(index) {
                out.text("text", &[("class", &"group-heading"), ("x", &left), ("y", &(top - 8))], heading);
            }
            self.strip(&mut out, strip, scale, (left, top));
        }
        out.close();
        out.open("g", &[("class", &"axis")]);
        for tick in scale.ticks(scale.size / 90) {
            let x = left + scale.position(tick);
            out.leaf("line", &[("x1", &x), ("x2", &x), ("y1", &bottom), ("y2", &(bottom + 5))]);
            out.text("text", &[("x", &x), ("y", &(bottom + 18))], &self.unit.format(tick));
        }
        let legend: Vec<&str> = self.verdicts().into_iter().map(SegmentVerdict::class).collect();
        let text = self.verdicts().into_iter().map(|verdict| verdict.title().in_language(language).to_owned());
        out.text("text", &[("x", &(left + scale.size / 2)), ("y", &(bottom + 36))], self.axis.in_language(language));
        out.close();
        out.open("g", &[("class", &"chart legend")]);
        for (index, (class, text)) in legend.into_iter().zip(text).enumerate() {
            let x = left + index as u64 * 90;
            out.leaf("rect", &[("class", &class), ("x", &x), ("y", &(bottom + 42)), ("width", &10), ("height", &10)]);
            out.text("text", &[("x", &(x + 14)), ("y", &(bottom + 51))], &text);
        }
        out.close();
        out.finish()
    }

    fn strip(&self, out: &mut Markup, strip: &Strip, scale: Scale, (left, top): (u64, u64)) {
        let is_grouped = strip.group.is_some();
        let (above, height) = if is_grouped { (0, strip.height()) } else { (8, 16) };
        let middle = top + above + height / 2 + 4;
        out.text("text", &[("class", &"label"), ("x", &(left - 8)), ("y", &middle)], &strip.label);
        let mut last_label_x = if is_grouped { left } else { 0 };
        for (index, segment) in strip.segments.iter().enumerate() {
            let next = strip.segments.get(index + 1);
            let x = left + scale.position(segment.from);
            let end = left + next.map_or(scale.size, |next| scale.position(next.from));
            let size = end.saturating_sub(x).max(1);
            out.leaf(
                "rect",
                &[
                    ("class", &segment.verdict.class()),
                    ("x", &x),
                    ("y", &(top + above)),
                    ("width", &size),
                    ("height", &height),
                ],
            );
            // Label each threshold, unless it is too close to the previous label.
            if index > 0 && x >= last_label_x + 60 {
                let text = self.unit.format(segment.from);
                match (is_grouped, segment.verdict) {
                    (false, _) => out.text("text", &[("class", &"threshold"), ("x", &x), ("y", &(top + 5))], &text),
                    (true, SegmentVerdict::Violated) => {
                        out.text("text", &[("class", &"row-threshold"), ("x", &(x - 5)), ("y", &middle)], &text);
                    }
                    (true, _) => {}
                }
                last_label_x = x;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn strips() -> StripChart {
        let segment = |from, to, verdict| StripSegment { from, to, verdict };
        StripChart {
            title: "a <lock>".into(),
            axis: Text::new("a pause", "暂停"),
            unit: Unit::Micros,
            from: 0,
            to: 20_000_000,
            strips: vec![
                Strip {
                    group: None,
                    label: "互斥".into(),
                    segments: vec![
                        segment(0, 9_999_000, SegmentVerdict::Holds),
                        segment(10_000_000, 15_000_000, SegmentVerdict::Violated),
                        segment(15_001_000, 20_000_000, SegmentVerdict::Unknown),
                    ],
                },
                Strip {
                    group: None,
                    label: "no-overrun".into(),
                    segments: vec![segment(0, 20_000_000, SegmentVerdict::Holds)],
                },
            ],
        }
    }

    #[test]
    fn group_heading_appears_once_above_its_rows() {
        let mut chart = strips();
        chart.strips.iter_mut().for_each(|strip| strip.group = Some("no-overrun".into()));
        for drawn in [chart.text(Language::English, 60), chart.svg(Language::English, 800, StyleSheet::External)] {
            assert!(drawn.find("no-overrun") < drawn.find("互斥"), "{drawn}");
            assert_eq!(drawn.matches("no-overrun").count(), 2, "expected the heading and one row label: {drawn}");
        }
    }

    #[test]
    fn text_chart_aligns_strips() {
        let text = strips().text(Language::English, 60);
        let first = text.lines().next().unwrap_or_default();
        assert!(first.starts_with("      互斥  ··") && first.contains("·█") && first.contains("█?"), "{text}");
        assert!(text.contains("10s") && text.contains("a pause: · holds  █ violated  ? unknown"), "{text}");
    }

    #[test]
    fn svg_escapes_text_and_labels_thresholds() {
        let svg = strips().svg(Language::Chinese, 800, StyleSheet::Embedded);
        assert!(svg.contains("a &lt;lock&gt;") && svg.contains(">10s<") && svg.contains(">15.001s<"), "{svg}");
        assert!(svg.contains("暂停") && svg.ends_with("</svg>\n"));
    }
}
