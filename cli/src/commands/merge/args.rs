//! Arguments of `locklab merge`.

use std::path::PathBuf;

use clap::{Args, ValueEnum};

/// `locklab merge`.
#[derive(Debug, Args)]
pub struct MergeArguments {
    /// What the shards have written, in any order, all of one search, one sample or one comparison.
    #[arg(required = true, value_name = "FILE")]
    pub files: Vec<PathBuf>,
    /// How to report: as the command reports whose shards they are; otherwise the ending of -o FILE decides, else text.
    #[arg(long, value_enum)]
    pub format: Option<MergeFormat>,
    /// Write the report to this file instead of the standard output.
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
}

/// The form of a report of what shards have found.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum MergeFormat {
    /// For people.
    Text,
    /// For programs.
    Json,
    /// A risk's curve as a drawing.
    Svg,
    /// A comparison as a page of its own.
    Html,
    /// A comparison, a line a cell.
    Csv,
    /// A comparison as a table in Markdown.
    Md,
}
