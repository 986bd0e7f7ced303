//! `locklab merge`: combines the shard files of `explore` or `compare`, each the result of one `--shard I/N`.

mod files;
mod messages;

use std::path::PathBuf;

use clap::Args;
use locklab_core::api::explore::{ExploreJob, ExploreRequest, ExploreShard};
use locklab_core::compare::{CompareJob, CompareRequest, CompareShard};
use locklab_core::i18n::Language;

use crate::error::{CliError, Exit};
use crate::execution::shard_file::{JobKind, ShardFile};
use crate::output::destination::{Destination, OutputArgs};
use crate::output::format::{self, Format};
use crate::output::{analysis, compare};
use files::{RawShard, different_commands, parse_shards};

/// Options for merging shards.
#[derive(Debug, Args)]
#[command(mut_arg("format", |flag| format::limit_to(Format::TABLE, flag)))]
pub struct MergeArgs {
    /// The shard files of one job, in any order.
    #[arg(required = true, value_name = "FILE")]
    files: Vec<PathBuf>,
    #[command(flatten)]
    output: OutputArgs,
}

/// Writes the report that the unsharded command would have written.
pub fn merge(args: &MergeArgs, language: Language) -> Result<Exit, CliError> {
    let files: Vec<RawShard> = args.files.iter().map(|path| RawShard::read(path)).collect::<Result<_, _>>()?;
    let first = files.first().expect("clap requires a file");
    if let Some(other) = files.iter().find(|file| file.header.kind != first.header.kind) {
        return Err(different_commands(first, other));
    }
    match first.header.kind {
        JobKind::Explore => {
            merge_searches(&parse_shards(&files)?, &args.output.destinations(Format::DOCUMENT, language)?)
        }
        JobKind::Compare => {
            let shards: Vec<ShardFile<CompareRequest, CompareShard>> = parse_shards(&files)?;
            let request = &shards[0].request;
            let results: Vec<_> = shards.iter().map(|file| &file.result).collect();
            let report = CompareJob::new(request)?.merge(&results)?;
            compare::write(&report, &args.output.destinations(Format::TABLE, language)?, language)
        }
    }
}

/// Merges and reports the search of each lock. Every file lists its requests and results in the same order of locks.
fn merge_searches(
    shards: &[ShardFile<Vec<ExploreRequest>, Vec<ExploreShard>>],
    destinations: &[Destination],
) -> Result<Exit, CliError> {
    let mut reports = Vec::new();
    for (index, request) in shards[0].request.iter().enumerate() {
        let mut results = Vec::new();
        for file in shards {
            let result = file.result.get(index).filter(|result| result.is_mergeable());
            results.push(result.ok_or_else(|| messages::stopped_too_early(file.shard, file.shard_count))?);
        }
        reports.push(ExploreJob::new(request)?.merge(&results)?);
    }
    analysis::explore::write(&shards[0].request, &reports, destinations)
}
