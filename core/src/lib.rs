//! A deterministic simulator and model checker for distributed locks.
//!
//! You describe a lock, its clients and some faults as a [`Scenario`](scenario::Scenario). The simulator turns it into
//! a [`History`](history::History) of events, and the checker tests that history for each
//! [`Property`](checker::Property), such as mutual exclusion. The crate does no I/O, and gives the same result on every
//! platform, including WebAssembly.
//!
//! # Run a scenario
//!
//! A holds a 10 s lease and is paused for 15 s. B acquires the lock in the meantime, and both write.
//!
//! ```
//! use locklab_core::api::{self, RunSpec};
//! use locklab_core::checker::{Property, RunVerdict};
//! use locklab_core::scenario::{ClientSettings, FaultKind, FaultTime, Milestone, Scenario};
//! use locklab_core::time::Span;
//!
//! let secs = Span::from_secs;
//! let mut scenario = Scenario::new("gc-pause", locklab_core::find_lock("token-lua")?);
//! scenario.lock.ttl = secs(10);
//! let a = scenario.add_client(ClientSettings::new("A", secs(3)));
//! scenario.add_client(ClientSettings::new("B", secs(2)).starting_at(secs(1)));
//! scenario.add_fault(
//!     FaultKind::Pause { client: a, worker_only: false, duration: Some(secs(15)) },
//!     FaultTime::milestone(a, Milestone::Acquired).plus(secs(2)),
//! );
//!
//! let result = api::run(&RunSpec::from(&scenario))?;
//! let run = result.checked().expect("the lock fits the scenario");
//! assert_eq!(run.report.run_verdict, RunVerdict::DataCorrupted);
//! assert!(run.report.verdict(Property::MutualExclusion).is_violated());
//! println!("{}", run.explanation.causes[0].summary.english());
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! # Search for a violation
//!
//! A search replaces the scenario's faults. It tries every time and duration for the faults in a [`FaultBudget`], and
//! returns the smallest counterexample for each property. A verdict covers only the bounds that the report lists.
//!
//! ```
//! use locklab_core::api::explore::{ExploreRequest, SearchVerdict};
//! use locklab_core::api::{self, RunSpec, ScenarioSource};
//! use locklab_core::checker::Property;
//! use locklab_core::{FaultBudget, FaultClass};
//!
//! let report = api::explore(&ExploreRequest {
//!     faults: Some(FaultBudget::default().with(FaultClass::Pause, 1)),
//!     properties: vec![Property::MutualExclusion],
//!     ..ExploreRequest::new(RunSpec::new(ScenarioSource::built_in("expiry/gc-pause")?))
//! })?;
//! assert_eq!(report.verdict, SearchVerdict::Violated);
//! # Ok::<(), api::Error>(())
//! ```
//!
//! # Where to go next
//!
//! | To | Use |
//! | --- | --- |
//! | Test your own lock | [`scenario::parse_custom_lock`], as in `examples/find_a_race.rs` |
//! | Read or write a scenario file | [`scenario::Scenario::parse`], [`scenario::Scenario::to_toml`] |
//! | Check events that you recorded | [`History::from_jsonl`](history::History::from_jsonl), [`checker::check`] |
//! | Use threads, a time limit or cancellation | [`api::Job`] |
//! | Show a message in Chinese | [`Text::in_language`] |
//!
//! # What you can rely on
//!
//! The supported API is what the examples and the table above use. Everything else, also inside the modules below, is
//! public only for Locklab's own front ends, and can change in any release. For a review or an audit, run `locklab`
//! with `--format json`.

#[doc(inline)]
pub use {
    locklab_api as api, locklab_checker as checker, locklab_history as history, locklab_history::time,
    locklab_scenario as scenario,
};

#[doc(inline)]
pub use self::{
    application::Reaction,
    explain::{CauseClass, CauseKind, Explanation, RootCause, Rule},
    i18n::{Language, Text},
    locks::{LockParameter, LockSpec, TokenFormat, UnknownLock, all_specs as built_in_locks, find as find_lock},
    replay::{ChoiceSpec, Override, ReplayCode},
    search::{Bound, Cost},
    simulator::{FaultBudget, FaultClass},
    wire::{ClientId, Command, LockId, NodeId, Reply},
};

// The rest is for Locklab's own front ends.
#[doc(hidden)]
pub mod catalog;

mod encoding;
#[doc(hidden)]
pub use encoding::utf8_reader;

mod published;
pub use published::Published;

#[doc(hidden)]
pub use {
    locklab_api::replay,
    locklab_application as application, locklab_audit as audit, locklab_compare as compare,
    locklab_design_review as design_review, locklab_edits as edits, locklab_explain as explain,
    locklab_guards as guards,
    locklab_history::{choices, wire},
    locklab_i18n as i18n,
    locklab_i18n::{msg, tr, translations},
    locklab_lock_review as lock_review, locklab_locks as locks, locklab_resource as resource, locklab_search as search,
    locklab_servers as servers, locklab_simulator as simulator, locklab_sweep as sweep, locklab_teach as teach,
    locklab_view as view,
};

locklab_i18n::translations!();
