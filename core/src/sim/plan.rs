//! Resolves a scenario for one lock, filling in names and defaults.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::{Allowance, FaultClass};
use crate::history::{
    CellId, ClientInfo, Guard, Header, LockInfo, Machine, NodeInfo, NodeRole, Place, ResourceInfo, VERSION,
};
use crate::i18n::Text;
use crate::locks::{self, Client, Identity, Kind, Needs, Params, Reading, Value};
use crate::resource::{DatabaseHome, Home, RedisHome, Statements};
use crate::scenario::{
    ClientSetting, Fault, FaultKind, LinkSetting, Memory, NetworkSetting, ResourceHome, Scenario, Topology, Trigger,
};
use crate::servers::{database, redis};
use crate::time::{LocalClock, Span, Time};
use crate::tr;
use crate::wire::{ClientId, Command, NodeId};
use crate::worker::{self, Worker};

/// The number of owner tokens reserved for each incarnation of a client. The second incarnation starts at 1001.
const TOKENS_A_LIFE: u32 = 1_000;

/// The scenario cannot be run with the given lock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NotApplicable {
    /// The reason.
    pub why: Text,
}

/// The immutable configuration of a run: a scenario resolved for one lock.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The header of the run's history.
    pub header: Header,
    /// The lock.
    pub kind: Kind,
    /// The lock parameters, indexed by lock id.
    pub params: Vec<Params>,
    /// The rules that derive the holder from server records, indexed by lock id.
    pub readings: Vec<Reading>,
    /// The clients.
    pub clients: Vec<Player>,
    /// The client names, which holder rules look for in server records.
    pub names: Vec<Arc<str>>,
    /// The type and arrangement of the servers.
    pub topology: Topology,
    /// The servers.
    pub nodes: Vec<Server>,
    /// Whether the servers are a master and its replicas.
    pub is_replicated: bool,
    /// The configuration of each Redis server.
    pub redis_settings: redis::Settings,
    /// The Lua runtime. All runs of the plan share its memoized results.
    pub scripting: redis::Scripting,
    /// Whether a restarted server keeps its data by default.
    pub data_kept: bool,
    /// How long a restarted server rejects clients (Redlock's delayed restart).
    pub delayed_restart: Span,
    /// The initial observer, if the resource is stored in the lock service.
    pub home: Option<Home>,
    /// The database configuration.
    pub database_settings: database::Settings,
    /// The commands that create tables and initial values before the run.
    pub set_up: Vec<Arc<Command>>,
    /// The network.
    pub network: NetworkSetting,
    /// The faults.
    pub faults: Vec<Fault>,
    /// The time limit of the run.
    pub until: Option<Time>,
    /// Whether the order of simultaneous events is a choice point. Otherwise it follows the scenario file.
    pub order_is_chosen: bool,
}

/// The configuration of one client.
#[derive(Clone, Debug)]
pub struct Player {
    /// The start time.
    pub starts: Time,
    /// The initial clock.
    pub clock: LocalClock,
    /// The resource cell that the client accesses.
    pub cell: CellId,
    /// The client's steps and error handling.
    pub worker: Arc<worker::Plan>,
    /// The initial state of the first incarnation, shared copy-on-write by all worlds.
    pub newborn: Arc<Worker<Client>>,
}

/// The configuration of one server.
#[derive(Clone, Copy, Debug)]
pub struct Server {
    /// The initial clock.
    pub clock: LocalClock,
    /// Whether the server starts as a replica.
    pub is_replica: bool,
    /// The replication lag.
    pub lag: Span,
}

impl Plan {
    /// Returns whether any client has a `lock` step.
    pub fn wants_lock(&self) -> bool {
        let steps = self.clients.iter().flat_map(|client| &client.worker.steps);
        steps.into_iter().any(|step| matches!(step, worker::Step::Lock { .. }))
    }

    /// Resolves `scenario` for a lock.
    ///
    /// # Errors
    ///
    /// Returns [`NotApplicable`] if the lock rejects the parameters, its servers cannot store the resource, or a fault
    /// refers to a server or command that the lock does not use.
    pub fn new(scenario: &Scenario, kind: &Kind) -> Result<Plan, NotApplicable> {
        let topology = topology(scenario, kind)?;
        let names = topology.names();
        check_faults(scenario, kind, &topology)?;
        let params = params(scenario, kind, &topology);
        for params in &params {
            kind.check(params).map_err(|error| NotApplicable { why: error.message() })?;
        }
        let readings = params.iter().map(|params| kind.reading(params)).collect();
        let replica_lags = match &topology {
            Topology::Replicated { lags } => lags.clone(),
            _ => Vec::new(),
        };
        let nodes = (0..names.len())
            .map(|index| Server {
                clock: clock(scenario, Machine::Node(NodeId(index as u8))),
                is_replica: index > 0 && !replica_lags.is_empty(),
                lag: index.checked_sub(1).and_then(|replica| replica_lags.get(replica)).copied().unwrap_or(Span::ZERO),
            })
            .collect();
        let home = home(scenario, kind, &topology)?;
        let tables = if kind.needs == Needs::Database { locks::tables(&scenario.lock.keys) } else { Vec::new() };
        let cells = home.iter().flat_map(|home| home.set_up(&scenario.resource.cells));
        let set_up = tables.into_iter().chain(cells).map(Arc::new).collect();
        let memory = match scenario.servers.memory {
            Memory::Enough => redis::Memory::Enough,
            Memory::Full => redis::Memory::Full,
        };
        Ok(Plan {
            header: header(scenario, kind, &topology, &names),
            kind: kind.clone(),
            readings,
            clients: scenario
                .clients
                .iter()
                .enumerate()
                .map(|(id, client)| player(scenario, kind, client, id, &params))
                .collect(),
            names: scenario.clients.iter().map(|client| client.name.clone()).collect(),
            nodes,
            is_replicated: !replica_lags.is_empty(),
            redis_settings: redis::Settings { memory, ..redis::Settings::default() },
            scripting: redis::Scripting::default(),
            data_kept: scenario.servers.keep_data(Some(&topology)),
            delayed_restart: scenario.servers.delayed_restart,
            home,
            database_settings: database_settings(scenario),
            set_up,
            network: scenario.network.clone(),
            faults: scenario.faults.clone(),
            until: scenario.until,
            order_is_chosen: false,
            params,
            topology,
        })
    }

    /// Checks that the topology supports every fault class in the budget.
    ///
    /// # Errors
    ///
    /// Returns [`NotApplicable`] if the budget includes a failover but there is no replica.
    pub fn admit(&self, faults: Allowance) -> Result<(), NotApplicable> {
        if faults.of(FaultClass::Failover) == 0 || self.is_replicated {
            return Ok(());
        }
        Err(NotApplicable {
            why: tr!(
                "failover requires a replica, but lock {lock} has none in this scenario",
                "故障转移需要副本，但锁 {lock} 在此场景中没有副本",
                lock = self.kind.name
            ),
        })
    }

    /// Returns the initial worker for an incarnation of a client. See [`Backend::spawn`](super::Backend::spawn).
    pub fn worker(&self, client: ClientId, life: u32, holds: u32) -> Arc<Worker<Client>> {
        let player = &self.clients[usize::from(client.0)];
        if (life, holds) == (1, 0) {
            return player.newborn.clone();
        }
        Arc::new(worker(&self.kind, &self.params, player.worker.clone(), life, holds))
    }

    /// Returns whether absolute wall-clock values may be sent, stored or compared between machines.
    ///
    /// Otherwise only elapsed time matters. That is the case for unreplicated Redis, unless a lock or an operator reads
    /// the clock.
    pub fn wall_clocks_are_told(&self) -> bool {
        let counts = matches!(self.topology, Topology::Single | Topology::Independent { .. });
        let asks = |player: &Player| player.newborn.locks().any(Client::tells_wall_clock);
        !counts
            || self.faults.iter().any(|fault| matches!(fault.kind, FaultKind::Operator { .. }))
            || self.clients.iter().any(asks)
    }

    /// Returns twice the TTL, which outlasts any lease. Unless a search is given a fixed size, this is its longest
    /// message delay and the size of its large clock step, forwards or backwards.
    pub fn max_delay_and_clock_step(&self) -> Span {
        Span(self.params.iter().map(|params| params.ttl.0).max().unwrap_or(0).saturating_mul(2))
    }

    /// Returns the settings of the link between two machines.
    pub fn link(&self, from: Machine, to: Machine) -> LinkSetting {
        let named = self.network.links.iter().find(|(a, b, _)| (*a, *b) == (from, to) || (*b, *a) == (from, to));
        named.map_or(self.network.default, |(_, _, link)| *link)
    }

    /// Returns the machines whose clocks are initially skewed, with the offset in microseconds.
    pub fn wrong_clocks(&self) -> Vec<(Machine, i64)> {
        let clients =
            self.clients.iter().enumerate().map(|(id, client)| (Machine::Client(ClientId(id as u16)), client.clock));
        let nodes = self.nodes.iter().enumerate().map(|(id, node)| (Machine::Node(NodeId(id as u8)), node.clock));
        clients
            .chain(nodes)
            .map(|(machine, clock)| (machine, clock.error(Time::START)))
            .filter(|(_, error)| *error != 0)
            .collect()
    }
}

/// Returns the scenario's topology if it can host the lock, and otherwise the lock's default.
fn topology(scenario: &Scenario, kind: &Kind) -> Result<Topology, NotApplicable> {
    let wanted = match kind.needs {
        Needs::Redis => Topology::Single,
        Needs::IndependentRedis { nodes } => Topology::Independent { nodes },
        Needs::ZooKeeper => Topology::ZooKeeper,
        Needs::Etcd => Topology::Etcd,
        Needs::Kubernetes => Topology::Kubernetes,
        Needs::Consul => Topology::Consul,
        Needs::Database => Topology::Database,
    };
    let Some(given) = &scenario.servers.topology else { return Ok(wanted) };
    if kind.asks_nobody() {
        return Ok(given.clone());
    }
    let hosts = match kind.needs {
        Needs::Redis => matches!(given, Topology::Single | Topology::Replicated { .. } | Topology::Independent { .. }),
        Needs::IndependentRedis { .. } => {
            matches!(given, Topology::Single | Topology::Replicated { .. } | Topology::Independent { .. })
        }
        _ => std::mem::discriminant(given) == std::mem::discriminant(&wanted),
    };
    Ok(if hosts && !brings_its_own(given, kind) { given.clone() } else { wanted })
}

/// Creates the observer for a colocated resource.
fn home(scenario: &Scenario, kind: &Kind, topology: &Topology) -> Result<Option<Home>, NotApplicable> {
    let resource = &scenario.resource;
    let cells = resource.cells.len();
    match resource.home {
        ResourceHome::Own => Ok(None),
        ResourceHome::Redis if topology.is_redis() => {
            Ok(Some(Home::Redis(RedisHome::new(resource.kind, resource.initial, cells))))
        }
        ResourceHome::Database if *topology == Topology::Database => {
            let statements = statements(scenario, kind);
            Ok(Some(Home::Database(DatabaseHome::new(statements, resource.initial, cells))))
        }
        ResourceHome::Redis | ResourceHome::Database => Err(NotApplicable {
            why: Text::new(
                "the resource is stored in a service that this lock does not use",
                "资源存储在该锁未使用的服务中",
            ),
        }),
    }
}

fn statements(scenario: &Scenario, kind: &Kind) -> Statements {
    let resolution = scenario.resource.resolution.as_millis() as u32;
    Statements { kind: scenario.resource.kind, guard: guard(scenario, kind), resolution }
}

fn guard(scenario: &Scenario, kind: &Kind) -> Guard {
    scenario.resource.guard.unwrap_or(if kind.promises.fencing { Guard::Fencing } else { Guard::None })
}

fn database_settings(scenario: &Scenario) -> database::Settings {
    let setting = scenario.servers.database;
    let access = match setting.pool_lifetime {
        Some(lifetime) => database::Access::Pooled { lifetime },
        None => database::Access::Direct,
    };
    database::Settings { access, keep_alive: setting.keep_alive, ..database::Settings::default() }
}

/// Returns whether a multi-node lock must replace the scenario's single Redis with its default nodes.
fn brings_its_own(given: &Topology, kind: &Kind) -> bool {
    matches!((given, kind.needs), (Topology::Single, Needs::IndependentRedis { .. }))
}

/// Rejects faults that cannot occur with this lock and topology.
fn check_faults(scenario: &Scenario, kind: &Kind, topology: &Topology) -> Result<(), NotApplicable> {
    let nodes = topology.names().len();
    let missing_node = |node: NodeId| usize::from(node.0) >= nodes;
    for fault in &scenario.faults {
        let needs_redis = matches!(fault.kind, FaultKind::Evict { .. } | FaultKind::FlushScripts { .. });
        if needs_redis && !topology.is_redis() {
            return Err(NotApplicable {
                why: Text::new(
                    "key eviction and script flush faults require Redis",
                    "键驱逐和清空脚本缓存故障仅适用于 Redis",
                ),
            });
        }
        let machines = match &fault.kind {
            FaultKind::Down { node, .. }
            | FaultKind::Failover { to: node, .. }
            | FaultKind::Promote { to: node }
            | FaultKind::Slow { node, .. }
            | FaultKind::Evict { node, .. }
            | FaultKind::FlushScripts { node }
            | FaultKind::Operator { node, .. } => vec![Machine::Node(*node)],
            FaultKind::Cut { from, to, .. } => vec![*from, *to],
            FaultKind::Step { machine, .. } | FaultKind::Drift { machine, .. } => vec![*machine],
            FaultKind::Pause { .. } | FaultKind::Crash { .. } | FaultKind::Message { .. } => Vec::new(),
        };
        if machines.iter().any(|machine| matches!(machine, Machine::Node(node) if missing_node(*node))) {
            return Err(NotApplicable {
                why: Text::new("a fault targets a server that this lock does not use", "故障指定了该锁未使用的服务器"),
            });
        }
        let named = match &fault.at.trigger {
            Trigger::Sent { command, .. } | Trigger::Got { command, .. } => Some(command),
            Trigger::Executed { command, .. } => Some(command),
            Trigger::Start | Trigger::Client { .. } => None,
        };
        if let Some(command) = named
            && !sends(kind, command)
            && scenario.resource.home == ResourceHome::Own
        {
            return Err(NotApplicable {
                why: tr!(
                    "a fault is triggered by {command}, which lock {lock} never sends",
                    "故障由 {command} 命令触发，但锁 {lock} 从不发送该命令",
                    command,
                    lock = kind.name
                ),
            });
        }
    }
    Ok(())
}

/// Returns whether the lock's source mentions `command`.
fn sends(kind: &Kind, command: &str) -> bool {
    let words = kind.code.split(|char: char| !char.is_ascii_alphanumeric() && char != '-' && char != '_');
    let mut words = words.filter(|word| !word.is_empty());
    words.any(|word| word.eq_ignore_ascii_case(command))
}

fn params(scenario: &Scenario, kind: &Kind, topology: &Topology) -> Vec<Params> {
    let nodes: Vec<NodeId> = match (kind.needs, topology) {
        (Needs::IndependentRedis { .. }, Topology::Independent { nodes }) => (0..*nodes).map(NodeId).collect(),
        (Needs::IndependentRedis { .. }, Topology::Replicated { lags }) => (0..=lags.len() as u8).map(NodeId).collect(),
        _ => vec![NodeId(0)],
    };
    let lock = &scenario.lock;
    let known: BTreeMap<String, Value> = lock
        .extra
        .iter()
        .filter(|(name, _)| kind.parameter(name).is_ok())
        .map(|(name, value)| (name.clone(), value.clone()))
        .collect();
    lock.keys
        .iter()
        .map(|key| Params {
            key: key.clone(),
            ttl: lock.ttl,
            retry: lock.retry,
            backoff: lock.backoff,
            jitter: lock.jitter,
            timeout: lock.timeout,
            token: lock.token,
            nodes: nodes.clone(),
            extra: known.clone(),
        })
        .collect()
}

fn clock(scenario: &Scenario, machine: Machine) -> LocalClock {
    let mut clock = LocalClock::default();
    for (of, ahead, ppm) in &scenario.servers.clocks {
        if *of == machine {
            clock.step(*ahead);
            clock.set_drift(Time::START, *ppm);
        }
    }
    clock
}

fn header(scenario: &Scenario, kind: &Kind, topology: &Topology, names: &[Arc<str>]) -> Header {
    let role = |index: usize| match topology {
        Topology::Replicated { .. } if index > 0 => NodeRole::Replica,
        Topology::Independent { .. } => NodeRole::Independent,
        _ => NodeRole::Master,
    };
    let ttl = kind.has_lease.then_some(scenario.lock.ttl);
    Header {
        version: VERSION,
        scenario: scenario.name.to_string(),
        title: scenario.title.clone(),
        question: scenario.question.clone(),
        lock: kind.name.to_string(),
        listing: kind.code.to_string(),
        ttl,
        promises: kind.promises,
        within: scenario.within.unwrap_or(Span(scenario.lock.ttl.0.saturating_mul(3))),
        clients: scenario.clients.iter().map(client_info).collect(),
        nodes: names
            .iter()
            .enumerate()
            .map(|(index, name)| NodeInfo { name: name.to_string(), role: role(index) })
            .collect(),
        locks: scenario.lock.keys.iter().map(|key| LockInfo { key: key.to_string() }).collect(),
        resource: ResourceInfo {
            kind: scenario.resource.kind,
            guard: guard(scenario, kind),
            initial: scenario.resource.initial,
            cells: scenario.resource.cells.iter().map(ToString::to_string).collect(),
        },
        played_on: Place::Simulator,
    }
}

fn client_info(client: &ClientSetting) -> ClientInfo {
    ClientInfo { name: client.name.to_string(), cell: (client.cell != CellId(0)).then_some(client.cell) }
}

fn player(scenario: &Scenario, kind: &Kind, client: &ClientSetting, id: usize, params: &[Params]) -> Player {
    let first = client.locks.first().and_then(|(lock, _)| params.get(usize::from(lock.0)));
    let cell_name = scenario.resource.cells[usize::from(client.cell.0)].clone();
    let plan = worker::Plan {
        name: client.name.clone(),
        labels: client.steps.iter().map(|step| Arc::from(step.to_string())).collect(),
        steps: client.steps.clone(),
        runs: client.runs,
        every: client.every,
        locks: client.locks.clone(),
        wait: client.wait,
        retry: scenario.lock.retry,
        timeout: scenario.lock.timeout,
        cell: (client.cell, cell_name),
        kind: scenario.resource.kind,
        amount: client.amount,
        home: match scenario.resource.home {
            ResourceHome::Own => worker::Home::Own,
            ResourceHome::Redis => worker::Home::Redis(first.map_or(NodeId(0), |params| params.nodes[0])),
            ResourceHome::Database => worker::Home::Database(NodeId(0), statements(scenario, kind)),
        },
        when_refused: client.when_refused,
        when_lost: client.when_lost,
        when_rejected: client.when_rejected,
        attempts: client.attempts,
        when_unanswered: client.when_unanswered,
    };
    let clock = clock(scenario, Machine::Client(ClientId(id as u16)));
    let plan = Arc::new(plan);
    let newborn = Arc::new(worker(kind, params, plan.clone(), 1, 0));
    Player { starts: client.starts, clock, cell: client.cell, worker: plan, newborn }
}

fn worker(kind: &Kind, params: &[Params], plan: Arc<worker::Plan>, life: u32, holds: u32) -> Worker<Client> {
    // A restarted client must not reuse its earlier owner tokens.
    let acquisitions = (life - 1) * TOKENS_A_LIFE;
    let locks = plan.locks.iter().map(|(lock, mode)| {
        let identity = Identity { name: plan.name.clone(), acquisitions, mode: *mode };
        kind.build(&params[usize::from(lock.0)], identity)
    });
    let locks = locks.collect();
    Worker::new(plan, locks, holds)
}
//@ TOKENS_A_LIFE TOKENS_PER_INCARNATION, why reason, Plan.kind lock, kind spec, readings holder_rules, home resource_observer, set_up setup_commands, Player ClientPlan, player client_plan, newborn initial_worker, Server NodePlan, wants_lock uses_lock, admit check_budget, wall_clocks_are_told wall_clocks_observable, counts is_unreplicated_redis, asks reads_wall_clock, link.named configured, check_faults.named trigger_command, wrong_clocks initial_clock_offsets, wanted default, hosts can_host, brings_its_own needs_more_nodes, sends mentions_command, of owner, ahead offset
//@ life incarnation
