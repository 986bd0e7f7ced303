//! Draws intervals, such as critical sections, leases and pauses.

use std::collections::BTreeMap;

use super::labels::{Rect, text_width};
use super::layout::{BAR, BAR_STEP, SMALL};
use super::{Pen, tone_class};
use crate::view::{Bar, BarKind, Element, LaneId, Point};

impl Pen<'_> {
    /// Draws bars back to front, so that faults appear on top of lock state.
    pub(super) fn bars(&mut self) {
        self.out.open("g", &[("class", &"bars")]);
        let bars = self.scene.bars.iter().enumerate().filter(|(_, bar)| self.is_near(bar.from, bar.until));
        let bars: Vec<(usize, &Bar)> = bars.collect();
        let sections = Sections::of(&bars);
        // Reserve space for fault labels first, because the hatching hides any label beneath it.
        let pills: BTreeMap<usize, Rect> =
            bars.iter().filter_map(|(index, bar)| Some((*index, self.room_for_pill(bar)?))).collect();
        for depth in 0..4 {
            for (index, bar) in bars.iter().filter(|(_, bar)| depth_of(bar.kind) == depth) {
                self.bar(Element::Bar(*index as u32), bar, &sections, pills.get(index));
            }
        }
        self.out.close();
    }

    fn bar(&mut self, element: Element, bar: &Bar, sections: &Sections, pill: Option<&Rect>) {
        let Some(place) = self.layout.place(bar.lane) else { return };
        let (from, until) = (self.x(bar.from), self.x(bar.until));
        // Merge adjacent bars that are too narrow to see.
        let gap = if until - from < 2 { 3 } else { i64::MIN / 4 };
        let empty = bar.from.at == bar.until.at && !matches!(bar.kind, BarKind::Section);
        // Dense timelines omit work bars within a critical section.
        let is_inside = bar.kind == BarKind::Work && sections.contain(bar);
        if is_inside && self.dense {
            return;
        }
        if empty || !self.is_visible(from, until) || self.is_merged(class(bar.kind), (bar.lane, bar.lane), until, gap) {
            return;
        }
        let (from, until) = self.within_reach(from, until);
        let seen = self.in_sight(from, until);
        let width = (until - from).max(2);
        let row = i64::from(bar.row);
        let top = place.bars + row * BAR_STEP;
        let mut classes = format!("{} {}", class(bar.kind), tone_class(bar.tone));
        if bar.kind == BarKind::Work && !is_inside {
            classes.push_str(" outside");
        }
        self.group(element, &classes, bar.from, bar.until);
        let label = self.localize(&bar.label).to_owned();
        match bar.kind {
            BarKind::Section | BarKind::Lease | BarKind::Record => {
                self.rect(from, top, width, BAR, 4);
                self.inside(seen, top, &label);
            }
            BarKind::Waiting | BarKind::ClockOff => {
                let y = if bar.kind == BarKind::Waiting { top + BAR / 2 } else { place.bottom - 3 };
                self.out.leaf("line", &[("x1", &from), ("x2", &until), ("y1", &y), ("y2", &y)]);
                if bar.kind == BarKind::ClockOff {
                    self.beside_line(seen, y - 4, &label);
                }
            }
            BarKind::Work => {
                let y = top + BAR - 4;
                self.out
                    .leaf("line", &[("x1", &(from + 2)), ("x2", &(until - 2).max(from + 3)), ("y1", &y), ("y2", &y)]);
                self.work_label(seen, y - 3, &label);
            }
            BarKind::Paused | BarKind::Down => {
                let hatch = format!("url(#{}hatch)", self.options.prefix);
                let (top, height) = (place.bars - 4, place.bottom - place.bars);
                self.out.leaf(
                    "rect",
                    &[("x", &from), ("y", &top), ("width", &width), ("height", &height), ("rx", &4), ("fill", &hatch)],
                );
                pill.into_iter().for_each(|rect| self.pill(rect, &label));
            }
            BarKind::Dead => {
                let y = place.middle;
                let (top, height) = (y - 6, 12);
                self.out.leaf("rect", &[("x", &from), ("y", &top), ("width", &width), ("height", &height)]);
                self.out.leaf("line", &[("x1", &from), ("x2", &until), ("y1", &y), ("y2", &y)]);
            }
            BarKind::Cut | BarKind::Slow => {
                let top = place.bars + row * 18;
                self.rect(from, top, width, 15, 3);
                self.inside(seen, top - 4, &label);
            }
        }
        self.out.close();
    }

    fn rect(&mut self, x: i64, y: i64, width: i64, height: i64, round: i64) {
        self.out.leaf("rect", &[("x", &x), ("y", &y), ("width", &width), ("height", &height), ("rx", &round)]);
    }

    /// Draws a label inside a bar, if it fits.
    fn inside(&mut self, (from, until): (i64, i64), top: i64, label: &str) {
        let width = text_width(label, SMALL);
        let rect = Rect { left: from + 2, top: top + 4, right: from + 10 + width, bottom: top + 18 };
        if rect.right <= until + 2 && self.labels.take(rect) {
            self.out.text("text", &[("x", &(from + 6)), ("y", &(top + 15))], label);
        }
    }

    /// Draws a label centered above a line, if it fits.
    fn beside_line(&mut self, (from, until): (i64, i64), y: i64, label: &str) {
        let width = text_width(label, SMALL);
        let left = from + (until - from - width) / 2;
        let rect = Rect { left, top: y - 11, right: left + width, bottom: y + 2 };
        if width + 4 <= until - from && self.labels.take(rect) {
            self.out.text("text", &[("x", &left), ("y", &y)], label);
        }
    }

    /// Draws the duration at the start of a work bar, if it fits.
    fn work_label(&mut self, (from, until): (i64, i64), y: i64, label: &str) {
        let width = text_width(label, SMALL);
        let rect = Rect { left: from + 3, top: y - 11, right: from + 3 + width, bottom: y + 2 };
        if rect.right <= until && self.labels.take(rect) {
            self.out.text("text", &[("x", &rect.left), ("y", &y)], label);
        }
    }

    /// Reserves space for the label at the start of a hatched bar, if it fits.
    fn room_for_pill(&mut self, bar: &Bar) -> Option<Rect> {
        let place = self.layout.place(bar.lane).filter(|_| matches!(bar.kind, BarKind::Paused | BarKind::Down))?;
        let (from, until) = (self.x(bar.from), self.x(bar.until));
        let (from, until) = self.in_sight(from, until);
        let width = text_width(self.localize(&bar.label), SMALL) + 14;
        let left = from + 9;
        let rect = Rect { left, top: place.middle - 9, right: left + width, bottom: place.middle + 9 };
        (width + 6 <= until - from && self.labels.take(rect)).then_some(rect)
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
    fn of(bars: &[(usize, &Bar)]) -> Sections {
        let mut sections: BTreeMap<LaneId, Vec<(Point, Point)>> = BTreeMap::new();
        for (_, bar) in bars.iter().filter(|(_, bar)| bar.kind == BarKind::Section) {
            let lane = sections.entry(bar.lane).or_default();
            let latest = lane.last().map_or(bar.until, |(_, latest)| bar.until.max(*latest));
            lane.push((bar.from, latest));
        }
        Sections(sections)
    }

    /// Returns whether `work` starts within a critical section.
    fn contain(&self, work: &Bar) -> bool {
        let Some(lane) = self.0.get(&work.lane) else { return false };
        let begun = lane.partition_point(|(from, _)| *from <= work.from);
        begun.checked_sub(1).is_some_and(|last| work.from < lane[last].1)
    }
}

fn depth_of(kind: BarKind) -> u8 {
    match kind {
        BarKind::Waiting => 0,
        BarKind::Record | BarKind::Lease | BarKind::Section => 1,
        BarKind::Paused | BarKind::Down | BarKind::Dead | BarKind::Cut | BarKind::Slow => 2,
        BarKind::Work | BarKind::ClockOff => 3,
    }
}

/// Returns the CSS class of a bar.
pub(super) fn class(kind: BarKind) -> &'static str {
    match kind {
        BarKind::Waiting => "waiting",
        BarKind::Section => "section",
        BarKind::Work => "work",
        BarKind::Paused => "paused",
        BarKind::Dead => "dead",
        BarKind::Lease => "lease",
        BarKind::Record => "record",
        BarKind::Down => "down",
        BarKind::Slow => "slow",
        BarKind::Cut => "cut",
        BarKind::ClockOff => "clock-off",
    }
}
//@ place bounds, is_inside in_section, seen visible, inside inner_label, beside_line line_label, room_for_pill reserve_pill, of new, contain contains, round radius, depth_of z_index
