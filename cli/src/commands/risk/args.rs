//! Arguments of `locklab risk`.

use std::path::PathBuf;

use clap::Args;
use locklab_core::api::Shard;

use crate::input::options::{ChartFormat, integer_in, parse_shard};

/// Options for a risk estimate.
#[derive(Debug, Args)]
pub struct RiskArgs {
    /// A scenario file, a built-in scenario such as expiry/gc-pause, or - for stdin.
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    /// A TOML file with fault rates.
    #[arg(long, value_name = "FILE")]
    pub model: PathBuf,
    /// A lock name or .lock file [default: the scenario's lock].
    #[arg(long, value_name = "NAME")]
    pub lock: Option<String>,
    /// Number of sampled runs; each point of the TTL curve adds N/4 more.
    #[arg(long, allow_hyphen_values = true, value_name = "N", default_value_t = 100_000)]
    #[arg(value_parser = integer_in::<u64>(1_000..=10_000_000_000))]
    pub runs: u64,
    /// Random seed; the same seed gives the same estimate.
    #[arg(long, allow_hyphen_values = true, value_name = "N", default_value_t = 1)]
    pub seed: u64,
    /// A property to check (repeatable) [default: mutual-exclusion, no-overrun and the data properties].
    #[arg(long = "property", value_name = "NAME")]
    pub properties: Vec<String>,
    /// Override a scenario value, such as ttl=5s or A.work=12s (repeatable).
    #[arg(long = "set", value_name = "KEY=VALUE")]
    pub overrides: Vec<String>,
    /// Number of threads; does not affect the result [default: one per CPU].
    #[arg(long, allow_hyphen_values = true, value_name = "N", value_parser = integer_in::<u16>(1..=1_024))]
    pub threads: Option<u16>,
    /// Run only shard I of N; combine the results with `locklab merge`.
    #[arg(long, allow_hyphen_values = true, value_name = "I/N", value_parser = parse_shard, conflicts_with = "format")]
    pub shard: Option<Shard>,
    /// Output format [default: from the extension of -o, or text].
    #[arg(long, value_enum)]
    pub format: Option<ChartFormat>,
    /// Write to this file instead of stdout.
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
}
