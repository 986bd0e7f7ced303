//! Arguments of `locklab compare`.

use std::path::PathBuf;

use clap::Args;
use locklab_core::jobs::Shard;
use locklab_core::time::Span;

use crate::input::options::{ExtentArg, parse_shard};
use crate::output::compare::CompareFormat;

/// Options for a comparison.
#[derive(Debug, Args)]
pub struct CompareArgs {
    /// Review the system in this scenario, and recommend the smallest change that makes it safe.
    #[arg(value_name = "FILE")]
    pub file: Option<PathBuf>,
    /// Compare all locks under all failure modes, instead of the summary.
    #[arg(long, conflicts_with_all = ["file", "locks", "faults"])]
    pub all: bool,
    /// Lock names or .lock files to compare, such as token-lua,fenced+fencing.
    ///
    /// A suffix after + selects the resource guard: none, fencing, version, unique-key, timestamp, state-machine,
    /// transaction, atomic or script. With a scenario, these are the alternatives to show.
    #[arg(long = "lock", value_name = "NAME,...", value_delimiter = ',')]
    pub locks: Vec<String>,
    /// Override a scenario value, such as ttl=5s or A.work=12s (repeatable).
    #[arg(long = "set", value_name = "KEY=VALUE", requires = "file")]
    pub overrides: Vec<String>,
    /// Failure modes to test, such as pause,failover (see `locklab list failure-modes`).
    #[arg(long, value_name = "NAME,...", value_delimiter = ',')]
    pub faults: Vec<String>,
    /// The lock's TTL, from 100ms to 30d [default: 3s].
    #[arg(long, allow_hyphen_values = true, value_name = "TIME", conflicts_with = "file")]
    pub ttl: Option<Span>,
    /// Duration of the work in every row [default: half the TTL, and four TTLs in the long-work rows].
    #[arg(long, allow_hyphen_values = true, value_name = "TIME", conflicts_with = "file")]
    pub work: Option<Span>,
    /// Run only shard I of N; combine the results with `locklab merge`.
    #[arg(long, allow_hyphen_values = true, value_name = "I/N")]
    #[arg(value_parser = parse_shard, conflicts_with_all = ["file", "format"])]
    pub shard: Option<Shard>,
    /// Output format [default: from the extension of -o, or text].
    #[arg(long, value_enum)]
    pub format: Option<CompareFormat>,
    /// Write to this file instead of stdout.
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
    #[command(flatten)]
    pub verbose: ExtentArg,
}
