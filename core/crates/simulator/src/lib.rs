//! A deterministic discrete-event simulator that turns a scenario, a lock and a sequence of choices into a history.
//!
//! A [`Plan`] resolves a scenario for one lock. A [`World`] executes the plan: it owns time, the network and faults,
//! drives clients and servers through a [`Backend`], and emits events to a [`Sink`]. [`run()`] combines these steps.
//!
//! For model checking, the `adversary` module injects faults and `state_hash` identifies equivalent states.

mod adversary;
mod backend;
mod blocking;
mod capabilities;
mod client;
mod data;
mod dead_entries;
mod failover;
mod fault;
mod fault_free;
mod fingerprint;
mod header;
mod holders;
mod ineffective;
mod inference;
mod lock_spec;
mod lock_use;
mod lost_sessions;
mod model;
mod network;
mod old_requests;
mod overlap;
mod partition;
mod plan;
pub mod planner;
mod process;
mod program;
mod queue;
mod remote;
mod repetition;
mod replication;
mod routing;
mod run;
mod server;
mod service;
mod shards;
mod sink;
mod skipping;
mod state;
mod state_hash;
mod symmetric_hasher;
mod trials;
mod trigger;
mod unsupported;
mod visibility;
mod world;

pub use adversary::{
    BudgetError, FaultBudget, FaultClass, FaultDurations, Footprint, InjectedFault, MAX_FAULTS_PER_CLASS,
    POLLING_ROUNDS, ProfileTruncation, TimingProfile, parse_budget,
};
pub use backend::{Backend, DatabaseAction, Delivery, Executed, NodeContext, RecordChange, ServerCall, ServerResponse};
pub use data::DataPlan;
pub use failover::FailoverStep;
pub use fault_free::{RunChecker, check_run, note_failures_without_faults};
pub use fingerprint::Fingerprint;
pub use lock_spec::{InvalidLock, resolve_lock};
pub use model::Model;
pub use plan::{ClientPlan, NotApplicable, Plan};
pub use program::{ProgramView, Route};
pub use remote::{ServerEvent, Submission, Wakeup};
pub use repetition::Repetition;
pub use replication::REPLICA_TIMEOUT;
pub use run::{
    ATTEMPTS_PER_LEASE, MAX_LONG_RUN_STEPS, MAX_STEPS, Run, idle_limit, run, run_with, simulate, simulate_exactly,
    simulate_once,
};
pub use sink::{Recorder, Sink};
pub use symmetric_hasher::SymmetricHasher;
pub use trigger::{
    last_trigger, occurrences, time_before_step, trigger_event, trigger_time, triggers, usual_trigger,
    with_usual_triggers,
};
pub use unsupported::first_unsupported;
pub use world::{StepStatus, World};

locklab_i18n::translations!();
