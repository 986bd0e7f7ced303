//! Arguments of `locklab shrink`.

use std::path::PathBuf;

use clap::Args;

/// `locklab shrink`.
#[derive(Debug, Args)]
pub struct ShrinkArguments {
    /// A scenario file or a built-in scenario's name, the address of a run (L1-...), or a recorded history of a built-in scenario.
    #[arg(value_name = "RUN")]
    pub run: PathBuf,
    /// The lock of a scenario: its name, or the file of a listing of your own. Otherwise: the one that the scenario is about.
    #[arg(long, value_name = "NAME")]
    pub lock: Option<String>,
    /// The property that must stay broken. Otherwise: the first that the run breaks.
    #[arg(long, value_name = "NAME")]
    pub property: Option<String>,
    /// Change a value of the scenario, such as ttl=5s or A.work=12s; may be repeated.
    #[arg(long = "set", value_name = "KEY=VALUE")]
    pub settings: Vec<String>,
    /// The seed of the run, where it had one.
    #[arg(long, allow_hyphen_values = true, value_name = "N")]
    pub seed: Option<u64>,
    /// Write the smallest run's scenario to this file instead of telling about it.
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
}
