//! Places labels after all shapes are drawn, so that no label touches a command's arrow or another label.
//!
//! Each label has candidate positions, and takes the free one with the least [`Ambiguity`]. If no position is
//! acceptable, the label is omitted, leaving only the tooltip.
//!
//! Two kinds of label have a background. A *pill* names a pause, crash or outage. A *callout* names an event in focus,
//! which is one that a lesson's slide is about. A label that is a callout on any slide is a *key* label. Key labels
//! choose first, keep their place on every slide, and cover a line rather than be omitted.

use locklab_history::time::Time;

use super::Renderer;
use super::ambiguity::{Ambiguity, Anchor};
use super::emphasis::Emphasis;
use super::geometry::{LABEL_FONT_SIZE, Rect, text_width};
use super::layout::LABEL_HEIGHT;

/// The order in which labels choose their positions.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Priority {
    /// The label of a fault's bar. Its background keeps it legible on the hatching of a pause or an outage.
    Pill,
    /// A rejection, an expiry or, in a simplified timeline, a fault. These are often the point of the picture.
    Highest,
    High,
    Normal,
    Low,
}

/// A label that has not been placed yet.
pub(super) struct Label {
    priority: Priority,
    emphasis: Emphasis,
    class: String,
    text: String,
    /// The position of its event, or `None` for a label inside a bar.
    anchor: Option<Anchor>,
    /// The possible positions, best first.
    candidates: Vec<Rect>,
    /// Whether its element has not happened yet. It then only takes up space.
    is_future: bool,
    appears_at: Time,
    is_mentioned: bool,
    /// Whether it is an alternative to the previous label, used only if that label finds no position.
    is_fallback: bool,
}

impl Label {
    /// Returns whether it is a key label. An ordinary label inside a bar is not, because the bar stands out.
    fn is_key(&self) -> bool {
        self.is_mentioned && (!self.is_inside_bar() || self.priority == Priority::Pill)
    }

    fn is_callout(&self) -> bool {
        self.is_key() && self.emphasis == Emphasis::Focus
    }

    /// Returns whether it is inside a bar. During playback, it then appears only once the bar is long enough.
    fn is_inside_bar(&self) -> bool {
        self.anchor.is_none()
    }
}

/// The distances at which a label is tried beside its anchor, in pixels. The larger ones clear a neighboring arrow.
const GAPS: [i64; 7] = [7, 10, 14, 20, 28, 36, 46];

/// The padding on each side of a label with a background, in pixels.
const PILL_PADDING: i64 = 4;

impl Renderer<'_> {
    /// Requests a label at `x`. `rows` are the possible top edges, best first.
    pub(super) fn label_beside(&mut self, priority: Priority, class: &str, text: &str, x: i64, rows: &[i64]) {
        self.label_at(priority, class, text, Anchor::without_neighbors(x), rows);
    }

    /// Requests a label to the right or left of an anchor, or else across it.
    pub(super) fn label_at(&mut self, priority: Priority, class: &str, text: &str, anchor: Anchor, rows: &[i64]) {
        // A crowded timeline labels only faults and the events in focus.
        if self.dense && class != "fault" && !self.is_mentioned {
            return;
        }
        let x = anchor.x;
        let width = label_width(text, priority == Priority::Pill || self.is_mentioned);
        let (first, last) = self.label_limits(x);
        let beside = [GAPS.map(|gap| x + gap), GAPS.map(|gap| x - gap - width)].concat();
        let across = [x - width / 2, x - PILL_PADDING, x + PILL_PADDING - width];
        let across = across.map(|left| left.min(last - width).max(first));
        let mut positions = Vec::new();
        for lefts in [&beside[..], &across] {
            positions.extend(rows.iter().flat_map(|top| lefts.iter().map(|left| (*left, *top))));
        }
        positions.retain(|(left, _)| *left >= first && left + width <= last);
        self.request_label(priority, class, text, (width, Some(anchor)), positions.into_iter());
    }

    /// Marks `labels[first..]` as fallbacks, each used only if the labels before it have no place.
    pub(super) fn make_fallbacks(&mut self, first: usize) {
        self.labels.iter_mut().skip(first).for_each(|label| label.is_fallback = true);
    }

    /// Makes `labels[first..]` try the positions to the left of `x` first, in their best row and then in the others.
    pub(super) fn prefer_left_of(&mut self, first: usize, x: i64) {
        for label in &mut self.labels[first..] {
            let best_row = label.candidates.first().map(|rect| rect.top);
            label.candidates.sort_by_key(|rect| (Some(rect.top) != best_row, rect.left > x));
        }
    }

    /// Makes `labels[first..]` try the positions across `x` first, row by row from the most centered. A label to one
    /// side could seem to belong to another marker.
    pub(super) fn prefer_across(&mut self, first: usize, x: i64, rows: &[i64]) {
        let (min_left, max_right) = self.label_limits(x);
        for label in &mut self.labels[first..] {
            let Some(index) = label.candidates.iter().position(|rect| rows.contains(&rect.top)) else { continue };
            let width = label.candidates[index].right - label.candidates[index].left;
            let lefts =
                [4, 5, 3, 6, 2, 7, 1].map(|eighths| (x - width * eighths / 8).min(max_right - width).max(min_left));
            let across = rows
                .iter()
                .flat_map(|&top| lefts.map(|left| Rect { left, top, right: left + width, bottom: top + LABEL_HEIGHT }));
            label.candidates.splice(index..index, across);
        }
    }

    /// Gives each of `labels[first..]` the first of `texts` that fits in its place.
    pub(super) fn reword(&mut self, first: usize, texts: &[String]) {
        for label in &mut self.labels[first..] {
            let room = text_width(&label.text, LABEL_FONT_SIZE);
            let fitting = texts.iter().find(|text| text_width(text, LABEL_FONT_SIZE) <= room);
            label.text = fitting.or(texts.last()).cloned().unwrap_or_default();
        }
    }

    /// Drops the positions that touch one of `rects` from `labels[first..]`.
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
        let width = label_width(text, priority == Priority::Pill);
        let (from, until) = self.clamp_to_viewport(range.0, range.1);
        let lefts = (from + 7..until - width).step_by(8);
        let positions = rows.iter().flat_map(|top| lefts.clone().map(move |left| (left, *top)));
        self.request_label(priority, class, text, (width, None), positions);
    }

    fn request_label(
        &mut self,
        priority: Priority,
        class: &str,
        text: &str,
        (width, anchor): (i64, Option<Anchor>),
        positions: impl Iterator<Item = (i64, i64)>,
    ) {
        if !text.is_empty() {
            let candidates = positions
                .map(|(left, top)| Rect { left, top, right: left + width, bottom: top + LABEL_HEIGHT })
                .collect();
            self.labels.push(Label {
                priority,
                emphasis: self.emphasis,
                class: class.to_owned(),
                text: text.to_owned(),
                candidates,
                is_future: self.is_future,
                appears_at: self.appears_at,
                is_mentioned: self.is_mentioned,
                anchor,
                is_fallback: false,
            });
        }
    }

    /// Places and draws the requested labels.
    pub(super) fn place_labels(&mut self) {
        let mut labels = std::mem::take(&mut self.labels);
        // Key labels choose first. Pills are the last among them, because they have the most positions to choose from.
        labels
            .sort_by_key(|label| (!label.is_key(), label.is_key() && label.priority == Priority::Pill, label.priority));
        self.out.open("g", &[("class", &"labels")]);
        // Whether the latest label, or one of its fallbacks, has found a position.
        let mut is_placed = false;
        for (index, label) in labels.iter().enumerate() {
            if label.is_fallback && is_placed {
                continue;
            }
            let has_fallback = labels.get(index + 1).is_some_and(|next| next.is_fallback);
            let place = self.best_position(label, has_fallback);
            is_placed = place.is_some();
            let Some(rect) = place else { continue };
            // Keep a space between neighbors on a row.
            self.obstacles.add(Rect { left: rect.left - 4, right: rect.right + 4, ..rect });
            // In a simplified timeline, a pill appears at once, because it is the fault's only label.
            let waits_for_bar = label.is_inside_bar() && !(self.is_simple() && label.priority == Priority::Pill);
            if !label.is_future && (!waits_for_bar || rect.right <= self.present_x()) {
                let fits_at = if waits_for_bar { self.time_at(rect.right) } else { Time::START };
                self.draw_label(label, rect, label.appears_at.max(fits_at));
            }
        }
        self.out.close();
    }

    /// Finds a place for a label. If it `has_fallback`, no other event's line may separate it from its anchor.
    fn best_position(&mut self, label: &Label, has_fallback: bool) -> Option<Rect> {
        // Key labels and pills have been placed by now. The others have no background and must avoid hatching.
        if label.priority > Priority::Pill && !label.is_key() {
            self.hatching.drain(..).for_each(|rect| self.obstacles.add(rect));
        }
        let faults = if label.priority == Priority::Pill { &[] } else { &self.hatching[..] };
        let mut best: Option<((bool, Ambiguity), Rect)> = None;
        for rect in label.candidates.iter().copied().filter(|rect| self.obstacles.is_clear_of_shapes(rect)) {
            // A background is a pixel higher than its text on each side.
            let margin = i64::from(label.is_key() || label.priority == Priority::Pill);
            let outline = Rect { top: rect.top - margin, bottom: rect.bottom + margin, ..rect };
            let ambiguity = Ambiguity::new(outline, label.anchor, &self.obstacles, faults);
            if ambiguity == Ambiguity::default() {
                return Some(rect);
            }
            // In a simple timeline, nothing is worse than a line through a label.
            let is_crossed = self.is_simple() && ambiguity.covers_line();
            let is_allowed =
                self.tolerates(label, ambiguity) && !(has_fallback && (ambiguity.is_detached || is_crossed));
            if is_allowed && best.is_none_or(|(least, _)| (is_crossed, ambiguity) < least) {
                best = Some(((is_crossed, ambiguity), rect));
            }
        }
        best.map(|(_, rect)| rect)
    }

    /// Returns whether a label is better drawn with this ambiguity than omitted.
    fn tolerates(&self, label: &Label, ambiguity: Ambiguity) -> bool {
        let is_misleading = ambiguity.is_out_of_order || ambiguity.covers_slanted_line;
        let is_legible = match self.is_simple() {
            // The name of a fault may cover a line rather than be lost.
            true => !ambiguity.covers_line() || label.priority <= Priority::Highest,
            false => !ambiguity.covers_own_line && !ambiguity.covers_other_line,
        };
        label.is_key() || (is_legible && !is_misleading)
    }

    fn draw_label(&mut self, label: &Label, rect: Rect, at: Time) {
        let emphasis = if label.is_callout() { " callout" } else { label.emphasis.class() };
        let class = format!("{}{emphasis}", label.class);

        if label.priority == Priority::Pill || label.is_callout() {
            let width = rect.right - rect.left;
            self.out.leaf(
                "rect",
                &[
                    ("class", &format!("pill {class}")),
                    ("data-at", &at.0),
                    ("x", &rect.left),
                    ("y", &(rect.top - 1)),
                    ("width", &width),
                    ("height", &(LABEL_HEIGHT + 2)),
                    ("rx", &8),
                ],
            );
        }
        // The width is only an estimate, so a text is centered on its background or on its event.
        let is_across = label.anchor.is_some_and(|anchor| (rect.left..rect.right).contains(&anchor.x));
        let is_centered = is_across || label.is_key() || label.priority == Priority::Pill;
        let (x, y) = (if is_centered { rect.left.midpoint(rect.right) } else { rect.left }, rect.top + 11);
        let attributes: [(&str, &dyn std::fmt::Display); 5] =
            [("class", &class), ("data-at", &at.0), ("x", &x), ("y", &y), ("text-anchor", &"middle")];
        self.out.text("text", &attributes[..if is_centered { 5 } else { 4 }], &label.text);
    }
}

fn label_width(text: &str, has_background: bool) -> i64 {
    text_width(text, LABEL_FONT_SIZE) + if has_background { 2 * PILL_PADDING } else { 0 }
}
