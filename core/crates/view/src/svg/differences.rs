//! Draws a circled ≠ on elements that differ from another run.

use locklab_i18n::tr;

use super::Renderer;
use super::geometry::Rect;
use super::labels::Priority;
use crate::{Element, Exchange, LaneId, TimelineDifference};

/// The marker's radius in pixels.
const RADIUS: i64 = 8;

impl Renderer<'_> {
    /// Reserves space for the markers. Must run before labels are placed.
    pub(super) fn place_differences(&mut self) {
        let options = self.options;
        for difference in &options.differences {
            let Some((lane, x, y)) = self.marker_position(*difference) else { continue };
            if !self.has_reached(difference.at) {
                continue;
            }
            let right = self.layout.left + self.layout.width + RADIUS;
            if !self.is_visible(x, x) || self.is_merged("differs", (lane, lane), x, 2 * RADIUS + 2) {
                continue;
            }
            let x = if self.options.zoom.is_none() { x.min(right) } else { x };
            self.obstacles.add(Rect::around(x, y, RADIUS));
            self.difference_markers.push((x, y));
        }
    }

    /// Draws a labelled line across all lanes where the runs begin to differ.
    pub(super) fn first_difference(&mut self) {
        let Some(at) = self.options.first_difference.filter(|at| self.has_reached(*at)) else { return };
        let (x, top) = (self.x_at(at), self.layout.lanes.first().map_or(0, |bounds| bounds.top));
        self.segment("first-difference", (x, top), (x, self.layout.axis));
        let rows: Vec<i64> = self.layout.lanes.iter().flat_map(|bounds| bounds.label_rows()).collect();
        let label = tr!("first difference");
        // Playback has reached this time, so the label must not be hidden as part of the future.
        self.is_future = false;
        self.label_beside(Priority::Normal, "in-ink", self.localize(&label), x, &rows);
    }

    /// Draws the markers on top of everything else.
    pub(super) fn differences(&mut self) {
        self.out.open("g", &[("class", &"differs"), ("aria-hidden", &"true")]);
        for (x, y) in std::mem::take(&mut self.difference_markers) {
            self.difference_marker(x, y);
        }
        self.out.close();
    }

    /// Draws one marker centered on `(x, y)`.
    pub(super) fn difference_marker(&mut self, x: i64, y: i64) {
        self.out.leaf("circle", &[("cx", &x), ("cy", &y), ("r", &(RADIUS - 1))]);
        self.out.leaf("path", &[("d", &format!("M{},{} h8 m0,4 h-8 m1,4 l6,-12", x - 4, y - 2))]);
    }

    /// Positions a marker beside an instantaneous element, or on a bar at the time of the difference. A bar that
    /// differs from its start is marked at its midpoint.
    fn marker_position(&self, difference: TimelineDifference) -> Option<(LaneId, i64, i64)> {
        let at = self.x_at(difference.at);
        let beside =
            |x: i64| if x + 3 * RADIUS > i64::from(self.options.width) { x - 2 * RADIUS } else { x + 2 * RADIUS };
        match difference.element {
            Element::Bar(index) => {
                let bar = self.scene.bars.get(index as usize)?;
                let bounds = self.layout.bounds(bar.lane)?;
                let (from, until) = self.clamp_to_viewport(self.x(bar.from), self.x(bar.until));
                let x = if difference.at == bar.from.time { from + (until - from) / 2 } else { at.clamp(from, until) };
                Some((bar.lane, x, bounds.bar_top(bar.row) + bounds.bar_height / 2))
            }
            Element::Exchange(index) => {
                let exchange: &Exchange = self.scene.exchanges.get(index as usize)?;
                let bounds = self.layout.bounds(exchange.server)?;
                Some((exchange.server, beside(self.x(exchange.anchor())), bounds.middle))
            }
            Element::Mark(index) => {
                let mark = self.scene.marks.get(index as usize)?;
                let bounds = self.layout.bounds(mark.lane)?;
                Some((mark.lane, beside(self.x(mark.at)), bounds.bar_top(mark.row) + bounds.bar_height / 2))
            }
            Element::Fold(_) => None,
        }
    }
}
