//! The application layer that the CLI and the web page share.
//!
//! Each use case takes a serializable request and returns a serializable report. Nothing here performs I/O: callers
//! supply files, threads, time and cancellation.
//!
//! ```
//! use locklab_core::api::{self, RunSpec, ScenarioSource};
//!
//! let spec = RunSpec::new(ScenarioSource::built_in("expiry/gc-pause")?);
//! let result = api::run(&spec)?;
//! assert_eq!(result.passed(), Some(true));
//! # Ok::<(), api::Error>(())
//! ```

mod error;
pub use error::Error;

mod run;
pub use run::{
    CheckedRun, ExpectationResult, LoadedScenario, Outcome, PreparedRun, ReplayWarning, RunResult, RunSpec,
    ScenarioSource, Timing, history_checksum, parse_overrides, run,
};
