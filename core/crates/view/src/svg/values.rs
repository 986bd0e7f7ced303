//! Draws what a store holds as a strip in its lane, with a piece for each value in the color of its writer.

use super::geometry::{BOLD_FONT_SIZE, Rect, text_width};
use super::layout::STRIP_HEIGHT;
use super::{Renderer, tone_class};
use crate::scene::Value;

/// A value that lasts for fewer pixels than this is not drawn.
const MIN_WIDTH: i64 = 4;

/// Keeps a text clear of the marker of the write that stored it, in pixels.
const INDENT: i64 = 8;

impl Renderer<'_> {
    pub(super) fn values(&mut self) {
        let end = self.layout.left + self.axis.width() - self.scroll_offset();
        for bounds in self.layout.lanes.clone() {
            let Some(first_top) = bounds.values else { continue };
            for (row, strip) in (0..).zip(self.scene.outline.values.iter().filter(|strip| strip.lane == bounds.lane)) {
                let top = first_top + row * STRIP_HEIGHT;
                for (index, value) in strip.values.iter().enumerate() {
                    let from = self.x(value.from);
                    let until = strip.values.get(index + 1).map_or(end, |next| self.x(next.from) - 1);
                    let (left, right) = self.clamp_to_rendered(from, until);
                    // The final value needs room for its text, even if it is stored at the very end.
                    let is_final = index + 1 == strip.values.len() && right == end;
                    let room = INDENT + text_width(self.localize(&value.text), BOLD_FONT_SIZE);
                    let right = if is_final { right.max(left + room).min(self.options.width.into()) } else { right };
                    if right - left >= MIN_WIDTH && self.has_happened(value.from) {
                        self.value(value, Rect { left, top, right, bottom: top + STRIP_HEIGHT - 2 });
                    }
                }
            }
        }
    }

    fn value(&mut self, value: &Value, Rect { left, top, right, bottom }: Rect) {
        let class = format!("stored {}", tone_class(value.tone));
        self.out.open("g", &[("class", &class), ("data-at", &value.from.time.0)]);
        let width = (right.min(self.present_x()) - left).max(0);
        self.out.leaf(
            "rect",
            &[
                ("class", &"growing"),
                ("x", &left),
                ("y", &top),
                ("width", &width),
                ("height", &(bottom - top)),
                ("rx", &2),
            ],
        );
        let indent = if value.from.event == 0 { 2 } else { INDENT };
        let (x, text) = (self.clamp_to_viewport(left, right).0 + indent, self.localize(&value.text));
        if x + text_width(text, BOLD_FONT_SIZE) <= right + 2 {
            self.out.text("text", &[("x", &x), ("y", &(bottom - 4))], text);
        }
        self.out.close();
    }
}
