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
        self.appears_at = point.time;
    }

    /// Opens a group of shapes that appear at the time `at`.
    pub(super) fn open_from(&mut self, at: Time, has_happened: bool) {
        match has_happened {
            true => self.out.open("g", &[("data-at", &at.0)]),
            false => self.out.open("g", &[("class", &"future"), ("data-at", &at.0)]),
        }
    }

    /// Returns the time at which intervals have grown up to `x`.
    pub(super) fn time_at(&self, x: i64) -> Time {
        self.axis.time_at((x - self.layout.left + self.scroll_offset()).clamp(0, self.axis.width()))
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
