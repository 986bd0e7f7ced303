//! Draws intervals, such as critical sections, leases and pauses.

use std::collections::BTreeMap;

use super::labels::{Rect, text_width};
use super::layout::{BAR_HEIGHT, BAR_STEP, LABEL_FONT_SIZE};
use super::{Renderer, tone_class};
use crate::view::{Bar, BarKind, Element, LaneId, Point};

impl Renderer<'_> {
    /// Draws bars back to front, so that faults appear on top of lock state.
    pub(super) fn bars(&mut self) {
        self.out.open("g", &[("class", &"bars")]);
        let bars = self.scene.bars.iter().enumerate().filter(|(_, bar)| self.may_be_visible(bar.from, bar.until));
        let bars: Vec<(usize, &Bar)> = bars.collect();
        let sections = Sections::new(&bars);
        // Reserve space for fault labels first, because the hatching hides any label beneath it.
        let pills: BTreeMap<usize, Rect> =
            bars.iter().filter_map(|(index, bar)| Some((*index, self.reserve_pill(bar)?))).collect();
        for depth in 0..4 {
            for (index, bar) in bars.iter().filter(|(_, bar)| z_index(bar.kind) == depth) {
                self.bar(Element::Bar(*index as u32), bar, &sections, pills.get(index));
            }
        }
        self.out.close();
    }

    fn bar(&mut self, element: Element, bar: &Bar, sections: &Sections, pill: Option<&Rect>) {
        let Some(bounds) = self.layout.bounds(bar.lane) else { return };
        let (from, until) = (self.x(bar.from), self.x(bar.until));
        // Merge adjacent bars that are too narrow to see.
        let gap = if until - from < 2 { 3 } else { i64::MIN / 4 };
        let empty = bar.from.time == bar.until.time && !matches!(bar.kind, BarKind::Section);
        // Dense timelines omit work bars within a critical section.
        let in_section = bar.kind == BarKind::Work && sections.contains(bar);
        if in_section && self.dense {
            return;
        }
        if empty || !self.is_visible(from, until) || self.is_merged(class(bar.kind), (bar.lane, bar.lane), until, gap) {
            return;
        }
        let (from, until) = self.clamp_to_rendered(from, until);
        let visible = self.clamp_to_viewport(from, until);
        let width = (until - from).max(2);
        let row = i64::from(bar.row);
        let top = bounds.bars + row * BAR_STEP;
        let mut classes = format!("{} {}", class(bar.kind), tone_class(bar.tone));
        if bar.kind == BarKind::Work && !in_section {
            classes.push_str(" outside");
        }
        self.group(element, &classes, bar.from, bar.until);
        let label = self.localize(&bar.label).to_owned();
        match bar.kind {
            BarKind::Section | BarKind::Lease | BarKind::Record => {
                self.rect(from, top, width, BAR_HEIGHT, 4);
                self.inner_label(visible, top, &label);
            }
            BarKind::Waiting | BarKind::ClockOffset => {
                let y = if bar.kind == BarKind::Waiting { top + BAR_HEIGHT / 2 } else { bounds.bottom - 3 };
                self.out.leaf("line", &[("x1", &from), ("x2", &until), ("y1", &y), ("y2", &y)]);
                if bar.kind == BarKind::ClockOffset {
                    self.line_label(visible, y - 4, &label);
                }
            }
            BarKind::Work => {
                let y = top + BAR_HEIGHT - 4;
                self.out
                    .leaf("line", &[("x1", &(from + 2)), ("x2", &(until - 2).max(from + 3)), ("y1", &y), ("y2", &y)]);
                self.work_label(visible, y - 3, &label);
            }
            BarKind::Paused | BarKind::Down => {
                let hatch = format!("url(#{}hatch)", self.options.prefix);
                let (top, height) = (bounds.bars - 4, bounds.bottom - bounds.bars);
                self.out.leaf(
                    "rect",
                    &[("x", &from), ("y", &top), ("width", &width), ("height", &height), ("rx", &4), ("fill", &hatch)],
                );
                pill.into_iter().for_each(|rect| self.pill(rect, &label));
            }
            BarKind::Crashed => {
                let y = bounds.middle;
                let (top, height) = (y - 6, 12);
                self.out.leaf("rect", &[("x", &from), ("y", &top), ("width", &width), ("height", &height)]);
                self.out.leaf("line", &[("x1", &from), ("x2", &until), ("y1", &y), ("y2", &y)]);
            }
            BarKind::Partition | BarKind::Slow => {
                let top = bounds.bars + row * 18;
                self.rect(from, top, width, 15, 3);
                self.inner_label(visible, top - 4, &label);
            }
        }
        self.out.close();
    }

    fn rect(&mut self, x: i64, y: i64, width: i64, height: i64, radius: i64) {
        self.out.leaf("rect", &[("x", &x), ("y", &y), ("width", &width), ("height", &height), ("rx", &radius)]);
    }

    /// Draws a label inside a bar, if it fits.
    fn inner_label(&mut self, (from, until): (i64, i64), top: i64, label: &str) {
        let width = text_width(label, LABEL_FONT_SIZE);
        let rect = Rect { left: from + 2, top: top + 4, right: from + 10 + width, bottom: top + 18 };
        if rect.right <= until + 2 && self.labels.reserve(rect) {
            self.out.text("text", &[("x", &(from + 6)), ("y", &(top + 15))], label);
        }
    }

    /// Draws a label centered above a line, if it fits.
    fn line_label(&mut self, (from, until): (i64, i64), y: i64, label: &str) {
        let width = text_width(label, LABEL_FONT_SIZE);
        let left = from + (until - from - width) / 2;
        let rect = Rect { left, top: y - 11, right: left + width, bottom: y + 2 };
        if width + 4 <= until - from && self.labels.reserve(rect) {
            self.out.text("text", &[("x", &left), ("y", &y)], label);
        }
    }

    /// Draws the duration at the start of a work bar, if it fits.
    fn work_label(&mut self, (from, until): (i64, i64), y: i64, label: &str) {
        let width = text_width(label, LABEL_FONT_SIZE);
        let rect = Rect { left: from + 3, top: y - 11, right: from + 3 + width, bottom: y + 2 };
        if rect.right <= until && self.labels.reserve(rect) {
            self.out.text("text", &[("x", &rect.left), ("y", &y)], label);
        }
    }

    /// Reserves space for the label at the start of a hatched bar, if it fits.
    fn reserve_pill(&mut self, bar: &Bar) -> Option<Rect> {
        let bounds = self.layout.bounds(bar.lane).filter(|_| matches!(bar.kind, BarKind::Paused | BarKind::Down))?;
        let (from, until) = (self.x(bar.from), self.x(bar.until));
        let (from, until) = self.clamp_to_viewport(from, until);
        let width = text_width(self.localize(&bar.label), LABEL_FONT_SIZE) + 14;
        let left = from + 9;
        let rect = Rect { left, top: bounds.middle - 9, right: left + width, bottom: bounds.middle + 9 };
        (width + 6 <= until - from && self.labels.reserve(rect)).then_some(rect)
    }

    fn pill(&mut self, rect: &Rect, label: &str) {
        let (x, y, width) = (rect.left, rect.top, rect.right - rect.left);
        self.out
            .leaf("rect", &[("class", &"pill"), ("x", &x), ("y", &y), ("width", &width), ("height", &18), ("rx", &9)]);
        self.out.text("text", &[("x", &(x + 7)), ("y", &(y + 13))], label);
    }
}

/// Each lane's critical sections as `(start, latest end so far)`, sorted for binary search.
struct Sections(BTreeMap<LaneId, Vec<(Point, Point)>>);

impl Sections {
    fn new(bars: &[(usize, &Bar)]) -> Sections {
        let mut sections: BTreeMap<LaneId, Vec<(Point, Point)>> = BTreeMap::new();
        for (_, bar) in bars.iter().filter(|(_, bar)| bar.kind == BarKind::Section) {
            let lane = sections.entry(bar.lane).or_default();
            let latest = lane.last().map_or(bar.until, |(_, latest)| bar.until.max(*latest));
            lane.push((bar.from, latest));
        }
        Sections(sections)
    }

    /// Returns whether `work` starts within a critical section.
    fn contains(&self, work: &Bar) -> bool {
        let Some(lane) = self.0.get(&work.lane) else { return false };
        let begun = lane.partition_point(|(from, _)| *from <= work.from);
        begun.checked_sub(1).is_some_and(|last| work.from < lane[last].1)
    }
}

fn z_index(kind: BarKind) -> u8 {
    match kind {
        BarKind::Waiting => 0,
        BarKind::Record | BarKind::Lease | BarKind::Section => 1,
        BarKind::Paused | BarKind::Down | BarKind::Crashed | BarKind::Partition | BarKind::Slow => 2,
        BarKind::Work | BarKind::ClockOffset => 3,
    }
}

/// Returns the CSS class of a bar.
pub(super) fn class(kind: BarKind) -> &'static str {
    match kind {
        BarKind::Waiting => "waiting",
        BarKind::Section => "section",
        BarKind::Work => "work",
        BarKind::Paused => "paused",
        BarKind::Crashed => "crashed",
        BarKind::Lease => "lease",
        BarKind::Record => "record",
        BarKind::Down => "down",
        BarKind::Slow => "slow",
        BarKind::Partition => "partition",
        BarKind::ClockOffset => "clock-offset",
    }
}
