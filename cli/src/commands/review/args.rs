//! Arguments of `locklab review`.

use std::path::PathBuf;

use clap::{ArgGroup, Args, ValueEnum};
use locklab_core::time::Span;

use crate::input::options::integer_in;

/// Options for a review.
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("subject").args(["lock", "exec"]), args_override_self = true)]
pub struct ReviewArgs {
    /// A built-in lock or a .lock file, to review in the simulator.
    #[arg(required_unless_present_any = ["exec", "fix"])]
    pub lock: Option<String>,
    /// Review real code instead: the shell command that starts your adapter (see locklab init).
    #[arg(long, value_name = "COMMAND")]
    pub exec: Option<String>,
    /// The lease duration [default: the lock's own, or 2s with --exec].
    #[arg(long, allow_hyphen_values = true, value_name = "DURATION")]
    pub ttl: Option<Span>,
    /// The duration of your critical section [default: a quarter of the TTL].
    #[arg(long, allow_hyphen_values = true, value_name = "DURATION")]
    pub work: Option<Span>,
    /// The number of independent Redis nodes, for a quorum lock.
    #[arg(long, allow_hyphen_values = true, value_name = "N", value_parser = integer_in::<u8>(1..=15))]
    pub nodes: Option<u8>,
    /// The number of replicas in every trial, for a lock that uses WAIT.
    #[arg(long, allow_hyphen_values = true, value_name = "N", value_parser = integer_in::<u8>(0..=5))]
    pub replicas: Option<u8>,
    /// Run every trial on this deployment, and try its failovers.
    #[arg(long, value_enum, conflicts_with = "nodes")]
    pub topology: Option<TopologyArgument>,
    /// Run all trials on a program, not only the most informative ones.
    #[arg(long, conflicts_with = "lock")]
    pub thorough: bool,
    /// Set a parameter of a simulated lock, such as timeout=1s (repeatable).
    #[arg(long = "set", value_name = "KEY=VALUE", conflicts_with = "exec")]
    pub overrides: Vec<String>,
    /// Do not fail because of these findings, such as no-owner-check:release.
    #[arg(long, value_name = "ID", value_delimiter = ',')]
    pub accept: Vec<String>,
    /// Also fail because of these findings.
    #[arg(long, value_enum, value_name = "CLASS")]
    pub deny: Option<DeniedFinding>,
    /// Write the definition with its verified fixes to a new file [default: stdout].
    #[arg(long, value_name = "FILE", num_args = 0..=1, default_missing_value = "-", conflicts_with = "exec")]
    pub fix: Option<String>,
    /// Run only these trials, such as release-1/pause, release-1 or pause.
    #[arg(long, value_name = "TRIAL", value_delimiter = ',')]
    pub only: Vec<String>,
    /// The redis-server or valkey-server to start for --exec [default: from PATH].
    #[arg(long, value_name = "FILE", conflicts_with = "lock")]
    pub server_binary: Option<PathBuf>,
    /// The number of trials to run at once [default: one per CPU, or 12 with --exec].
    #[arg(long, allow_hyphen_values = true, value_name = "N", value_parser = integer_in::<u16>(1..=256))]
    pub threads: Option<u16>,
    /// Output format [default: from the extension of -o, or text].
    #[arg(long, value_enum)]
    pub format: Option<ReviewFormat>,
    /// Write to this file instead of stdout (repeatable, for several formats).
    #[arg(short, long, value_name = "FILE")]
    pub output: Vec<PathBuf>,
    /// Also show the timelines, the thresholds and the list of trials.
    #[arg(short, long)]
    pub verbose: bool,
}

/// A Redis deployment that fails over by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum TopologyArgument {
    Sentinel,
    Cluster,
}

/// A class of findings that fails a review only on request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum DeniedFinding {
    Warnings,
}

/// The output format of a review.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum ReviewFormat {
    #[default]
    Text,
    #[value(alias = "markdown")]
    Md,
    Html,
    Junit,
    Json,
}
