//! Starts the servers and the clients of a run, and executes it. A [`Supervisor`] process cleans up after the run.

use std::path::Path;
use std::sync::Arc;

use chrono::DateTime;
use locklab_core::choices::Choices;
use locklab_core::history::{Agreement, Environment, History, RealServers, ServerTopology, WallClockRun};
use locklab_core::i18n::Text;
use locklab_core::servers::database::Engine;
use locklab_core::simulator::{Plan, Run, run_with};
use locklab_core::time::EPOCH;

use super::conformance::first_deviation;
use super::external::Remote;
use super::redating::redate;
use super::servers::Servers;
use super::start_limiter::StartLimiter;
use super::{setup, unsupported};
use crate::adapter::{AdapterGroup, AdapterSpec, Transcript};
use crate::backend::{Clients, LiveContext, RedisBackend, RemoteBackend, SeparateDatabase, ServiceBackend};
use crate::client::{WorkerGroup, WorkerSpec};
use crate::clock::source::{Clock, ClockSource};
use crate::clock::stalls::Stalls;
use crate::clock::{adjustable_clock, has_clock_faults};
use crate::error::{FirstFailure, LiveError};
use crate::etcd::LiveEtcd;
use crate::postgres::LivePostgres;
use crate::process::raise_descriptor_limit;
use crate::proxy::Proxy;
use crate::redis::access::ServerAccess;
use crate::redis::deployment::sentinel;
use crate::redis::external::{self, planned_topology};
use crate::redis::server::RedisProgram;
use crate::redis::server_group::ServerGroup;
use crate::service::LiveService;
use crate::supervisor::{CleanupItem, Supervisor};
use crate::zookeeper::LiveZooKeeper;

/// How often to start the servers and clients, if that fails with a [transient](LiveError::is_transient) error.
const MAX_STARTS: usize = 5;

static START_LIMITER: StartLimiter = StartLimiter::new();

/// A validated run.
pub struct Launch<'a> {
    pub plan: Arc<Plan>,
    pub choices: &'a Choices,
    pub clock: Clock,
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
    /// Says how an external deployment differs from the scenario's servers, if it does.
    pub other_deployment: Option<Text>,
    pub(super) stalls: Stalls,
    /// A clause that says which external server did not behave as Redis does, and how.
    pub(super) deviation: Option<Text>,
    /// Empty unless the clients ran the user's program.
    pub(super) transcript: Transcript,
    /// The Unix time at the start of the run, in microseconds.
    pub(super) epoch: i64,
}

/// Servers that are ready for a run.
#[expect(clippy::large_enum_variant, reason = "there is only one value per attempt")]
enum RunningServers {
    Redis { group: ServerGroup, servers: RealServers },
    Service(Box<dyn LiveService>),
}

impl LiveRun {
    pub(super) fn measurements(&self, simulation: Agreement) -> WallClockRun {
        let started_at = DateTime::from_timestamp_millis(self.epoch / 1_000).unwrap_or_default().to_string();
        let (round_trip, key_prefix, server_notes, evicted_keys) = Default::default();
        let lag = self.stalls.longest();
        WallClockRun { started_at, round_trip, server_notes, evicted_keys, key_prefix, lag, simulation }
    }

    pub(super) fn set_measurements(&mut self, measurements: WallClockRun) {
        self.history.header.live.as_mut().expect("the run is live").wall_clock = Some(measurements);
    }
}

impl Launch<'_> {
    /// Executes the run on servers that it starts.
    pub fn run(&self) -> Result<LiveRun, LiveError> {
        let mut attempts = (1..MAX_STARTS).map(|_| self.attempt());
        let result = attempts.find(|result| !result.as_ref().is_err_and(LiveError::is_transient));
        result.unwrap_or_else(|| self.attempt()).inspect_err(|error| self.failure.record(error))
    }

    /// Executes the run on external servers.
    pub fn run_remote(&self, Remote { keyspaces, keys, other_deployment }: Remote) -> Result<LiveRun, LiveError> {
        let ClientCode::Lock(spec) = &self.clients else { unreachable!("programs run only on local servers") };
        let mut supervisor = Supervisor::start()?;
        supervisor.register(&CleanupItem::Keys(keys))?;
        let (database, proxies) = (self.start_database(&mut supervisor)?, self.open_proxies()?);
        let clients = Clients::Workers(WorkerGroup::launch(spec.clone(), &proxies, &mut supervisor)?);
        let context = LiveContext::new(self.plan.clone(), clients, proxies, database, ClockSource::wall(), supervisor);
        let servers = external::describe(&keyspaces);
        let backend = RemoteBackend::connect(keyspaces, context)?;
        let (mut run, backend) = run_with(self.plan.clone(), backend, self.choices.clone())?;
        backend.add_late_replies(&mut run.history);
        let deviation = first_deviation(&run.history.events, &backend.executions, &self.plan, &servers.addresses);
        redate(&mut run.history.events, &backend.executions, backend.context.server_delay, &self.plan);
        Ok(LiveRun { other_deployment, deviation, ..self.finish(run, servers, &backend.context) })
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
            RunningServers::Redis { group, servers } => {
                let (run, backend) = run_with(plan, RedisBackend::new(group, context), choices)?;
                self.finish(run, servers, &backend.context)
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
            Some(SeparateDatabase::Simulated(_)) => {
                simulated = Some(if self.plan.data.engine == Engine::Mysql { "MySQL" } else { "PostgreSQL" }.to_owned())
            }
            None => {}
        }
        let servers = Vec::from_iter(real.iter().map(|servers| servers.software.as_str())).join(" + ");
        history.header.live =
            Some(Box::new(setup::describe(real, &self.plan, self.clock, simulated.is_some(), &history)));
        history.header.environment = Environment::Servers { servers, simulated, clock: self.clock };
        // The header omits the simulator's default epoch.
        history.header.epoch = Some(context.epoch()).filter(|epoch| *epoch != EPOCH);
        let transcript = match &context.clients {
            Clients::Workers(_) => Transcript::default(),
            Clients::Adapters(adapters) => adapters.transcript(),
        };
        let stalls = context.clock.stalls();
        LiveRun { history, other_deployment: None, deviation: None, stalls, transcript, epoch: context.epoch() }
    }

    fn start(&self) -> Result<(RunningServers, LiveContext), LiveError> {
        let mut supervisor = Supervisor::start()?;
        let clock = match self.clock {
            Clock::Virtual => ClockSource::Virtual,
            Clock::Wall { .. } => ClockSource::wall(),
        };
        let database = self.start_database(&mut supervisor)?;
        let mut servers = self.start_servers(&clock, &mut supervisor)?;
        let mut proxies = self.open_proxies()?;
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

    /// Whoever names a Redis wants to test that, and need not install PostgreSQL for it.
    fn start_database(&self, supervisor: &mut Supervisor) -> Result<Option<SeparateDatabase>, LiveError> {
        let is_optional = matches!(self.servers, Servers::ExternalRedis { .. });
        let start =
            |config| SeparateDatabase::start(config, self.clock, self.plan.clients.len(), is_optional, supervisor);
        self.plan.data.separate_database().map(start).transpose()
    }

    fn open_proxies(&self) -> Result<Vec<Proxy>, LiveError> {
        raise_descriptor_limit();
        // The plan counts the Sentinels as one machine, but a program can connect to each of them.
        let further_sentinels = if self.plan.sentinels().is_some() { sentinel::COUNT - 1 } else { 0 };
        let proxies = self.plan.clients.iter().map(|_| Proxy::open(self.plan.nodes.len() + further_sentinels));
        proxies.collect::<Result<_, _>>().map_err(LiveError::listen)
    }

    fn start_servers(&self, clock: &ClockSource, supervisor: &mut Supervisor) -> Result<RunningServers, LiveError> {
        let service: Box<dyn LiveService> = match self.servers {
            Servers::Redis { binary } => return self.start_redis(*binary, clock, supervisor),
            Servers::ExternalRedis { .. } => unreachable!("external servers are running"),
            Servers::Postgres => Box::new(self.start_postgres(&supervisor.create_temp_dir()?)?),
            Servers::Etcd => Box::new(LiveEtcd::start(&supervisor.create_temp_dir()?)?),
            Servers::ZooKeeper => {
                Box::new(LiveZooKeeper::start(&supervisor.create_temp_dir()?, self.plan.session_bounds)?)
            }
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
                let access = ServerAccess::for_scenario();
                unsupported::check_local(&self.plan, self.choices, &redis, &dir, &access)?;
                access
            }
            ClientCode::Program(_) => ServerAccess::for_program(),
        };
        let group = ServerGroup::launch(&redis, &dir, &self.plan, clock, &access)?;
        supervisor.register_processes(group.process_ids())?;
        let servers = setup::temporary(redis.version().to_owned(), planned_topology(&self.plan));
        Ok(RunningServers::Redis { group, servers })
    }

    fn start_postgres(&self, dir: &Path) -> Result<LivePostgres, LiveError> {
        let clock = has_clock_faults(&self.plan).then(|| adjustable_clock(dir)).transpose()?;
        LivePostgres::start(dir, self.plan.database_settings, clock, self.plan.clients.len())
    }
}
