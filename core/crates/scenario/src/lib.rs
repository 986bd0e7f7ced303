//! Scenarios: the servers, lock, resource, clients, network and faults of a run. See `docs/scenario.md`.

mod build;
mod comments;
mod complete;
mod config;
mod custom_lock;
mod edit_kind;
mod expectation;
mod fault;
mod fault_table;
mod fault_type;
mod ignored;
mod isolation;
mod key_template;
pub mod library;
mod lock_change;
mod lock_defaults;
mod lock_keys;
mod main_work;
mod milestone;
mod parse;
mod refused;
mod replication;
mod resources;
mod rewrite;
pub use rewrite::with_line_ends_of;
mod rules;
mod server_limits;
mod server_names;
mod set;
mod set_error;
mod settings;
mod shorthand;
mod standby;
mod starter;
mod stated;
mod validate;
mod variants;
mod verify;
mod waiting;
mod write;

pub use comments::without_comments;
pub use complete::{Completion, complete};
pub use config::{Diagnostic, Diagnostics, FileErrors, Place, YEAR};
pub use custom_lock::{parse_custom_lock, with_custom_lock, with_edited_definition};
pub use edit_kind::EditKind;
pub use expectation::Expectation;
pub use fault::{Fault, FaultKind, FaultTime, MessageDirection, Trigger};
pub use fault_table::fault_table_number;
pub use fault_type::FaultType;
pub use ignored::{ExecutionMode, IgnoreReason, IgnoredSetting};
pub use key_template::{KeyTemplate, Placeholder};
pub use lock_change::{Adaptation, FaultChange, LockSetup};
pub use locklab_history::DuplicateCost;
pub use locklab_resource::ResourceStore;
pub use main_work::main_work;
pub use milestone::Milestone;
pub use parse::{decode, fault_keys, file_keys, json_schema};
pub use replication::{FailoverMode, MAX_SHARDS, Replication};
pub use rules::limits::{MAX_CLIENTS, MAX_WRITE_ATTEMPTS};
pub use server_limits::ServerLimits;
pub use set::set;
pub use set_error::SetError;
pub use settings::{
    Bound, ClientSettings, ConnectionSettings, DatabaseSettings, LinkSettings, LockSettings, Memory, NetworkSettings,
    Persistence, ResourceSettings, ServerSettings, SkippedRun, ThirdPartySettings, Topology,
};
pub use starter::Starter;
pub use stated::StatedKeys;
pub use validate::{InvalidScenario, Section};
pub use verify::ExpectationDiff;
pub use write::{Setting, format_fault_keys, format_fault_time, format_faults, format_steps, step_names};

use std::ops::Range;
use std::sync::Arc;

use locklab_history::time::{Span, Time};
use locklab_history::wire::ClientId;
use locklab_history::{Machine, Mode};
use locklab_i18n::Text;
use locklab_locks::LockSpec;

locklab_i18n::translations!();

/// A scenario, from [`Scenario::parse`] or [`Scenario::new`]. Change it through its fields, and write it as a file with
/// [`Scenario::to_toml`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Scenario {
    /// Topic and file stem, such as `expiry/gc-pause`.
    pub name: Arc<str>,
    /// A short title.
    pub title: Text,
    /// The question that the scenario answers.
    pub question: Text,
    /// The main conclusion, which reports show after the result.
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
    /// The edits that a design review must not recommend.
    pub ruled_out: Vec<EditKind>,
    /// The servers.
    pub servers: ServerSettings,
    /// The lock.
    pub lock: LockSettings,
    /// The resources; at least one. A cell id counts through the cells of all of them.
    pub resources: Vec<ResourceSettings>,
    /// The receiver of calls.
    pub third_party: ThirdPartySettings,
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
    /// Returns the servers on which `lock` runs: the scenario's if they suit it, and otherwise the lock's default.
    ///
    /// The scenario's own lock always gets the stated servers, because the [rules](Scenario::validate) reject others.
    /// For a quorum lock, one Redis is then a quorum of one.
    pub fn topology_for(&self, lock: &LockSpec) -> Topology {
        let default = Topology::default_for(lock);
        let Some(configured) = &self.servers.topology else { return default };
        match (configured, &default) {
            _ if lock.is_no_op() => configured.clone(),
            // Whoever tries a quorum lock in place of another kind means several nodes.
            (one, Topology::Independent { .. }) if one.is_one_redis() && self.is_new_to_quorums(lock) => default,
            // Drop the unused nodes, or a fault on one of them would count as a fault that the lock survived.
            (Topology::Independent { .. }, Topology::Single) => Topology::Independent { nodes: 1 },
            _ if configured.can_host(lock) => configured.clone(),
            _ => default,
        }
    }

    /// Returns whether `lock` takes the place of a lock that does not use a quorum.
    fn is_new_to_quorums(&self, lock: &LockSpec) -> bool {
        let uses_quorum = |own: LockSpec| matches!(Topology::default_for(&own), Topology::Independent { .. });
        self.lock.kind != lock.name && !self.lock.spec().is_some_and(uses_quorum)
    }

    /// Returns the name and the client indices of each `[[client]]` table.
    ///
    /// Consecutive clients `NAME-1`, `NAME-2` and so on are one table with a `count` if nothing else differs.
    pub fn client_groups(&self) -> Vec<(&str, Range<usize>)> {
        let (mut groups, mut start) = (Vec::new(), 0);
        while let Some(first) = self.clients.get(start) {
            let stem = first.name.strip_suffix("-1").unwrap_or(&first.name);
            let copies =
                (1..).map(|number| ClientSettings { name: format!("{stem}-{number}").into(), ..first.clone() });
            let count = self.clients[start..].iter().zip(copies).take_while(|(client, copy)| *client == copy).count();
            let (name, count) = if count > 1 { (stem, count) } else { (&*first.name, 1) };
            groups.push((name, start..start + count));
            start += count;
        }
        groups
    }

    /// Returns whether `[clocks]` or a `[[network.link]]` names this client.
    pub fn has_own_clock_or_link(&self, client: ClientId) -> bool {
        let machine = Machine::Client(client);
        self.servers.clocks.iter().any(|(owner, ..)| *owner == machine)
            || self.network.links.iter().any(|(from, to, _)| [*from, *to].contains(&machine))
    }

    /// Returns the first client that takes a lock in shared mode.
    pub fn first_reader(&self) -> Option<&ClientSettings> {
        self.clients.iter().find(|client| client.locks.iter().any(|(_, mode)| *mode == Mode::Shared))
    }
}
