//! Everything that uses real servers: live runs, real programs, captures and `locklab doctor`.
//!
//! The live driver needs Unix processes and signals. On other systems, each entry point returns an error instead.

#[cfg(unix)]
mod unix;
#[cfg(unix)]
pub use unix::{LiveRunner, capture, capture_program, cleanup_error, doctor, review_program, run_helper_process};

#[cfg(not(unix))]
mod unsupported;
#[cfg(not(unix))]
pub use unsupported::{
    LiveRunner, capture, capture_program, cleanup_error, doctor, review_program, run_helper_process,
};

use locklab_core::i18n::Text;

use crate::error::CliError;

/// The end of a capture that has missed commands.
#[cfg_attr(not(unix), allow(dead_code, reason = "only Unix systems capture"))]
pub struct EarlyEnd {
    /// A clause that says what happened.
    pub cause: Text,
    /// The error with which the audit ends, unless it finds a defect.
    pub error: Option<CliError>,
}
