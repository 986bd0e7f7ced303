//! Finds races in an unmodified application. See `docs/race.md`.
//!
//! Processes share state only through the network, so two requests can interfere only at their *steps*: the messages
//! that they send to Redis, a database or another service. A *trial* runs both under a *schedule*: one request moves at
//! a time, and the turn passes at up to three *preemptions*. The outcome must then be that of a serial order
//! ([`Comparison`]), or pass the user's check. Only steps that *conflict*, because one writes what the other touches,
//! are worth a preemption.
//!
//! ```text
//! Spec --> serial runs --> Baseline --> Search <--> Lab (trials) --> RaceReport
//! ```
//!
//! This crate does no I/O. The live driver is the [`Lab`]: it runs the processes and proxies, and returns a [`Trace`]
//! of each run. `agenda` orders the trials, `search` confirms their failures, and `coverage` decides whether a search
//! without a race has earned a pass.

mod actor;
mod address;
mod agenda;
mod answers;
mod baseline;
mod cause;
mod comparison;
mod conditions;
mod confirm;
mod conflict;
mod coverage;
mod document;
mod edges;
mod exclusion;
mod expiry;
mod finding;
mod locks;
mod login;
#[cfg(test)]
mod model;
mod names;
mod noise;
mod options;
mod plan;
mod preemptions;
mod problem;
mod profile;
mod remarks;
mod report;
mod requirement;
pub mod schedule;
mod search;
mod secrets;
mod spec;
pub mod sql;
mod step;
#[cfg(test)]
mod test_support;
mod timeline;
mod touch;
mod trace;
mod trial;
mod unreached;
mod window;
mod words;

pub use actor::{Actor, PerActor};
pub use address::Address;
pub use baseline::Baseline;
pub use cause::{Cause, CauseKind};
pub use comparison::{
    ANSWERS, Call, Changes, Comparison, Contents, Counter, Difference, Entry, Experiment, Generator, Reason,
    SKIPPED_IDS, Scope, Stored, Table, bytes_as_text, survives_in_state,
};
pub use conditions::{Conditions, Protocol, SerialFailure, Service};
pub use coverage::{Coverage, Tally};
pub use finding::{Finding, Place};
pub use locks::{Hold, LockEvent, LockUse};
pub use login::Login;
pub use names::Names;
pub use noise::Noise;
pub use options::RaceOptions;
pub use plan::{Kind, Plan, Preemption, TrialId};
pub use problem::Problem;
pub use profile::Profile;
pub use report::{RaceReport, RequestSummary, TrialSummary, Verdict};
pub use search::{Control, Lab, Progress, Search};
pub use secrets::Secrets;
pub use spec::{Judge, Settings, Spec};
pub use step::{Access, Key, KeyChange, Label, MULTI, Origin, Reply, Step, StepName};
pub use touch::Touch;
pub use trace::{Answer, Event, EventKind, Pause, SerialRun, Trace};
pub use trial::{Blocked, Outcome, Trial};
pub use unreached::Unreached;

locklab_i18n::translations!();
