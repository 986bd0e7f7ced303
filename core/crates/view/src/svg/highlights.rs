//! Draws each violation, a [`Highlight`], as a shaded region on its lanes, with a bracket and a caption above them.

use locklab_checker::Property;

use super::captions::{Caption, GAP, ROW_HEIGHT, arrange};
use super::geometry::{LABEL_FONT_SIZE, Rect, text_width};
use super::layout::LaneBounds;
use super::{Hover, Renderer};
use crate::{Highlight, LaneOwner};

impl Renderer<'_> {
    pub(super) fn highlights(&mut self) {
        self.out.open("g", &[("class", &"highlights")]);
        let scene = self.scene;
        let first_x = if self.options.zoom.is_some() { self.layout.left } else { 2 };
        let (captions, _) = arrange(scene, self.options, first_x, self.layout.caption_rows, |highlight| {
            let (from, until) = self.extent(highlight);
            Some((from.max(self.layout.left), until.min(self.layout.left + self.layout.width)))
                .filter(|(from, until)| from <= until)
        });
        for (index, highlight) in scene.highlights.iter().enumerate() {
            if self.options.detail.shows_violation(scene, highlight) {
                self.highlight(index, highlight, captions.get(&index));
            }
        }
        self.out.close();
    }

    fn extent(&self, highlight: &Highlight) -> (i64, i64) {
        let from = self.x(highlight.start(self.scene));
        (from, self.x_at(highlight.until_in(self.scene)).max(from))
    }

    fn highlight(&mut self, index: usize, highlight: &Highlight, caption: Option<&Caption>) {
        let start = highlight.start(self.scene);
        let (from, until) = self.extent(highlight);
        if !self.is_visible(from, until) {
            return;
        }
        let lanes = self.involved_lanes(highlight);
        let frame = self.reserve_overlap_frame(highlight, &lanes);
        let evident_at = highlight.evident_at(self.scene);
        if !self.has_happened(evident_at) {
            return;
        }
        let is_over = self.has_reached(highlight.until_in(self.scene));
        // A violation stands out on the slide that reveals it, and is dimmed once it is over.
        self.emphasize(|focus| focus.reveals(highlight), is_over && !self.is_still_overlapping(highlight));
        let growing = if from < until { " growing" } else { "" };
        let until = until.min(self.present_x()).max(from);
        let id = format!("{}highlight-{index}", self.options.prefix);
        let tone = if highlight.is_harmful { "broken" } else { "plain" };
        let at = if self.options.hover == Hover::Page { evident_at.time.0 } else { highlight.from.0 };
        let x = from - self.layout.left;
        let (from, until) = self.clamp_to_rendered(from, until);
        self.out.open(
            "g",
            &[
                ("id", &id),
                ("class", &format!("element highlight {tone}{}{growing}", self.emphasis.class())),
                ("data-x", &x),
                ("data-at", &at),
                ("data-first", &start.event),
                ("data-until", &highlight.until_in(self.scene).0),
            ],
        );
        let description = self.localize(&highlight.description).to_owned();
        self.title(&description);
        let width = (until - from).max(2);
        for bounds in &lanes {
            let height = bounds.bottom - bounds.top;
            self.out.leaf(
                "rect",
                &[("class", &"shade"), ("x", &from), ("y", &bounds.top), ("width", &width), ("height", &height)],
            );
        }
        if let Some(Rect { left, top, right, bottom }) = frame {
            // The frame stays open for as long as the overlap lasts.
            let (right, end) = if is_over { (right, " Z") } else { (until, "") };
            self.out.leaf(
                "path",
                &[("class", &"overlap"), ("d", &format!("M{right},{top} H{left} V{bottom} H{right}{end}"))],
            );
        }
        match caption {
            Some(caption) if is_over => self.caption(caption, from, until),
            // Playback is inside the violation. Show only its name, because the full caption reveals its duration.
            Some(caption) => {
                let mut lines = vec![String::new(); caption.lines.len()];
                lines[0] = self.localize(&highlight.property.violation()).to_owned();
                let width = text_width(&lines[0], LABEL_FONT_SIZE);
                let fits = from + GAP + width <= i64::from(self.options.width);
                let beside_start = if fits { (from + GAP, "start") } else { ((from - GAP).max(width), "end") };
                // If the full caption runs across the start of the violation, the shorter name goes beside that start.
                let crosses_start = caption.anchor.1 == "end" && caption.anchor.0 > from;
                let anchor = if crosses_start { beside_start } else { caption.anchor };
                self.caption(&Caption { lines, anchor, ..*caption }, from, until);
            }
            // An instantaneous violation that got no caption is easy to miss, so point at it on each lane.
            None if until == from && !self.is_simple() => {
                lanes.iter().for_each(|bounds| self.pointer(from, bounds.top + 9))
            }
            None => {}
        }
        self.out.close();
    }

    /// Returns whether playback has stopped at a point where the concurrent holders are all in the critical section.
    fn is_still_overlapping(&self, highlight: &Highlight) -> bool {
        self.options.present.is_some_and(|present| highlight.is_overlap_at(self.scene, present))
    }

    fn involved_lanes(&self, highlight: &Highlight) -> Vec<LaneBounds> {
        let is_involved = |bounds: &LaneBounds| match self.scene.lanes[usize::from(bounds.lane.0)].owner {
            LaneOwner::Client(client) => highlight.clients.contains(&client),
            owner => highlight.resource == Some(owner),
        };
        self.layout.lanes.iter().copied().filter(is_involved).collect()
    }

    /// Returns the frame around the lanes of concurrent holders, and keeps labels off it. The frame of a very short
    /// overlap is widened, so that even an instant is visible.
    fn reserve_overlap_frame(&mut self, highlight: &Highlight, lanes: &[LaneBounds]) -> Option<Rect> {
        const MIN_WIDTH: i64 = 8;
        let (Property::MutualExclusion, [first, .., last]) = (highlight.property, lanes) else { return None };
        let (from, until) = self.extent(highlight);
        let margin = (MIN_WIDTH - (until - from)).max(0) / 2;
        let (left, right) = self.clamp_to_rendered(from - margin, until + margin);
        let (top, bottom) = (first.top - 1, last.bottom + 1);
        for x in [left, right] {
            self.obstacles.add_faint_line(((x, top), (x, bottom)));
        }
        Some(Rect { left, top, right, bottom })
    }

    /// Draws a caption with a bracket that spans the violation, or a pointer if it is instantaneous.
    fn caption(&mut self, caption: &Caption, from: i64, until: i64) {
        let (x, anchor) = caption.anchor;
        let mut y = self.layout.captions_top + caption.row * ROW_HEIGHT;
        for line in &caption.lines {
            self.out.text("text", &[("x", &x), ("y", &(y + 11)), ("text-anchor", &anchor)], line);
            y += ROW_HEIGHT;
        }
        match until - from < 4 {
            true => self.pointer(from, y - 5),
            false => self.out.leaf("path", &[("d", &format!("M{from},{y} v-3 H{until} v3"))]),
        }
    }

    /// Draws a triangle that points down to `(x, y)`.
    fn pointer(&mut self, x: i64, y: i64) {
        self.out.leaf("path", &[("class", &"pointer"), ("d", &format!("M{x},{y} l-5,-9 h10 Z"))]);
    }
}
