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

pub mod audit;
pub mod compare;
pub mod envelope;
pub mod explore;
pub use explore::explore;
mod fault_clause;
pub(crate) use fault_clause::fault_clause;

pub mod review;
pub mod risk;
pub mod shrink;
pub mod swarm;

mod counterexample;
pub use counterexample::CounterexampleReport;

mod coverage;
pub use coverage::CoverageReport;

mod error;
pub use error::Error;

mod job;
pub use job::{Checkpoint, Job, Step, StopReason, run_job};

mod messages;

mod properties;
pub use properties::parse_properties;

mod run;
pub use run::{
    CheckedRun, ExpectationResult, LoadedScenario, Outcome, PreparedRun, ReplayWarning, RunResult, RunSpec,
    ScenarioSource, Timing, Verdicts, history_checksum, parse_overrides, run, subject,
};

mod shard;
pub use shard::Shard;
