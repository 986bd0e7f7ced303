//! Arguments of `locklab envelope`.

use std::path::PathBuf;

use clap::Args;
use locklab_core::time::Span;

use crate::input::options::{ChartFormat, ExtentArg, integer_in, parse_size};

/// Options for a parameter sweep.
#[derive(Debug, Args)]
pub struct EnvelopeArgs {
    /// A scenario file, a built-in scenario such as expiry/gc-pause, or - for stdin.
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    /// A lock name or .lock file [default: the scenario's lock].
    #[arg(long, value_name = "NAME")]
    pub lock: Option<String>,
    /// The parameter to vary: pause, ttl, latency, drift, clock-step or lag.
    #[arg(long, value_name = "PARAMETER")]
    pub vary: String,
    /// Minimum value, such as 1ms or 0ppm.
    #[arg(long, allow_hyphen_values = true, value_name = "VALUE")]
    pub from: Option<String>,
    /// Maximum value.
    #[arg(long, allow_hyphen_values = true, value_name = "VALUE")]
    pub to: Option<String>,
    /// Spacing of the initial grid [default: 1/16 of the range].
    #[arg(long, allow_hyphen_values = true, value_name = "VALUE")]
    pub step: Option<String>,
    /// A second parameter to vary, for a two-dimensional map.
    #[arg(long, value_name = "PARAMETER[=FROM..TO]")]
    pub also_vary: Option<String>,
    /// Number of values of the second parameter.
    #[arg(long, allow_hyphen_values = true, value_name = "N", default_value_t = 9, requires = "also_vary")]
    #[arg(value_parser = integer_in::<u64>(2..=100))]
    pub rows: u64,
    /// A property to check (repeatable) [default: mutual-exclusion, no-overrun and the data properties].
    #[arg(long = "property", value_name = "NAME")]
    pub properties: Vec<String>,
    /// Override a scenario value, such as ttl=5s or A.work=12s (repeatable).
    #[arg(long = "set", value_name = "KEY=VALUE")]
    pub overrides: Vec<String>,
    /// Fault budget per run, such as pause=1,crash=1 [default: the scenario's fault counts].
    #[arg(long, value_name = "KIND=N,...", conflicts_with = "scripted_faults")]
    pub faults: Option<String>,
    /// Keep the scenario's fault timings and search only event orders.
    #[arg(long)]
    pub scripted_faults: bool,
    /// Keep the scenario's start times instead of letting clients arrive at any time.
    #[arg(long)]
    pub scripted_starts: bool,
    /// Total time limit.
    #[arg(long, allow_hyphen_values = true, value_name = "TIME", default_value = "120s")]
    pub timeout: Span,
    /// Memory limit, such as 500MB or 2GB.
    #[arg(long, allow_hyphen_values = true, value_name = "SIZE", default_value = "1GB", value_parser = parse_size)]
    pub memory: usize,
    /// Output format [default: from the extension of -o, or text].
    #[arg(long, value_enum)]
    pub format: Option<ChartFormat>,
    /// Write to this file instead of stdout.
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
    #[command(flatten)]
    pub verbose: ExtentArg,
}
