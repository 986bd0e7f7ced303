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
