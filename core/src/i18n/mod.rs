//! English and Chinese: everything that a reader sees exists in both.
//!
//! A message is an expression, [`tr!`](crate::say), with both patterns side by side; it stands where its facts are known.

mod language;
mod localize;
mod nearest;
mod text;

pub use language::Language;
pub use localize::{Localize, Short};
pub use nearest::{by_likeness, did_you_mean, nearest, nearest_or_all};
pub use text::Text;
