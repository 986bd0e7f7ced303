//! The pictures of a run, of which a projector shows one at a time.

use serde::{Deserialize, Serialize};

/// A way to show a run. A lesson asks for one with `in timeline`, `in diagram` or `in code`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Picture {
    /// The timelines of the primary and compared runs.
    Timeline,
    /// The state diagram of the primary run.
    Diagram,
    /// The code of the primary run.
    Code,
}

impl Picture {
    pub(super) fn from_name(name: &str) -> Option<Picture> {
        match name.trim() {
            "timeline" => Some(Picture::Timeline),
            "diagram" => Some(Picture::Diagram),
            "code" => Some(Picture::Code),
            _ => None,
        }
    }
}
