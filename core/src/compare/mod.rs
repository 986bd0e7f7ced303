//! Compares locking mechanisms under a fixed set of failure modes.
//!
//! A [`Cell`] pairs one mechanism with one failure mode. [`Cell::evaluate`] runs a small workload without faults, then
//! reruns it with the fault injected at each event of client A. The [`CellVerdict`] says whether any run corrupted data
//! or blocked the other client, and a [`Witness`] reproduces the worst run.
//!
//! ```text
//! workload -> fault-free baseline -> injection points -> one run per point and duration -> verdict
//! ```
//!
//! Cells are independent and deterministic. [`crate::api::compare::CompareJob`] evaluates a matrix of them.
//!
//! # Limits
//!
//! A verdict covers one workload with fixed timing and one fault per run (which may affect several servers). A cell
//! that is safe here can fail with longer work or simultaneous acquisitions. `locklab explore` searches further.

pub mod advice;
mod cell;
mod failure_mode;
mod injection;
mod injection_point;
mod mechanism;
mod messages;
mod outcome;
mod overhead;
mod result;
#[cfg(test)]
mod tests;
mod threshold;
mod workload;

pub use cell::Cell;
pub use failure_mode::FailureMode;
pub use mechanism::{Mechanism, Protection, UnknownMechanism, find_mechanisms, lock_variants, mechanisms};
pub use messages::workload_note;
pub use overhead::{Overhead, ROUND_TRIP};
pub use result::{CellResult, CellVerdict, Inapplicable, Witness};
pub use threshold::Threshold;
pub use workload::{LONGER_LEASE, WORK, Workload};
