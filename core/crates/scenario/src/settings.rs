//! The configuration of a scenario's servers, lock, resource, clients and network.
//!
//! The resource has one or more [cells](locklab_history::CellId). Its *guard* is the check that it makes on each write,
//! such as fencing.

use std::collections::BTreeMap;
use std::sync::Arc;

use locklab_application::{Reaction, Redelivery};
use locklab_history::time::{Span, Time};
use locklab_history::wire::{LockId, NodeId, slot_shard};
use locklab_history::{CellId, ClientStep, DuplicateCost, Guard, Machine, Mode, ResourceKind};
use locklab_i18n::Text;
use locklab_locks::{ConnectionPolicy, Defaults, LockParameter, LockSpec, ServerRequirement, TokenFormat};
use locklab_resource::ResourceStore;
use locklab_servers::database::{Engine, Isolation};
use locklab_servers::redis::Version;

use super::{FailoverMode, KeyTemplate, Placeholder, Replication, ServerLimits};

/// The server configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ServerSettings {
    /// The topology. `None` selects the lock's default, such as five nodes for Redlock.
    pub topology: Option<Topology>,
    /// The Redis persistence mode.
    pub persistence: Persistence,
    /// The Redis or Valkey version.
    pub version: Version,
    /// The Redis memory state.
    pub memory: Memory,
    /// Initial clock errors, as `(machine, offset in microseconds, drift in ppm)`.
    pub clocks: Vec<(Machine, i64, i64)>,
    /// The database options.
    pub database: DatabaseSettings,
    /// The isolation level of the database. `None` is its default.
    pub isolation: Option<Isolation>,
    /// The limits of ZooKeeper and MySQL.
    pub limits: ServerLimits,
    /// The time for which a restarted node stays unavailable (Redlock's delayed restart).
    pub delayed_restart: Span,
}

impl ServerSettings {
    /// Returns whether data survives a restart by default. It always does for services other than Redis.
    pub fn is_durable(&self, topology: Option<&Topology>) -> bool {
        self.persistence != Persistence::None || topology.is_some_and(|topology| !topology.is_redis())
    }
}

/// The database options.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct DatabaseSettings {
    /// The maximum session age in a transaction-mode connection pooler, or `None` if clients connect directly.
    pub pool_lifetime: Option<Span>,
    /// The time until the server closes the session of a partitioned client. Zero closes it immediately.
    pub keep_alive: Span,
}

impl DatabaseSettings {
    /// The default session age in a pooler, which is PgBouncer's default `server_lifetime`.
    pub const DEFAULT_POOL_LIFETIME: Span = Span::from_secs(3_600);
}

/// The set of servers. Each variant documents the names that a scenario uses for them.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Topology {
    /// One Redis, `redis`.
    Single,
    /// A master, `redis`, and its replicas, `replica-1` and so on, with `sentinels` if Sentinel manages them.
    /// A cluster has `master-1` with `replica-1`, `master-2` with `replica-2` and so on.
    Replicated {
        /// The lag of each replica of a master.
        lags: Vec<Span>,
        /// The way in which the servers are managed and used.
        replication: Replication,
    },
    /// Independent Redis nodes: `node-1` and so on.
    Independent {
        /// The number of nodes, from 1 to 15.
        nodes: u8,
    },
    /// A ZooKeeper ensemble, modelled as one server: `zookeeper`.
    ZooKeeper,
    /// An etcd cluster, modelled as one server: `etcd`.
    Etcd,
    /// A Kubernetes API server: `kubernetes`.
    Kubernetes,
    /// A relational database: `database`.
    Database,
}

impl Topology {
    /// Returns the servers of a scenario that does not specify any.
    pub fn default_for(lock: &LockSpec) -> Topology {
        match lock.requires {
            ServerRequirement::Redis => Topology::Single,
            ServerRequirement::IndependentRedis { nodes } => Topology::Independent { nodes },
            ServerRequirement::ZooKeeper => Topology::ZooKeeper,
            ServerRequirement::Etcd => Topology::Etcd,
            ServerRequirement::Kubernetes => Topology::Kubernetes,
            ServerRequirement::Database => Topology::Database,
        }
    }

    /// Returns whether the servers are Redis.
    pub fn is_redis(&self) -> bool {
        matches!(self, Topology::Single | Topology::Replicated { .. } | Topology::Independent { .. })
    }

    /// Returns whether the servers are a cluster that agrees by consensus, and is modelled as one server.
    pub fn is_consensus(&self) -> bool {
        matches!(self, Topology::ZooKeeper | Topology::Etcd | Topology::Kubernetes)
    }

    /// Returns whether the servers are one Redis, with or without replicas, which can also store the resource.
    pub fn is_one_redis(&self) -> bool {
        matches!(self, Topology::Single | Topology::Replicated { .. })
    }

    /// Returns whether the topology consists of the kind of server that `lock` uses.
    pub fn can_host(&self, lock: &LockSpec) -> bool {
        let default = Topology::default_for(lock);
        *self == default || (self.is_redis() && default.is_redis())
    }

    /// Returns the replication settings, which are the defaults for a topology without replication.
    pub fn replication(&self) -> Replication {
        match self {
            Topology::Replicated { replication, .. } => *replication,
            _ => Replication::new(FailoverMode::Manual),
        }
    }

    /// Returns the number of servers that hold the same data: a master and its replicas.
    pub fn shard_size(&self) -> usize {
        match self {
            Topology::Replicated { lags, .. } => 1 + lags.len(),
            _ => 1,
        }
    }

    /// Returns the initial master of a hash slot. Outside a cluster, this is the first server.
    pub fn slot_master(&self, slot: u16) -> NodeId {
        NodeId((slot_shard(slot, self.replication().shards) * self.shard_size()) as u8)
    }

    /// Returns the server names, indexed by [`NodeId`].
    pub fn names(&self) -> Vec<Arc<str>> {
        match self {
            Topology::Single => vec![Arc::from("redis")],
            Topology::Replicated { lags, replication } => replication.names(lags.len()),
            Topology::Independent { nodes } => (1..=*nodes).map(|number| Arc::from(format!("node-{number}"))).collect(),
            Topology::ZooKeeper => vec![Arc::from("zookeeper")],
            Topology::Etcd => vec![Arc::from("etcd")],
            Topology::Kubernetes => vec![Arc::from("kubernetes")],
            Topology::Database => vec![Arc::from("database")],
        }
    }
}

/// The persistence mode of a Redis server. Other services are always durable.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Persistence {
    /// A restart loses all data.
    #[default]
    None,
    /// A restart loses nothing (AOF with `appendfsync always`).
    Always,
    /// Neither a restart nor a failover loses an acknowledged write, because the servers share a log. Source:
    /// "Consistency" in the developer guide of Amazon MemoryDB.
    Durable,
}

/// The memory state of a Redis server.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Memory {
    /// Below `maxmemory`.
    #[default]
    Available,
    /// At `maxmemory` with `noeviction`: writes that need memory fail.
    Full,
}

/// The lock configuration. What it states also applies to a different lock, which keeps its own defaults for the rest.
#[derive(Clone, Debug, Eq)]
pub struct LockSettings {
    /// The canonical name of the scenario's default lock.
    pub kind: Arc<str>,
    /// The inline definition of `kind`, if it is a custom lock.
    pub definition: Option<Arc<str>>,
    /// The lock keys as the file writes them, indexed by [`LockId`].
    pub keys: Vec<KeyTemplate>,
    /// Whether a client sorts the keys that it takes one after the other, so that all clients take them in one order.
    pub sorts_keys: bool,
    /// The lease duration.
    pub ttl: Span,
    /// The delay between acquisition attempts.
    pub retry: Span,
    /// The upper limit for exponential backoff of the retry delay. Zero disables backoff.
    pub backoff: Span,
    /// The maximum random addition to `retry`.
    pub jitter: Span,
    /// The request timeout. Without one, a client waits until the connection closes.
    pub timeout: Option<Span>,
    /// Overrides for the Redis client under the lock.
    pub connection: ConnectionSettings,
    /// The way in which owner tokens are generated.
    pub token: TokenFormat,
    /// The defaults of `kind`, until [`Scenario::use_defaults_of`](crate::Scenario::use_defaults_of) replaces them.
    pub defaults: Defaults,
    /// Whether `ttl` applies to every lock even if it equals the default.
    pub has_explicit_ttl: bool,
    /// Whether `retry` applies to every lock even if it equals the default.
    pub has_explicit_retry: bool,
    /// Whether `jitter` applies to every lock even if it equals the default.
    pub has_explicit_jitter: bool,
    /// Whether `token` applies to every lock even if it equals the default.
    pub has_explicit_token: bool,
    /// Lock-specific parameters.
    pub extra: BTreeMap<String, LockParameter>,
}

impl LockSettings {
    /// The key of a scenario that does not name one.
    pub const DEFAULT_KEY: &str = "lock";

    /// Returns the lock that `kind` and `definition` describe, or `None` if they are invalid.
    pub fn spec(&self) -> Option<LockSpec> {
        match &self.definition {
            Some(definition) => LockSpec::from_definition(&self.kind, definition).ok(),
            None => locklab_locks::lookup(&self.kind).cloned(),
        }
    }

    /// Returns the request timeout in a run with `lock`. A timeout that the scenario sets always applies. One that is
    /// only a default does not apply if the Redis client of `lock` has its own timeouts or retries.
    pub fn timeout_for(&self, lock: &LockSpec) -> Option<Span> {
        let applies = self.connection.has_explicit_timeout || !lock.defaults.connection.is_active();
        if applies { self.timeout } else { None }
    }

    /// Returns the timeout of a request to the data or the third party. A lock's default, such as the 50 ms that
    /// Redlock gives each node, is only for its servers. Other requests then get two TTLs, as a design review assumes
    /// for a client without a timeout. With none, a holder that renews would wait for a lost reply for ever.
    /// The two TTLs come on top of the client's `longest_call`.
    pub fn data_timeout(&self, longest_call: Span) -> Option<Span> {
        let default = self.defaults.timeout.map(|timeout| Span(timeout.0 / self.connection.time_scale.max(1)));
        let is_default = !self.connection.has_explicit_timeout && self.timeout == default;
        self.timeout.map(|timeout| if is_default { timeout.max(self.ttl + self.ttl) + longest_call } else { timeout })
    }

    /// Returns the defaults of the Redis client under `lock`, with the scenario's overrides.
    pub fn connection_policy(&self, lock: &LockSpec) -> ConnectionPolicy {
        let (settings, defaults) = (self.connection, lock.defaults.connection);
        let scaled = |span: Span| Span(span.0 / settings.time_scale.max(1));
        // A default read timeout must not cut a longer `timeout` short.
        let default_timeout = if settings.has_explicit_timeout { None } else { defaults.read_timeout };
        ConnectionPolicy {
            read_timeout: settings.read_timeout.unwrap_or(default_timeout).map(scaled),
            reconnects: settings.reconnects.unwrap_or(defaults.reconnects),
            resends: settings.resends.unwrap_or(defaults.resends),
            reconnect_delay: scaled(settings.reconnect_delay.unwrap_or(defaults.reconnect_delay)),
            // The scenario's delay is constant, so it is also the maximum.
            max_reconnect_delay: settings.reconnect_delay.map_or(scaled(defaults.max_reconnect_delay), scaled),
            ..defaults
        }
    }
}

/// Overrides for the fields of a [`ConnectionPolicy`]. `None` keeps the default of whichever lock runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ConnectionSettings {
    /// The read timeout. `Some(None)` waits forever.
    pub read_timeout: Option<Option<Span>>,
    /// The number of retries after a refused connection, up to 1,000.
    pub reconnects: Option<u16>,
    /// The number of retries after a reset or a read timeout, up to 1,000.
    pub resends: Option<u16>,
    /// A constant delay before each retry.
    pub reconnect_delay: Option<Span>,
    /// Whether the scenario sets [`LockSettings::timeout`].
    pub has_explicit_timeout: bool,
    /// The speed-up of a live run. If above 1, it divides all durations of the policy, including the defaults.
    pub time_scale: u64,
}

impl ConnectionSettings {
    /// Returns whether the scenario overrides any field of the policy.
    pub fn has_overrides(&self) -> bool {
        self.read_timeout.is_some() || self.reconnect_delay.is_some() || self.reconnects.or(self.resends).is_some()
    }
}

/// The protected resource.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ResourceSettings {
    /// The type of resource.
    pub kind: ResourceKind,
    /// The guard. If none is stated, there is none, unless the lock [includes one](LockSpec::included_guard).
    pub guard: Option<Guard>,
    /// The initial stock or balance.
    pub initial: i64,
    /// The `minimum` of a ledger or the `limit` of rows, or `None` if the file does not say.
    pub bound: Option<Bound>,
    /// What a limit on rows counts, such as "places".
    pub unit: Option<Text>,
    /// Whether a unique index refuses a second row.
    pub unique_index: bool,
    /// The states of a status, beginning with the initial one.
    pub states: Vec<Arc<str>>,
    /// What it means if nobody does a run of a job, or the work of a queue's message.
    pub skipped_run: SkippedRun,
    /// How long the entry of a cache lasts after a write, or `None` if it does not expire.
    pub expires_after: Option<Span>,
    /// The cell names. Never empty.
    pub cells: Vec<Arc<str>>,
    /// The cell of another resource to which the cells belong: one for all of them, one for each, or none. Requests
    /// that share a cell also share the one to which it belongs, as two bookings of one room share the room.
    pub belongs_to: Vec<Arc<str>>,
    /// The server that stores the resource.
    pub stored_in: ResourceStore,
    /// Which database that is, if it is one.
    pub engine: Engine,
    /// Whether the fencing guard also checks and stores the token of a read.
    pub fence_reads: bool,
    /// Whether the store records each update's idempotency key, and answers a repeat with success but changes nothing.
    pub idempotency_key: bool,
    /// The precision to which the timestamp guard truncates timestamps.
    pub resolution: Span,
    /// What it costs if two clients do the same work.
    pub duplicate: DuplicateCost,
}

impl ResourceSettings {
    /// Returns the minimum of a ledger or the limit of rows, if there is one.
    pub fn bound_value(&self) -> Option<i64> {
        match self.bound? {
            Bound::At(number) => Some(number),
            Bound::Unbounded => None,
        }
    }

    /// Returns the guard in a run with `lock`: the stated one, or else the one that the lock includes.
    pub fn guard_for(&self, lock: &LockSpec) -> Guard {
        self.guard.unwrap_or(if self.kind.takes_guard() { lock.included_guard } else { Guard::None })
    }
}

/// The value of `minimum` or `limit`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bound {
    /// `"none"`
    Unbounded,
    /// This number, inclusive.
    At(i64),
}

/// The outside service that `call` steps reach.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ThirdPartySettings {
    /// Whether it records each call's idempotency key, and answers a repeat with success but without acting on it.
    pub idempotency_key: bool,
    /// Whether the file has a `[third_party]` without such a key. A job's call is then more than the job itself.
    pub is_stated_without_key: bool,
}

/// The configuration of one client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientSettings {
    /// The client's name.
    pub name: Arc<str>,
    /// The process of which the client is a thread, or `None` if it has its own.
    pub process: Option<Arc<str>>,
    /// Whether the owner token is stored in a lock object that the threads of the process share.
    pub shares_token: bool,
    /// The start time: on the client's wall clock if `every` is set, and otherwise global.
    pub starts: Time,
    /// The number of iterations of `steps`.
    pub runs: u32,
    /// The interval between the starts of iterations. Zero runs them back to back.
    pub every: Span,
    /// The steps of one iteration.
    pub steps: Vec<ClientStep>,
    /// The locks that the client uses, each with its mode. The `slot` of a step is an index into this list.
    pub locks: Vec<(LockId, Mode)>,
    /// The acquisition timeout. `None` waits forever, and zero makes a single attempt.
    pub wait: Option<Span>,
    /// Whether `wait` is stated although it is [the default](LockSettings::default_wait), so that it also applies to
    /// another lock. Any other value counts as stated without this.
    pub states_default_wait: bool,
    /// The cell of the steps that name none.
    pub cell: CellId,
    /// The amount that each write adds to a ledger.
    pub amount: i64,
    /// The name of its operation. The nth runs of all clients with one name are requests for the same operation.
    /// It can have the [placeholders](Placeholder) of a lock key.
    pub operation: Option<Arc<str>>,
    /// Whether the client skips its remaining steps if a read shows that this run of the job has been recorded.
    pub skip_if_done: bool,
    /// The reaction to a failed acquisition. Defaults to [`Reaction::Stop`].
    pub on_acquire_failure: Reaction,
    /// The reaction to an acquisition that ends with an error or a timeout, if that is another.
    pub on_acquire_error: Option<Reaction>,
    /// The reaction to losing the lock. Defaults to [`Reaction::Continue`], as most libraries do not notify the caller.
    pub on_lock_lost: Reaction,
    /// The reaction to a rejected write. Defaults to [`Reaction::Stop`].
    pub on_write_rejected: Reaction,
    /// The maximum number of write attempts if rejected writes are retried. `None` is unlimited.
    pub write_attempts: Option<u32>,
    /// The reaction to a resource timeout. Defaults to [`Reaction::Stop`].
    pub on_resource_timeout: Reaction,
    /// `None` if an unfinished operation is not delivered again.
    pub redelivery: Option<Redelivery>,
}

impl ClientSettings {
    /// Returns what the client does if an acquisition ends with an error or a timeout.
    pub fn reaction_to_acquire_error(&self) -> Reaction {
        self.on_acquire_error.unwrap_or(self.on_acquire_failure)
    }

    /// The `operation` that gives each client of a table its own.
    pub const OWN_OPERATION: &str = "{client}";

    /// Returns the stated operation, with the name of the client's own cell in the place of `{cell}`.
    pub fn operation_template(&self, resources: &[ResourceSettings]) -> Option<KeyTemplate> {
        let own_cell = resources.iter().flat_map(|resource| &resource.cells).nth(self.cell.0.into());
        Some(KeyTemplate::parse(self.operation.as_ref()?)?.with_own_cell(own_cell.map_or("", |name| name)))
    }

    /// Returns whether the operation has a name that does not depend on who does it.
    pub fn states_operation(&self, resources: &[ResourceSettings]) -> bool {
        self.operation_template(resources).is_some_and(|it| !it.has(&Placeholder::Client))
    }

    /// Returns whether the operation is named after the data alone, as `refund:{payment}` is.
    pub fn names_operation_after_data(&self, resources: &[ResourceSettings]) -> bool {
        self.operation_template(resources).is_some_and(|it| !it.is_literal() && !it.has(&Placeholder::Client))
    }

    /// Returns the name of the stated operation: `refund:{payment}` is `refund:payment`.
    pub fn operation_name(&self, resources: &[ResourceSettings]) -> Option<Arc<str>> {
        let template = self.operation_template(resources)?;
        let name = template.expand(|placeholder| match placeholder {
            Placeholder::Cell(name) => name,
            Placeholder::Client | Placeholder::OwnCell | Placeholder::Operation => &self.name,
        });
        Some(name.into())
    }

    /// Returns whether the client calls the third party.
    pub fn has_call(&self) -> bool {
        self.steps.iter().any(|step| step.is_call())
    }

    /// Returns the time that its slowest call takes.
    pub fn longest_call(&self) -> Span {
        self.steps.iter().filter(|step| step.is_call()).map(|step| step.duration()).max().unwrap_or_default()
    }

    /// Iterates over the cell of each step that reads or updates one.
    pub fn cells(&self) -> impl Iterator<Item = CellId> {
        self.steps.iter().filter_map(|step| step.cell(self.cell))
    }

    /// Returns shared mode if the client takes all of its locks in that mode, and otherwise exclusive mode.
    pub fn mode(&self) -> Mode {
        let is_reader = !self.locks.is_empty() && self.locks.iter().all(|(_, mode)| *mode == Mode::Shared);
        if is_reader { Mode::Shared } else { Mode::Exclusive }
    }
}

/// The network configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NetworkSettings {
    /// The configuration of all links not in `links`.
    pub default: LinkSettings,
    /// Overrides for the links between pairs of machines.
    pub links: Vec<(Machine, Machine, LinkSettings)>,
}

impl NetworkSettings {
    /// Returns whether any link loses or duplicates messages.
    pub fn is_lossy(&self) -> bool {
        let mut links = self.links.iter().map(|(.., link)| link).chain([&self.default]);
        links.any(|link| link.loss_ppm > 0 || link.duplicate_ppm > 0)
    }

    /// Returns the seed of a file that states none. A lossy network needs one, or every message would arrive once.
    pub(super) fn default_seed(&self) -> Option<u64> {
        self.is_lossy().then_some(1)
    }

    /// Returns whether any link has a latency range, loss or duplicates.
    pub fn is_random(&self) -> bool {
        self.default.is_random() || self.links.iter().any(|(.., link)| link.is_random())
    }

    /// Sets a constant latency for all links that have the default latency.
    pub fn set_latency(&mut self, latency: Span) {
        let range = |link: &LinkSettings| (link.latency, link.latency_max);
        let default = range(&self.default);
        let links = self.links.iter_mut().map(|(.., link)| link).chain([&mut self.default]);
        for link in links.filter(|link| range(link) == default) {
            (link.latency, link.latency_max) = (latency, latency);
        }
    }
}

/// The configuration of a link, for both directions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct LinkSettings {
    /// The minimum one-way latency.
    pub latency: Span,
    /// The maximum one-way latency. Each message's latency is chosen independently.
    pub latency_max: Span,
    /// The probability that a message is lost, in parts per million.
    pub loss_ppm: u32,
    /// The probability that a message is duplicated, in parts per million.
    pub duplicate_ppm: u32,
}

impl LinkSettings {
    pub(super) fn is_random(&self) -> bool {
        self.latency_max > self.latency || self.loss_ppm + self.duplicate_ppm > 0
    }
}

/// What it means if nobody does a run of a job, or the work of a queue's message.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum SkippedRun {
    /// Its work is lost, which is a failure.
    #[default]
    Lost,
    /// The next run does its work too.
    DoneByNext,
    /// Its work is lost, which is no failure.
    Acceptable,
}

impl ResourceSettings {
    /// Prepares a job for a scenario that has only one of its runs. The next run, if that catches up, is not in it.
    pub fn keep_one_run(&mut self) {
        if self.skipped_run == SkippedRun::DoneByNext {
            self.skipped_run = SkippedRun::Acceptable;
        }
    }
}
