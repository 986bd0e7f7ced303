//! Options and value parsers that several commands share.

use std::error::Error;
use std::fmt;
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::str::FromStr;

use clap::{Args, ValueEnum};
use locklab_core::i18n::{Language, Text};
use locklab_core::jobs::Shard;
use locklab_core::tr;
use locklab_core::view::document::Extent;

use super::external::ExternalArgs;

/// Output options for commands that report runs.
#[derive(Debug, Args)]
pub struct OutputArgs {
    /// Output format [default: from the extension of -o, or text].
    #[arg(long, value_enum)]
    pub format: Option<Format>,
    /// Write to this file instead of stdout.
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
    /// Show every run in full: each step and event, the metrics and the coverage.
    #[arg(short, long)]
    pub verbose: bool,
}

/// The choice between a screenful of output and all of it.
#[derive(Clone, Copy, Debug, Args)]
pub struct ExtentArg {
    /// Show everything, instead of what fits on a screen.
    #[arg(short, long)]
    verbose: bool,
}

impl ExtentArg {
    /// Returns the selected extent.
    pub fn extent(self) -> Extent {
        Extent::from_verbose(self.verbose)
    }
}

/// The output format of a run report.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum Format {
    /// Verdict, cause and timeline.
    #[default]
    Text,
    /// Machine-readable results.
    Json,
    /// JUnit XML, with one test case per run.
    Junit,
    /// A Mermaid sequence diagram of one run.
    Mermaid,
    /// The timeline of one run as an image.
    Svg,
    /// The timeline of one run as an interactive, standalone page.
    Html,
    /// The events of one run as JSON Lines.
    History,
}

/// The output format of a report without graphics.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum PlainFormat {
    #[default]
    Text,
    Json,
}

/// Options for running against real servers.
#[derive(Debug, Args)]
#[command(group = clap::ArgGroup::new("live_run").args(["live", "redis", "server_binary"]).multiple(true))]
pub struct LiveArgs {
    /// Run against real servers, with real client processes and faults.
    #[arg(long)]
    pub live: bool,
    /// The redis-server or valkey-server to start. Implies --live.
    #[arg(long, value_name = "PATH", conflicts_with = "redis")]
    pub server_binary: Option<PathBuf>,
    /// The clock for live runs.
    #[arg(long, value_enum, requires = "live_run", value_name = "CLOCK")]
    pub clock: Option<ClockKind>,
    /// Speed up a wall-clock run by a factor of N.
    #[arg(long, allow_hyphen_values = true, value_name = "N", requires = "live_run")]
    #[arg(value_parser = integer_in::<u32>(1..=1_000))]
    pub time_scale: Option<u32>,
    #[command(flatten)]
    pub external: ExternalArgs,
}

impl LiveArgs {
    /// Returns whether the options ask for real servers.
    pub fn is_live(&self) -> bool {
        self.live || self.server_binary.is_some() || self.external.is_given()
    }
}

/// The clock of a live run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum ClockKind {
    /// Locklab controls the servers' time, so runs are fast and deterministic.
    Virtual,
    /// Real time.
    Wall,
}

/// A value parser's error, which describes the valid values.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InvalidOptionValue(pub Text);

impl fmt::Display for InvalidOptionValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0.in_language(Language::English))
    }
}

impl Error for InvalidOptionValue {}

/// Returns a parser for integers in `range`. Unlike `clap`'s range parser, it has a localized error.
pub fn integer_in<T>(range: RangeInclusive<T>) -> impl Fn(&str) -> Result<T, InvalidOptionValue> + Clone
where
    T: FromStr + PartialOrd + Clone + fmt::Display,
{
    move |text| {
        text.parse().ok().filter(|value| range.contains(value)).ok_or_else(|| {
            let (min, max) = (range.start().to_string(), range.end().to_string());
            InvalidOptionValue(tr!("expected an integer from {min} to {max}", min, max))
        })
    }
}

/// Parses a shard such as `3/8`. There can be at most 1,000 shards.
pub fn parse_shard(text: &str) -> Result<Shard, InvalidOptionValue> {
    let max: u32 = 1_000;
    let invalid = || InvalidOptionValue(tr!("expected I/N, such as 3/8, with 1 <= I <= N <= {max}", max));
    let (index, count) = text.split_once('/').ok_or_else(invalid)?;
    let (index, count) = index.parse().ok().zip(count.parse().ok()).ok_or_else(invalid)?;
    let is_valid = (1..=max).contains(&count) && (1..=count).contains(&index);
    if is_valid { Ok(Shard { index, count }) } else { Err(invalid()) }
}

const MAX_SIZE: usize = 1 << 40;

/// Parses a size from `1KB` to `1024GB` into bytes. Units are powers of 1024.
pub fn parse_size(text: &str) -> Result<usize, InvalidOptionValue> {
    let invalid = || InvalidOptionValue(tr!("expected an integer followed by KB, MB or GB, such as 500MB"));
    let unit_start = text.find(|char: char| !char.is_ascii_digit()).ok_or_else(invalid)?;
    let (number, unit) = text.split_at(unit_start);
    let unit: usize = match unit.to_ascii_uppercase().as_str() {
        "KB" => 1 << 10,
        "MB" => 1 << 20,
        "GB" => 1 << 30,
        _ => return Err(invalid()),
    };
    // A number that overflows saturates, so that it is reported as out of range.
    let bytes = number.parse::<usize>().map_or(usize::MAX, |number| number.saturating_mul(unit));
    match bytes {
        _ if number.is_empty() => Err(invalid()),
        1..=MAX_SIZE => Ok(bytes),
        _ => Err(InvalidOptionValue(tr!("expected a size from 1KB to 1024GB"))),
    }
}
