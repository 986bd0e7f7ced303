//! Zooming, clipping and culling.

use super::Renderer;
use crate::Point;

/// A viewport onto an enlarged time axis.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Zoom {
    /// The width of the whole axis in pixels, at least the plot's width.
    pub axis_width: u32,
    /// The scroll offset in pixels.
    pub offset: i64,
    /// Extra pixels rendered on each side, so that a page can pan before it renders again.
    pub margin: i64,
}

/// Extra pixels rendered so that rounded corners and markers are not cut off.
const OVERDRAW: i64 = 16;

impl Renderer<'_> {
    pub(super) fn scroll_offset(&self) -> i64 {
        self.options.zoom.map_or(0, |zoom| zoom.offset)
    }

    /// Returns the first and last rendered x coordinates.
    pub(super) fn rendered_range(&self) -> (i64, i64) {
        let margin = self.options.zoom.map_or(0, |zoom| zoom.margin) + OVERDRAW;
        (self.layout.left - margin, self.layout.left + self.layout.width + margin)
    }

    /// Returns the indices of the first and last rendered events.
    pub(super) fn rendered_events(&self) -> (u32, u32) {
        let (first, last) = self.rendered_range();
        let event_at = |x: i64| self.axis.event_at(x - self.layout.left + self.scroll_offset());
        (event_at(first).unwrap_or(0), event_at(last).map_or(0, |last| last + 1))
    }

    /// A cheap visibility test that uses event indices instead of positions.
    pub(super) fn may_be_visible(&self, first: Point, last: Point) -> bool {
        last.event >= self.event_range.0 && first.event <= self.event_range.1
    }

    /// Returns whether a pixel range intersects the rendered range.
    pub(super) fn is_visible(&self, from: i64, until: i64) -> bool {
        let (first, last) = self.rendered_range();
        from <= last && until >= first
    }

    /// Clamps a pixel range to the rendered range.
    pub(super) fn clamp_to_rendered(&self, from: i64, until: i64) -> (i64, i64) {
        let (first, last) = self.rendered_range();
        (from.max(first), until.min(last).max(from.max(first)))
    }

    /// Clamps a pixel range to the viewport, unless it is entirely outside it.
    pub(super) fn clamp_to_viewport(&self, from: i64, until: i64) -> (i64, i64) {
        let (left, right) = (self.layout.left, self.layout.left + self.layout.width);
        match from < right && until > left {
            true => (from.max(left), until.min(right)),
            false => (from, until),
        }
    }

    /// Returns the left and right limits for a label near `x`.
    pub(super) fn label_limits(&self, x: i64) -> (i64, i64) {
        let left = self.layout.left - 4;
        let right = i64::from(self.options.width) - 2;
        match self.options.zoom {
            Some(zoom) if x < left || x > right => (left - zoom.margin, right + zoom.margin),
            _ => (left, right),
        }
    }

    /// Opens a group that scrolls with the axis and is clipped to the plot.
    pub(super) fn open_plot(&mut self) {
        if self.options.zoom.is_some() {
            let plot = format!("url(#{}plot)", self.options.prefix);
            self.out.open("g", &[("clip-path", &plot)]);
            self.out.open("g", &[("class", &"moving")]);
        }
    }

    pub(super) fn close_plot(&mut self) {
        if self.options.zoom.is_some() {
            self.out.close();
            self.out.close();
        }
    }

    /// Writes the plot's clip path, which allows a small overhang on the left but excludes the lane names.
    pub(super) fn clip_path(&mut self, height: i64) {
        if self.options.zoom.is_some() {
            let (id, x) = (format!("{}plot", self.options.prefix), (self.layout.left - 8).max(0));
            let width = i64::from(self.options.width) - x;
            self.out.open("clipPath", &[("id", &id)]);
            self.out.leaf("rect", &[("x", &x), ("y", &0), ("width", &width), ("height", &height)]);
            self.out.close();
        }
    }
}
