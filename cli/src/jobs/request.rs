//! Converts the arguments that several job commands share.

use std::path::Path;

use locklab_core::api::{self, RunSpec};
use locklab_core::explore::parse_allowance;
use locklab_core::sim::Allowance;

use crate::error::Failure;
use crate::input::{self, lock_file};

/// Builds a spec from a scenario path, `--lock` and `--set`.
pub fn run_spec(path: &Path, lock: Option<&String>, settings: &[String]) -> Result<RunSpec, Failure> {
    let (scenario, lock) = lock_file::settled_one(input::one(path)?, lock)?;
    Ok(RunSpec { scenario, lock, overrides: api::parse_overrides(settings)?, choices: None })
}

/// Parses `--faults`.
pub fn fault_budget(text: Option<&str>) -> Result<Option<Allowance>, api::Error> {
    Ok(text.map(parse_allowance).transpose()?)
}

/// Removes the local path from a spec, so that shards from different machines have equal requests.
pub fn strip_path(spec: &mut RunSpec) {
    spec.scenario.label.clone_from(&spec.scenario.name);
}
