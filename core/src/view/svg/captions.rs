//! Wraps violation captions to fit the image.

use super::Options;
use super::labels::{columns_in, text_width};
use super::layout::LABEL_FONT_SIZE;
use crate::view::Highlight;
use crate::view::wrap::wrap;

/// The width of the warning icon before the text, in pixels.
pub(super) const ICON_WIDTH: i64 = 16;
/// The padding after the text, in pixels.
const GAP: i64 = 6;
const MIN_COLUMNS: usize = 12;

/// The text shown above the lanes for one violation.
pub(super) struct Caption {
    pub lines: Vec<String>,
    /// The width in pixels, including the icon.
    pub width: i64,
}

impl Caption {
    /// Wraps the label to the width of the plot, which starts at `plot_left`. The result does not depend on the zoom.
    pub fn new(highlight: &Highlight, options: &Options, plot_left: i64) -> Caption {
        let available = i64::from(options.width) - plot_left - ICON_WIDTH - GAP;
        let label = highlight.label.in_language(options.language);
        let width = |lines: &[String]| lines.iter().map(|line| text_width(line, LABEL_FONT_SIZE)).max().unwrap_or(0);
        let (mut columns, mut lines) = (columns_in(available, LABEL_FONT_SIZE) + 1, vec![label.to_owned()]);
        while width(&lines) > available && columns > MIN_COLUMNS {
            columns -= 1;
            lines = wrap(label, columns, columns);
        }
        Caption { width: width(&lines) + ICON_WIDTH + GAP, lines }
    }
}
