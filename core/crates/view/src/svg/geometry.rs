//! Text measurement and collision detection. All sizes are in pixels.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use unicode_width::UnicodeWidthChar;

/// The font size of labels.
pub(super) const LABEL_FONT_SIZE: i64 = 12;
/// The size at which to measure a bold label.
pub(super) const BOLD_FONT_SIZE: i64 = 14;

/// The endpoints of a line segment.
pub(super) type Line = ((i64, i64), (i64, i64));

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Rect {
    pub left: i64,
    pub top: i64,
    pub right: i64,
    pub bottom: i64,
}

impl Rect {
    pub fn around(x: i64, y: i64, radius: i64) -> Rect {
        Rect { left: x - radius, top: y - radius, right: x + radius, bottom: y + radius }
    }

    pub fn overlaps(&self, other: &Rect) -> bool {
        self.left < other.right && other.left < self.right && self.top < other.bottom && other.top < self.bottom
    }

    fn is_crossed_by(&self, ((x1, y1), (x2, y2)): Line) -> bool {
        let (top, bottom) = (self.top.max(y1.min(y2)), self.bottom.min(y1.max(y2)));
        if top >= bottom {
            return false;
        }
        let [enters, leaves] = [top, bottom].map(|y| x1 + (x2 - x1) * (y - y1) / (y2 - y1));
        enters.min(leaves) <= self.right + 1 && enters.max(leaves) >= self.left - 1
    }

    /// Returns the vertical strips that the rectangle touches. A collision test looks only at those strips.
    fn buckets(&self) -> RangeInclusive<i64> {
        const BUCKET_WIDTH: i64 = 128;
        self.left.div_euclid(BUCKET_WIDTH)..=self.right.div_euclid(BUCKET_WIDTH)
    }
}

/// The shapes that a label must avoid.
#[derive(Default)]
pub(super) struct Obstacles {
    /// Bucketed by x coordinate.
    rects: BTreeMap<i64, Vec<Rect>>,
    lines: Vec<Line>,
    /// Lines that a label may cover if it has no other place.
    faint_lines: Vec<Line>,
}

impl Obstacles {
    pub fn add(&mut self, rect: Rect) {
        rect.buckets().for_each(|bucket| self.rects.entry(bucket).or_default().push(rect));
    }

    /// Adds a line that is not horizontal.
    pub fn add_line(&mut self, line: Line) {
        self.lines.push(line);
    }

    /// Like [`Obstacles::add_line`], for a line that matters less than a label.
    pub fn add_faint_line(&mut self, line: Line) {
        self.faint_lines.push(line);
    }

    /// Returns whether `rect` touches nothing but lines.
    pub fn is_clear_of_shapes(&self, rect: &Rect) -> bool {
        !self.rects.range(rect.buckets()).flat_map(|(_, rects)| rects).any(|other| other.overlaps(rect))
    }

    /// Returns the lines that cross `rect`, without the faint ones.
    pub fn lines_across(&self, rect: Rect) -> impl Iterator<Item = Line> {
        self.lines.iter().copied().filter(move |line| rect.is_crossed_by(*line))
    }

    /// Returns the faint lines that cross `rect`.
    pub fn faint_lines_across(&self, rect: Rect) -> impl Iterator<Item = Line> {
        self.faint_lines.iter().copied().filter(move |line| rect.is_crossed_by(*line))
    }

    /// Adds `rect` if it touches nothing but lines, and returns whether it was added.
    pub fn reserve(&mut self, rect: Rect) -> bool {
        let is_free = self.is_clear_of_shapes(&rect);
        if is_free {
            self.add(rect);
        }
        is_free
    }
}

/// Estimates the width of `text` in pixels at a font size. The estimate is for DejaVu Sans, the widest common font.
pub fn text_width(text: &str, size: i64) -> i64 {
    // The width of a character, as a percentage of the font size.
    let percent = |char: char| match char {
        ' ' | 'i' | 'j' | 'l' | 'I' | '.' | ',' | ':' | ';' | '\'' | '|' | '/' => 33,
        'f' | 'r' | 't' | '(' | ')' | '-' => 41,
        'c' | 's' | 'z' => 55,
        'm' | 'W' | '@' | '%' | '…' => 100,
        'w' | 'M' | '→' | '×' | '+' | '=' | '<' | '>' | '#' | '&' => 86,
        'A'..='Z' => 74,
        _ if char.width() == Some(2) => 102,
        _ => 64,
    };
    text.chars().map(percent).sum::<i64>() * size / 100 + 2
}

/// Shortens `text` with an ellipsis until it fits in `width` pixels.
pub(crate) fn fit_text(text: &str, size: i64, width: i64) -> String {
    // No character is much narrower than a third of the font size, which bounds the number that fit.
    let max_columns = usize::try_from(width * 3 / size).unwrap_or(0).min(text.len());
    let mut shortened = (1..=max_columns).rev().map(|columns| crate::wrap::truncate_name(text, columns));
    shortened.find(|text| text_width(text, size) <= width).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn reserved_rectangles_never_overlap(candidates in prop::collection::vec((0_i64..900, 0_i64..60, 1_i64..400), 1..60)) {
            let mut obstacles = Obstacles::default();
            let mut occupied: Vec<Rect> = Vec::new();
            for (left, top, width) in candidates {
                let rect = Rect { left, top, right: left + width, bottom: top + 12 };
                let free = occupied.iter().all(|other| !other.overlaps(&rect));
                prop_assert_eq!(obstacles.reserve(rect), free);
                if free {
                    occupied.push(rect);
                }
            }
        }
    }
}
