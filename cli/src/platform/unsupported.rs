//! The entry points of live runs on systems that the live driver does not support, such as Windows.

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use locklab_core::api::{LoadedScenario, RunResult};
use locklab_core::i18n::Language;
use locklab_core::lock_review::Program;
use locklab_core::locks::LockSpec;
use locklab_core::replay::ChoiceSpec;
use locklab_core::time::Span;
use locklab_core::tr;

use super::EarlyEnd;
use crate::error::{CliError, Exit};
use crate::input::external::ExternalArgs;
use crate::input::options::LiveArgs;

/// A runner that cannot be created.
#[derive(Debug)]
pub enum LiveRunner {}

impl LiveRunner {
    pub fn new(_args: &LiveArgs) -> Result<LiveRunner, CliError> {
        Err(unsupported())
    }

    pub fn for_program(_command: &str, _nodes: Option<u8>, _args: &LiveArgs) -> Result<LiveRunner, CliError> {
        Err(unsupported())
    }

    pub fn expected_time(&self, _loaded: &LoadedScenario, _lock: &LockSpec, _choices: &ChoiceSpec) -> Option<Span> {
        match *self {}
    }

    pub fn run(
        &self,
        _loaded: &LoadedScenario,
        _lock: &LockSpec,
        _choices: ChoiceSpec,
        _announce: &dyn Fn(locklab_core::i18n::Text),
    ) -> Result<RunResult, CliError> {
        match *self {}
    }

    pub fn replay_flags(&self) -> String {
        match *self {}
    }
}

pub fn review_program(_command: &str, _server_binary: Option<PathBuf>) -> Result<Arc<dyn Program>, CliError> {
    Err(unsupported())
}

pub fn capture(
    _args: &ExternalArgs,
    _limits: (Duration, u64),
    _sink: &mut dyn FnMut(usize, &[u8]),
    _language: Language,
) -> Result<Option<EarlyEnd>, CliError> {
    Err(unsupported())
}

pub fn capture_program(
    _command: &str,
    _binary: Option<&Path>,
    _sink: &mut dyn FnMut(usize, &[u8]),
    _language: Language,
) -> Result<Option<EarlyEnd>, CliError> {
    Err(unsupported())
}

pub fn doctor(_args: &ExternalArgs, _language: Language) -> Result<Exit, CliError> {
    Err(unsupported())
}

pub fn cleanup_error() -> Option<CliError> {
    None
}

pub fn run_helper_process(_arguments: impl Iterator<Item = String>) -> Option<ExitCode> {
    None
}

fn unsupported() -> CliError {
    CliError::Server {
        message: tr!("runs on real servers or real programs need a Unix system, such as Linux"),
        hint: Some(tr!("on Windows, run `wsl --install` and install Locklab there; simulations work without it")),
    }
}
