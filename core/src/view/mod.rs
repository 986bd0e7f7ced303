//! Renders a history as a text timeline, an SVG image or a standalone HTML page.
//!
//! ```text
//! History --- scene ---> Scene (lanes, bars, marks and exchanges)
//!    |                     +-- text ---> swimlanes for terminals and golden files
//!    |                     +-- axis ---> mapping between time and pixels
//!    |                     +-- svg  ---> an image styled by CSS classes
//!    |                     +-- html ---> a single file with the image and playback controls
//!    +-- snapshot -----> the state of every machine at one instant --- diagram ---> an image of that state
//! ```
//!
//! Rendering depends only on the history and its report, so simulated and live runs are drawn the same way.

mod axis;
pub mod chart;
mod diagram;
mod difference;
mod highlight;
mod html;
mod markup;
pub mod mermaid;
mod scene;
mod snapshot;
mod state;
mod step;
pub mod svg;
#[cfg(test)]
mod test_support;
mod text;
mod wrap;

pub use axis::{Axis, AxisMode};
pub use diagram::Diagram;
pub use difference::{Difference, differences};
pub use html::html;
pub(crate) use html::open_page;
pub(crate) use markup::Markup;
pub use markup::escape;
pub use scene::{
    Bar, BarKind, Element, Exchange, ExchangeTarget, Fan, Fold, Highlight, Lane, LaneId, LaneOwner, Mark, MarkKind,
    ParseElementError, Point, Prominence, Scene, Tone, scene,
};
pub use snapshot::{Belief, CellSnapshot, ClientSnapshot, Lease, NodeSnapshot, Snapshot, Snapshots};
pub use state::StateLine;
pub use step::{Step, steps};
pub use text::{Fragment, Line, Style, Timeline, timeline};
