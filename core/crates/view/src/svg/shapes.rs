//! The symbols that the timeline and the ladder share. Each is centered on `(x, y)`.

use super::cross;
use super::geometry::text_width;
use crate::MarkKind;
use crate::markup::Markup;

/// What came of a request to a resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ResultShape {
    Read,
    Write,
    Rejection,
    /// A [rescue](crate::Scene::is_rescue).
    Rescue,
    /// A [harmful](crate::Highlight::is_harmful) violation.
    Damage,
}

pub(crate) fn result(out: &mut Markup, shape: ResultShape, x: i64, y: i64) {
    match shape {
        ResultShape::Read => out.leaf("circle", &[("class", &"read"), ("cx", &x), ("cy", &y), ("r", &5)]),
        ResultShape::Write => out.leaf("circle", &[("class", &"write"), ("cx", &x), ("cy", &y), ("r", &6)]),
        ResultShape::Rejection => out.leaf("path", &[("class", &"rejection"), ("d", &cross(x, y, 10))]),
        ResultShape::Rescue => {
            let shield = format!("M{x},{} l9,3 v6 q0,8 -9,11 q-9,-3 -9,-11 v-6 Z", y - 10);
            out.leaf("path", &[("class", &"emblem saved"), ("d", &shield)]);
            out.leaf("path", &[("class", &"on-emblem"), ("d", &cross(x, y - 1, 6))]);
        }
        ResultShape::Damage => {
            out.leaf("circle", &[("class", &"emblem broken"), ("cx", &x), ("cy", &y), ("r", &9)]);
            out.leaf("path", &[("class", &"on-emblem"), ("d", &format!("M{x},{} v6 m0,2 v2", y - 5))]);
        }
    }
}

/// Draws an instant. One that ends a bar reaches from `top` to `bottom`.
pub(crate) fn mark(out: &mut Markup, kind: MarkKind, x: i64, y: i64, top: i64, bottom: i64) {
    let mut path = |class: &str, d: String| out.leaf("path", &[("class", &class), ("d", &d)]);
    match kind {
        MarkKind::Note | MarkKind::End => out.leaf("circle", &[("cx", &x), ("cy", &y), ("r", &3)]),
        MarkKind::Entered => path("", format!("M{x},{} l-5,-7 h10 Z", top + 1)),
        MarkKind::Left => path("", format!("M{x},{} l-5,7 h10 Z", top - 6)),
        MarkKind::Failed(_) => path("line", cross(x, y, 8)),
        MarkKind::Renewed => path("line", format!("M{},{} l3,4 l6,-8", x - 4, y + 1)),
        MarkKind::Expired => path("line", format!("M{x},{top} V{bottom}")),
        MarkKind::Removed => path("line", format!("M{x},{top} V{bottom} {}", cross(x, y, 8))),
        MarkKind::Lost => path("line", format!("M{x},{top} l-3,{0} l6,{0} l-6,{0} l3,{0}", (bottom - top + 2) / 4)),
        MarkKind::Fault => path("", format!("M{},{} l-6,8 h4 l-3,8 l9,-10 h-5 l4,-6 Z", x + 2, y - 8)),
        MarkKind::Recovery => out.leaf("circle", &[("cx", &x), ("cy", &y), ("r", &4)]),
        MarkKind::ClockFault => {
            path("line", format!("M{x},{} m-6,0 a6,6 0 1,0 12,0 a6,6 0 1,0 -12,0 M{x},{} v-4 M{x},{y} h3", y, y))
        }
        MarkKind::Promoted => path("", format!("M{},{} l4,-6 l3,5 l3,-5 l4,6 v4 h-14 Z", x - 7, y + 2)),
    }
}

/// Returns the width of the badge for `text`.
pub(crate) fn badge_width(text: &str) -> i64 {
    text_width(text, 13) + 14
}

/// Draws the words for damage or a rescue, on a background in the color of the class `tone`.
pub(crate) fn badge(out: &mut Markup, tone: &str, text: &str, x: i64, y: i64) {
    let width = badge_width(text);
    out.open("g", &[("class", &format!("result-badge {tone}"))]);
    out.leaf("rect", &[("x", &(x - width / 2)), ("y", &(y - 8)), ("width", &width), ("height", &17), ("rx", &4)]);
    out.text("text", &[("x", &x), ("y", &(y + 5)), ("text-anchor", &"middle")], text);
    out.close();
}

/// Defines the fill `#{prefix}hatch`, which marks a pause or an outage.
pub(crate) fn hatch_pattern(out: &mut Markup, prefix: &str) {
    let id = format!("{prefix}hatch");
    out.open("pattern", &[("id", &id), ("width", &7), ("height", &7), ("patternUnits", &"userSpaceOnUse")]);
    out.leaf("rect", &[("class", &"hatch-background"), ("width", &7), ("height", &7)]);
    out.leaf("path", &[("class", &"hatch"), ("d", &"M-1,8 L8,-1 M-1,1 L1,-1 M6,8 L8,6")]);
    out.close();
}
