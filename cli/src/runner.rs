//! Executes a run in the simulator or against real servers.

use locklab_core::api::{LoadedScenario, PreparedRun, RunResult, Timing};
use locklab_core::i18n::Language;
use locklab_core::locks::LockSpec;
use locklab_core::replay::ChoiceSpec;
use locklab_core::scenario::Topology;
use locklab_core::tr;

use crate::error::CliError;
use crate::input::options::{ClockKind, LiveArgs};
use crate::live::{self, LiveError};

/// The backend that executes runs.
#[derive(Debug)]
pub enum RunMode {
    /// Server models, in this process.
    Simulated,
    /// Real servers, with one process per client.
    Live(Box<live::LiveOptions>),
    /// Real servers, with the user's program in place of the lock.
    Program { adapter: Box<live::Adapter>, nodes: Option<u8>, scale: u32 },
}

impl RunMode {
    /// Selects the backend. Fails on an invalid URL or on conflicting clock options.
    pub fn new(args: &LiveArgs, language: Language) -> Result<RunMode, CliError> {
        let LiveArgs { live, server_binary, clock, time_scale, external, postgres } = args;
        let external = external.servers(postgres.as_deref())?;
        if !live && server_binary.is_none() && !external.any() {
            return Ok(RunMode::Simulated);
        }
        let needs_wall_clock = external.any() || time_scale.is_some();
        let clock = match (clock, needs_wall_clock) {
            (None, false) => None,
            (Some(ClockKind::Wall), _) | (None, true) => Some(live::Clock::Wall { scale: time_scale.unwrap_or(1) }),
            (Some(ClockKind::Virtual), false) => Some(live::Clock::Virtual),
            (Some(ClockKind::Virtual), true) => {
                return Err(CliError::input(tr!(
                    "--redis, --postgres and --time-scale require the wall clock",
                    "--redis、--postgres 和 --time-scale 需要使用真实时钟"
                ))
                .hint(tr!("remove --clock virtual", "请去掉 --clock virtual")));
            }
        };
        Ok(RunMode::Live(Box::new(live::LiveOptions {
            clock,
            external,
            server_binary: server_binary.clone(),
            language,
        })))
    }

    /// Selects the user's program. `nodes` replaces the servers of each scenario.
    pub fn program(command: &str, nodes: Option<u8>, args: &LiveArgs) -> Result<RunMode, CliError> {
        if args.clock == Some(ClockKind::Virtual) {
            return Err(CliError::input(tr!("--exec requires the wall clock", "--exec 需要使用真实时钟"))
                .hint(tr!("remove --clock virtual", "请去掉 --clock virtual")));
        }
        let adapter = Box::new(live::Adapter::new(command, args.server_binary.clone()));
        Ok(RunMode::Program { adapter, nodes, scale: args.time_scale.unwrap_or(1) })
    }

    /// Executes and checks one run. Returns [`CliError::Server`] if a server cannot be reached or started.
    pub fn run(&self, loaded: &LoadedScenario, lock: &LockSpec, choices: ChoiceSpec) -> Result<RunResult, CliError> {
        if let RunMode::Program { adapter, nodes, scale } = self {
            let mut scenario = loaded.scenario.clone();
            scenario.servers.topology =
                nodes.map(|nodes| Topology::Independent { nodes }).or(scenario.servers.topology);
            return match adapter.run_scenario(&scenario, *scale, &choices.choices()) {
                Err(LiveError::NotApplicable(reason)) => Ok(loaded.program_result(Err(reason))),
                run => Ok(loaded.program_result(Ok(run?.history))),
            };
        }
        let RunMode::Live(options) = self else { return Ok(loaded.run(lock, choices)?) };
        let prepared = match PreparedRun::new(loaded, lock, choices.clone()) {
            Ok(prepared) => prepared,
            Err(error) => return Ok(loaded.not_applicable(lock, error.reason)),
        };
        let plan = prepared.plan();
        let timing = match options.clock(plan) {
            live::Clock::Virtual => Timing::Deterministic,
            live::Clock::Wall { .. } => Timing::WallClock,
        };
        let request = live::LiveRequest {
            source: loaded.text(),
            scenario: &loaded.scenario,
            lock,
            reorders_events: plan.reorders_events,
        };
        match live::run(request, options, choices.choices()) {
            Ok(run) => Ok(prepared.finish(run.history, timing)),
            Err(LiveError::NotApplicable(reason)) => Ok(prepared.skip(reason)),
            Err(error) => Err(error.into()),
        }
    }

    /// Fails if live mode skipped every run, so that the command does not succeed without testing anything.
    pub fn require_executed_run(&self, executed: usize) -> Result<(), CliError> {
        if executed == 0 && !matches!(self, RunMode::Simulated) {
            return Err(nothing_tested());
        }
        Ok(())
    }

    /// Returns the flags that select this backend in `locklab replay`, each preceded by a space.
    pub fn replay_flags(&self) -> String {
        match self {
            RunMode::Simulated | RunMode::Program { .. } => String::new(),
            RunMode::Live(options) => options.cli_flags(),
        }
    }
}

/// Returns the error for a command in which every run was skipped.
pub fn nothing_tested() -> CliError {
    CliError::input(tr!("no run was applicable, so nothing was tested", "所有运行均不适用，未进行任何测试"))
        .hint(tr!("the report gives the reason for each run", "报告中列出了每次运行不适用的原因"))
}
