//! Localization in English and Chinese.
//!
//! Messages are written with [`tr!`](crate::tr), which takes both format strings, so a missing translation or argument
//! is a compile error.

mod language;
mod localize;
mod nearest;
mod text;

pub use language::Language;
pub use localize::{Localize, Short};
pub use nearest::{did_you_mean, nearest, sort_by_similarity, suggest_or_list};
pub use text::Text;
