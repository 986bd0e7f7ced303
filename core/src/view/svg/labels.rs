//! Places labels after all shapes are drawn, so that no label touches an arrow or another label.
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
}

/// The distances at which a label is tried beside its anchor, in pixels. The larger ones clear a neighboring arrow.
const GAPS: [i64; 4] = [7, 10, 14, 20];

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
        self.request_label(priority, class, text, width, positions);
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
        self.request_label(priority, class, text, width, positions);
    }

    fn request_label(
        &mut self,
        priority: Priority,
        class: &str,
        text: &str,
        width: i64,
        positions: impl Iterator<Item = (i64, i64)>,
    ) {
        if !text.is_empty() {
            let candidates = positions
                .map(|(left, top)| Rect { left, top, right: left + width, bottom: top + LABEL_HEIGHT })
                .collect();
            self.labels.push(Label { priority, class: class.to_owned(), text: text.to_owned(), candidates });
        }
    }

    /// Places and draws the requested labels.
    pub(super) fn place_labels(&mut self) {
        let mut labels = std::mem::take(&mut self.labels);
        labels.sort_by_key(|label| label.priority);
        self.out.open("g", &[("class", &"labels")]);
        for Label { priority, class, text, candidates } in labels {
            if priority > Priority::Pill {
                self.hatching.drain(..).for_each(|rect| self.obstacles.add(rect));
            }
            let Some(rect) = self.obstacles.reserve_first(candidates) else { continue };
            // Keep a space between neighbors on a row.
            self.obstacles.add(Rect { left: rect.left - 4, right: rect.right + 4, ..rect });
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
