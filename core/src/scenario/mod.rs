//! Scenarios: the servers, lock, resource, clients, network and faults of a run. See `docs/scenario.md`.

mod complete;
mod custom_lock;
mod edit;
mod expectation;
mod fault;
mod format;
pub mod library;
mod milestone;
mod parse;
mod replication;
mod set;
mod settings;
mod verify;

pub use crate::config::{Diagnostic, FileErrors};
pub use complete::{Completion, complete};
pub use custom_lock::{parse_custom_lock, with_custom_lock};
pub use edit::{fault_table_number, with_fault, without_fault};
pub use expectation::Expectation;
pub use fault::{Fault, FaultKind, FaultTime, MessageDirection, Trigger};
pub use format::{format_fault_time, format_faults};
pub use milestone::Milestone;
pub use parse::{MAX_LATENCY, fault_keys, file_keys};
pub use replication::{FailoverMode, MAX_SHARDS, Replication};
pub use set::{SetError, set, settings};
pub use settings::{
    ClientSettings, ConnectionSettings, DatabaseSettings, LinkSettings, LockSettings, Memory, NetworkSettings,
    Persistence, ResourceSettings, ResourceStore, ServerSettings, Topology,
};
pub use verify::ExpectationDiff;

use std::sync::Arc;

use crate::history::Mode;
use crate::i18n::Text;
use crate::time::{Span, Time};

/// A validated scenario. Parsing guarantees that all values are in range and all ids are valid.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Scenario {
    /// Topic and file stem, such as `expiry/gc-pause`.
    pub name: Arc<str>,
    /// A short title.
    pub title: Text,
    /// The question that the scenario answers.
    pub question: Text,
    /// The key point.
    pub takeaway: Text,
    /// The origin of the scenario, such as a case number and a URL.
    pub source: Option<String>,
    /// The seed for random choices. Without one, every choice takes its default.
    pub seed: Option<u64>,
    /// The time limit. Without one, the run ends when no events are pending.
    pub time_limit: Option<Time>,
    /// The time limit of the progress property: how long a lock with waiters may stay unused once faults have ended.
    /// Defaults to three times the TTL.
    pub liveness_timeout: Option<Span>,
    /// The reason that the scenario cannot run against real servers, if any.
    pub skip_live: Option<Text>,
    /// The servers.
    pub servers: ServerSettings,
    /// The lock.
    pub lock: LockSettings,
    /// The resource.
    pub resource: ResourceSettings,
    /// The clients, in file order.
    pub clients: Vec<ClientSettings>,
    /// The network.
    pub network: NetworkSettings,
    /// The faults, in file order.
    pub faults: Vec<Fault>,
    /// The expected results, at most one per lock. Empty if the file has no `[expect]` table.
    pub expectations: Vec<Expectation>,
}

impl Scenario {
    /// Returns the first client that takes a lock in shared mode.
    pub fn first_reader(&self) -> Option<&ClientSettings> {
        self.clients.iter().find(|client| client.locks.iter().any(|(_, mode)| *mode == Mode::Shared))
    }
}
