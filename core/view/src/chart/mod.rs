//! Text and SVG charts of the verdicts over a parameter range.

mod scale;
mod strips;

pub use scale::Unit;
pub use strips::{SegmentVerdict, Strip, StripChart, StripSegment};

use crate::markup::Markup;
use crate::svg::{STYLE, StyleSheet};

/// Chart rules that extend the timeline's style sheet.
const CHART_STYLE: &str = include_str!("style.css");

/// Writes the background and title, leaving the root element and the chart group open.
fn begin_chart(title: &str, (width, height): (u64, u64), style: StyleSheet) -> Markup {
    let mut out = Markup::default();
    let view = format!("0 0 {width} {height}");
    out.open(
        "svg",
        &[
            ("xmlns", &"http://www.w3.org/2000/svg"),
            ("class", &"locklab"),
            ("viewBox", &view),
            ("width", &width),
            ("height", &height),
            ("role", &"img"),
        ],
    );
    out.text("title", &[], title);
    if style == StyleSheet::Embedded {
        out.raw(&format!("<style>{STYLE}{CHART_STYLE}</style>\n"));
    }
    out.leaf("rect", &[("class", &"paper"), ("width", &width), ("height", &height)]);
    out.open("g", &[("class", &"chart")]);
    out.text("text", &[("class", &"title"), ("x", &12), ("y", &22)], title);
    out
}
