//! A deterministic simulator and model checker for distributed locks.
//!
//! A run is a pure function from a scenario, a lock and a sequence of choices to a history. The checker, explanations
//! and timelines read only that history. The crate does no I/O and also compiles to WebAssembly.
//!
//! Applications should start with [`api`]. `ARCHITECTURE.md` describes how the modules depend on each other.

pub mod api;
pub mod catalog;
pub mod check;
pub mod choices;
pub mod compare;
mod config;
pub mod explain;
pub mod explore;
pub mod history;
pub mod i18n;
pub mod locks;
mod planner;
pub mod replay;
pub mod resource;
pub mod scenario;
pub mod servers;
pub mod sim;
pub mod teach;
pub mod time;
pub mod view;
pub mod wire;
pub mod worker;
