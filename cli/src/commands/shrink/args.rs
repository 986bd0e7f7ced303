//! Arguments of `locklab shrink`.

use std::path::PathBuf;

use clap::Args;

/// Options for shrinking a run.
#[derive(Debug, Args)]
pub struct ShrinkArgs {
    /// A scenario file, a built-in scenario, a replay code (L1-...), or a history of a built-in scenario.
    #[arg(value_name = "RUN")]
    pub run: PathBuf,
    /// A lock name or .lock file [default: the scenario's lock].
    #[arg(long, value_name = "NAME")]
    pub lock: Option<String>,
    /// The property that must remain violated [default: the first violated property].
    #[arg(long, value_name = "NAME")]
    pub property: Option<String>,
    /// Override a scenario value, such as ttl=5s or A.work=12s (repeatable).
    #[arg(long = "set", value_name = "KEY=VALUE")]
    pub overrides: Vec<String>,
    /// Random seed of the original run.
    #[arg(long, allow_hyphen_values = true, value_name = "N")]
    pub seed: Option<u64>,
    /// Write the minimal scenario to this file instead of printing a report.
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
}
