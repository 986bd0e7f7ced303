//! Arguments of `locklab explore`.

use std::path::PathBuf;

use clap::Args;
use locklab_core::jobs::Shard;
use locklab_core::time::Span;

use crate::input::options::{ExtentArg, PlainFormat, integer_in, parse_shard, parse_size};

/// Options for a search.
#[derive(Debug, Args)]
pub struct ExploreArgs {
    /// A scenario file, a built-in scenario such as expiry/gc-pause, or - for stdin.
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    /// A lock name or .lock file (repeatable) [default: the scenario's locks].
    #[arg(long = "lock", value_name = "NAME,...", value_delimiter = ',')]
    pub locks: Vec<String>,
    /// Override a scenario value, such as ttl=5s or A.work=12s (repeatable).
    #[arg(long = "set", value_name = "KEY=VALUE")]
    pub overrides: Vec<String>,
    /// Fault budget per run, such as pause=1,crash=1 [default: the scenario's fault counts].
    #[arg(long, value_name = "KIND=N,...")]
    pub faults: Option<String>,
    /// Keep the scenario's start times instead of letting clients arrive at any time.
    #[arg(long)]
    pub scripted_starts: bool,
    /// Add copies of the last client until there are N clients.
    #[arg(long, allow_hyphen_values = true, value_name = "N")]
    pub clients: Option<usize>,
    /// A property to check (repeatable) [default: all].
    #[arg(long = "property", value_name = "NAME")]
    pub properties: Vec<String>,
    /// Time limit per lock.
    #[arg(long, allow_hyphen_values = true, value_name = "TIME", default_value = "60s")]
    pub timeout: Span,
    /// Memory limit, such as 500MB or 2GB.
    #[arg(long, allow_hyphen_values = true, value_name = "SIZE", default_value = "1GB", value_parser = parse_size)]
    pub memory: usize,
    /// Number of threads; does not affect the result [default: one per CPU].
    #[arg(long, allow_hyphen_values = true, value_name = "N", value_parser = integer_in::<u16>(1..=1_024))]
    pub threads: Option<u16>,
    /// With --shard, divide the search among the shards after this many states.
    #[arg(long, allow_hyphen_values = true, value_name = "STATES", default_value_t = 65_536, requires = "shard")]
    #[arg(value_parser = integer_in::<u64>(1..=1_000_000_000))]
    pub split_after: u64,
    /// Run only shard I of N; combine the results with `locklab merge`.
    #[arg(long, allow_hyphen_values = true, value_name = "I/N", value_parser = parse_shard)]
    pub shard: Option<Shard>,
    /// Output format [default: from the extension of -o, or text].
    #[arg(long, value_enum)]
    pub format: Option<PlainFormat>,
    /// Write to this file instead of stdout.
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
    #[command(flatten)]
    pub verbose: ExtentArg,
}
