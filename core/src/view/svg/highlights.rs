//! Draws each violation as a shaded region with a bracket and a caption.

use super::Renderer;
use super::captions::ICON_WIDTH;
use super::labels::Rect;
use super::layout::ROW_HEIGHT;
use crate::view::{Highlight, LaneOwner};

impl Renderer<'_> {
    pub(super) fn highlights(&mut self) {
        self.out.open("g", &[("class", &"highlights")]);
        let scene = self.scene;
        for (index, highlight) in scene.highlights.iter().enumerate() {
            self.highlight(index, highlight);
        }
        self.out.close();
    }

    fn highlight(&mut self, index: usize, highlight: &Highlight) {
        let start = highlight.start(self.scene);
        let from = self.x(start);
        let until = self.x_at(highlight.until_in(self.scene));
        let until = until.max(from);
        if !self.is_visible(from, until) {
            return;
        }
        let is_involved = |owner: LaneOwner| match owner {
            LaneOwner::Client(client) => highlight.clients.contains(&client),
            LaneOwner::Resource => highlight.involves_resource,
            LaneOwner::Faults | LaneOwner::Lock(_) | LaneOwner::Node(_) => false,
        };
        let lanes: Vec<_> = self
            .layout
            .lanes
            .iter()
            .filter(|bounds| is_involved(self.scene.lanes[usize::from(bounds.lane.0)].owner))
            .copied()
            .collect();
        let id = format!("{}highlight-{index}", self.options.prefix);
        let (at, x) = (highlight.from.0, from - self.layout.left);
        let (from, until) = self.clamp_to_rendered(from, until);
        self.out.open(
            "g",
            &[
                ("id", &id),
                ("class", &"element highlight broken"),
                ("data-x", &x),
                ("data-at", &at),
                ("data-first", &start.event),
                ("data-until", &highlight.until_in(self.scene).0),
            ],
        );
        let description = self.localize(&highlight.description).to_owned();
        self.title(&description);
        let width = (until - from).max(2);
        for bounds in &lanes {
            let height = bounds.bottom - bounds.top;
            self.out.leaf(
                "rect",
                &[("class", &"shade"), ("x", &from), ("y", &bounds.top), ("width", &width), ("height", &height)],
            );
        }
        self.caption(index, from, until);
        self.out.close();
    }

    /// Draws the caption above the lanes, with a bracket that spans the violation.
    fn caption(&mut self, index: usize, from: i64, until: i64) {
        let (band, caption) = (self.layout.violations, &self.layout.captions[index]);
        let (lines, width) = (&caption.lines, caption.width);
        let (visible_from, _) = self.clamp_to_viewport(from, until);
        let (first, edge) = self.label_limits(visible_from);
        let first = if self.options.zoom.is_none() { 2 } else { first };
        let left = visible_from.min(edge - width).max(first);
        let height = lines.len() as i64 * ROW_HEIGHT;
        let candidates = (0..band.rows)
            .map(|row| band.top + row * ROW_HEIGHT)
            .filter(|top| top + height <= band.top + band.rows * ROW_HEIGHT);
        let candidates =
            candidates.map(|top| Rect { left, top, right: (left + width).max(until), bottom: top + height - 1 });
        let Some(Rect { top, .. }) = self.labels.reserve_first(candidates.collect::<Vec<_>>()) else { return };
        self.out.leaf("path", &[("class", &"warning-icon"), ("d", &format!("M{},{} l6,10 h-12 Z", left + 7, top + 2))]);
        for (row, line) in (0..).zip(lines) {
            self.out.text("text", &[("x", &(left + ICON_WIDTH)), ("y", &(top + row * ROW_HEIGHT + 11))], line);
        }
        let under = top + height;
        let bottom = self.layout.lanes.first().map_or(top, |bounds| bounds.top);
        let path = format!("M{from},{bottom} V{} H{until} V{}", under - 2, (under + 2).min(bottom));
        self.out.leaf("path", &[("d", &path)]);
    }
}
