//! The integration tests of the core, in one binary. Each folder is for a crate or a command, and `data` has inputs.

mod audit;
mod checker;
mod compare;
mod design_review;
mod edits;
mod explain;
mod explore;
mod formats;
mod fuzz;
mod lock_review;
mod locks;
mod scenario;
mod servers;
mod simulator;
mod support;
mod teach;
mod view;

use locklab_allocator as _;
