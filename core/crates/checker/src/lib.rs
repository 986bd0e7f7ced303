//! Checks a history against the lock and data properties, and computes its metrics.
//!
//! Each [`Property`] has a monitor that consumes one event at a time. A [`Checker`] drives a set of monitors, and
//! [`check`] runs all of them over a complete [`History`](locklab_history::History). Simulated runs, live runs and
//! searches share this code, which does not depend on scenarios, lock implementations or server types.
//!
//! Properties are defined in terms of three separate concepts:
//!
//! - a *grant*: the period in which the lock service records a client as the holder;
//! - a *critical section*: the period in which the client acts as the holder;
//! - an *effect*: a request that reached the protected resource.
//!
//! The properties of the data have no monitors of their own. One [`Accounting`] decides them all.
//!
//! A property holds only if the run's [`Coverage`] includes its precondition. Otherwise it is not tested.
//!
//! # How a run is graded
//!
//! The [`Verdict`] of each property leads to one [`RunVerdict`], which is the only judgement of a run: its label, its
//! color and its exit code, and what it counts for in a review, a comparison or the test of a remedy. A caller may rank
//! failures by their [`Harm`], but never excuses one. The [`Headline`] puts the verdict into words.

mod accounting;
mod caveat;
mod checker;
mod conditional_updates;
mod costs;
mod coverage;
mod coverage_tracker;
mod data_outcome;
mod data_session;
mod dispatch;
mod event_query;
mod evidence;
mod harm;
mod headline;
mod hung_holder;
mod ineffective_fault;
mod lock_wait;
mod messages;
mod metric;
mod metrics_collector;
mod monitor;
mod pending_effect;
mod properties;
mod property;
mod report;
mod run_verdict;
mod state;
mod transit;
mod unjudged;
mod unknown_name;
mod unused_lease;
mod verdict;
mod wait_bound;
mod work_wording;

pub use accounting::{
    Accounting, CellAccount, Completion, EffectAccount, ExcessCalls, OperationAccount, UnstartedRuns, effect_name,
    refusal,
};
pub use checker::Checker;
pub use costs::Costs;
pub use coverage::{Coverage, CoveragePoint};
pub use data_outcome::DataOutcome;
pub use event_query::{event_names, happened, matching_events};
pub use harm::{Harm, Target};
pub use headline::Headline;
pub use ineffective_fault::IneffectiveFault;
pub use lock_wait::{LockWait, WaitOutcome};
pub use metric::{Amount, Interval, METRICS, MetricInfo, Metrics, Ratio};
pub use properties::failed_request::FailedRequest;
pub use property::Property;
pub use report::{Report, check, check_trial};
pub use run_verdict::RunVerdict;
pub use state::RunState;
pub use unjudged::{Action, OutdatedRead, unchecked_inputs};
pub use unknown_name::UnknownName;
pub use unused_lease::{AbandonedLease, UnusedReason};
pub use verdict::{Verdict, Violation, ViolationKind};
pub use work_wording::{describe_work_overlaps, work_name};

locklab_i18n::translations!();
