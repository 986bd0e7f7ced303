//! Orchestrates a live run: validates the request, starts the servers and runs the simulator against them.

pub mod context;
pub mod external;
mod margin;
pub mod service;
mod service_backend;
pub mod transform;
mod unsupported;

use std::env;
use std::path::PathBuf;
use std::sync::Arc;

use locklab_core::choices::Choices;
use locklab_core::history::{EndReason, Environment, History};
use locklab_core::i18n::Language;
use locklab_core::locks::dsl::RenewalInterval;
use locklab_core::locks::{self, Client as LockClient, Implementation, LockSpec};
use locklab_core::scenario::Scenario;
use locklab_core::sim::{Backend, Model, NotApplicable, Plan, Run, run_with};
use locklab_core::time::{Span, Time};
use locklab_core::tr;
use locklab_core::wire::ClientId;
use locklab_core::worker::Worker;

use self::context::LiveContext;
use self::external::{ExternalServers, connect_external_postgres, connect_external_redis};
use self::margin::{Margin, margin};
use self::service::ServiceKind;
use self::service_backend::ServiceBackend;
use self::transform::Transform;
use crate::client::Setup;
use crate::clock::has_clock_faults;
use crate::clock::source::{Clock, ClockSource, MaxLag};
use crate::error::{LiveError, SystemOperation};
use crate::net::endpoint::shell_word;
use crate::process::supervisor::Supervisor;
use crate::redis::backend::RedisBackend;
use crate::redis::external::namespace::unique_prefix;
use crate::redis::server_group::ServerGroup;

/// The maximum number of attempts when lag makes a wall-clock run inconclusive.
const MAX_ATTEMPTS: u32 = 3;

/// The scenario and lock to run.
#[derive(Clone, Copy, Debug)]
pub struct LiveRequest<'a> {
    /// The TOML source with all overrides applied. Each client process parses it again.
    pub source: &'a str,
    /// The result of parsing `source`.
    pub scenario: &'a Scenario,
    /// The lock under test.
    pub lock: &'a LockSpec,
    /// Whether the [`Choices`] determine the order of simultaneous events. If not, they follow the scenario file's
    /// order.
    pub reorders_events: bool,
}

impl LiveRequest<'_> {
    /// Builds the plan for the request's scenario or a transformed copy of it.
    fn plan(&self, scenario: &Scenario) -> Result<Plan, LiveError> {
        let plan = Plan::new(scenario, self.lock).map_err(|error| LiveError::NotApplicable(error.reason))?;
        Ok(Plan { reorders_events: self.reorders_events, ..plan })
    }
}

/// The clock and servers to use.
#[derive(Clone, Debug)]
pub struct LiveOptions {
    /// The requested clock. `None` selects the virtual clock for Redis and the wall clock otherwise.
    pub clock: Option<Clock>,
    /// External servers, which require the wall clock. If there are none, the run starts local servers.
    pub external: ExternalServers,
    /// The `redis-server` or `valkey-server` to start. `None` searches `PATH`.
    pub server_binary: Option<PathBuf>,
    /// The language of the cleanup instructions on standard error.
    pub language: Language,
}

impl LiveOptions {
    /// Returns the clock that a run of `plan` uses.
    pub fn clock(&self, plan: &Plan) -> Clock {
        let default = if plan.topology.is_redis() { Clock::Virtual } else { Clock::Wall { scale: 1 } };
        self.clock.unwrap_or(default)
    }

    /// Returns the equivalent CLI flags, with a leading space and without passwords.
    pub fn cli_flags(&self) -> String {
        let mut flags = String::from(" --live");
        if let Some(binary) = &self.server_binary {
            flags += &format!(" --server-binary {}", shlex::try_quote(&binary.to_string_lossy()).unwrap_or_default());
        }
        match self.clock {
            None => {}
            Some(Clock::Virtual) => flags += " --clock virtual",
            Some(Clock::Wall { scale: 1 }) => flags += " --clock wall",
            Some(Clock::Wall { scale }) => flags += &format!(" --time-scale {scale}"),
        }
        if let Some(redis) = &self.external.redis {
            flags += &redis.endpoint.cli_flags();
        }
        if let Some(postgres) = &self.external.postgres {
            flags += &format!(" --postgres {}", shell_word(&postgres.endpoint.display));
        }
        flags
    }
}

/// Runs a scenario against real servers. All processes, files and keys are cleaned up, even if this process is killed.
///
/// Before a wall-clock run, calls `on_wall_clock` with its expected duration. Before it runs on an external server,
/// prints a manual cleanup command to standard error.
///
/// # Errors
/// Fails if the scenario cannot run with these options, if a server cannot be started or reached, or if the machine
/// lags too much for a reliable result.
pub fn run(
    request: LiveRequest<'_>,
    options: &LiveOptions,
    choices: Choices,
    on_wall_clock: impl FnOnce(Span),
) -> Result<Run, LiveError> {
    if let Some(reason) = request.scenario.skip_live(&request.lock.name) {
        return Err(LiveError::NotApplicable(reason.clone()));
    }
    let plan = request.plan(request.scenario)?;
    let service = ServiceKind::for_plan(&plan)?;
    let clock = options.clock(&plan);
    options.external.check(service, &plan)?;
    if let Some(service) = service {
        check_clock_support(service, &plan, options, clock)?;
    }
    if plan.replication.is_automatic() && clock != Clock::Virtual && !options.external.any() {
        return Err(LiveError::NotApplicable(tr!(
            "Sentinel and Cluster run on the virtual clock, which follows real time during a failover; omit --clock and --time-scale",
            "Sentinel 和 Cluster 使用虚拟时钟，故障转移期间它按真实时间推进；请去掉 --clock 和 --time-scale"
        )));
    }
    if request.reorders_events && clock != Clock::Virtual {
        return Err(LiveError::NotApplicable(tr!(
            "this run specifies the order of simultaneous events, which requires the virtual clock",
            "本次运行指定了同时发生的事件的顺序，必须使用虚拟时钟"
        )));
    }
    let scale = match clock {
        Clock::Virtual => 1,
        Clock::Wall { scale } => scale.max(1),
    };
    let prefix = (service.is_some() && options.external.any()).then(unique_prefix);
    let transform = Transform { scale, prefix, merges_nodes: plan.is_replicated && options.external.any() };
    let mut scenario = request.scenario.clone();
    transform.apply(&mut scenario);
    if scale > 1 {
        check_time_scale(&scenario, request.lock, scale)?;
    }
    let expected_duration = expected_duration(request.plan(&scenario)?, choices.clone())?;
    let margin = match clock {
        Clock::Virtual => Margin::UNLIMITED,
        Clock::Wall { .. } => margin(request.scenario, scale, request.lock, &choices)?,
    };
    let supports_virtual_clock = service.is_none() && !options.external.any();
    if margin.tolerance.is_zero() && supports_virtual_clock {
        return Err(LiveError::NotApplicable(tr!(
            "a message delay of 1 ms changes the outcome; omit --clock and --time-scale to use the virtual clock",
            "消息延迟 1 毫秒就会改变结果；请去掉 --clock 和 --time-scale 以使用虚拟时钟"
        )));
    }
    if clock != Clock::Virtual {
        on_wall_clock(expected_duration);
    }
    let mut lag_ms = 0;
    let tolerance_ms = u64::try_from(margin.tolerance.as_millis()).unwrap_or(u64::MAX);
    for _ in 0..MAX_ATTEMPTS {
        let plan = request.plan(&scenario)?;
        let spec = AttemptSpec {
            transform: &transform,
            scenario: &scenario,
            lock: request.lock,
            choices: choices.clone(),
            margin: &margin,
        };
        let run_once = || match service {
            Some(service) => run_on_service(service, request, plan, options, spec),
            None => run_on_redis(request, plan, options, clock, spec),
        };
        let attempt = match (service, &options.external) {
            (Some(_), ExternalServers { postgres: Some(server), .. }) => server.check(|_| run_once()),
            (None, ExternalServers { redis: Some(server), .. }) => server.check(|_| run_once()),
            _ => run_once(),
        }?;
        match attempt {
            AttemptResult::Lagged { millis } => lag_ms = millis,
            AttemptResult::Completed(run) => return unsupported::check_history(&run.history).map(|()| *run),
        }
    }
    Err(LiveError::Overloaded { lag_ms, tolerance_ms, is_scaled: scale > 1, supports_virtual_clock })
}

/// The inputs of one attempt.
struct AttemptSpec<'a> {
    transform: &'a Transform,
    /// The transformed scenario.
    scenario: &'a Scenario,
    lock: &'a LockSpec,
    choices: Choices,
    margin: &'a Margin,
}

impl AttemptSpec<'_> {
    /// Simulates the run to find the keys and statements that it will use.
    fn dry_run(&self) -> Result<History, LiveError> {
        let plan = Plan::new(self.scenario, self.lock).map_err(|error| LiveError::NotApplicable(error.reason))?;
        Ok(simulate(plan, self.choices.clone()).history)
    }
}

enum AttemptResult {
    Completed(Box<Run>),
    /// The lag exceeded the tolerance and the outcome differs from the simulation, so the lag may be the cause.
    Lagged {
        millis: u64,
    },
}

fn run_on_redis(
    request: LiveRequest<'_>,
    plan: Plan,
    options: &LiveOptions,
    clock: Clock,
    spec: AttemptSpec<'_>,
) -> Result<AttemptResult, LiveError> {
    let program = current_executable()?;
    let mut supervisor = Supervisor::start(&program)?;
    let (mut deployment, mut heartbeat) = (None, None);
    let (nodes, clock_source, servers) = match &options.external.redis {
        None => {
            let cluster = ServerGroup::launch(options.server_binary.as_deref(), &plan, clock, &mut supervisor)?;
            deployment = cluster.deployment;
            (cluster.nodes, cluster.clock_source, cluster.version)
        }
        Some(redis) => {
            let (nodes, pings, version) =
                connect_external_redis(&redis.endpoint, request, &spec, options.language, &plan, &mut supervisor)?;
            heartbeat = Some(pings);
            (nodes, ClockSource::wall(), version)
        }
    };
    unsupported::check_before_run(request, options, &spec.choices, &servers)?;
    let setup = Setup::new(&request.scenario.name, request.source, request.lock, spec.transform.clone());
    let max_lag = clock_source.max_lag();
    let context = LiveContext::new(&plan, program, setup, clock_source, supervisor)?;
    let mut backend = RedisBackend { nodes, deployment, heartbeat, context };
    backend.context.server_clock_offset = backend.nodes[0].clock_offset();
    backend.context.start_clients()?;
    run_attempt(plan, backend, spec, &max_lag, Environment::Servers { servers, clock })
}

fn run_on_service(
    service: ServiceKind,
    request: LiveRequest<'_>,
    plan: Plan,
    options: &LiveOptions,
    spec: AttemptSpec<'_>,
) -> Result<AttemptResult, LiveError> {
    let program = current_executable()?;
    let mut supervisor = Supervisor::start(&program)?;
    let server = match &options.external.postgres {
        Some(server) => connect_external_postgres(&server.endpoint, &spec, options.language, &plan, &mut supervisor)?,
        None => service.start(&supervisor.create_temp_dir()?, &plan)?,
    };
    supervisor.register_processes(server.process_ids())?;
    let name = server.name();
    let setup = Setup::new(&request.scenario.name, request.source, request.lock, spec.transform.clone());
    let clock_source = ClockSource::wall();
    let max_lag = clock_source.max_lag();
    let mut backend = ServiceBackend::new(server, LiveContext::new(&plan, program, setup, clock_source, supervisor)?);
    backend.start_clients()?;
    let clock = Clock::Wall { scale: spec.transform.scale };
    run_attempt(plan, backend, spec, &max_lag, Environment::Servers { servers: name, clock })
}

pub fn current_executable() -> Result<PathBuf, LiveError> {
    env::current_exe().map_err(LiveError::system(SystemOperation::FindExecutable))
}

/// Runs a plan on a started backend and checks the lag.
fn run_attempt(
    plan: Plan,
    backend: impl Backend<Error = LiveError>,
    spec: AttemptSpec<'_>,
    max_lag: &MaxLag,
    environment: Environment,
) -> Result<AttemptResult, LiveError> {
    let mut run = run_with(Arc::new(plan), backend, spec.choices)?;
    run.history.header.environment = environment;
    Ok(match max_lag.exceeding(spec.margin.tolerance) {
        Some(millis) if !spec.margin.agrees(spec.scenario, spec.lock, &run) => AttemptResult::Lagged { millis },
        _ => AttemptResult::Completed(Box::new(run)),
    })
}

/// Rejects a time scale that would require rounding a duration in a command, or changing the lock definition.
fn check_time_scale(scaled: &Scenario, lock: &LockSpec, scale: u32) -> Result<(), LiveError> {
    if let Implementation::Interpreted(definition) = &lock.implementation
        && let Some(RenewalInterval::Fixed(_)) = definition.renewal
    {
        return Err(LiveError::NotApplicable(tr!(
            "--time-scale cannot scale a fixed renewal interval; omit it, or use `renew every {{ttl}}/N`",
            "--time-scale 无法缩放固定的续期间隔；请去掉该选项，或改用 `renew every {{ttl}}/N`"
        )));
    }
    let reject = |error: NotApplicable| {
        LiveError::NotApplicable(tr!(
            "this scenario cannot run at {scale}x speed: {reason}; use another --time-scale",
            "该场景无法以 {scale} 倍速运行：{reason}；请使用其他 --time-scale",
            scale,
            reason = error.reason
        ))
    };
    Plan::new(scaled, lock).map(drop).map_err(reject)
}

/// Runs a plan on the models. Commands that they do not support are tolerated, because real servers may accept them.
fn simulate(plan: Plan, choices: Choices) -> Run {
    let plan = Arc::new(plan);
    let Ok(run) = run_with(plan.clone(), Model::new(plan), choices);
    run
}

/// Returns the simulated duration of a run. Rejects a run that does not terminate.
fn expected_duration(plan: Plan, choices: Choices) -> Result<Span, LiveError> {
    let simulated = simulate(plan, choices);
    if simulated.end == EndReason::EventLimit {
        return Err(LiveError::NotApplicable(tr!(
            "this run does not terminate, because a client waits forever; set `time_limit` in the scenario",
            "有客户端会无限等待，本次运行无法结束；请在场景中设置 `time_limit`"
        )));
    }
    Ok(simulated.history.events.last().map_or(Span::ZERO, |event| event.at.since(Time::START)))
}

/// Builds the worker of a client process.
pub fn build_worker(setup: &Setup) -> Result<Worker<LockClient>, String> {
    let mut scenario =
        Scenario::parse_for(&setup.name, &setup.source, &[&setup.lock]).map_err(|errors| errors.to_string())?;
    setup.transform.apply(&mut scenario);
    let lock = match &setup.definition {
        Some(definition) => {
            LockSpec::from_definition(&setup.lock, definition).map_err(|errors| errors[0].to_string())?
        }
        None => locks::find(&setup.lock).map_err(|error| error.to_string())?.clone(),
    };
    let plan = Plan::new(&scenario, &lock).map_err(|error| error.reason.in_language(Language::English).to_owned())?;
    Ok(Arc::unwrap_or_clone(plan.worker(ClientId(setup.client), setup.incarnation, setup.holds)))
}

/// Rejects clock options and clock faults that the service does not support.
fn check_clock_support(
    service: ServiceKind,
    plan: &Plan,
    options: &LiveOptions,
    clock: Clock,
) -> Result<(), LiveError> {
    if clock == Clock::Virtual {
        return Err(LiveError::NotApplicable(tr!(
            "only Redis supports the virtual clock; omit --clock or use --clock wall",
            "只有 Redis 支持虚拟时钟；请去掉 --clock，或使用 --clock wall"
        )));
    }
    if has_clock_faults(plan) && (options.external.any() || !service.supports_clock_faults()) {
        return Err(LiveError::NotApplicable(tr!(
            "clock faults require a Redis or PostgreSQL server that Locklab starts",
            "时钟故障仅适用于由 Locklab 启动的 Redis 或 PostgreSQL"
        )));
    }
    Ok(())
}
