//! `locklab merge`: combines the shard files of `explore` or `compare`, each the result of one `--shard I/N`.

mod args;
pub use args::MergeArgs;

mod files;
mod messages;

use clap::ValueEnum;
use locklab_core::i18n::Language;
use locklab_core::jobs::compare::{CompareJob, CompareRequest, CompareShard};
use locklab_core::jobs::explore::{ExploreJob, ExploreRequest, ExploreShard};

use crate::error::{CliError, Exit};
use crate::execution::shard_file::{JobKind, ShardFile};
use crate::output::analysis::explore::SearchReporter;
use crate::output::{ReportOutput, compare, format};
use files::{RawShard, different_commands, parse_shards};

/// Writes the report that the unsharded command would have written.
pub fn merge(args: &MergeArgs, language: Language) -> Result<Exit, CliError> {
    let files: Vec<RawShard> = args.files.iter().map(|path| RawShard::read(path)).collect::<Result<_, _>>()?;
    let first = files.first().expect("clap requires a file");
    if let Some(other) = files.iter().find(|file| file.header.kind != first.header.kind) {
        return Err(different_commands(first, other));
    }
    let output = || ReportOutput::create(args.output.as_deref());
    let extent = args.verbose.extent();
    match first.header.kind {
        JobKind::Explore => merge_searches(
            &parse_shards(&files)?,
            SearchReporter::new(report_format(args)?, extent, output()?, language),
        ),
        JobKind::Compare => {
            let shards: Vec<ShardFile<CompareRequest, CompareShard>> = parse_shards(&files)?;
            let request = &shards[0].request;
            let results: Vec<_> = shards.iter().map(|file| &file.result).collect();
            let report = CompareJob::new(request)?.merge(&results)?;
            compare::write(request, &report, report_format(args)?, extent, output()?, language)
        }
    }
}

/// Merges and reports the search of each lock. Every file lists its requests and results in the same order of locks.
fn merge_searches(
    shards: &[ShardFile<Vec<ExploreRequest>, Vec<ExploreShard>>],
    mut reporter: SearchReporter,
) -> Result<Exit, CliError> {
    for (index, request) in shards[0].request.iter().enumerate() {
        let mut results = Vec::new();
        for file in shards {
            let result = file.result.get(index).filter(|result| result.is_mergeable());
            results.push(result.ok_or_else(|| messages::stopped_too_early(file.shard, file.shard_count))?);
        }
        reporter.add(ExploreJob::new(request)?.merge(&results)?, &request.spec.scenario)?;
    }
    reporter.finish()
}

/// Selects a format from `--format` or the output file's extension. `F` is the format enum of the command that wrote
/// the shards, to which `--format` is converted by name.
fn report_format<F: ValueEnum + Default>(args: &MergeArgs) -> Result<F, CliError> {
    let requested = args.format.map(|format| format::parse(&format::name_of(format))).transpose()?;
    format::resolve(requested, args.output.as_deref())
}
