//! The application layer that the CLI and the web page share.
//!
//! Each use case takes a serializable request and returns a serializable report. Nothing here performs I/O: callers
//! supply files, threads, time and cancellation.
//!
//! ```
//! use locklab_api::{RunSpec, ScenarioSource};
//!
//! let spec = RunSpec::new(ScenarioSource::built_in("expiry/gc-pause")?);
//! let result = locklab_api::run(&spec)?;
//! assert_eq!(result.passed(), Some(true));
//! # Ok::<(), locklab_api::Error>(())
//! ```

pub mod explore;
pub use explore::explore;
mod fault_clause;
pub use fault_clause::fault_clause;

pub mod replay;

mod counterexample;
pub use counterexample::{CounterexampleReport, recorded_choices};

mod coverage;
pub use coverage::CoverageReport;

mod error;
pub use error::Error;

mod job;
pub use job::{Checkpoint, Interim, Job, StopReason, TaskProgress, run_job};

mod messages;
pub use messages::inconsistent_shards;

mod properties;
mod retry;
pub use properties::parse_properties;

mod run;
pub use run::{
    AdaptedScenario, CheckedRun, ExpectationResult, LazyFix, LoadedScenario, PreparedRun, Reproducibility, RunFix,
    RunResult, RunSpec, RunStatus, ScenarioSource, Verdicts, ladder, lock_label, parse_overrides, run, subject,
    write_ladder,
};

mod shard;
pub use shard::Shard;

locklab_i18n::translations!();
