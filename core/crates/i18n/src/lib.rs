//! Localization in English and Chinese.
//!
//! Code contains only English, marked with [`tr!`](crate::tr) or [`msg!`](crate::msg). The translations are in each
//! crate's gettext catalog, `locales/zh.po`. `cargo xtask messages` updates the catalogs, and `cargo xtask tidy`
//! rejects a missing, unused or mismatched translation.

mod catalog;
mod language;
mod localize;
mod message;
mod nearest;
mod spacing;
mod text;

pub use catalog::Catalog;
pub use language::Language;
pub use localize::Localize;
pub use message::Message;
pub use nearest::{did_you_mean, nearest, sort_by_similarity, suggest_or_list};
pub use text::Text;

translations!();
