//! Starts the servers and the clients of a run, and executes it. A [`Supervisor`] process cleans up after the run.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use locklab_core::choices::Choices;
use locklab_core::history::{Environment, History, RealServers, ServerTopology};
use locklab_core::i18n::Text;
use locklab_core::scenario::FailoverMode;
use locklab_core::simulator::{Plan, Run, run_with};
use locklab_core::time::EPOCH;

use super::external::External;
use super::lateness::{Lateness, repeat_while_late};
use super::servers::Servers;
use super::start_limiter::StartLimiter;
use super::{setup, simulate, unsupported};
use crate::adapter::{AdapterGroup, AdapterSpec, Transcript};
use crate::backend::{Clients, LiveContext, RedisBackend, SeparateDatabase, ServiceBackend};
use crate::client::{WorkerGroup, WorkerSpec};
use crate::clock::source::{Clock, ClockSource};
use crate::clock::{adjustable_clock, has_clock_faults};
use crate::error::{FirstFailure, LiveError};
use crate::etcd::LiveEtcd;
use crate::postgres::LivePostgres;
use crate::proxy::Proxy;
use crate::redis::access::ServerAccess;
use crate::redis::deployment::sentinel;
use crate::redis::external::{self, mismatch, planned_topology, versions};
use crate::redis::server::RedisProgram;
use crate::redis::server_group::ServerGroup;
use crate::service::LiveService;
use crate::supervisor::{CleanupItem, Supervisor};
use crate::zookeeper::LiveZooKeeper;

static START_LIMITER: StartLimiter = StartLimiter::new();

/// A validated run.
pub struct Launch<'a> {
    pub plan: Arc<Plan>,
    pub choices: &'a Choices,
    pub clock: Clock,
    /// How far the driver may fall behind schedule. Irrelevant on the virtual clock, which has no lag.
    pub tolerance: Duration,
    pub servers: &'a Servers<'a>,
    pub clients: ClientCode,
    /// The first error of any run that uses the same external server or program. Once it is set, no run starts.
    pub failure: &'a FirstFailure,
}

/// What the client processes run.
pub enum ClientCode {
    Lock(WorkerSpec),
    Program(AdapterSpec),
}

/// A completed live run.
#[derive(Debug)]
pub struct LiveRun {
    /// The recorded events.
    pub history: History,
    /// Present if no attempt stayed within the tolerated lag. This run is then the attempt with the smallest lag.
    pub lateness: Option<Lateness>,
    /// Says how an external deployment differs from the scenario's servers, if it does.
    pub other_deployment: Option<Text>,
    /// The largest lag behind schedule.
    pub(super) lag: Duration,
    /// Empty unless the clients ran the user's program.
    pub(super) transcript: Transcript,
    /// The Unix time at the start of the run, in microseconds.
    pub(super) epoch: i64,
}

/// Servers that are ready for a run.
#[expect(clippy::large_enum_variant, reason = "there is only one value per attempt")]
enum RunningServers {
    Redis { group: ServerGroup, servers: RealServers, other_deployment: Option<Text> },
    Service(Box<dyn LiveService>),
}

impl Launch<'_> {
    /// Executes the run, with new servers and clients in each attempt.
    pub fn run(&self) -> Result<LiveRun, LiveError> {
        repeat_while_late(|| self.attempt()).inspect_err(|error| self.failure.record(error))
    }

    fn attempt(&self) -> Result<LiveRun, LiveError> {
        let (servers, context) = START_LIMITER.with_permit(|| {
            // If another run failed while this one waited for its permit, fail now instead of repeating its timeout.
            self.failure.check()?;
            self.start().inspect_err(|error| {
                if !error.is_transient() {
                    self.failure.record(error);
                }
            })
        })?;
        let (plan, choices) = (self.plan.clone(), self.choices.clone());
        Ok(match servers {
            RunningServers::Redis { group, servers, other_deployment } => {
                let (run, backend) = run_with(plan, RedisBackend::new(group, context), choices)?;
                LiveRun { other_deployment, ..self.finish(run, servers, &backend.context) }
            }
            RunningServers::Service(service) => {
                let servers = setup::temporary(service.name(), ServerTopology::Standalone);
                let (run, backend) = run_with(plan, ServiceBackend::new(service, context), choices)?;
                self.finish(run, servers, &backend.context)
            }
        })
    }

    fn finish(&self, Run { mut history, .. }: Run, lock_servers: RealServers, context: &LiveContext) -> LiveRun {
        let mut real = vec![lock_servers];
        let mut simulated = None;
        match &context.database {
            Some(SeparateDatabase::Postgres(server)) => {
                real.push(setup::temporary(server.name(), ServerTopology::Standalone))
            }
            Some(SeparateDatabase::SimulatedMysql(_)) => simulated = Some("MySQL".to_owned()),
            None => {}
        }
        let servers = Vec::from_iter(real.iter().map(|servers| servers.software.as_str())).join(" + ");
        history.header.live = Some(Box::new(setup::describe(real, &self.plan, self.clock, &history)));
        history.header.environment = Environment::Servers { servers, simulated, clock: self.clock };
        // The header omits the simulator's default epoch.
        history.header.epoch = Some(context.epoch()).filter(|epoch| *epoch != EPOCH);
        let transcript = match &context.clients {
            Clients::Workers(_) => Transcript::default(),
            Clients::Adapters(adapters) => adapters.transcript(),
        };
        let lag = context.clock.max_lag();
        let lateness = Lateness::if_late(lag, self.tolerance);
        LiveRun { history, lateness, other_deployment: None, lag, transcript, epoch: context.epoch() }
    }

    fn start(&self) -> Result<(RunningServers, LiveContext), LiveError> {
        let mut supervisor = Supervisor::start()?;
        let clock = match self.clock {
            Clock::Virtual => ClockSource::Virtual,
            Clock::Wall { .. } => ClockSource::wall(),
        };
        let start_database =
            |config| SeparateDatabase::start(config, self.clock, self.plan.clients.len(), &mut supervisor);
        let database = self.plan.data.separate_database().map(start_database).transpose()?;
        let mut servers = self.start_servers(&clock, &mut supervisor)?;
        // The plan counts the Sentinels as one machine, but a program can connect to each of them.
        let further_sentinels = if self.plan.sentinels().is_some() { sentinel::COUNT - 1 } else { 0 };
        let address_count = self.plan.nodes.len() + further_sentinels;
        let proxies = self.plan.clients.iter().map(|_| Proxy::open(address_count));
        let mut proxies = proxies.collect::<Result<Vec<_>, _>>().map_err(LiveError::listen)?;
        let clients = match (&self.clients, &mut servers) {
            (ClientCode::Lock(spec), _) => {
                Clients::Workers(WorkerGroup::launch(spec.clone(), &proxies, &mut supervisor)?)
            }
            (ClientCode::Program(spec), RunningServers::Redis { group, .. }) => {
                Clients::Adapters(AdapterGroup::launch(spec, &self.plan, group, &mut proxies, &mut supervisor)?)
            }
            (ClientCode::Program(_), RunningServers::Service(_)) => unreachable!("programs run only on Redis"),
        };
        Ok((servers, LiveContext::new(self.plan.clone(), clients, proxies, database, clock, supervisor)))
    }

    fn start_servers(&self, clock: &ClockSource, supervisor: &mut Supervisor) -> Result<RunningServers, LiveError> {
        let service: Box<dyn LiveService> = match self.servers {
            Servers::Redis { binary } => return self.start_redis(*binary, clock, supervisor),
            Servers::ExternalRedis { server, original } => {
                return self.connect_redis(server, original, supervisor);
            }
            Servers::Postgres => Box::new(self.start_postgres(&supervisor.create_temp_dir()?)?),
            Servers::Etcd => Box::new(LiveEtcd::start(&supervisor.create_temp_dir()?)?),
            Servers::ZooKeeper => Box::new(LiveZooKeeper::start(&supervisor.create_temp_dir()?)?),
        };
        supervisor.register_processes(service.process_ids())?;
        Ok(RunningServers::Service(service))
    }

    fn start_redis(
        &self,
        binary: Option<&Path>,
        clock: &ClockSource,
        supervisor: &mut Supervisor,
    ) -> Result<RunningServers, LiveError> {
        let (redis, dir) = (RedisProgram::select(binary)?, supervisor.create_temp_dir()?);
        let access = match self.clients {
            ClientCode::Lock(_) => {
                unsupported::check_local(&self.plan, self.choices, &redis, &dir)?;
                ServerAccess::Restricted
            }
            ClientCode::Program(_) => ServerAccess::Unrestricted,
        };
        let group = ServerGroup::launch(&redis, &dir, &self.plan, clock, access)?;
        supervisor.register_processes(group.process_ids())?;
        let servers = setup::temporary(redis.version().to_owned(), planned_topology(&self.plan));
        Ok(RunningServers::Redis { group, servers, other_deployment: None })
    }

    /// Checks the run's commands, then connects to the external Redis servers. `original` is the plan with the
    /// scenario's own masters and replicas, which `self.plan` has merged into one server.
    fn connect_redis(
        &self,
        redis: &External,
        original: &Arc<Plan>,
        supervisor: &mut Supervisor,
    ) -> Result<RunningServers, LiveError> {
        let needs_cluster = original.replication.failover == FailoverMode::Cluster;
        let simulated = simulate(original, self.choices).history;
        let (keyspaces, keys) = redis.endpoint.open(&self.plan, &simulated, needs_cluster, &redis.prefix)?;
        versions(&keyspaces)
            .iter()
            .try_for_each(|version| unsupported::check_external(original, self.choices, version))?;
        supervisor.register(&CleanupItem::Keys(keys))?;
        let other_deployment = keyspaces.iter().find_map(|keyspace| mismatch(original, &keyspace.deployment));
        let servers = external::describe(&keyspaces);
        let group = ServerGroup::external(keyspaces)?;
        Ok(RunningServers::Redis { group, servers, other_deployment })
    }

    fn start_postgres(&self, dir: &Path) -> Result<LivePostgres, LiveError> {
        let clock = has_clock_faults(&self.plan).then(|| adjustable_clock(dir)).transpose()?;
        LivePostgres::start(dir, self.plan.database_settings, clock, self.plan.clients.len())
    }
}
