//! Wraps violation captions and arranges them in rows above the lanes, each over a bracket that spans its violation.

use std::collections::{BTreeMap, BTreeSet};

use unicode_width::UnicodeWidthStr;

use super::Options;
use super::geometry::{LABEL_FONT_SIZE, Obstacles, Rect, text_width};
use crate::wrap::wrap;
use crate::{Axis, Highlight, Scene};

/// The height of a line of a caption, in pixels.
pub(super) const ROW_HEIGHT: i64 = 18;

const MAX_ROWS: i64 = 6;
/// A caption is never wrapped to fewer characters per line than this.
const MIN_COLUMNS: usize = 12;

/// The distance between a caption's text and the end of its bracket, in pixels.
pub(super) const GAP: i64 = 8;

/// The text shown above the lanes for one violation.
pub(super) struct Caption {
    pub lines: Vec<String>,
    pub row: i64,
    /// The position and `text-anchor` of the text.
    pub anchor: (i64, &'static str),
}

/// Returns the number of rows that the first violation of each property needs on the unzoomed `axis`.
pub(super) fn rows_needed(scene: &Scene, options: &Options, axis: &Axis, left: i64) -> i64 {
    let range = |highlight: &Highlight| {
        let from = axis.x(highlight.start(scene));
        Some((left + from, left + axis.start_of_time(highlight.until_in(scene)).max(from)))
    };
    arrange(scene, options, 2, MAX_ROWS, range).1
}

/// Places captions to the right of `first_x`. `range` returns the visible pixel range of a highlight (a violation).
///
/// Returns the captions that fit, by highlight index, and the number of rows used. Only the first violation of each
/// property can add a row.
pub(super) fn arrange(
    scene: &Scene,
    options: &Options,
    first_x: i64,
    max_rows: i64,
    range: impl Fn(&Highlight) -> Option<(i64, i64)>,
) -> (BTreeMap<usize, Caption>, i64) {
    let last_x = i64::from(options.width) - 2;
    let mut seen = BTreeSet::new();
    let mut visible = Vec::new();
    for (index, highlight) in scene.highlights.iter().enumerate() {
        let Some(range) = range(highlight) else { continue };
        let is_repeat = !seen.insert(highlight.property);
        visible.push((is_repeat, index, range));
    }
    // The first violation of each property chooses its position before any repeat.
    visible.sort_unstable();
    let (mut obstacles, mut captions, mut rows) = (Obstacles::default(), BTreeMap::new(), 0);
    for (is_repeat, index, (from, until)) in visible {
        let (lines, width) =
            wrap_to(scene.highlights[index].label.in_language(options.language), last_x - first_x - GAP);
        let height = lines.len() as i64;
        // Put the text just after the start of the bracket, or just before. If neither fits, end it with the bracket.
        let lefts =
            [from + GAP, from - GAP - width].into_iter().filter(|left| (first_x..=last_x - width).contains(left));
        let mut lefts: Vec<i64> = lefts.collect();
        if lefts.is_empty() {
            lefts.push((until - GAP - width).max(first_x));
        }
        let limit = if is_repeat { rows } else { max_rows };
        let mut positions = (0..=limit - height).flat_map(|row| lefts.iter().map(move |left| (*left, row)));
        // Take the first position where the text and its bracket are free. Here y is in rows, not pixels.
        let Some((left, row)) = positions.find(|&(left, top)| {
            let rect =
                Rect { left: left.min(from) - 4, top, right: (left + width).max(until) + 4, bottom: top + height };
            obstacles.reserve(rect)
        }) else {
            continue;
        };
        rows = rows.max(row + height);
        let anchor = if left < from { (left + width, "end") } else { (left, "start") };
        captions.insert(index, Caption { lines, row, anchor });
    }
    (captions, rows)
}

/// Wraps `label` to `available` pixels, and returns the lines and their width.
fn wrap_to(label: &str, available: i64) -> (Vec<String>, i64) {
    let width = |lines: &[String]| lines.iter().map(|line| text_width(line, LABEL_FONT_SIZE)).max().unwrap_or(0);
    // Start with an upper bound of one column per 5 pixels, and narrow it until the lines fit.
    let (mut columns, mut lines) = (label.width().min(available.max(0) as usize / 5), vec![label.to_owned()]);
    while width(&lines) > available && columns > MIN_COLUMNS {
        columns -= 1;
        lines = wrap(label, columns, columns);
    }
    let width = width(&lines);
    (lines, width)
}
