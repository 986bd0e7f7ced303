//! Computes the positions of lanes and their label rows. All sizes are in pixels.

use super::captions;
use super::geometry::{BOLD_FONT_SIZE, text_width};
use super::{Detail, Options};
use crate::{Axis, LaneId, LaneOwner, MarkKind, Prominence, Scene};

/// The height of a label.
pub(super) const LABEL_HEIGHT: i64 = 14;
/// The distance between two rows of labels.
pub(super) const ROW_HEIGHT: i64 = 15;
/// The height of the row for a store's badges.
pub(super) const BADGE_HEIGHT: i64 = 20;
/// The distance from the end of a lane's name to the plot.
pub(super) const NAME_GAP: i64 = 12;

const BAR_GAP: i64 = 2;
const LANE_GAP: i64 = 3;

/// On a narrower plot, the labels of reads and writes need another row.
const MIN_WIDE_PLOT: i64 = 400;

/// With more lanes than this, there are fewer rows for labels.
const MAX_ROOMY_LANES: usize = 6;

/// The height of the lanes. It does not affect the size of the text.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Spacing {
    /// With room for every label.
    #[default]
    Roomy,
    /// Low enough for two runs on five servers to share a small screen. More labels are left to the tooltips.
    Compact,
}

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
    pub bar_height: i64,
    /// The bottom of its last row of bars.
    pub bars_end: i64,
    /// The y coordinate of its lifeline and markers.
    pub middle: i64,
}

impl LaneBounds {
    pub fn bar_top(&self, row: u8) -> i64 {
        self.bars + i64::from(row) * (self.bar_height + BAR_GAP)
    }

    /// Returns the top of a label that is centered on the lifeline.
    pub fn middle_row(&self) -> i64 {
        self.middle - LABEL_HEIGHT / 2
    }

    /// Returns the tops of the label rows below and above the bars, nearest first.
    pub fn label_rows(&self) -> Vec<i64> {
        let below = (self.bars_end + 4..=self.bottom - LABEL_HEIGHT).step_by(ROW_HEIGHT as usize);
        let above = (self.top..=self.bars.min(self.middle_row()) - ROW_HEIGHT - 1).rev().step_by(ROW_HEIGHT as usize);
        below.chain(above).collect()
    }

    /// Returns the rows for the label of a marker on the lifeline, nearest first.
    pub fn marker_rows(&self) -> Vec<i64> {
        [vec![self.middle_row()], self.label_rows()].concat()
    }
}

/// The lanes from top to bottom, and the label rows between them.
pub(super) struct Layout {
    pub lanes: Vec<LaneBounds>,
    /// The top of the violation captions, which are above all lanes.
    pub captions_top: i64,
    pub caption_rows: i64,
    /// The top of an extra row for request labels, between the clients and the servers.
    pub requests: Option<i64>,
    /// The left edge of the plot.
    pub left: i64,
    /// The width of the plot.
    pub width: i64,
    /// The top of the axis.
    pub axis: i64,
    /// The top of the legend.
    pub legend: i64,
}

/// Returns the plot's left edge and width.
pub(super) fn plot(scene: &Scene, options: &Options) -> (i64, i64) {
    let shared = scene.shared_axis.iter().flat_map(|shared| &shared.lane_names);
    let names = scene.lanes.iter().map(|lane| &lane.name).chain(shared);
    let names = names.map(|name| text_width(name.in_language(options.language), BOLD_FONT_SIZE));
    let width = i64::from(options.width);
    let left = options.min_left.max(names.max().unwrap_or(0).min(width / 5) + NAME_GAP + width / 100);
    (left, (width - left - 20).max(120))
}

/// Computes the layout. `axis` must be the unzoomed axis, so that zooming does not move the lanes.
pub(super) fn layout(scene: &Scene, options: &Options, axis: &Axis) -> Layout {
    let (left, width) = plot(scene, options);
    let captions_top = if options.headline.is_some() { 32 } else { 4 };
    let caption_rows = if options.captions { captions::rows_needed(scene, options, axis, left) } else { 0 };
    let owner = |lane: LaneId| scene.lanes[usize::from(lane.0)].owner;
    let is_shown = |lane: &LaneId| options.detail.shows_lane(scene, *lane);
    let shown: Vec<LaneId> = (0..scene.lanes.len() as u16).map(LaneId).filter(is_shown).collect();
    let mut y = captions_top + caption_rows * captions::ROW_HEIGHT + 2;
    let (mut lanes, mut requests) = (Vec::new(), None);
    let badges = scene.badges();
    for lane in &shown {
        let is_compact = options.spacing == Spacing::Compact;
        let is_first_server = requests.is_none() && matches!(owner(*lane), LaneOwner::Lock(_) | LaneOwner::Node(_));
        if is_first_server && !is_compact && options.detail == Detail::Full {
            requests = Some(y - LANE_GAP);
            y += ROW_HEIGHT - LANE_GAP;
        }
        let has_few_lanes = shown.len() <= MAX_ROOMY_LANES;
        let mut bounds = lane_bounds(scene, *lane, y, options.spacing, has_few_lanes);
        if !is_compact && width < MIN_WIDE_PLOT && owner(*lane).receives_effects() {
            bounds.bottom += ROW_HEIGHT;
        }
        // Where height is scarce, a badge shares the row of the labels.
        if (has_few_lanes || !is_compact) && badges.iter().any(|badge| badge.store == *lane) {
            bounds.bottom += BADGE_HEIGHT;
        }
        y = bounds.bottom + if is_compact { BAR_GAP } else { LANE_GAP };
        lanes.push(bounds);
    }
    Layout { lanes, captions_top, caption_rows, requests, left, width, axis: y, legend: y + 25 }
}

fn lane_bounds(scene: &Scene, id: LaneId, top: i64, spacing: Spacing, has_few_lanes: bool) -> LaneBounds {
    let lane = &scene.lanes[usize::from(id.0)];
    // The number of prominent marks whose labels need room, up to three.
    let labelled = scene.marks.iter().filter(|mark| mark.lane == id && mark.prominence == Prominence::High);
    let labels = labelled.filter(|mark| mark.kind != MarkKind::Recovery).take(3).count() as i64;
    // The space above the bars, the height of one bar, and the space below. The spaces are for labels.
    let (above, bar_height, below) = match lane.owner {
        LaneOwner::Faults if spacing == Spacing::Compact => (18, 3, 0),
        LaneOwner::Client(_) if spacing == Spacing::Compact => (3, 17, 18),
        LaneOwner::Lock(_) | LaneOwner::Node(_) if spacing == Spacing::Compact => (0, 15, 0),
        LaneOwner::Resource(_) | LaneOwner::ThirdParty if spacing == Spacing::Compact => (2, 12, 18),
        LaneOwner::Faults => (20 + (labels - 1).max(0) * ROW_HEIGHT, 3, 1),
        LaneOwner::Client(_) if has_few_lanes => (17, 22, 19),
        LaneOwner::Client(_) => (6, 20, 19),
        LaneOwner::Lock(_) | LaneOwner::Node(_) if has_few_lanes || labels > 0 => (4, 20, 18),
        LaneOwner::Lock(_) | LaneOwner::Node(_) => (1, 16, 1),
        LaneOwner::Resource(_) | LaneOwner::ThirdParty => (5, 12, 19),
    };
    let bars = top + above;
    let bars_end = bars + i64::from(lane.rows.max(1)) * (bar_height + BAR_GAP) - BAR_GAP;
    // Fault markers are above the thin bars that show how long the faults last.
    let middle = if lane.owner == LaneOwner::Faults { bars - 9 } else { bars + bar_height / 2 };
    LaneBounds { lane: id, top, bottom: bars_end + below, bars, bar_height, bars_end, middle }
}

impl Layout {
    /// Returns the bounds of `lane`, or `None` if it is hidden.
    pub fn bounds(&self, lane: LaneId) -> Option<LaneBounds> {
        self.lanes.iter().copied().find(|bounds| bounds.lane == lane)
    }
}
