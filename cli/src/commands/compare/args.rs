//! What can be typed after `locklab compare`.

use std::path::PathBuf;

use clap::Args;

use crate::input::options::shard;
use crate::jobs::shard::Shard;
use crate::output::compare::CompareFormat;

/// `locklab compare`.
#[derive(Debug, Args)]
pub struct CompareArguments {
    /// A scenario: its locks side by side, with its own faults. Otherwise: every mechanism against every fault.
    #[arg(value_name = "FILE")]
    pub file: Option<PathBuf>,
    /// Compare all locks under all failure modes, instead of the summary.
    #[arg(long, conflicts_with = "file")]
    pub all: bool,
    /// Only these locks, such as token-lua,fenced+fencing; after + what the resource contributes: nothing, fencing, version, unique-key,
    /// atomic or script. Also the file of a listing of your own, mine.lock.
    #[arg(long, value_name = "NAME,...", value_delimiter = ',')]
    pub locks: Vec<String>,
    /// Change a value of the scenario, such as ttl=5s or A.work=12s; may be repeated.
    #[arg(long = "set", value_name = "KEY=VALUE", requires = "file")]
    pub settings: Vec<String>,
    /// Only against these, such as pause,failover; their names: locklab list threats.
    #[arg(long, value_name = "NAME,...", value_delimiter = ',')]
    pub against: Vec<String>,
    /// Play the I-th of N shares of the cells only, and write what `locklab merge` puts together.
    #[arg(long, allow_hyphen_values = true, value_name = "I/N", value_parser = shard, conflicts_with_all = ["file", "format"])]
    pub shard: Option<Shard>,
    /// The form; otherwise the ending of -o FILE decides, else text.
    #[arg(long, value_enum)]
    pub format: Option<CompareFormat>,
    /// Write to this file instead of the standard output.
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
}
