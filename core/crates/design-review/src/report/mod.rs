//! The report of a design review: its data, its wording and the code that it recommends.

mod description;
mod document;
mod duties;
mod example;
pub use example::Contrast;
mod listing;
pub use listing::{DesignCode, Program};
mod recommendation;
pub(crate) use recommendation::diagnosis;
pub use recommendation::{Recommendation, RecommendationKind, RecommendedEdit};

mod summary;
pub use summary::{DesignCell, DesignReport, ListSentence, SystemReport};

mod risks;
mod tables;
mod wording;
