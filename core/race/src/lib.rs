//! Finds races in an unmodified application. See `docs/race.md`.
//!
//! Processes share state only through the network, so two requests can interfere only at their *steps*: the messages
//! that they send to Redis, a database or another service. A *trial* pauses one request at one step while the other
//! runs, and the user's own check decides whether the data is still right. Most concurrency bugs need only one or two
//! such preemptions (Musuvathi and Qadeer, "Iterative context bounding", 2007).
//!
//! ```text
//! Spec --> serial runs --> Baseline --> Search <--> Lab (trials) --> RaceReport
//! ```
//!
//! This crate does no I/O. The live driver is the [`Lab`]: it runs the processes and proxies, and returns a [`Trace`]
//! of each run. Only the user's command or a hang can fail a trial, but what the steps mean can decide whether that
//! failure is a race: see `takeover`, `overtaking` and [`Baseline::turned_away`].

mod actor;
mod address;
mod answers;
mod baseline;
mod cause;
mod coverage;
mod document;
mod finding;
mod locks;
mod names;
mod noise;
mod options;
mod overtaking;
mod planner;
mod report;
mod search;
mod secrets;
mod spec;
pub mod sql;
mod step;
mod takeover;
#[cfg(test)]
mod test_support;
mod timeline;
mod trace;
mod trial;

pub use actor::{Actor, PerActor};
pub use address::Address;
pub use baseline::{Baseline, Profile};
pub use cause::{Cause, CauseKind};
pub use coverage::{Conditions, Protocol, Service, Tally};
pub use finding::Finding;
pub use locks::{Hold, LockEvent, LockUse};
pub use names::Names;
pub use noise::Noise;
pub use options::RaceOptions;
pub use report::{RaceReport, RequestSummary, TrialSummary, Verdict};
pub use search::{Lab, Progress, Search};
pub use secrets::Secrets;
pub use spec::{Judge, Settings, Spec};
pub use step::{Access, Key, KeyChange, Label, Reply, Step, StepName};
pub use trace::{Answer, Event, EventKind, SerialRun, Trace};
pub use trial::{Blocked, Kind, Outcome, Plan, Problem, SecondPause, Trial, TrialId};

locklab_i18n::translations!();
