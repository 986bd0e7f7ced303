//! Draws instantaneous events and folds.

use super::labels::{Rect, text_width};
use super::layout::{BAR_HEIGHT, BAR_STEP, Band, LABEL_FONT_SIZE};
use super::{Renderer, cross, tone_class};
use crate::view::{Element, LaneId, Mark, MarkKind, Prominence};

impl Renderer<'_> {
    pub(super) fn marks(&mut self) {
        self.out.open("g", &[("class", &"marks")]);
        let scene = self.scene;
        self.reserve_faults();
        for prominent in [true, false] {
            for (index, mark) in scene.marks.iter().enumerate() {
                let is_drawn = mark.prominence > Prominence::Low && self.may_be_visible(mark.at, mark.at);
                if is_drawn && (mark.prominence == Prominence::High) == prominent {
                    self.mark(Element::Mark(index as u32), mark);
                }
            }
        }
        self.out.close();
    }

    fn mark(&mut self, element: Element, mark: &Mark) {
        // In a dense timeline, the bar already shows the entry and exit.
        if self.dense && matches!(mark.kind, MarkKind::Entered | MarkKind::Left) {
            return;
        }
        let Some(bounds) = self.layout.bounds(mark.lane) else { return };
        let x = self.x(mark.at);
        if !self.is_visible(x, x) || self.is_merged(kind_name(mark.kind), (mark.lane, mark.lane), x, 4) {
            return;
        }
        let class = tone_class(mark.tone);
        self.group(element, &format!("mark {class}"), mark.at, mark.at);
        let top = bounds.bars + i64::from(mark.row) * BAR_STEP;
        let (bottom, middle) = (top + BAR_HEIGHT, top + BAR_HEIGHT / 2);
        if mark.lane == LaneId(0) {
            let y = bounds.middle;
            self.marker(mark.kind, x, y, y - 5, y + 5);
            let label = self.localize(&mark.label).to_owned();
            let band = self.layout.faults;
            self.place_label(band, &class, x + 4, &label);
        } else {
            self.marker(mark.kind, x, middle, top - 3, bottom + 3);
            let label = self.localize(&mark.label).to_owned();
            let above = Band { top: bounds.bars - 16, rows: 1 };
            let below = Band { top: bounds.bottom - 14, rows: 1 };
            let band =
                if matches!(mark.kind, MarkKind::Expired | MarkKind::Removed | MarkKind::Lost) { below } else { above };
            self.place_label(band, &class, x, &label);
        }
        self.out.close();
    }

    /// Keeps labels off the fault markers.
    fn reserve_faults(&mut self) {
        let Some(bounds) = self.layout.bounds(LaneId(0)) else { return };
        for mark in self.scene.marks.iter().filter(|mark| mark.lane == LaneId(0) && mark.prominence > Prominence::Low) {
            let x = self.x(mark.at);
            self.labels.reserve(Rect { left: x - 7, top: bounds.middle - 8, right: x + 7, bottom: bounds.middle + 8 });
        }
    }

    fn marker(&mut self, kind: MarkKind, x: i64, y: i64, top: i64, bottom: i64) {
        let mut path = |class: &str, d: String| self.out.leaf("path", &[("class", &class), ("d", &d)]);
        match kind {
            MarkKind::Note | MarkKind::End => self.out.leaf("circle", &[("cx", &x), ("cy", &y), ("r", &3)]),
            MarkKind::Entered => path("", format!("M{x},{} l-5,-7 h10 Z", top + 1)),
            MarkKind::Left => path("", format!("M{x},{} l-4,6 h8 Z", bottom - 1)),
            MarkKind::Failed => path("line", cross(x, y, 8)),
            MarkKind::Renewed => path("line", format!("M{},{} l3,4 l6,-8", x - 4, y + 1)),
            MarkKind::Expired => path("line", format!("M{x},{top} V{bottom}")),
            MarkKind::Removed => path("line", format!("M{x},{top} V{bottom} {}", cross(x, y, 8))),
            MarkKind::Lost => path("line", format!("M{x},{top} l-3,6 l6,6 l-6,6 l3,6")),
            MarkKind::Fault => path("", format!("M{},{} l-6,8 h4 l-3,8 l9,-10 h-5 l4,-6 Z", x + 2, y - 8)),
            MarkKind::Recovery => self.out.leaf("circle", &[("cx", &x), ("cy", &y), ("r", &4)]),
            MarkKind::ClockFault => {
                path("line", format!("M{x},{} m-6,0 a6,6 0 1,0 12,0 a6,6 0 1,0 -12,0 M{x},{} v-4 M{x},{y} h3", y, y))
            }
            MarkKind::Promoted => path("", format!("M{},{} l4,-6 l3,5 l3,-5 l4,6 v4 h-14 Z", x - 7, y + 2)),
        }
    }

    /// Draws each fold as a dotted line with a repeat count.
    pub(super) fn folds(&mut self) {
        self.out.open("g", &[("class", &"folds")]);
        let scene = self.scene;
        for (index, fold) in scene.folds.iter().enumerate() {
            let Some(bounds) = self.layout.bounds(fold.client) else { continue };
            let (from, until) = (self.x(fold.from), self.x(fold.until));
            if !self.is_visible(from, until) || self.is_merged("fold", (fold.client, fold.server), until, 2) {
                continue;
            }
            let (from, until) = self.clamp_to_rendered(from, until);
            let tone = match scene.lanes[usize::from(fold.client.0)].owner {
                crate::view::LaneOwner::Client(client) => tone_class(crate::view::Tone::Client(client)),
                _ => "plain".into(),
            };
            self.group(Element::Fold(index as u32), &format!("fold {tone}"), fold.from, fold.until);
            let y = bounds.bars + BAR_HEIGHT + 4;
            self.out.leaf("line", &[("x1", &from), ("x2", &until), ("y1", &y), ("y2", &y)]);
            let label = self.localize(&fold.label).to_owned();
            let width = text_width(&label, LABEL_FONT_SIZE);
            let left = self.clamp_to_viewport(from, until).0 + 4;
            let top = bounds.bars - 16;
            if self.labels.reserve(Rect { left, top, right: left + width, bottom: top + 14 }) {
                self.placed_labels.push((tone.clone(), left, top + 11, label));
            }
            self.out.close();
        }
        self.out.close();
    }
}

fn kind_name(kind: MarkKind) -> &'static str {
    match kind {
        MarkKind::Note => "note",
        MarkKind::Entered => "entered",
        MarkKind::Left => "left",
        MarkKind::Failed => "failed",
        MarkKind::Renewed => "renewed",
        MarkKind::Expired => "expired",
        MarkKind::Removed => "removed",
        MarkKind::Lost => "lost",
        MarkKind::Fault => "fault",
        MarkKind::Recovery => "recovery",
        MarkKind::ClockFault => "clock-fault",
        MarkKind::Promoted => "promoted",
        MarkKind::End => "end",
    }
}
