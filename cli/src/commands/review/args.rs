//! Arguments of `locklab review`.

use std::path::PathBuf;

use clap::{ArgGroup, Args, ValueEnum};
use locklab_core::time::Span;

use crate::input::options::integer_in;

/// Options for a review.
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("subject").args(["lock", "exec"]).required(true), args_override_self = true)]
pub struct ReviewArgs {
    /// A built-in lock or a .lock file, to review in the simulator.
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
    /// Set a parameter of a simulated lock, such as timeout=1s (repeatable).
    #[arg(long = "set", value_name = "KEY=VALUE", conflicts_with = "exec")]
    pub overrides: Vec<String>,
    /// Do not fail because of the findings with these ids.
    #[arg(long, value_name = "ID", value_delimiter = ',')]
    pub accept: Vec<String>,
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
    /// Also show the timelines of inherent limits and accepted defects.
    #[arg(short, long)]
    pub verbose: bool,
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
