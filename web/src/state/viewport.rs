//! Zooming and panning of the time axis.

use locklab_core::view::svg::Zoom;

use super::{Cursor, TRACK_LENGTH};

/// The visible part of the time axis, in track units. It always lies within the track.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Viewport {
    /// The left edge.
    pub from: i64,
    /// The width.
    pub length: i64,
}

/// A zoom or pan operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ViewportAction {
    /// Zooms in around the cursor.
    ZoomIn,
    /// Zooms out around the cursor.
    ZoomOut,
    /// Shows the whole run.
    ResetZoom,
    /// Zooms around a fixed point.
    ZoomAt {
        /// The fixed point, in track units.
        x: i64,
        /// The new width as a percentage of the current width.
        percent: u32,
    },
    /// Pans by a number of track units.
    Pan(i64),
    /// Pans by a percentage of the viewport width.
    PanPercent(i64),
}

const ALL: i64 = TRACK_LENGTH as i64;

/// The width at maximum zoom, which is enough to resolve a microsecond in most runs.
const SHORTEST: i64 = ALL / 16_384;

impl Default for Viewport {
    fn default() -> Viewport {
        Viewport { from: 0, length: ALL }
    }
}

impl Viewport {
    /// Returns whether the whole run is visible.
    pub fn is_whole(self) -> bool {
        self.length == ALL
    }

    /// Returns the viewport after `action`. `cursor` is in track units.
    pub fn after(self, look: ViewportAction, cursor: i64) -> Viewport {
        let around = if self.shows(cursor) { cursor } else { self.from + self.length / 2 };
        match look {
            ViewportAction::ZoomIn => self.stretched(around, 50),
            ViewportAction::ZoomOut => self.stretched(around, 200),
            ViewportAction::ResetZoom => Viewport::default(),
            ViewportAction::ZoomAt { x, percent } => self.stretched(x, percent),
            ViewportAction::Pan(by) => Viewport { from: self.from.saturating_add(by), ..self }.within(),
            ViewportAction::PanPercent(percent) => {
                Viewport { from: self.from + self.length * percent / 100, ..self }.within()
            }
        }
    }

    /// Returns whether a track position is visible.
    pub fn shows(self, x: i64) -> bool {
        (self.from..=self.from + self.length).contains(&x)
    }

    /// Scrolls `x` into view if necessary, leaving most of the width for later events.
    pub fn showing(self, x: i64) -> Viewport {
        match self.shows(x) {
            true => self,
            false => Viewport { from: x - self.length / 5, ..self }.within(),
        }
    }

    /// Chooses the viewport to render. A rendering extends one viewport width beyond each edge.
    ///
    /// After zooming, or once movement has settled, this is `self`. During panning, `last` is reused while it covers
    /// `self`; the next rendering is then placed ahead in the direction of travel.
    pub fn drawn(self, last: Viewport, rested: Viewport) -> Viewport {
        if self == rested || self.length != last.length {
            return self;
        }
        if last.reaches(self) {
            return last;
        }
        let ahead = if self.from < last.from { self.from - self.length } else { self.from + self.length };
        // Keep the margins within the track.
        let first = self.length.min(ALL - self.length);
        Viewport { from: ahead.clamp(first, first.max(ALL - 2 * self.length)), ..self }
    }

    /// Returns whether a rendering for this viewport also covers `other`.
    pub fn reaches(self, other: Viewport) -> bool {
        self.length == other.length && (self.from - other.from).abs() <= self.length
    }

    /// Returns the SVG zoom for a plot width in pixels, or `None` if the whole run is visible.
    pub fn zoom(self, plot: i64) -> Option<Zoom> {
        let axis = u32::try_from(plot * ALL / self.length).ok()?;
        (!self.is_whole()).then(|| Zoom { axis, from: self.pixels(self.from, plot), margin: plot + 1 })
    }

    /// Converts track units to pixels.
    pub fn pixels(self, length: i64, plot: i64) -> i64 {
        length * plot / self.length
    }

    /// Converts pixels to track units.
    pub fn units(self, pixels: i64, plot: i64) -> i64 {
        pixels * self.length / plot.max(1)
    }

    fn stretched(self, x: i64, percent: u32) -> Viewport {
        let length = (self.length * i64::from(percent.clamp(1, 10_000)) / 100).clamp(SHORTEST, ALL);
        let before = (x - self.from) * length / self.length;
        Viewport { from: x - before, length }.within()
    }

    fn within(self) -> Viewport {
        Viewport { from: self.from.clamp(0, ALL - self.length), ..self }
    }
}

impl Cursor {
    /// Returns the cursor's position in track units on a linear axis that ends at `until`.
    pub fn on_shared(&self, until: locklab_core::time::Time) -> i64 {
        (u128::from(self.at.0) * u128::from(TRACK_LENGTH) / u128::from(until.0.max(1))).min(u128::from(TRACK_LENGTH))
            as i64
    }
}
//@ ALL FULL_LENGTH, SHORTEST MIN_LENGTH, is_whole is_full, after apply, look action, around anchor, shows contains, showing scroll_to, drawn render_range, rested settled, reaches covers, plot plot_width, Viewport.pixels to_pixels, units to_units, stretched zoom_around, within clamp_to_track, on_shared linear_position
