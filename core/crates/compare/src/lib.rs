//! The table of `locklab compare`: the workload of one file, with each lock and check, under each fault.
//!
//! Each of the `rows` is a design, and each `cell` is what a [`Review`](locklab_design_review::Review) of that design
//! finds. Without a file of the user's, the workload is the built-in [`STANDARD_WORKLOAD`]. A row also has a [`Price`],
//! which comes from runs with many clients. A [`CompareJob`] makes all of that, and returns the [`CompareReport`].

mod cell;

mod job;
pub use job::{CompareJob, CompareShard};

mod price;
pub use price::{Price, Servers};

mod report;
pub use report::{CellStyle, CompareCell, CompareReport, CompareRow, ComparedFile};

mod request;
pub use request::{CompareRequest, ComparedWorkload, LockSelector, STANDARD_WORKLOAD};

mod rows;
mod threshold;

locklab_i18n::translations!();
