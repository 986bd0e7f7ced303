//! Arguments of `locklab explore`.

use std::path::PathBuf;

use clap::Args;
use locklab_core::time::Span;

use crate::input::options::{ListFormat, search_shard, size};
use crate::jobs::shard::Shard;

/// `locklab explore`.
#[derive(Debug, Args)]
pub struct ExploreArguments {
    /// A scenario file, the name of a built-in scenario such as expiry/gc-pause, or - for the standard input.
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    /// The lock to search: its name, or the file of a listing of your own, mine.lock; may be repeated. Otherwise: every lock of which the scenario expects something.
    #[arg(long = "lock", value_name = "NAME")]
    pub locks: Vec<String>,
    /// Change a value of the scenario, such as ttl=5s or A.work=12s; may be repeated.
    #[arg(long = "set", value_name = "KEY=VALUE")]
    pub settings: Vec<String>,
    /// The faults that may strike, such as pause=1,crash=1; otherwise as many of each kind as the scenario has.
    #[arg(long, value_name = "KIND=N,...")]
    pub faults: Option<String>,
    /// The property in question; may be repeated. Otherwise: all of them.
    #[arg(long = "property", value_name = "NAME")]
    pub properties: Vec<String>,
    /// Instead of everything, try so many random runs: for spaces too large to exhaust. What is found is shrunk.
    #[arg(long, allow_hyphen_values = true, value_name = "N", value_parser = clap::value_parser!(u64).range(1..=1_000_000_000))]
    pub swarm: Option<u64>,
    /// The seed of the random runs.
    #[arg(long, allow_hyphen_values = true, value_name = "N", default_value_t = 1, requires = "swarm")]
    pub seed: u64,
    /// The longest time to search, for each lock.
    #[arg(long, allow_hyphen_values = true, value_name = "TIME", default_value = "60s")]
    pub budget: Span,
    /// The most memory to take, such as 500MB or 2GB.
    #[arg(long, allow_hyphen_values = true, value_name = "SIZE", default_value = "1GB", value_parser = size)]
    pub memory: usize,
    /// How many threads search; otherwise one for each processor. The answer does not depend on it.
    #[arg(long, allow_hyphen_values = true, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=1_024))]
    pub threads: Option<u16>,
    /// After how many states the search is divided into parts, which threads and machines share.
    #[arg(long, allow_hyphen_values = true, value_name = "STATES", default_value_t = 65_536, value_parser = clap::value_parser!(u64).range(1..=1_000_000_000))]
    pub divide_after: u64,
    /// Search the I-th of N shares only, and write what `locklab merge` puts together: on N machines, N at most 16.
    #[arg(long, allow_hyphen_values = true, value_name = "I/N", value_parser = search_shard, conflicts_with = "swarm")]
    pub shard: Option<Shard>,
    /// How to report: text or json; otherwise the ending of -o FILE decides, else text.
    #[arg(long, value_enum)]
    pub format: Option<ListFormat>,
    /// Write the report to this file instead of the standard output.
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
}
