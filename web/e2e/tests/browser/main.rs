//! End-to-end tests of the web UI.

mod accessibility;
mod classroom;
mod design;
mod editing;
mod engines;
mod front;
mod game;
mod gestures;
mod import;
mod isolation;
mod lessons;
mod navigation;
mod parity;
mod performance;
mod questions;
mod recording;
mod review;
mod run;
mod screenshots;
mod search;
mod startup;
mod story;
mod timeline;
mod workbench;

locklab_core::translations!();
