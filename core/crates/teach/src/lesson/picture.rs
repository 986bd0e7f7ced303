//! The pictures of a run. The page's projector mode, which is for classrooms, shows one at a time.

use serde::{Deserialize, Serialize};

/// A way to show a run. A lesson asks for one with `in timeline`, `in diagram` or `in code`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Picture {
    /// The timeline of the run, and of any runs that it is compared with.
    Timeline,
    /// The state diagram of the run.
    Diagram,
    /// The code of the run.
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
