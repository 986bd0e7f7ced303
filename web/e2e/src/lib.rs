//! A harness for testing the web UI in Chromium, Firefox and WebKit against `locklab serve`.
//!
//! [`visit`] gives each test a server of its own, and a new tab with empty storage in a Chromium that all tests share.

mod appearance;
mod browser;
mod page;
mod process;
mod server;
mod session;
mod tier;

pub use appearance::{Appearance, Scheme, Size};
pub use browser::{Browser, INSECURE_HOST};
pub use locklab_core::i18n::Language;
pub use page::{Page, visit, visit_for_benchmark, visit_in_firefox, visit_in_webkit};
pub use server::{PageServer, StaticServer, locklab_binary};
pub use session::with_browser;
pub use thirtyfour::{By, Key, WebElement, extensions::query::ElementQueryable};
pub use tier::sample;
