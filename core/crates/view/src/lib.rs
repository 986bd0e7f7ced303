//! Renders a history as a table or an SVG image, and a report as text, Markdown or HTML.
//!
//! ```text
//! History --- scene ---> Scene (lanes, bars, marks and exchanges)
//!    |                     +-- axis ---> mapping between time and pixels
//!    |                     +-- svg  ---> an image styled by CSS classes
//!    |                     +-- document --> a report that includes the timeline
//!    +-- interleaving -> a table with one column for each client, for terminals and golden files
//!    +-- snapshot -----> the state of every machine at one instant --- diagram ---> an image of that state
//! ```
//!
//! Rendering depends only on the history and its report, so simulated and live runs are drawn the same way.

mod axis;
mod badge;
mod code;
mod diagram;
mod difference;
pub mod document;
mod focus;
mod highlight;
mod interleaving;
mod ladder;
mod line_diff;
mod markup;
pub mod mermaid;
mod moment;
mod requests;
mod scene;
mod sequence;
mod sheet;
mod snapshot;
mod state;
mod step;
mod styled;
pub mod svg;
#[cfg(test)]
mod test_support;
mod wrap;

pub use axis::{Axis, AxisMode};
pub use code::{translate_code, translate_lines};
pub use diagram::{Card, Diagram, Row as CardRow};
pub use difference::{TimelineDifference, differences};
pub use focus::{Focus, decisive_events};
pub use interleaving::{Interleaving, RowDetail};
pub use ladder::{Ladder, LadderRow, ResultMark};
pub use line_diff::{line_diff, unified_diff};
pub use markup::escape;
pub use moment::{Moment, key_moments};
pub use scene::{
    Bar, BarKind, Element, Exchange, ExchangeTarget, Fan, Fold, Highlight, Lane, LaneId, LaneOwner, Mark, MarkKind,
    Outline, ParseElementError, Point, Prominence, ReplicatedKey, RowLock, Scene, SharedAxis, Tone, scene,
};
pub use sheet::{Figure, Sheet};
pub use snapshot::{Belief, CellSnapshot, ClientSnapshot, NodeSnapshot, Snapshot, Snapshots, ThirdPartySnapshot};
pub use state::StateLine;
pub use step::{PlaybackStep, steps};
pub use styled::{Fragment, Line, Style, StyledText};

locklab_i18n::translations!();
