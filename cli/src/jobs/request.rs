//! Converts the arguments that several job commands share.

use std::path::Path;

use locklab_core::api::{self, RunSpec};
use locklab_core::search::Arrivals;
use locklab_core::simulator::{FaultBudget, parse_budget};

use crate::error::CliError;
use crate::input::{self, lock_file};

/// Builds a spec from a scenario path, `--lock` and `--set`.
pub fn run_spec(path: &Path, lock: Option<&String>, overrides: &[String]) -> Result<RunSpec, CliError> {
    let (scenario, lock) = lock_file::embed_one(input::read_scenario(path)?, lock)?;
    Ok(RunSpec { scenario, lock, overrides: api::parse_overrides(overrides)?, choices: None })
}

/// Parses `--faults`.
pub fn fault_budget(text: Option<&str>) -> Result<Option<FaultBudget>, api::Error> {
    Ok(text.map(parse_budget).transpose()?)
}

/// Interprets `--scripted-starts`.
pub fn arrivals(scripted_starts: bool) -> Arrivals {
    if scripted_starts { Arrivals::Scripted } else { Arrivals::Free }
}
