//! Hides what has not happened yet during playback, which has reached [`Options::present`](super::Options::present).
//!
//! Future shapes are still laid out, so that the picture does not shift as they appear.

use locklab_history::time::Time;

use super::Renderer;
use crate::Point;

impl Renderer<'_> {
    pub(super) fn has_happened(&self, point: Point) -> bool {
        self.options.present.is_none_or(|present| point.event < present.event)
    }

    pub(super) fn has_reached(&self, time: Time) -> bool {
        self.options.present.is_none_or(|present| present.time >= time)
    }

    /// Makes the following shapes and labels appear once `point` has happened.
    pub(super) fn show_from(&mut self, point: Point) {
        self.is_future = !self.has_happened(point);
    }

    pub(super) fn future_class(&self) -> &'static str {
        if self.is_future { " future" } else { "" }
    }

    /// Returns how far a message has come on its way from `start` to `end`.
    pub(super) fn travelled(&self, start: (i64, i64), end: (i64, i64)) -> (i64, i64) {
        let x = self.present_x().min(end.0).max(start.0);
        (x, start.1 + (end.1 - start.1) * (x - start.0) / (end.0 - start.0).max(1))
    }

    /// Returns the x coordinate up to which intervals have grown.
    pub(super) fn present_x(&self) -> i64 {
        let Some(present) = self.options.present else { return i64::MAX };
        self.layout.left + self.axis.x_before(present) - self.scroll_offset()
    }
}
