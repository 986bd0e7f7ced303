//! Computes the positions of lanes and label bands. All sizes are in pixels.

use super::Options;
use super::captions::Caption;
use super::labels::text_width;
use crate::view::{Axis, LaneId, LaneOwner, Scene};

/// The height of a row of labels.
pub(super) const ROW_HEIGHT: i64 = 16;
/// The font size of labels.
pub(super) const LABEL_FONT_SIZE: i64 = 11;
/// The font size of lane names.
pub(super) const NAME_FONT_SIZE: i64 = 13;
/// The height of a bar.
pub(super) const BAR_HEIGHT: i64 = 22;
/// The distance between two rows of bars on one lane.
pub(super) const BAR_STEP: i64 = 26;

/// The vertical extent of a lane.
#[derive(Clone, Copy, Debug)]
pub(super) struct LaneBounds {
    pub lane: LaneId,
    /// The top edge of its background.
    pub top: i64,
    /// The bottom edge of its background.
    pub bottom: i64,
    /// The top of its first row of bars.
    pub bars: i64,
    /// The y coordinate of its lifeline.
    pub middle: i64,
}

/// A horizontal area with `rows` rows for labels.
#[derive(Clone, Copy, Debug)]
pub(super) struct Band {
    pub top: i64,
    pub rows: i64,
}

/// The lanes from top to bottom, and the label bands between them.
pub(super) struct Layout {
    pub lanes: Vec<LaneBounds>,
    /// Violation captions, above all lanes.
    pub violations: Band,
    /// One caption for each of the scene's highlights.
    pub captions: Vec<Caption>,
    /// Fault labels, on the fault lane.
    pub faults: Band,
    /// Request labels, between the clients and the servers.
    pub requests: Band,
    /// Read and write labels, above the resource.
    pub effects: Band,
    /// The left edge of the plot.
    pub left: i64,
    /// The width of the plot.
    pub width: i64,
    /// The top of the axis.
    pub axis: i64,
    /// The top of the legend.
    pub legend: i64,
    /// Whether lane names are drawn above their lanes to save width.
    pub narrow: bool,
}

/// Returns the plot's left edge and width, and whether the layout is narrow.
pub(super) fn plot(scene: &Scene, options: &Options) -> (i64, i64, bool) {
    let narrow = options.width < 640;
    let longest = scene
        .lanes
        .iter()
        .map(|lane| text_width(lane.name.in_language(options.language), NAME_FONT_SIZE))
        .max()
        .unwrap_or(0);
    let left = if narrow { 8 } else { longest.clamp(56, 250) + 24 };
    let width = (i64::from(options.width) - left - 16).max(120);
    (left, width, narrow)
}

/// Computes the layout. `axis` must be the unzoomed axis, so that zooming does not move the lanes.
pub(super) fn layout(scene: &Scene, options: &Options, axis: &Axis) -> Layout {
    let (left, width, narrow) = plot(scene, options);
    let name_height = if narrow { ROW_HEIGHT } else { 0 };
    let mut y = if options.headline.is_some() { 32 } else { 8 };
    let band = |y: &mut i64, rows: i64| {
        let band = Band { top: *y, rows };
        *y += rows * ROW_HEIGHT;
        band
    };
    let captions: Vec<Caption> =
        scene.highlights.iter().map(|highlight| Caption::new(highlight, options, left)).collect();
    let violations = band(&mut y, rows_needed(scene, &captions, i64::from(options.width) - 2 - left, axis));
    let has_faults = scene.is_used(LaneId(0));
    let mut faults = Band { top: y, rows: 0 };
    let mut requests = Band { top: y, rows: 0 };
    let mut effects = Band { top: y, rows: 0 };
    let mut lanes = Vec::new();
    let mut below_clients = false;
    for (index, lane) in scene.lanes.iter().enumerate() {
        let id = LaneId(index as u16);
        let rows = i64::from(lane.rows.max(1));
        match lane.owner {
            LaneOwner::Faults if !has_faults => continue,
            LaneOwner::Faults => {
                let top = y;
                y += name_height + 4;
                faults = band(&mut y, 2);
                let has_bars = scene.bars.iter().any(|bar| bar.lane == id);
                let bars = y + 2;
                y += if has_bars { 4 + rows * 18 } else { 4 };
                lanes.push(LaneBounds { lane: id, top, bottom: y, bars, middle: top + name_height + 12 });
                y += 6;
            }
            LaneOwner::Client(_) => {
                let top = y;
                y += name_height + 15;
                let bars = y;
                y += rows * BAR_STEP + 8;
                lanes.push(LaneBounds { lane: id, top, bottom: y, bars, middle: bars + BAR_HEIGHT / 2 });
                y += 6;
            }
            LaneOwner::Lock(_) | LaneOwner::Node(_) | LaneOwner::Resource if !scene.is_used(id) => continue,
            LaneOwner::Lock(_) | LaneOwner::Node(_) => {
                if !below_clients {
                    requests = band(&mut y, 3);
                    y += 4;
                    below_clients = true;
                }
                let top = y;
                y += name_height + 6;
                let bars = y;
                y += rows * BAR_STEP + 12;
                lanes.push(LaneBounds { lane: id, top, bottom: y, bars, middle: bars + BAR_HEIGHT / 2 });
                y += 6;
            }
            LaneOwner::Resource => {
                effects = band(&mut y, 2);
                y += 2;
                let top = y;
                y += name_height + 34;
                lanes.push(LaneBounds {
                    lane: id,
                    top,
                    bottom: y,
                    bars: top + name_height + 6,
                    middle: top + name_height + 17,
                });
                y += 6;
            }
        }
    }
    Layout { lanes, violations, captions, faults, requests, effects, left, width, axis: y, legend: y + 34, narrow }
}

/// Returns the number of rows that the captions need to avoid overlapping, up to 5.
fn rows_needed(scene: &Scene, captions: &[Caption], edge: i64, axis: &Axis) -> i64 {
    let mut rows: Vec<Vec<(i64, i64)>> = Vec::new();
    for (highlight, caption) in scene.highlights.iter().zip(captions) {
        // Shift a caption left if it would overflow the image.
        let left = axis.x(highlight.start(scene)).min(edge - caption.width);
        let right = (left + caption.width).max(axis.start_of_time(highlight.until_in(scene)));
        let is_free = |row: &Vec<(i64, i64)>| row.iter().all(|(from, until)| right <= *from || left >= *until);
        let top = (0..rows.len()).find(|top| rows[*top..].iter().take(caption.lines.len()).all(is_free));
        let top = top.unwrap_or(rows.len());
        rows.resize(rows.len().max(top + caption.lines.len()), Vec::new());
        rows[top..].iter_mut().take(caption.lines.len()).for_each(|row| row.push((left, right)));
    }
    rows.len().min(5) as i64
}

impl Layout {
    /// Returns the bounds of `lane`, or `None` if it is hidden.
    pub fn bounds(&self, lane: LaneId) -> Option<LaneBounds> {
        self.lanes.iter().copied().find(|bounds| bounds.lane == lane)
    }
}
