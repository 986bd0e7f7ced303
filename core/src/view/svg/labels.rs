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
    occupied: std::collections::BTreeMap<i64, Vec<Rect>>,
}

/// The bucket width in pixels.
const BUCKET_WIDTH: i64 = 128;

impl Labels {
    /// Reserves `rect` and returns true, unless it overlaps an occupied rectangle.
    pub fn reserve(&mut self, rect: Rect) -> bool {
        let buckets = rect.left.div_euclid(BUCKET_WIDTH)..=rect.right.div_euclid(BUCKET_WIDTH);
        let free = buckets.clone().all(|bucket| {
            self.occupied.get(&bucket).is_none_or(|rects| rects.iter().all(|occupied| !occupied.overlaps(&rect)))
        });
        if free {
            buckets.for_each(|bucket| self.occupied.entry(bucket).or_default().push(rect));
        }
        free
    }

    /// Reserves and returns the first candidate that is free.
    pub fn reserve_first(&mut self, candidates: impl IntoIterator<Item = Rect>) -> Option<Rect> {
        candidates.into_iter().find(|rect| self.reserve(*rect))
    }
}

/// The estimated character width, as a percentage of the font size.
const CHAR_WIDTH_PERCENT: i64 = 60;

/// Returns a conservative estimate of the text width in pixels, since font metrics are not available.
pub(super) fn text_width(text: &str, size: i64) -> i64 {
    let capitals = text.chars().filter(char::is_ascii_uppercase).count();
    (text.width() as i64 * CHAR_WIDTH_PERCENT + capitals as i64 * 20) * size / 100 + 2
}

/// Estimates the number of text columns that fit in `width` pixels.
pub(super) fn columns_in(width: i64, size: i64) -> usize {
    usize::try_from(width * 100 / (CHAR_WIDTH_PERCENT * size)).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn reserved_rectangles_never_overlap(candidates in prop::collection::vec((0_i64..900, 0_i64..60, 1_i64..400), 1..60)) {
            let mut labels = Labels::default();
            let mut occupied: Vec<Rect> = Vec::new();
            for (left, top, width) in candidates {
                let rect = Rect { left, top, right: left + width, bottom: top + 12 };
                let free = occupied.iter().all(|other| !other.overlaps(&rect));
                prop_assert_eq!(labels.reserve(rect), free);
                if free {
                    occupied.push(rect);
                }
            }
        }
    }
}
