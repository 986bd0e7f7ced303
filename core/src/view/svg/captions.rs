//! Wraps violation captions to fit the image.

use super::Options;
use super::labels::{columns_in, text_width};
use super::layout::SMALL;
use crate::view::Highlight;
use crate::view::wrap::wrap;

/// The width of the warning icon before the text, in pixels.
pub(super) const SIGN: i64 = 16;
/// The padding after the text, in pixels.
const GAP: i64 = 6;
const NARROWEST: usize = 12;

/// The text shown above the lanes for one violation.
pub(super) struct Caption {
    pub lines: Vec<String>,
    /// The width in pixels, including the icon.
    pub width: i64,
}

impl Caption {
    /// Wraps the label to the width of the plot, which starts at `plot_left`. The result does not depend on the zoom.
    pub fn of(highlight: &Highlight, options: &Options, plot: i64) -> Caption {
        let room = i64::from(options.width) - plot - SIGN - GAP;
        let label = highlight.label.in_language(options.language);
        let width = |lines: &[String]| lines.iter().map(|line| text_width(line, SMALL)).max().unwrap_or(0);
        let (mut columns, mut lines) = (columns_in(room, SMALL) + 1, vec![label.to_owned()]);
        while width(&lines) > room && columns > NARROWEST {
            columns -= 1;
            lines = wrap(label, columns, columns);
        }
        Caption { width: width(&lines) + SIGN + GAP, lines }
    }
}
//@ SIGN ICON_WIDTH, NARROWEST MIN_COLUMNS, of new, plot plot_left, room available
