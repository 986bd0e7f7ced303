//! Draws each violation as a shaded region with a bracket and a caption.

use super::Pen;
use super::captions::SIGN;
use super::labels::Rect;
use super::layout::ROW;
use crate::view::{Highlight, Whose};

impl Pen<'_> {
    pub(super) fn highlights(&mut self) {
        self.out.open("g", &[("class", &"highlights")]);
        let scene = self.scene;
        for (index, highlight) in scene.highlights.iter().enumerate() {
            self.highlight(index, highlight);
        }
        self.out.close();
    }

    fn highlight(&mut self, index: usize, highlight: &Highlight) {
        let begins = highlight.begins(self.scene);
        let from = self.x(begins);
        let until = self.x_at(highlight.until_in(self.scene));
        let until = until.max(from);
        if !self.is_visible(from, until) {
            return;
        }
        let concerned = |whose: Whose| match whose {
            Whose::Client(client) => highlight.clients.contains(&client),
            Whose::Resource => highlight.resource,
            Whose::Faults | Whose::Lock(_) | Whose::Node(_) => false,
        };
        let places: Vec<_> = self
            .layout
            .places
            .iter()
            .filter(|place| concerned(self.scene.lanes[usize::from(place.lane.0)].whose))
            .copied()
            .collect();
        let id = format!("{}highlight-{index}", self.options.prefix);
        let (at, x) = (highlight.from.0, from - self.layout.left);
        let (from, until) = self.within_reach(from, until);
        self.out.open(
            "g",
            &[
                ("id", &id),
                ("class", &"element highlight broken"),
                ("data-x", &x),
                ("data-at", &at),
                ("data-first", &begins.event),
                ("data-until", &highlight.until_in(self.scene).0),
            ],
        );
        let words = self.localize(&highlight.words).to_owned();
        self.title(&words);
        let width = (until - from).max(2);
        for place in &places {
            let height = place.bottom - place.top;
            self.out.leaf(
                "rect",
                &[("class", &"wash"), ("x", &from), ("y", &place.top), ("width", &width), ("height", &height)],
            );
        }
        self.caption(index, from, until);
        self.out.close();
    }

    /// Draws the caption above the lanes, with a bracket that spans the violation.
    fn caption(&mut self, index: usize, from: i64, until: i64) {
        let (band, caption) = (self.layout.broken, &self.layout.captions[index]);
        let (lines, width) = (&caption.lines, caption.width);
        let (seen, _) = self.in_sight(from, until);
        let (first, edge) = self.room_at(seen);
        let first = if self.options.zoom.is_none() { 2 } else { first };
        let left = seen.min(edge - width).max(first);
        let height = lines.len() as i64 * ROW;
        let places =
            (0..band.rows).map(|row| band.top + row * ROW).filter(|top| top + height <= band.top + band.rows * ROW);
        let places = places.map(|top| Rect { left, top, right: (left + width).max(until), bottom: top + height - 1 });
        let Some(Rect { top, .. }) = self.labels.first_free(places.collect::<Vec<_>>()) else { return };
        self.out.leaf("path", &[("class", &"sign"), ("d", &format!("M{},{} l6,10 h-12 Z", left + 7, top + 2))]);
        for (row, line) in (0..).zip(lines) {
            self.out.text("text", &[("x", &(left + SIGN)), ("y", &(top + row * ROW + 11))], line);
        }
        let under = top + height;
        let bottom = self.layout.places.first().map_or(top, |place| place.top);
        let path = format!("M{from},{bottom} V{} H{until} V{}", under - 2, (under + 2).min(bottom));
        self.out.leaf("path", &[("d", &path)]);
    }
}
//@ begins start, concerned is_involved, highlight.places lanes, places candidates, place bounds, seen visible_from
//@ words description, whose owner
