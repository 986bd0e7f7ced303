//! Arguments of `locklab audit`.

use std::path::PathBuf;

use clap::{ArgGroup, Args, ValueEnum};
use locklab_core::time::Span;

use crate::input::external::ExternalArgs;
use crate::input::options::integer_in;

const REDIS_HELP: &str = "Capture with MONITOR from this server, Sentinel or cluster, without writing to it";

/// Options for an audit.
#[derive(Debug, Args)]
#[command(group = ArgGroup::new("source").args(["file", "redis", "exec"]).required(true))]
#[command(mut_arg("key", |tls_key| tls_key.long("tls-key")))]
#[command(mut_arg("redis", |redis| redis.help(REDIS_HELP).long_help(None)))]
pub struct AuditArgs {
    /// The output of redis-cli MONITOR, or - for stdin.
    pub file: Option<PathBuf>,
    /// Run this shell command with REDIS_URL set to a temporary Redis, and audit its commands.
    #[arg(long, value_name = "COMMAND")]
    pub exec: Option<String>,
    #[command(flatten)]
    pub external: ExternalArgs,
    /// How long to capture from --redis [default: 60s].
    #[arg(long = "for", allow_hyphen_values = true, value_name = "DURATION", conflicts_with_all = ["file", "exec"])]
    pub duration: Option<Span>,
    /// Stop capturing from --redis after this many megabytes [default: 1000].
    #[arg(long, value_name = "N", conflicts_with_all = ["file", "exec"], value_parser = integer_in::<u32>(1..=1_000_000))]
    pub max_mb: Option<u32>,
    /// Audit the keys that match this pattern as one lock, instead of looking for locks (repeatable).
    #[arg(id = "pattern", long = "key", value_name = "GLOB")]
    pub keys: Vec<String>,
    /// Do not fail because of these findings, such as no-owner-check:release.
    #[arg(long, value_name = "ID", value_delimiter = ',')]
    pub accept: Vec<String>,
    /// Write a lock definition for each family to this folder, for locklab review.
    #[arg(long, value_name = "DIR")]
    pub draft: Option<PathBuf>,
    /// The redis-server or valkey-server to start for --exec [default: from PATH].
    #[arg(long, value_name = "FILE", conflicts_with_all = ["file", "redis"])]
    pub server_binary: Option<PathBuf>,
    /// Output format [default: from the extension of -o, or text].
    #[arg(long, value_enum)]
    pub format: Option<AuditFormat>,
    /// Write to this file instead of stdout (repeatable, for several formats).
    #[arg(short, long, value_name = "FILE")]
    pub output: Vec<PathBuf>,
    /// Also show the timelines, and a plot of the hold times.
    #[arg(short, long)]
    pub verbose: bool,
}

/// The output format of an audit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum AuditFormat {
    #[default]
    Text,
    #[value(alias = "markdown")]
    Md,
    Html,
    Json,
}
