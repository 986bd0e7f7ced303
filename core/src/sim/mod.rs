//! A deterministic discrete-event simulator that turns a scenario, a lock and a sequence of choices into a history.
//!
//! A [`Plan`] resolves a scenario for one lock. A [`World`] executes the plan: it owns time, the network and faults,
//! drives clients and servers through a [`Backend`], and emits events to a [`Sink`]. [`run()`] combines these steps.
//!
//! For model checking, the `adversary` module injects faults and `state_hash` identifies equivalent states.

mod adversary;
mod backend;
mod client;
mod fault;
mod ineffective;
mod lock_spec;
mod model;
mod network;
mod plan;
mod queue;
mod run;
mod server;
mod service;
mod sink;
mod state;
mod state_hash;
mod trigger;
mod unsupported;
mod world;

pub use adversary::{Allowance, FaultClass, Habits, Lengths, POLLING_ROUNDS, Placed, ProfileTruncation};
pub use backend::{Answer, Call, Change, Delivery, Executed, Instant, Parts};
pub use lock_spec::{Unplayable, kind};
pub use model::Model;
pub use plan::{NotApplicable, Plan, Player};
pub use run::{MAX_STEPS, Run, is_news, patience, run, run_with, simulate};
pub use sink::{Nobody, Recorder, Sink};
pub use trigger::{moment, occurrences};
pub(crate) use unsupported::check_modelled;
pub use world::{Progress, World};
