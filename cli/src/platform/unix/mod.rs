//! Connects the live driver to the command line.

mod capture;
pub use capture::{capture, capture_program};
mod doctor;
pub use doctor::doctor;
mod review;
pub use review::review_program;

mod external;
mod refusal;

use locklab_core::api::{LoadedScenario, PreparedRun, Reproducibility, RunResult};
use locklab_core::history::{History, Machine};
use locklab_core::i18n::Text;
use locklab_core::locks::LockSpec;
use locklab_core::replay::ChoiceSpec;
use locklab_core::scenario::{Scenario, Topology};
use locklab_core::time::{Span, Time};
use locklab_core::{simulator, tr};
pub use locklab_live_driver::run_helper_process;
use locklab_live_driver::{
    Adapter, Clock, External, KeyPrefix, LiveError, LiveErrorKind, LiveOptions, LiveRequest, LiveRun,
};

use self::external::{external_redis, with_given_nodes};
use crate::error::CliError;
use crate::input::options::{ClockKind, LiveArgs};

/// Executes runs on real servers.
#[derive(Debug)]
pub enum LiveRunner {
    /// Each client is a process that runs one of Locklab's locks.
    Lock(Box<LiveOptions>),
    /// The user's program takes the place of the lock. `nodes` is from `--nodes`, and `scale` from `--time-scale`.
    Program { adapter: Box<Adapter>, nodes: Option<u8>, scale: u32 },
}

impl LiveRunner {
    /// Selects the servers and the clock. Fails on an invalid URL or on conflicting clock options.
    pub fn new(args: &LiveArgs) -> Result<LiveRunner, CliError> {
        let prefix = args.key_prefix.as_deref().map(KeyPrefix::parse).transpose()?.unwrap_or_default();
        let external = external_redis(&args.external)?.map(|redis| External::new(redis, prefix));
        let needs_wall_clock = external.is_some() || args.time_scale.is_some();
        let clock = match (args.clock, needs_wall_clock) {
            // The live driver chooses: the virtual clock for Redis, and the wall clock for other servers.
            (None, false) => None,
            (Some(ClockKind::Wall), _) | (None, true) => Some(Clock::Wall { scale: args.time_scale.unwrap_or(1) }),
            (Some(ClockKind::Virtual), false) => Some(Clock::Virtual),
            (Some(ClockKind::Virtual), true) => {
                return Err(CliError::input(tr!("--redis and --time-scale require the wall clock"))
                    .hint(tr!("remove --clock virtual")));
            }
        };
        let server_binary = args.server_binary.clone();
        Ok(LiveRunner::Lock(Box::new(LiveOptions { clock, external, server_binary })))
    }

    /// Selects the user's program. `nodes` replaces the servers of each scenario.
    pub fn for_program(command: &str, nodes: Option<u8>, args: &LiveArgs) -> Result<LiveRunner, CliError> {
        if args.clock == Some(ClockKind::Virtual) {
            return Err(CliError::input(tr!("--exec requires the wall clock")).hint(tr!("remove --clock virtual")));
        }
        let adapter = Box::new(Adapter::new(command, args.server_binary.clone()));
        Ok(LiveRunner::Program { adapter, nodes, scale: args.time_scale.unwrap_or(1) })
    }

    /// Estimates how long a run takes. Returns `None` if it cannot be simulated.
    pub fn expected_time(&self, loaded: &LoadedScenario, lock: &LockSpec, choices: &ChoiceSpec) -> Option<Span> {
        match self {
            LiveRunner::Lock(options) => {
                let loaded = &with_given_nodes(options, loaded, lock);
                let prepared = PreparedRun::new(loaded, lock, choices.clone()).ok()?;
                Some(with_request(loaded, lock, &prepared, |request| {
                    locklab_live_driver::expected_time(request, options, &choices.choices())
                }))
            }
            LiveRunner::Program { scale, .. } => {
                // A program cannot be simulated, so the scenario's own lock stands in for it.
                let own_lock = loaded.lock(&loaded.scenario.lock.kind).ok()?;
                let history = simulator::run(&loaded.scenario, &own_lock, choices.choices()).ok()?.history;
                Some(Span(history.events.last()?.at.since(Time::START).micros() / u64::from(*scale)))
            }
        }
    }

    /// Executes and checks one run. If it cannot run on these servers, it gives no answer, unless it has `skip_live`.
    pub fn run(
        &self,
        loaded: &LoadedScenario,
        lock: &LockSpec,
        choices: ChoiceSpec,
        announce: &dyn Fn(Text),
    ) -> Result<RunResult, CliError> {
        let result = self.execute(loaded, lock, choices, announce)?;
        Ok(if loaded.scenario.skip_live(&lock.name).is_some() { result } else { result.missed_if_skipped() })
    }

    fn execute(
        &self,
        loaded: &LoadedScenario,
        lock: &LockSpec,
        choices: ChoiceSpec,
        announce: &dyn Fn(Text),
    ) -> Result<RunResult, CliError> {
        match self {
            LiveRunner::Lock(options) => {
                run_lock(options, &with_given_nodes(options, loaded, lock), lock, choices, announce)
            }
            LiveRunner::Program { adapter, nodes, scale } => {
                let mut scenario = loaded.scenario.clone();
                if let Some(nodes) = *nodes {
                    scenario.servers.topology = Some(Topology::Independent { nodes });
                }
                if let Some(reason) = missing_server(&scenario, &loaded.scenario) {
                    return Ok(loaded.program_result(Err(reason)));
                }
                let run = adapter.run_scenario(&scenario, *scale, &choices.choices());
                into_result(run, |history| loaded.program_result(history))
            }
        }
    }

    /// Returns the flags that select these servers in `locklab replay`, each preceded by a space.
    pub fn replay_flags(&self) -> String {
        match self {
            LiveRunner::Lock(options) => options.cli_flags(),
            LiveRunner::Program { .. } => String::new(),
        }
    }
}

/// Returns an error, with the commands that finish the cleanup, if the runs left anything on an external server.
pub fn cleanup_error() -> Option<CliError> {
    let errors: Vec<CliError> = locklab_live_driver::take_leftovers()
        .into_iter()
        .map(|leftover| CliError::Server { message: leftover.message(), hint: Some(leftover.hint()) })
        .collect();
    if errors.is_empty() { None } else { Some(CliError::Multiple(errors)) }
}

impl From<LiveError> for CliError {
    fn from(error: LiveError) -> CliError {
        locklab_core::api::Error::from(error).into()
    }
}

/// Says why a program cannot run `scenario`, if a fault names a server that only the `written` scenario has.
/// With `--nodes 3`, a crash of `replica-1` would otherwise hit `node-2`, which has its position.
fn missing_server(scenario: &Scenario, written: &Scenario) -> Option<Text> {
    let used = scenario.servers.topology.clone().filter(Topology::is_redis).unwrap_or(Topology::Single).names();
    let written = written.topology_for(&written.lock.spec()?).names();
    for machine in scenario.faults.iter().flat_map(|fault| fault.kind.machines()) {
        if let Machine::Node(node) = machine
            && let Some(name) = written.get(usize::from(node.0))
            && !used.contains(name)
        {
            let servers = Text::list(used.iter().map(|server| &**server));
            return Some(tr!("a fault names {name}, but the program runs on {servers}", name, servers));
        }
    }
    None
}

fn run_lock(
    options: &LiveOptions,
    loaded: &LoadedScenario,
    lock: &LockSpec,
    choices: ChoiceSpec,
    announce: &dyn Fn(Text),
) -> Result<RunResult, CliError> {
    let prepared = match PreparedRun::new(loaded, lock, choices.clone()) {
        Ok(prepared) => prepared,
        Err(error) => return Ok(loaded.not_applicable(lock, error.reason)),
    };
    let (timing, prepared) = match options.clock(prepared.plan()) {
        Clock::Virtual => (Reproducibility::Deterministic, prepared),
        Clock::Wall { scale } => (Reproducibility::WallClock, prepared.with_time_scale(scale.into())),
    };
    let run = with_request(loaded, lock, &prepared, |request| {
        locklab_live_driver::run(request, options, choices.choices(), announce)
    })
    .map_err(|error| refusal::suggest_live(error, loaded, lock, &choices));
    into_result(run, |history| match history {
        Ok(history) => prepared.finish(history, timing),
        Err(reason) => prepared.skip(reason),
    })
}

/// Calls `action` with the driver's request for a run.
fn with_request<T>(
    loaded: &LoadedScenario,
    lock: &LockSpec,
    prepared: &PreparedRun,
    action: impl FnOnce(LiveRequest<'_>) -> T,
) -> T {
    // The driver needs the lock's expectation, which a change of lock removes, for its `skip_live` and its timing.
    let mut scenario = prepared.scenario().clone();
    scenario.expectations.clone_from(&loaded.scenario.expectations);
    let reorders_events = prepared.plan().reorders_events;
    action(LiveRequest {
        source: &loaded.text(),
        scenario: &scenario,
        lock,
        expectation: loaded.expectation(lock),
        reorders_events,
    })
}

/// Builds a result with `check`, which gets the history or the reason why the run is not applicable. The result also
/// gets the live driver's warning if its servers differ from the scenario's.
fn into_result(
    run: Result<LiveRun, LiveError>,
    check: impl FnOnce(Result<History, Text>) -> RunResult,
) -> Result<RunResult, CliError> {
    match run {
        Ok(run) => Ok(check(Ok(run.history)).with_other_deployment(run.other_deployment)),
        Err(error) if error.kind == LiveErrorKind::NotApplicable => Ok(check(Err(error.message))),
        Err(error) => Err(error.into()),
    }
}
