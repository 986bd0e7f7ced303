//! Arguments of `locklab envelope`.

use std::path::PathBuf;

use clap::Args;
use locklab_core::time::Span;

use crate::input::options::{ChartFormat, size};

/// `locklab envelope`.
#[derive(Debug, Args)]
pub struct EnvelopeArguments {
    /// A scenario file, the name of a built-in scenario such as expiry/gc-pause, or - for the standard input.
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    /// The lock: its name, or the file of a listing of your own. Otherwise: the one that the scenario is about.
    #[arg(long, value_name = "NAME")]
    pub lock: Option<String>,
    /// The figure that is varied: pause, ttl, latency, drift, clock-step or lag.
    #[arg(long, value_name = "FIGURE")]
    pub vary: String,
    /// The least value, such as 1ms or 0ppm.
    #[arg(long, allow_hyphen_values = true, value_name = "VALUE")]
    pub from: Option<String>,
    /// The greatest value.
    #[arg(long, allow_hyphen_values = true, value_name = "VALUE")]
    pub to: Option<String>,
    /// The distance between the points of the grid that is decided first; otherwise a sixteenth of the range.
    #[arg(long, allow_hyphen_values = true, value_name = "VALUE")]
    pub step: Option<String>,
    /// A second figure, for a map: one line for each of its values.
    #[arg(long, value_name = "FIGURE[=FROM..TO]")]
    pub against: Option<String>,
    /// How many values of the second figure.
    #[arg(long, allow_hyphen_values = true, value_name = "N", default_value_t = 9, value_parser = clap::value_parser!(u64).range(2..=100))]
    pub lines: u64,
    /// The property in question; may be repeated. Otherwise: mutual-exclusion, no-overrun, no-stale-write and no-lost-update.
    #[arg(long = "property", value_name = "NAME")]
    pub properties: Vec<String>,
    /// Change a value of the scenario, such as ttl=5s or A.work=12s; may be repeated.
    #[arg(long = "set", value_name = "KEY=VALUE")]
    pub settings: Vec<String>,
    /// The faults that may strike, such as pause=1,crash=1; otherwise as many of each kind as the scenario has.
    #[arg(long, value_name = "KIND=N,...", conflicts_with = "own_moments")]
    pub faults: Option<String>,
    /// Leave the scenario's faults at their own moments, and search only the order of events.
    #[arg(long)]
    pub own_moments: bool,
    /// The longest time to take in all.
    #[arg(long, allow_hyphen_values = true, value_name = "TIME", default_value = "120s")]
    pub budget: Span,
    /// The most memory to take, such as 500MB or 2GB.
    #[arg(long, allow_hyphen_values = true, value_name = "SIZE", default_value = "1GB", value_parser = size)]
    pub memory: usize,
    /// How to report: text, json or svg; otherwise the ending of -o FILE decides, else text.
    #[arg(long, value_enum)]
    pub format: Option<ChartFormat>,
    /// Write the report to this file instead of the standard output.
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
}
