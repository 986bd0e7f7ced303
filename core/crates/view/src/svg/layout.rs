//! Computes the positions of lanes and their label rows. All sizes are in pixels.

use super::captions;
use super::geometry::{BOLD_FONT_SIZE, text_width};
use super::{Detail, Options};
use crate::{Axis, BarKind, Element, Focus, LaneId, LaneOwner, MarkKind, Prominence, Scene};

/// The height of a label.
pub(super) const LABEL_HEIGHT: i64 = 14;
/// The distance between two rows of labels.
pub(super) const ROW_HEIGHT: i64 = 15;
/// The height of the row for a store's badges.
pub(super) const BADGE_HEIGHT: i64 = 20;
/// The height of a strip that shows a stored value.
pub(super) const STRIP_HEIGHT: i64 = 20;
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
    /// The top of its strips of values, if it has any.
    pub values: Option<i64>,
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

    /// Like [`LaneBounds::label_rows`], with the rows above the bars first.
    pub fn upper_rows(&self) -> Vec<i64> {
        let mut rows = self.label_rows();
        rows.sort_by_key(|top| *top > self.bars);
        rows
    }

    /// Returns the rows for the label of a marker on the lifeline, best first. None of them covers a value.
    pub fn marker_rows(&self) -> Vec<i64> {
        match self.values {
            Some(values) => [self.label_rows(), vec![values - LABEL_HEIGHT]].concat(),
            None => [vec![self.middle_row()], self.label_rows()].concat(),
        }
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
pub(super) fn layout(scene: &Scene, options: &Options, mentioned: &Focus, axis: &Axis) -> Layout {
    let (left, width) = plot(scene, options);
    let captions_top = if options.headline.is_some() { 32 } else { 4 };
    let is_simple = options.detail == Detail::Simple;
    let caption_rows =
        if options.captions && !is_simple { captions::rows_needed(scene, options, axis, left) } else { 0 };
    let owner = |lane: LaneId| scene.lanes[usize::from(lane.0)].owner;
    let is_shown = |lane: &LaneId| options.detail.shows_lane(scene, *lane, mentioned);
    let mut shown: Vec<LaneId> = (0..scene.lanes.len() as u16).map(LaneId).filter(is_shown).collect();
    shown.sort_by_key(|lane| rank(owner(*lane)));
    let mut y = captions_top + caption_rows * captions::ROW_HEIGHT + 2;
    let (mut lanes, mut requests) = (Vec::new(), None);
    let badges = scene.badges();
    for lane in &shown {
        let is_compact = options.spacing == Spacing::Compact;
        let is_first_client = requests.is_none() && matches!(owner(*lane), LaneOwner::Client(_));
        if is_first_client && !lanes.is_empty() && !is_compact && !is_simple {
            requests = Some(y - LANE_GAP);
            y += ROW_HEIGHT - LANE_GAP;
        }
        let has_few_lanes = shown.len() <= MAX_ROOMY_LANES;
        let mut bounds = lane_bounds(scene, *lane, y, options, has_few_lanes);
        if !is_compact && width < MIN_WIDE_PLOT && owner(*lane).receives_effects() {
            bounds.bottom += ROW_HEIGHT;
        }
        // A simple timeline has the same height whatever the outcome.
        let keeps_room = is_simple && !is_compact && shown.last() == Some(lane) && owner(*lane).receives_effects();
        // Where height is scarce, a badge shares the row of the labels.
        if keeps_room || ((has_few_lanes || !is_compact) && badges.iter().any(|badge| badge.store == *lane)) {
            bounds.bottom += BADGE_HEIGHT;
        }
        y = bounds.bottom + if is_compact { BAR_GAP } else { LANE_GAP };
        lanes.push(bounds);
    }
    Layout { lanes, captions_top, caption_rows, requests, left, width, axis: y, legend: y + 25 }
}

/// Orders the lanes from top to bottom.
fn rank(owner: LaneOwner) -> u8 {
    match owner {
        LaneOwner::Faults => 0,
        LaneOwner::Node(_) => 1,
        LaneOwner::Lock(_) => 2,
        LaneOwner::Client(_) => 3,
        LaneOwner::Resource(_) | LaneOwner::ThirdParty => 4,
    }
}

fn lane_bounds(scene: &Scene, id: LaneId, top: i64, options: &Options, has_few_lanes: bool) -> LaneBounds {
    let lane = &scene.lanes[usize::from(id.0)];
    let (above, bar_height, below) = heights(scene, id, options, has_few_lanes);
    let bars = top + above;
    // The fault lane has no bars, and its markers share the row of the labels.
    let middle = if lane.owner == LaneOwner::Faults { bars - 9 } else { bars + bar_height / 2 };
    // The markers of reads and writes sit on the upper edge of the values.
    let edge = if options.spacing == Spacing::Compact { middle } else { middle + 5 };
    let strips = scene.outline.values.iter().filter(|strip| strip.lane == id).count() as i64;
    let values = (options.detail == Detail::Simple && strips > 0).then_some(edge);
    let bars_end = match values {
        Some(values) => values + strips * STRIP_HEIGHT - BAR_GAP,
        None => bars + i64::from(lane.rows.max(1)) * (bar_height + BAR_GAP) - BAR_GAP,
    };
    LaneBounds { lane: id, top, bottom: bars_end + below, bars, bar_height, bars_end, middle, values }
}

/// Returns the space above a lane's bars, the height of one bar, and the space below. The spaces are for labels.
fn heights(scene: &Scene, id: LaneId, options: &Options, has_few_lanes: bool) -> (i64, i64, i64) {
    let (is_simple, is_compact) = (options.detail == Detail::Simple, options.spacing == Spacing::Compact);
    // The number of prominent marks whose labels need room, up to three.
    let marks = (0..).map(Element::Mark).zip(&scene.marks).filter(|(element, mark)| {
        mark.prominence == Prominence::High
            && mark.kind != MarkKind::Recovery
            && options.detail.lane_of_mark(scene, *element, mark) == id
            && !(is_simple && scene.outline.labels.get(element).is_some_and(|label| label.english().is_empty()))
    });
    let labels = marks.take(3).count() as i64;
    let misses_key = misses_key(scene, id);
    let has_leases = || scene.bars.iter().any(|bar| bar.lane == id && bar.kind == BarKind::Lease);
    match scene.lanes[usize::from(id.0)].owner {
        LaneOwner::Faults if is_compact => (18, 0, 0),
        LaneOwner::Faults => (20 + (labels - 1).max(0) * ROW_HEIGHT, 0, 1),
        LaneOwner::Client(_) if is_compact => (18, 17, 3),
        LaneOwner::Client(_) if has_few_lanes || is_simple => (17, 22, 19),
        LaneOwner::Client(_) => (19, 20, 6),
        LaneOwner::Lock(_) | LaneOwner::Node(_) => match (is_simple, is_compact) {
            // The top row is for the key that never arrived.
            (true, false) if misses_key => (17 + ROW_HEIGHT, 28, 5),
            (true, true) if misses_key && labels > 0 => (16 + ROW_HEIGHT, 16, 0),
            (true, true) if has_leases() => (16, 16, 0),
            (true, false) if has_leases() || labels > 0 => (20, 28, 5),
            (true, _) => (0, 12, 0),
            (false, true) => (0, 15, 0),
            (false, false) if has_few_lanes || labels > 0 => (18, 20, 4),
            (false, false) => (1, 16, 1),
        },
        LaneOwner::Resource(_) | LaneOwner::ThirdParty if is_compact => (2, 12, 18),
        LaneOwner::Resource(_) | LaneOwner::ThirdParty => (5, 12, 19),
    }
}

/// Returns whether a key was lost on its way to this lane's replica.
pub(super) fn misses_key(scene: &Scene, lane: LaneId) -> bool {
    scene.replications.iter().any(|key| key.is_lost && key.target == lane)
}

impl Layout {
    /// Returns the bounds of `lane`, or `None` if it is hidden.
    pub fn bounds(&self, lane: LaneId) -> Option<LaneBounds> {
        self.lanes.iter().copied().find(|bounds| bounds.lane == lane)
    }
}
