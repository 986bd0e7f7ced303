//! Arguments of `locklab run`.

use std::path::PathBuf;

use clap::Args;

use crate::input::options::{LiveArguments, OutputArguments};

/// `locklab run`.
#[derive(Debug, Args)]
pub struct RunArguments {
    /// Scenario files, names of built-in scenarios such as expiry/gc-pause, or - for the standard input.
    #[arg(required = true, value_name = "FILE")]
    pub files: Vec<PathBuf>,
    /// The lock to play: its name, or the file of a listing of your own, mine.lock; may be repeated. Otherwise: every lock of which the scenario expects something.
    #[arg(long = "lock", value_name = "NAME")]
    pub locks: Vec<String>,
    /// Change a value of the scenario, such as ttl=5s or A.work=12s; may be repeated. Nothing is expected then.
    #[arg(long = "set", value_name = "KEY=VALUE")]
    pub settings: Vec<String>,
    /// Draw delays, order and chance from this seed; otherwise every delay is the shortest, and nothing is left to chance.
    #[arg(long, allow_hyphen_values = true, value_name = "N")]
    pub seed: Option<u64>,
    /// Play each so many times; with --seed, each time with the next seed.
    #[arg(long, allow_hyphen_values = true, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    pub runs: u32,
    /// Whether on real servers, and which.
    #[command(flatten)]
    pub live: LiveArguments,
    /// Open the run in the page, which is served until the program is stopped.
    #[arg(long)]
    pub open: bool,
    /// How to report.
    #[command(flatten)]
    pub output: OutputArguments,
}
