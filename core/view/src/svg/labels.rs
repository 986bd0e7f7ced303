//! Places labels after all shapes are drawn, so that no label touches a command's arrow or another label.
//!
//! A label without a free position is omitted, leaving only the tooltip.

use super::Renderer;
use super::geometry::{Rect, text_width};
use super::layout::{LABEL_FONT_SIZE, LABEL_HEIGHT};

/// The order in which labels choose their positions.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Priority {
    /// The label of a fault's bar. It has a background, so only it may be placed on hatching.
    Pill,
    /// A rejection, which is often the point of the picture.
    Highest,
    High,
    Normal,
    Low,
}

/// A label that has not been placed yet.
pub(super) struct Label {
    priority: Priority,
    class: String,
    text: String,
    /// The possible positions, best first.
    candidates: Vec<Rect>,
    /// Whether its element has not happened yet. It then only takes up space.
    is_future: bool,
    /// Whether it is inside an interval, and so has to wait until that has grown around it.
    is_inside: bool,
    /// Whether it is a shorter form of the previous label, for use if that has no place.
    is_fallback: bool,
}

/// The distances at which a label is tried beside its anchor, in pixels. The larger ones clear a neighboring arrow.
const GAPS: [i64; 6] = [7, 10, 14, 20, 28, 36];

/// The padding on each side of a label with a background, in pixels.
const PILL_PADDING: i64 = 6;

impl Renderer<'_> {
    /// Requests a label to the right or left of `x`. `rows` are the possible top edges, best first.
    pub(super) fn label_beside(&mut self, priority: Priority, class: &str, text: &str, x: i64, rows: &[i64]) {
        if self.dense && class != "fault" {
            return;
        }
        let width = text_width(text, LABEL_FONT_SIZE);
        let (first, last) = self.label_limits(x);
        let lefts = GAPS.map(|gap| x + gap).into_iter().chain(GAPS.map(|gap| x - gap - width));
        let lefts = lefts.filter(|left| *left >= first && left + width <= last);
        let positions = rows.iter().flat_map(|top| lefts.clone().map(move |left| (left, *top)));
        self.request_label(priority, class, text, (width, false), positions);
    }

    /// Like [`Self::label_beside`], for the first of several texts that fits. The label stays on its own side of the
    /// `previous` and the `next` anchor, so that labels read in order.
    pub(super) fn label_in_order(
        &mut self,
        priority: Priority,
        class: &str,
        texts: &[String],
        [previous, x, next]: [i64; 3],
        rows: &[i64],
    ) {
        let first = self.labels.len();
        texts.iter().for_each(|text| self.label_beside(priority, class, text, x, rows));
        for (index, label) in self.labels[first..].iter_mut().enumerate() {
            label.is_fallback = index > 0;
            // A label that starts just after the previous anchor would seem to be that one's.
            let is_misleading =
                |rect: &Rect| (previous..previous.saturating_add(GAPS[3])).contains(&rect.left) && rect.right < x;
            label.candidates.retain(|rect| previous < rect.right && rect.left < next && !is_misleading(rect));
        }
    }

    /// Drops the positions that touch one of `rects` from the labels that have this index or a later one.
    pub(super) fn keep_labels_off(&mut self, first: usize, rects: &[Rect]) {
        for label in &mut self.labels[first..] {
            label.candidates.retain(|candidate| !rects.iter().any(|rect| rect.overlaps(candidate)));
        }
    }

    /// Requests a label anywhere within a horizontal range, as far left as possible.
    pub(super) fn label_within(
        &mut self,
        priority: Priority,
        class: &str,
        text: &str,
        range: (i64, i64),
        rows: &[i64],
    ) {
        let width = text_width(text, LABEL_FONT_SIZE) + if priority == Priority::Pill { 2 * PILL_PADDING } else { 0 };
        let (from, until) = self.clamp_to_viewport(range.0, range.1);
        let lefts = (from + 7..until - width).step_by(8);
        let positions = rows.iter().flat_map(|top| lefts.clone().map(move |left| (left, *top)));
        self.request_label(priority, class, text, (width, true), positions);
    }

    fn request_label(
        &mut self,
        priority: Priority,
        class: &str,
        text: &str,
        (width, is_inside): (i64, bool),
        positions: impl Iterator<Item = (i64, i64)>,
    ) {
        if !text.is_empty() {
            let candidates = positions
                .map(|(left, top)| Rect { left, top, right: left + width, bottom: top + LABEL_HEIGHT })
                .collect();
            let (class, text, is_future) = (class.to_owned(), text.to_owned(), self.is_future);
            self.labels.push(Label { priority, class, text, candidates, is_future, is_inside, is_fallback: false });
        }
    }

    /// Places and draws the requested labels.
    pub(super) fn place_labels(&mut self) {
        let mut labels = std::mem::take(&mut self.labels);
        labels.sort_by_key(|label| label.priority);
        self.out.open("g", &[("class", &"labels")]);
        let mut is_placed = false;
        for Label { priority, class, text, candidates, is_future, is_inside, is_fallback } in labels {
            if is_fallback && is_placed {
                continue;
            }
            if priority > Priority::Pill {
                self.hatching.drain(..).for_each(|rect| self.obstacles.add(rect));
            }
            let place = self.obstacles.reserve_first(candidates);
            is_placed = place.is_some();
            let Some(rect) = place else { continue };
            // Keep a space between neighbors on a row.
            self.obstacles.add(Rect { left: rect.left - 4, right: rect.right + 4, ..rect });
            if is_future || is_inside && rect.right > self.present_x() {
                continue;
            }
            let mut x = rect.left;
            if priority == Priority::Pill {
                let (y, width, height) = (rect.top - 1, rect.right - x, LABEL_HEIGHT + 2);
                self.out.leaf(
                    "rect",
                    &[("class", &"pill"), ("x", &x), ("y", &y), ("width", &width), ("height", &height), ("rx", &8)],
                );
                x += PILL_PADDING;
            }
            self.out.text("text", &[("class", &class), ("x", &x), ("y", &(rect.top + 11))], &text);
        }
        self.out.close();
    }
}
