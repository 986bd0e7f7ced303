//! Orchestrates a live run: validates the request, starts the servers and runs the simulator against them.

pub mod context;
mod margin;
pub mod service;
mod service_backend;
pub mod transform;

use std::env;
use std::fmt::Display;
use std::path::PathBuf;
use std::sync::Arc;

use locklab_core::choices::Choices;
use locklab_core::history::{EndReason, History, Place};
use locklab_core::i18n::Language;
use locklab_core::locks::{self, Client as LockClient, Kind};
use locklab_core::scenario::Scenario;
use locklab_core::sim::{Model, NotApplicable, Parts, Plan, Run, run_with};
use locklab_core::time::{Span, Time};
use locklab_core::tr;
use locklab_core::wire::ClientId;
use locklab_core::worker::Worker;

use self::context::Crew;
use self::margin::{Margin, margin};
use self::service::RealService;
use self::service_backend::ServiceParts;
use self::transform::Changes;
use crate::client::Setup;
use crate::clock::moves_clocks;
use crate::clock::source::{Clock, Lateness, Pace};
use crate::error::{LiveError, SystemOperation};
use crate::postgres::endpoint::Login;
use crate::postgres::schema::Schema;
use crate::postgres::{PostgreSql, allow_list};
use crate::process::supervisor::{Belonging, Supervisor};
use crate::redis::backend::LiveParts;
use crate::redis::cluster::Stage;
use crate::redis::endpoint::Access;
use crate::redis::external::{self, Asked};
use crate::redis::node::Node;

/// The maximum number of attempts when lag makes a wall-clock run inconclusive.
const ATTEMPTS: u32 = 3;

/// The scenario and lock to run.
#[derive(Clone, Copy, Debug)]
pub struct Piece<'a> {
    /// The TOML source with all overrides applied. Each client process parses it again.
    pub source: &'a str,
    /// The result of parsing `source`.
    pub scenario: &'a Scenario,
    /// The lock under test.
    pub lock: &'a Kind,
    /// Whether the choices order simultaneous events. Otherwise, they follow the order in the file.
    pub order_is_chosen: bool,
}

impl Piece<'_> {
    /// Builds the plan for the request's scenario or a transformed copy of it.
    fn plan(&self, scenario: &Scenario) -> Result<Plan, LiveError> {
        let plan = Plan::new(scenario, self.lock).map_err(|refused| LiveError::NotApplicable(refused.why))?;
        Ok(Plan { order_is_chosen: self.order_is_chosen, ..plan })
    }
}

/// The clock and servers to use.
#[derive(Clone, Debug)]
pub struct Setting {
    /// The requested clock. `None` selects the virtual clock for Redis and the wall clock otherwise.
    pub clock: Option<Clock>,
    /// External servers, which require the wall clock. If there are none, the run starts local servers.
    pub named: Named,
    /// The language of the cleanup instructions on standard error.
    pub language: Language,
}

/// User-supplied servers.
#[derive(Clone, Debug, Default)]
pub struct Named {
    /// Used for single-node Redis locks.
    pub redis: Option<Asked<Access>>,
    /// Used for database locks.
    pub postgres: Option<Asked<Login>>,
}

impl Named {
    /// Returns whether any external server is configured.
    pub fn is_any(&self) -> bool {
        self.redis.is_some() || self.postgres.is_some()
    }

    /// Rejects a run that could harm an external server or that needs a different kind of server.
    fn check(&self, service: Option<service::Kind>, plan: &Plan) -> Result<(), LiveError> {
        match service {
            _ if !self.is_any() => return Ok(()),
            None if self.redis.is_some() => return external::check_plan(plan),
            Some(service) if service.is_database() && self.postgres.is_some() => return allow_list::check_plan(plan),
            _ => {}
        }
        Err(LiveError::NotApplicable(match self {
            Named { redis: Some(_), postgres: None } => {
                tr!("--redis was given, but this lock does not use Redis", "指定了 --redis，但该锁不使用 Redis")
            }
            Named { redis: None, .. } => tr!(
                "--postgres was given, but this lock does not use a database",
                "指定了 --postgres，但该锁不使用数据库"
            ),
            Named { .. } => tr!(
                "--redis and --postgres were given, but this lock uses neither",
                "指定了 --redis 和 --postgres，但该锁不使用这两种服务"
            ),
        }))
    }
}

impl Setting {
    /// Returns the clock that a run of `plan` uses.
    pub fn clock(&self, plan: &Plan) -> Clock {
        let fitting = if plan.topology.is_redis() { Clock::Virtual } else { Clock::Wall { scale: 1 } };
        self.clock.unwrap_or(fitting)
    }

    /// Returns the equivalent CLI flags, with a leading space and without passwords.
    pub fn arguments(&self) -> String {
        let mut arguments = String::from(" --live");
        match self.clock {
            None => {}
            Some(Clock::Virtual) => arguments += " --clock virtual",
            Some(Clock::Wall { scale: 1 }) => arguments += " --clock wall",
            Some(Clock::Wall { scale }) => arguments += &format!(" --time-scale {scale}"),
        }
        if let Some(redis) = &self.named.redis {
            arguments += &format!(" --redis {}", redis.server.to_type());
        }
        if let Some(postgres) = &self.named.postgres {
            arguments += &format!(" --postgres {}", postgres.server.shown);
        }
        arguments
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
pub fn play(
    piece: Piece<'_>,
    setting: &Setting,
    choices: Choices,
    on_wall_clock: impl FnOnce(Span),
) -> Result<Run, LiveError> {
    if let Some(reason) = piece.scenario.not_live(&piece.lock.name) {
        return Err(LiveError::NotApplicable(reason.clone()));
    }
    let plan = piece.plan(piece.scenario)?;
    let service = service::Kind::of(&plan)?;
    let clock = setting.clock(&plan);
    setting.named.check(service, &plan)?;
    if let Some(service) = service {
        can_be_translated(service, &plan, setting, clock)?;
    }
    if piece.order_is_chosen && clock != Clock::Virtual {
        return Err(LiveError::NotApplicable(tr!(
            "this run specifies the order of simultaneous events, which requires the virtual clock",
            "本次运行指定了同时发生的事件的顺序，必须使用虚拟时钟"
        )));
    }
    let scale = match clock {
        Clock::Virtual => 1,
        Clock::Wall { scale } => scale.max(1),
    };
    let prefix = setting.named.is_any().then(external::fresh_prefix);
    let changes = Changes { scale, prefix };
    let mut scenario = piece.scenario.clone();
    changes.apply(&mut scenario);
    if scale > 1 {
        can_be_hastened(&scenario, piece.lock, scale)?;
    }
    let length = length(piece.plan(&scenario)?, choices.clone())?;
    let margin = match clock {
        Clock::Virtual => Margin::UNLIMITED,
        Clock::Wall { .. } => margin(piece.scenario, scale, piece.lock, &choices)?,
    };
    let can_be_exact = service.is_none() && !setting.named.is_any();
    if margin.bears.is_zero() && can_be_exact {
        return Err(LiveError::NotApplicable(tr!(
            "a message delay of 1 ms changes the outcome; omit --clock and --time-scale to use the virtual clock",
            "消息延迟 1 毫秒就会改变结果；请去掉 --clock 和 --time-scale 以使用虚拟时钟"
        )));
    }
    if clock != Clock::Virtual {
        on_wall_clock(length);
    }
    let mut late = 0;
    let bears = u64::try_from(margin.bears.as_millis()).unwrap_or(u64::MAX);
    for _ in 0..ATTEMPTS {
        let plan = piece.plan(&scenario)?;
        let cue =
            Cue { changes: &changes, scenario: &scenario, lock: piece.lock, choices: choices.clone(), margin: &margin };
        let attempt = match service {
            Some(service) => on_service(service, piece, plan, setting, cue)?,
            None => on_redis(piece, plan, setting, clock, cue)?,
        };
        match attempt {
            Attempt::Late { millis } => late = millis,
            Attempt::Played(run) => return Ok(*run),
        }
    }
    Err(LiveError::Overloaded {
        lag_ms: late,
        tolerance_ms: bears,
        is_scaled: scale > 1,
        supports_virtual_clock: can_be_exact,
    })
}

/// The inputs of one attempt.
struct Cue<'a> {
    changes: &'a Changes,
    /// The transformed scenario.
    scenario: &'a Scenario,
    lock: &'a Kind,
    choices: Choices,
    margin: &'a Margin,
}

impl Cue<'_> {
    /// Simulates the run to find the keys and statements that it will use.
    fn simulated(&self) -> Result<History, LiveError> {
        let plan = Plan::new(self.scenario, self.lock).map_err(|refused| LiveError::NotApplicable(refused.why))?;
        Ok(meant(plan, Choices::scripted()).history)
    }
}

enum Attempt {
    Played(Box<Run>),
    /// The lag exceeded the tolerance and the outcome differs from the simulation, so the lag may be the cause.
    Late {
        millis: u64,
    },
}

fn on_redis(piece: Piece<'_>, plan: Plan, setting: &Setting, clock: Clock, cue: Cue<'_>) -> Result<Attempt, LiveError> {
    let program = this_program()?;
    let mut supervisor = Supervisor::start(&program)?;
    let (nodes, pace, servers) = match &setting.named.redis {
        None => {
            let stage = Stage::set(&plan, clock, &mut supervisor)?;
            (stage.nodes, stage.pace, stage.servers)
        }
        Some(server) => somebodys(server, &cue, setting.language, &mut supervisor)?,
    };
    let setup = Setup::new(&piece.scenario.name, piece.source, piece.lock, cue.changes.clone());
    let lateness = pace.lateness();
    let crew = Crew::new(&plan, program, setup, pace, supervisor)?;
    let mut parts = LiveParts { nodes, crew };
    parts.crew.begin()?;
    perform(plan, parts, cue, &lateness, Place::Servers { servers, clock })
}

fn on_service(
    service: service::Kind,
    piece: Piece<'_>,
    plan: Plan,
    setting: &Setting,
    cue: Cue<'_>,
) -> Result<Attempt, LiveError> {
    let program = this_program()?;
    let mut supervisor = Supervisor::start(&program)?;
    let server = match &setting.named.postgres {
        Some(server) => somebodys_database(server, &cue, setting.language, &plan, &mut supervisor)?,
        None => service.start(&supervisor.create_temp_dir()?, &plan)?,
    };
    for id in server.process_ids() {
        supervisor.entrust(&Belonging::process(id))?;
    }
    let name = server.name();
    let setup = Setup::new(&piece.scenario.name, piece.source, piece.lock, cue.changes.clone());
    let pace = Pace::wall();
    let lateness = pace.lateness();
    let mut parts = ServiceParts::new(server, Crew::new(&plan, program, setup, pace, supervisor)?);
    parts.begin()?;
    let clock = Clock::Wall { scale: cue.changes.scale };
    perform(plan, parts, cue, &lateness, Place::Servers { servers: name, clock })
}

fn this_program() -> Result<PathBuf, LiveError> {
    env::current_exe().map_err(LiveError::system(SystemOperation::FindExecutable))
}

/// Runs a plan on a started backend and checks the lag.
fn perform(
    plan: Plan,
    parts: impl Parts<Error = LiveError>,
    cue: Cue<'_>,
    lateness: &Lateness,
    played_on: Place,
) -> Result<Attempt, LiveError> {
    let mut run = run_with(Arc::new(plan), parts, cue.choices)?;
    run.history.header.played_on = played_on;
    Ok(match lateness.beyond(cue.margin.bears) {
        Some(millis) if !cue.margin.agrees(cue.scenario, cue.lock, &run) => Attempt::Late { millis },
        _ => Attempt::Played(Box::new(run)),
    })
}

/// Checks that the run stays within its key prefix, then connects to the external Redis server.
fn somebodys(
    server: &Asked<Access>,
    cue: &Cue<'_>,
    language: Language,
    supervisor: &mut Supervisor,
) -> Result<(Vec<Node>, Pace, String), LiveError> {
    let prefix = cue.changes.prefix.clone().unwrap_or_default();
    let keys = external::keys(&cue.simulated()?, &prefix)?;
    let version = server.look(external::look_at)?;
    let access = &server.server;
    tell_how_to_clean_up(access, &external::clean_up_command(access, &prefix), language);
    supervisor.entrust(&Belonging::Keys { access: access.clone(), prefix: prefix.clone() })?;
    Ok((vec![Node::named(access.clone(), prefix, keys)?], Pace::wall(), version))
}

/// Checks the run's statements, then creates its schema on the external PostgreSQL server.
fn somebodys_database(
    server: &Asked<Login>,
    cue: &Cue<'_>,
    language: Language,
    plan: &Plan,
    supervisor: &mut Supervisor,
) -> Result<Box<dyn RealService>, LiveError> {
    let prefix = cue.changes.prefix.as_deref().unwrap_or_default();
    allow_list::check_statements(plan, &cue.simulated()?, prefix)?;
    let login = &server.server;
    let schema = Schema::new(login, prefix);
    server.look(|_| schema.look())?;
    tell_how_to_clean_up(login, &schema.clean_up_command(), language);
    supervisor.entrust(&Belonging::Schema(schema.clone()))?;
    let server = PostgreSql::within(schema, prefix, plan.database_settings, plan.clients.len())?;
    Ok(Box::new(server))
}

fn tell_how_to_clean_up(server: impl Display, command: &str, language: Language) {
    let words = tr!(
        "if automatic cleanup of {server} fails, run: {command}",
        "如果 {server} 的自动清理失败，请执行：{command}",
        server = server.to_string(),
        command
    );
    eprintln!("{}", words.in_language(language));
}

/// Rejects a time scale that would require rounding a duration in a command.
fn can_be_hastened(hastened: &Scenario, lock: &Kind, scale: u32) -> Result<(), LiveError> {
    let refuse = |refused: NotApplicable| {
        LiveError::NotApplicable(tr!(
            "this scenario cannot run at {scale}x speed: {why}; use another --time-scale",
            "该场景无法以 {scale} 倍速运行：{why}；请使用其他 --time-scale",
            scale,
            why = refused.why
        ))
    };
    Plan::new(hastened, lock).map(drop).map_err(refuse)
}

/// Runs a plan on the models. Commands that they do not support are tolerated, because real servers may accept them.
fn meant(plan: Plan, choices: Choices) -> Run {
    let plan = Arc::new(plan);
    let Ok(run) = run_with(plan.clone(), Model::new(plan), choices);
    run
}

/// Returns the simulated duration of a run. Rejects a run that does not terminate.
fn length(plan: Plan, choices: Choices) -> Result<Span, LiveError> {
    let simulated = meant(plan, choices);
    if simulated.end == EndReason::Bound {
        return Err(LiveError::NotApplicable(tr!(
            "this run does not terminate, because a client waits forever; set `until` in the scenario",
            "有客户端会无限等待，本次运行无法结束；请在场景中设置 `until`"
        )));
    }
    Ok(simulated.history.events.last().map_or(Span::ZERO, |event| event.at.since(Time::START)))
}

/// Builds the worker of a client process.
pub fn worker(setup: &Setup) -> Result<Worker<LockClient>, String> {
    let mut scenario =
        Scenario::parse_for(&setup.name, &setup.source, &[&setup.lock]).map_err(|errors| errors.to_string())?;
    setup.changes.apply(&mut scenario);
    let lock = match &setup.code {
        Some(code) => Kind::from_listing(&setup.lock, code).map_err(|errors| errors[0].to_string())?,
        None => locks::find(&setup.lock).map_err(|error| error.to_string())?.clone(),
    };
    let plan = Plan::new(&scenario, &lock).map_err(|refused| refused.why.in_language(Language::English).to_owned())?;
    Ok(Arc::unwrap_or_clone(plan.worker(ClientId(setup.client), setup.life, setup.holds)))
}

/// Rejects clock options and clock faults that the service does not support.
fn can_be_translated(service: service::Kind, plan: &Plan, setting: &Setting, clock: Clock) -> Result<(), LiveError> {
    if clock == Clock::Virtual {
        return Err(LiveError::NotApplicable(tr!(
            "only Redis supports the virtual clock; omit --clock or use --clock wall",
            "只有 Redis 支持虚拟时钟；请去掉 --clock，或使用 --clock wall"
        )));
    }
    if moves_clocks(plan) && (setting.named.is_any() || !service.has_movable_clock()) {
        return Err(LiveError::NotApplicable(tr!(
            "clock faults require a Redis or PostgreSQL server that Locklab starts",
            "时钟故障仅适用于由 Locklab 启动的 Redis 或 PostgreSQL"
        )));
    }
    Ok(())
}
//@ ATTEMPTS MAX_ATTEMPTS, Piece LiveRequest, piece request, Setting LiveOptions, setting options, Named ExternalServers, named external, is_any any, fitting default, Setting.arguments cli_flags, arguments flags, play run, changes transform, can_be_translated check_clock_support, can_be_hastened check_time_scale, hastened scaled, length expected_duration, can_be_exact supports_virtual_clock, late lag_ms, bears tolerance_ms, Cue AttemptSpec, cue spec, Cue.simulated dry_run, Attempt AttemptResult, Played Completed, Late Lagged, on_redis run_on_redis, on_service run_on_service, pace time_source, stage cluster, lateness max_lag, crew context, parts backend, this_program current_executable, perform run_attempt, played_on environment, somebodys connect_external_redis, somebodys_database connect_external_postgres, access endpoint, login endpoint, tell_how_to_clean_up print_cleanup_command, words message, meant simulate, refused error, refuse reject, worker build_worker
