//! Renders a scene as text, with one row per event and one column per lane.
//!
//! ```text
//! time      A     B     redis   register
//!   0s      ├─────┼──────▶█A       │      A: SET lock A-1 NX PX 10000 → OK; A's lease expires at 10.001s
//!           █     │       █A       │      A enters the critical section (lease valid for 10s)
//! ```
//!
//! The output is complete without color, so it works in diffs and golden files. Callers can map each [`Style`] to an
//! ANSI color. Lines never exceed the requested width, counting wide characters as two columns.

mod abridge;
mod columns;
mod paint;
pub(super) mod rows;
#[cfg(test)]
mod tests;

use std::fmt;

use crate::i18n::Language;
use crate::wire::ClientId;

use super::Scene;

/// A rendered text timeline.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Timeline {
    /// The lines, without newlines.
    pub lines: Vec<Line>,
}

/// A line of styled text with no newline or trailing space.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Line {
    /// The fragments.
    pub fragments: Vec<Fragment>,
}

/// A run of text in one style.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fragment {
    /// The text.
    pub text: String,
    /// Its style.
    pub style: Style,
}

/// The semantic style of a fragment.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Style {
    /// Ordinary text.
    #[default]
    Plain,
    /// Secondary content, such as lifelines and folds.
    Faint,
    /// The names of the lanes.
    Heading,
    /// Belongs to this client.
    Client(ClientId),
    /// A fault.
    Fault,
    /// A violation.
    Violation,
    /// A request that the resource rejected.
    Rejected,
}

/// How much of a long timeline to show.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Extent {
    /// A few screens: the start, the end, and the first faults and violations.
    #[default]
    Abridged,
    /// Every row.
    Full,
}

/// Renders `scene` in at most `width` columns. A width below 24 is treated as 24.
pub fn timeline(scene: &Scene, language: Language, width: usize, extent: Extent) -> Timeline {
    paint::paint(scene, language, width.max(24), extent)
}

/// Formats as plain text, with a newline after each line.
impl fmt::Display for Timeline {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.lines.iter().try_for_each(|line| writeln!(f, "{line}"))
    }
}

impl fmt::Display for Line {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.fragments.iter().try_for_each(|fragment| f.write_str(&fragment.text))
    }
}
