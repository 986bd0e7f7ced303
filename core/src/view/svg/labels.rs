//! Label collision detection. A label that does not fit is omitted, leaving only the tooltip.

use unicode_width::UnicodeWidthStr;

/// A rectangle in pixels.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Rect {
    pub left: i64,
    pub top: i64,
    pub right: i64,
    pub bottom: i64,
}

impl Rect {
    fn overlaps(&self, other: &Rect) -> bool {
        self.left < other.right && other.left < self.right && self.top < other.bottom && other.top < self.bottom
    }
}

/// The occupied rectangles, bucketed by x coordinate.
#[derive(Default)]
pub(super) struct Labels {
    taken: std::collections::BTreeMap<i64, Vec<Rect>>,
}

/// The bucket width in pixels.
const STRIP: i64 = 128;

impl Labels {
    /// Reserves `rect` and returns true, unless it overlaps an occupied rectangle.
    pub fn take(&mut self, rect: Rect) -> bool {
        let strips = rect.left.div_euclid(STRIP)..=rect.right.div_euclid(STRIP);
        let free = strips
            .clone()
            .all(|strip| self.taken.get(&strip).is_none_or(|rects| rects.iter().all(|taken| !taken.overlaps(&rect))));
        if free {
            strips.for_each(|strip| self.taken.entry(strip).or_default().push(rect));
        }
        free
    }

    /// Reserves and returns the first candidate that is free.
    pub fn first_free(&mut self, places: impl IntoIterator<Item = Rect>) -> Option<Rect> {
        places.into_iter().find(|place| self.take(*place))
    }
}

/// The estimated character width, as a percentage of the font size.
const COLUMN: i64 = 60;

/// Returns a conservative estimate of the text width in pixels, since font metrics are not available.
pub(super) fn text_width(text: &str, size: i64) -> i64 {
    let capitals = text.chars().filter(char::is_ascii_uppercase).count();
    (text.width() as i64 * COLUMN + capitals as i64 * 20) * size / 100 + 2
}

/// Estimates the number of text columns that fit in `width` pixels.
pub(super) fn columns_in(width: i64, size: i64) -> usize {
    usize::try_from(width * 100 / (COLUMN * size)).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn taken_places_never_overlap(places in prop::collection::vec((0_i64..900, 0_i64..60, 1_i64..400), 1..60)) {
            let mut labels = Labels::default();
            let mut taken: Vec<Rect> = Vec::new();
            for (left, top, width) in places {
                let rect = Rect { left, top, right: left + width, bottom: top + 12 };
                let free = taken.iter().all(|other| !other.overlaps(&rect));
                prop_assert_eq!(labels.take(rect), free);
                if free {
                    taken.push(rect);
                }
            }
        }
    }
}
//@ taken occupied, STRIP BUCKET_WIDTH, strips buckets, strip bucket, take reserve, first_free reserve_first, places candidates, place rect, COLUMN CHAR_WIDTH_PERCENT, taken_places_never_overlap reserved_rectangles_never_overlap
