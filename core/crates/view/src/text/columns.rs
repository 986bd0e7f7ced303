//! Computes the column layout of a text timeline. All sizes are in terminal columns.

use locklab_i18n::Language;
use unicode_width::UnicodeWidthStr;

use crate::wrap::truncate_name;
use crate::{LaneId, LaneOwner, Scene};

/// Lanes are narrowed or hidden to leave at least this much space for descriptions.
const MIN_DESCRIPTION_WIDTH: usize = 30;

/// Longer lane names are shortened.
const MAX_NAME_WIDTH: usize = 24;

/// The layout from left to right: time, gutter (for `!` and `*`), lanes, description.
pub(super) struct Columns {
    /// The width of the time column.
    pub time: usize,
    /// The lanes, or none if they do not fit.
    pub lanes: Vec<Column>,
    pub lanes_width: usize,
    /// The width of the description column.
    pub description: usize,
}

/// One lane's column. Offsets are from the left edge of the first lane.
pub(super) struct Column {
    pub lane: LaneId,
    /// The heading.
    pub name: String,
    /// The line of the heading, counted upwards from 0.
    pub name_line: usize,
    /// The offset of the heading.
    pub name_at: usize,
    /// The offset of the lifeline, the lane's vertical line.
    pub center: usize,
    /// The space to the right of the lifeline.
    pub right_space: usize,
}

/// Computes the layout for a total `width`, given the width of the time column.
pub(super) fn columns(scene: &Scene, language: Language, width: usize, time: usize) -> Columns {
    let shown: Vec<LaneId> = (0..scene.lanes.len() as u16)
        .map(LaneId)
        .filter(|lane| match scene.lanes[usize::from(lane.0)].owner {
            LaneOwner::Faults => false,
            LaneOwner::Client(_) => true,
            LaneOwner::Lock(_) | LaneOwner::Node(_) | LaneOwner::Resource(_) | LaneOwner::ThirdParty => {
                scene.is_used(*lane)
            }
        })
        .collect();
    let names: Vec<&str> =
        shown.iter().map(|lane| scene.lanes[usize::from(lane.0)].name.in_language(language)).collect();
    let ends_with_resource =
        shown.last().is_some_and(|lane| matches!(scene.lanes[usize::from(lane.0)].owner, LaneOwner::Resource(_)));
    // The gutter and its padding take 4 columns, and the gap before the description takes 2.
    let fixed_width = time + 4 + 2;
    let available = width.saturating_sub(fixed_width);
    // The lanes take at most 45% of the width.
    let max_lanes_width = (width * 9 / 20).min(available.saturating_sub(MIN_DESCRIPTION_WIDTH));
    // The `(gap, maximum name width)` pairs to try, from roomiest to tightest.
    let spacings =
        [4, 3, 2].into_iter().flat_map(|gap| [(gap, usize::MAX), (gap, 9), (gap, 7)]).chain([(2, 5), (1, 4)]);
    let widths = spacings
        .map(|(gap, max_name_width)| {
            let mut widths: Vec<usize> = names.iter().map(|name| name.width().clamp(2, max_name_width) + gap).collect();
            // A server's gap holds the name of the lock's holder. The resource shows no holder, so its gap shrinks.
            if ends_with_resource {
                widths.last_mut().into_iter().for_each(|last| *last -= gap - 1);
            }
            widths
        })
        .find(|widths| widths.iter().sum::<usize>() <= max_lanes_width);
    let Some(widths) = widths else {
        return Columns { time, lanes: Vec::new(), lanes_width: 0, description: width.saturating_sub(time + 4) };
    };
    let count = shown.len();
    // The lane of a server or a lock has the holder's name to its right, and is widened for it if there is room.
    let owner = |lane: LaneId| scene.lanes[usize::from(lane.0)].owner;
    let shows_holder = |lane: LaneId| matches!(owner(lane), LaneOwner::Lock(_) | LaneOwner::Node(_));
    let clients = shown.iter().zip(&names).filter(|(lane, _)| matches!(owner(**lane), LaneOwner::Client(_)));
    let holder_width = clients.map(|(_, name)| name.width()).max().unwrap_or(0);
    let holder_lanes = shown.iter().filter(|lane| shows_holder(**lane)).count();
    // The columns by which each such lane may grow.
    let spare = (max_lanes_width - widths.iter().sum::<usize>()) / holder_lanes.max(1);
    let mut lanes = Vec::new();
    let mut left = 0;
    // The first free offset on each line of headings.
    let mut free_from: Vec<usize> = Vec::new();
    for ((lane, name), width) in shown.into_iter().zip(names).zip(widths) {
        let name = truncate_name(name, MAX_NAME_WIDTH);
        let center = left + (width - 1) / 2;
        let centered = center.saturating_sub((name.width().max(1) - 1) / 2);
        // Keep the heading inside its lane if it fits, with a space before the next heading. Otherwise center it.
        let end = left + width - usize::from(lanes.len() + 1 < count);
        let name_at = if left + name.width() <= end { centered.min(end - name.width()).max(left) } else { centered };
        // A heading that would touch the previous one moves up a line.
        let name_line = free_from.iter().position(|free| *free <= name_at).unwrap_or(free_from.len());
        free_from.resize(free_from.len().max(name_line + 1), 0);
        free_from[name_line] = name_at + name.width() + 1;
        let right_space = left + width - center - 1;
        // Widen the lane only if the longest client name then fits in full.
        let missing = if shows_holder(lane) { (holder_width + 1).saturating_sub(right_space) } else { 0 };
        let added = if missing <= spare { missing } else { 0 };
        lanes.push(Column { lane, name, name_line, name_at, center, right_space: right_space + added });
        left += width + added;
    }
    Columns { time, lanes, lanes_width: left, description: available - left }
}
