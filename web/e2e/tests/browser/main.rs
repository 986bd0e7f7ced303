//! The page in a real browser.

mod accessibility;
mod editing;
mod import;
mod game;
mod lessons;
mod matrix;
mod startup;
mod screenshots;
mod run;
mod search;
mod performance;
mod timeline;
