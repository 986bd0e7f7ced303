//! Places labels after all shapes are drawn, so that no label touches a command's arrow or another label.
//!
//! Each label has candidate positions, and takes the free one with the least [`Ambiguity`]. If no position is
//! acceptable, the label is omitted, leaving only the tooltip.
//!
//! Two kinds of label have a background. A *pill* names a pause, crash or outage. A *callout* names an event in focus,
//! which is one that a lesson's slide is about. Callouts choose first, and may cover a line.

use super::Renderer;
use super::ambiguity::{Ambiguity, Anchor};
use super::emphasis::Emphasis;
use super::geometry::{BOLD_FONT_SIZE, LABEL_FONT_SIZE, Rect, text_width};
use super::layout::LABEL_HEIGHT;

/// The order in which labels choose their positions.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Priority {
    /// The label of a fault's bar. Its background keeps it legible on the hatching of a pause or an outage.
    Pill,
    /// A rejection or, in a simplified timeline, a fault or an expiry. These are often the point of the picture.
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
    /// Whether it is an alternative to the previous label, used only if that label finds no position.
    is_fallback: bool,
}

impl Label {
    /// Returns whether it is drawn as a callout. An ordinary label inside a bar is not, because the bar stands out.
    fn is_callout(&self) -> bool {
        self.emphasis == Emphasis::Focus && (!self.is_inside_bar() || self.priority == Priority::Pill)
    }

    /// Returns whether it is inside a bar. During playback, it then appears only once the bar is long enough.
    fn is_inside_bar(&self) -> bool {
        self.anchor.is_none()
    }
}

/// The distances at which a label is tried beside its anchor, in pixels. The larger ones clear a neighboring arrow.
const GAPS: [i64; 6] = [7, 10, 14, 20, 28, 36];

/// The padding on each side of a label with a background, in pixels.
const PILL_PADDING: i64 = 6;

impl Renderer<'_> {
    /// Requests a label at `x`. `rows` are the possible top edges, best first.
    pub(super) fn label_beside(&mut self, priority: Priority, class: &str, text: &str, x: i64, rows: &[i64]) {
        self.label_at(priority, class, text, Anchor::without_neighbors(x), rows);
    }

    /// Requests a label to the right or left of an anchor, or else across it.
    pub(super) fn label_at(&mut self, priority: Priority, class: &str, text: &str, anchor: Anchor, rows: &[i64]) {
        // A crowded timeline labels only faults and the events in focus.
        if self.dense && class != "fault" && self.emphasis != Emphasis::Focus {
            return;
        }
        let x = anchor.x;
        let width = self.label_width(text, priority == Priority::Pill || self.emphasis == Emphasis::Focus);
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

    /// Makes `labels[first..]` try the positions to the left of `x` first.
    pub(super) fn prefer_left_of(&mut self, first: usize, x: i64) {
        self.labels[first..].iter_mut().for_each(|label| label.candidates.sort_by_key(|rect| rect.left > x));
    }

    /// Makes `labels[first..]` try the position centered under the marker at `(x, y)` before any other position below
    /// it. A label to one side could seem to belong to another marker.
    pub(super) fn prefer_under(&mut self, first: usize, x: i64, y: i64) {
        let (min_left, max_right) = self.label_limits(x);
        for label in &mut self.labels[first..] {
            let Some(index) = label.candidates.iter().position(|rect| rect.top > y) else { continue };
            let beside = label.candidates[index];
            let width = beside.right - beside.left;
            let left = (x - width / 2).min(max_right - width).max(min_left);
            label.candidates.insert(index, Rect { left, right: left + width, ..beside });
        }
    }

    fn label_width(&self, text: &str, has_background: bool) -> i64 {
        match (has_background, self.emphasis) {
            (true, Emphasis::Focus) => text_width(text, BOLD_FONT_SIZE) + PILL_PADDING,
            (true, _) => text_width(text, LABEL_FONT_SIZE) + 2 * PILL_PADDING,
            (false, _) => text_width(text, LABEL_FONT_SIZE),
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
        let width = self.label_width(text, priority == Priority::Pill);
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
                anchor,
                is_fallback: false,
            });
        }
    }

    /// Places and draws the requested labels.
    pub(super) fn place_labels(&mut self) {
        let mut labels = std::mem::take(&mut self.labels);
        // Callouts choose first. Pills are the last among them, because they have the most positions to choose from.
        let is_pill_callout = |label: &Label| label.is_callout() && label.priority == Priority::Pill;
        labels.sort_by_key(|label| (!label.is_callout(), is_pill_callout(label), label.priority));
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
                self.draw_label(label, rect);
            }
        }
        self.out.close();
    }

    /// Finds a place for a label. If it `has_fallback`, no other event's line may separate it from its anchor.
    fn best_position(&mut self, label: &Label, has_fallback: bool) -> Option<Rect> {
        // Callouts and pills have been placed by now. The remaining labels have no background and must avoid hatching.
        if label.priority > Priority::Pill && !label.is_callout() {
            self.hatching.drain(..).for_each(|rect| self.obstacles.add(rect));
        }
        let faults = if label.priority == Priority::Pill { &[] } else { &self.hatching[..] };
        let mut best: Option<(Ambiguity, Rect)> = None;
        for rect in label.candidates.iter().copied().filter(|rect| self.obstacles.is_clear_of_shapes(rect)) {
            // A callout is rated only up to the playback position, because the lines beyond it are not drawn yet. Any
            // other label is rated in full, so that it does not move as the run plays.
            let right = if label.is_callout() { self.present_x().clamp(rect.left, rect.right) } else { rect.right };
            let ambiguity = Ambiguity::new(Rect { right, ..rect }, label.anchor, &self.obstacles, faults);
            if ambiguity == Ambiguity::default() {
                return Some(rect);
            }
            let is_allowed = self.tolerates(label, ambiguity) && !(has_fallback && ambiguity.is_detached);
            if is_allowed && best.is_none_or(|(least, _)| ambiguity < least) {
                best = Some((ambiguity, rect));
            }
        }
        best.map(|(_, rect)| rect)
    }

    /// Returns whether a label is better drawn with this ambiguity than omitted.
    fn tolerates(&self, label: &Label, ambiguity: Ambiguity) -> bool {
        let is_misleading = ambiguity.is_out_of_order || ambiguity.covers_slanted_line;
        // The simple timeline has few labels, so an event's label may cover another event's line rather than be lost.
        let is_essential = self.is_simple() && label.priority < Priority::Low && !label.is_inside_bar();
        let is_legible = !ambiguity.covers_own_line && (is_essential || !ambiguity.covers_other_line);
        label.is_callout() || (is_legible && !is_misleading)
    }

    fn draw_label(&mut self, label: &Label, rect: Rect) {
        let emphasis = if label.is_callout() { " callout" } else { label.emphasis.class() };
        let class = format!("{}{emphasis}", label.class);
        let mut x = rect.left;
        if label.priority == Priority::Pill || label.is_callout() {
            let width = rect.right - rect.left;
            self.out.leaf(
                "rect",
                &[
                    ("class", &format!("pill {class}")),
                    ("x", &x),
                    ("y", &(rect.top - 1)),
                    ("width", &width),
                    ("height", &(LABEL_HEIGHT + 2)),
                    ("rx", &8),
                ],
            );
            x += if label.is_callout() { width / 2 } else { PILL_PADDING };
        }
        self.out.text("text", &[("class", &class), ("x", &x), ("y", &(rect.top + 11))], &label.text);
    }
}
