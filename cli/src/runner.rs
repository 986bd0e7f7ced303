//! Executes a run in the simulator or against real servers.

use locklab_core::api::{LoadedScenario, RunResult};
use locklab_core::i18n::Text;
use locklab_core::locks::LockSpec;
use locklab_core::replay::ChoiceSpec;
use locklab_core::time::Span;

use crate::error::CliError;
use crate::input::options::LiveArgs;
use crate::platform::LiveRunner;

/// The backend that executes runs.
#[derive(Debug)]
pub enum RunMode {
    /// Server models, in this process.
    Simulated,
    /// Real servers, with one process per client.
    Live(LiveRunner),
}

impl RunMode {
    /// Selects the backend. Fails on an invalid URL or on conflicting clock options.
    pub fn new(args: &LiveArgs) -> Result<RunMode, CliError> {
        if args.is_live() { LiveRunner::new(args).map(RunMode::Live) } else { Ok(RunMode::Simulated) }
    }

    /// Selects the user's program. `nodes` replaces the servers of each scenario.
    pub fn program(command: &str, nodes: Option<u8>, args: &LiveArgs) -> Result<RunMode, CliError> {
        LiveRunner::for_program(command, nodes, args).map(RunMode::Live)
    }

    /// Executes and checks one run. Returns [`CliError::Server`] if a server cannot be reached or started.
    /// `announce` gets a line for the user before the first write to the user's own server.
    pub fn run(
        &self,
        loaded: &LoadedScenario,
        lock: &LockSpec,
        choices: ChoiceSpec,
        announce: &dyn Fn(Text),
    ) -> Result<RunResult, CliError> {
        match self {
            RunMode::Simulated => Ok(loaded.run(lock, choices)?),
            RunMode::Live(runner) => runner.run(loaded, lock, choices, announce),
        }
    }

    /// Estimates how long a live run takes. A simulation, or a run that will be skipped, counts as zero.
    pub fn expected_time(&self, loaded: &LoadedScenario, lock: &LockSpec, choices: &ChoiceSpec) -> Span {
        match self {
            RunMode::Simulated => Span::ZERO,
            RunMode::Live(runner) => runner.expected_time(loaded, lock, choices).unwrap_or_default(),
        }
    }

    /// Returns the flags that select this backend in `locklab replay`, each preceded by a space.
    pub fn replay_flags(&self) -> String {
        match self {
            RunMode::Simulated => String::new(),
            RunMode::Live(runner) => runner.replay_flags(),
        }
    }
}
