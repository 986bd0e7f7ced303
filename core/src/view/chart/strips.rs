//! Strip charts, which show each property's verdict over a parameter range.
//!
//! With a second parameter, each property becomes a group of strips, one for each value of that parameter.

use std::fmt::Write as _;

use unicode_width::UnicodeWidthStr;

use super::scale::Scale;
use super::{Unit, paper};
use crate::i18n::{Language, Text};
use crate::tr;
use crate::view::markup::Markup;
use crate::view::svg::StyleSheet;

/// The verdict shown by a segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tone {
    /// The property holds.
    Held,
    /// The property is violated.
    Broken,
    /// The result is unknown.
    Unknown,
}

/// An inclusive parameter range with a single verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Piece {
    /// The first value.
    pub from: u64,
    /// The last value.
    pub to: u64,
    /// The verdict.
    pub tone: Tone,
}

/// One row of a strip chart.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Strip {
    /// The heading shared by consecutive strips of a two-parameter chart.
    pub map: Option<String>,
    /// The row label.
    pub label: String,
    /// The segments, in ascending order.
    pub pieces: Vec<Piece>,
}

/// A stack of strips with a shared x axis.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Strips {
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

impl Tone {
    fn sign(self) -> char {
        match self {
            Tone::Held => '·',
            Tone::Broken => '█',
            Tone::Unknown => '?',
        }
    }

    fn class(self) -> &'static str {
        match self {
            Tone::Held => "held",
            Tone::Broken => "broken",
            Tone::Unknown => "unknown",
        }
    }

    fn title(self) -> Text {
        match self {
            Tone::Held => tr!("holds", "成立"),
            Tone::Broken => tr!("violated", "违反"),
            Tone::Unknown => tr!("unknown", "无法判定"),
        }
    }
}

impl Strip {
    /// Creates a strip for `property`. In a two-parameter chart, `row` is the second parameter's value.
    pub fn new(property: String, row: Option<String>, pieces: Vec<Piece>) -> Strip {
        match row {
            Some(label) => Strip { map: Some(property), label, pieces },
            None => Strip { map: None, label: property, pieces },
        }
    }

    /// Returns the height in pixels, including threshold labels.
    fn height(&self) -> u64 {
        if self.map.is_some() { 20 } else { 34 }
    }
}

impl Strips {
    /// Renders the chart as text for a terminal that is `columns` wide.
    pub fn text(&self, language: Language, columns: usize) -> String {
        let label = self.strips.iter().map(|strip| strip.label.width()).max().unwrap_or(0);
        let scale = Scale { from: self.from, to: self.to, size: columns.saturating_sub(label + 3).max(10) as u64 };
        let mut page = String::new();
        for (index, strip) in self.strips.iter().enumerate() {
            if let Some(heading) = self.heading(index) {
                let _ = writeln!(page, "{}{}  {heading}", if index > 0 { "\n" } else { "" }, " ".repeat(label));
            }
            let gap = " ".repeat(label - strip.label.width());
            let cells: String = (0..scale.size).map(|column| self.sign(strip, scale, column)).collect();
            let _ = writeln!(page, "{gap}{}  {cells}", strip.label);
        }
        let mut ruler = String::new();
        for tick in scale.ticks(scale.size / 12) {
            let words = self.unit.show(tick);
            let place = scale.place(tick) as usize;
            if place >= ruler.width() && place + words.width() <= scale.size as usize + 1 {
                let _ = write!(ruler, "{}{words} ", " ".repeat(place - ruler.width()));
            }
        }
        let _ = writeln!(page, "{}  {}", " ".repeat(label), ruler.trim_end());
        let legend: Vec<String> = self
            .tones()
            .into_iter()
            .map(|tone| format!("{} {}", tone.sign(), tone.title().in_language(language)))
            .collect();
        let key = tr!("{axis}: {legend}", "{axis}：{legend}", axis = self.axis, legend = legend.join("  "));
        let _ = writeln!(page, "{}  {}", " ".repeat(label), key.in_language(language));
        page
    }

    /// Returns the group heading if strip `index` is the first of its group.
    fn heading(&self, index: usize) -> Option<&str> {
        let map = self.strips[index].map.as_deref()?;
        let before = index.checked_sub(1).and_then(|before| self.strips[before].map.as_deref());
        (before != Some(map)).then_some(map)
    }

    /// Returns the symbol for the worst verdict in a terminal column.
    fn sign(&self, strip: &Strip, scale: Scale, column: u64) -> char {
        let touches = |piece: &&Piece| (scale.place(piece.from)..=scale.place(piece.to)).contains(&column);
        let tones = || strip.pieces.iter().filter(touches).map(|piece| piece.tone);
        let worst = [Tone::Broken, Tone::Unknown, Tone::Held].into_iter().find(|tone| tones().any(|one| one == *tone));
        // A column between two samples takes the earlier sample's verdict.
        let before =
            || strip.pieces.iter().rev().find(|piece| scale.place(piece.from) <= column).map(|piece| piece.tone);
        worst.or_else(before).map_or(' ', Tone::sign)
    }

    fn tones(&self) -> Vec<Tone> {
        let all = [Tone::Held, Tone::Broken, Tone::Unknown];
        let has = |tone: &Tone| self.strips.iter().any(|strip| strip.pieces.iter().any(|piece| piece.tone == *tone));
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
        let mut out = paper(&self.title, (width, height), style);
        for (index, (strip, top)) in self.strips.iter().zip(tops).enumerate() {
            if let Some(heading) = self.heading(index) {
                out.text("text", &[("class", &"map"), ("x", &left), ("y", &(top - 8))], heading);
            }
            self.strip(&mut out, strip, scale, (left, top));
        }
        out.close();
        out.open("g", &[("class", &"axis")]);
        for tick in scale.ticks(scale.size / 90) {
            let x = left + scale.place(tick);
            out.leaf("line", &[("x1", &x), ("x2", &x), ("y1", &bottom), ("y2", &(bottom + 5))]);
            out.text("text", &[("x", &x), ("y", &(bottom + 18))], &self.unit.show(tick));
        }
        let legend: Vec<&str> = self.tones().into_iter().map(Tone::class).collect();
        let words = self.tones().into_iter().map(|tone| tone.title().in_language(language).to_owned());
        out.text("text", &[("x", &(left + scale.size / 2)), ("y", &(bottom + 36))], self.axis.in_language(language));
        out.close();
        out.open("g", &[("class", &"chart legend")]);
        for (index, (class, words)) in legend.into_iter().zip(words).enumerate() {
            let x = left + index as u64 * 90;
            out.leaf("rect", &[("class", &class), ("x", &x), ("y", &(bottom + 42)), ("width", &10), ("height", &10)]);
            out.text("text", &[("x", &(x + 14)), ("y", &(bottom + 51))], &words);
        }
        out.close();
        out.finish()
    }

    fn strip(&self, out: &mut Markup, strip: &Strip, scale: Scale, (left, top): (u64, u64)) {
        let is_map = strip.map.is_some();
        let (above, height) = if is_map { (0, strip.height()) } else { (8, 16) };
        let middle = top + above + height / 2 + 4;
        out.text("text", &[("class", &"label"), ("x", &(left - 8)), ("y", &middle)], &strip.label);
        let mut last_word = if is_map { left } else { 0 };
        for (index, piece) in strip.pieces.iter().enumerate() {
            let next = strip.pieces.get(index + 1);
            let x = left + scale.place(piece.from);
            let end = left + next.map_or(scale.size, |next| scale.place(next.from));
            let size = end.saturating_sub(x).max(1);
            out.leaf(
                "rect",
                &[
                    ("class", &piece.tone.class()),
                    ("x", &x),
                    ("y", &(top + above)),
                    ("width", &size),
                    ("height", &height),
                ],
            );
            // Label each threshold, unless it is too close to the previous label.
            if index > 0 && x >= last_word + 60 {
                let words = self.unit.show(piece.from);
                match (is_map, piece.tone) {
                    (false, _) => out.text("text", &[("class", &"edge"), ("x", &x), ("y", &(top + 5))], &words),
                    (true, Tone::Broken) => {
                        out.text("text", &[("class", &"border"), ("x", &(x - 5)), ("y", &middle)], &words);
                    }
                    (true, _) => {}
                }
                last_word = x;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn strips() -> Strips {
        let piece = |from, to, tone| Piece { from, to, tone };
        Strips {
            title: "a <lock>".into(),
            axis: tr!("a pause", "暂停"),
            unit: Unit::Micros,
            from: 0,
            to: 20_000_000,
            strips: vec![
                Strip {
                    map: None,
                    label: "互斥".into(),
                    pieces: vec![
                        piece(0, 9_999_000, Tone::Held),
                        piece(10_000_000, 15_000_000, Tone::Broken),
                        piece(15_001_000, 20_000_000, Tone::Unknown),
                    ],
                },
                Strip { map: None, label: "no-overrun".into(), pieces: vec![piece(0, 20_000_000, Tone::Held)] },
            ],
        }
    }

    #[test]
    fn a_map_has_its_name_once_above_its_rows() {
        let mut map = strips();
        map.strips.iter_mut().for_each(|strip| strip.map = Some("no-overrun".into()));
        for drawn in [map.text(Language::English, 60), map.svg(Language::English, 800, StyleSheet::Outside)] {
            assert!(drawn.find("no-overrun") < drawn.find("互斥"), "{drawn}");
            assert_eq!(drawn.matches("no-overrun").count(), 2, "expected the heading and one row label: {drawn}");
        }
    }

    #[test]
    fn strips_stand_under_one_another_in_a_terminal() {
        let text = strips().text(Language::English, 60);
        let first = text.lines().next().unwrap_or_default();
        assert!(first.starts_with("      互斥  ··") && first.contains("·█") && first.contains("█?"), "{text}");
        assert!(text.contains("10s") && text.contains("a pause: · holds  █ violated  ? unknown"), "{text}");
    }

    #[test]
    fn a_drawing_escapes_its_words_and_writes_its_edges() {
        let svg = strips().svg(Language::Chinese, 800, StyleSheet::Inside);
        assert!(svg.contains("a &lt;lock&gt;") && svg.contains(">10s<") && svg.contains(">15.001s<"), "{svg}");
        assert!(svg.contains("暂停") && svg.ends_with("</svg>\n"));
    }
}
//@ Held Holds, Broken Violated, Piece StripSegment, piece segment, pieces segments, Strips StripChart, map group, is_map is_grouped, sign symbol, words text, place position, page out, last_word last_label_x, one other, a_map_has_its_name_once_above_its_rows group_heading_appears_once_above_its_rows, strips_stand_under_one_another_in_a_terminal text_chart_aligns_strips, a_drawing_escapes_its_words_and_writes_its_edges svg_escapes_text_and_labels_thresholds
