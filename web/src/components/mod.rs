//! The components: each draws a part of the state and says what its reader asked for.
//!
//! A view of the page has a module of its own (`run`, …), which [`app`] puts under the header; what several views use stands
//! beside them. What changes with nearly every action is a function of the state; a component pays where it keeps something, or
//! need not be drawn anew: each adds to what a reader loads.

mod app;
mod chip;
mod effects;
mod embed;
mod game;
mod header;
mod icon;
mod lessons;
mod matrix;
mod player;
mod prose;
mod run;
mod search;
mod timeline;

pub use app::{App, AppProperties};
