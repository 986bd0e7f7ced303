//! Arguments of `locklab merge`.

use std::path::PathBuf;

use clap::{Args, ValueEnum};

use crate::input::options::ExtentArg;

/// Options for merging shards.
#[derive(Debug, Args)]
pub struct MergeArgs {
    /// The shard files of one job, in any order.
    #[arg(required = true, value_name = "FILE")]
    pub files: Vec<PathBuf>,
    /// Output format [default: from the extension of -o, or text].
    #[arg(long, value_enum)]
    pub format: Option<MergeFormat>,
    /// Write to this file instead of stdout.
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
    #[command(flatten)]
    pub verbose: ExtentArg,
}

/// The output format of a merged report.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum MergeFormat {
    Text,
    Json,
    /// Only for compare.
    Html,
    /// Only for compare.
    Csv,
    /// Only for compare.
    Md,
}
