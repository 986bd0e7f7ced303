//! Reviews one lock against the [contract](locklab_explain::Rule), and reports each mistake once. See `docs/review.md`.
//!
//! A *trial* is one test case, in which client A takes the lock and client B usually waits for it. The first trials
//! have no fault, and show which commands the lock sends. Each of those commands is a *point*, and the *sweep* has one
//! trial for each point and fault, such as "the reply to A's acquire is lost". A *variation* repeats a trial with other
//! clients, or with other timing.
//!
//! ```text
//! no fault --> points --> one trial per point and fault --> variations --> findings --> verified fixes
//!                ^                    |                         |
//!                +--- commands that these trials reveal --------+
//! ```
//!
//! Every trial is an ordinary scenario. The simulator runs it for a built-in lock or a definition, and the caller's
//! [`Program`] runs it for real code. A simulated lock is also model-checked. A real program takes real time and is not
//! deterministic, so it gets the most informative trials within a budget, and each finding is confirmed by repetition.
//! The report names the trials that it [does not get](ModelOnly).

// The input and the output.
mod acceptance;
pub use acceptance::{accepted_key, check_accepted};
mod errors;
mod extent;
pub use extent::ReviewExtent;
mod request;
pub use request::quote;
pub use request::{ReviewRequest, ReviewedLock};
mod settings;
pub use settings::{Deployment, ReviewSettings};
mod report;
pub use report::finding_key;
pub use report::{
    Fencing, Finding, FindingClass, Patched, Recheck, Repeats, ReviewCoverage, ReviewReport, ReviewVerdict,
    TrialReport, TrialStatus,
};

// The job and its state.
mod job;
pub use job::{ReviewJob, ReviewOutput, ReviewTask};
mod planning;
mod state;

// What a trial consists of.
mod client;
mod precondition;
mod timing;
mod trial;

// Which trials a lock gets.
mod budget;
mod commands;
mod deployment;
mod fault_free_runs;
mod model_only;
pub use model_only::ModelOnly;
mod point;
mod point_faults;
mod profile;
mod server_faults;
mod sweep;
mod variations;
mod workloads;

// How a trial runs.
mod client_settings;
mod program;
pub use program::{OptionalCalls, Program, ProgramRun, TrialError};
mod runner;
mod search;

// From the runs to the report.
mod assembly;
mod branches;
mod candidate;
mod consequences;
mod evidence;
mod findings;
mod recheck;
mod reference;
pub use reference::REFERENCE_LOCK;
mod thresholds;
pub use thresholds::Thresholds;

// Verified fixes.
mod fix;

// The report in words.
mod document;
pub use document::write_timeline;
mod messages;
mod wording;

locklab_i18n::translations!();
