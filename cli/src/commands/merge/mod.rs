//! `locklab merge`: combines the shard files of `explore`, `risk` or `compare`.

mod args;
pub use args::MergeArguments;

mod files;
mod messages;

use clap::ValueEnum;
use locklab_core::api::compare::{CompareJob, CompareRequest, CompareShard};
use locklab_core::api::explore::{ExploreJob, ExploreRequest, ExploreShard};
use locklab_core::api::risk::{RiskJob, RiskReport, RiskRequest, RiskShard};
use locklab_core::i18n::Language;

use crate::error::{Ending, Failure};
use crate::jobs::shard_file::{Partial, Work};
use crate::output::analysis::explore::SearchReporter;
use crate::output::{Output, analysis, compare, format};
use files::{RawShard, parse_shards};

/// Writes the report that the unsharded command would have written.
pub fn merge(args: &MergeArguments, language: Language) -> Result<Ending, Failure> {
    let files: Vec<RawShard> = args.files.iter().map(|path| RawShard::read(path)).collect::<Result<_, _>>()?;
    let first = files.first().expect("clap requires a file");
    if let Some(other) = files.iter().find(|file| file.header.kind != first.header.kind) {
        return Err(messages::different_commands(first, other));
    }
    let output = || Output::to(args.output.as_deref());
    match first.header.kind {
        Work::Explore => {
            merge_searches(&parse_shards(&files)?, SearchReporter::new(report_format(args)?, output()?, language))
        }
        Work::Risk => {
            analysis::risk::write(&merge_risk(&parse_shards(&files)?)?, report_format(args)?, output()?, language)
        }
        Work::Compare => {
            let shards: Vec<Partial<CompareRequest, CompareShard>> = parse_shards(&files)?;
            let request = &shards[0].question;
            let results: Vec<_> = shards.iter().map(|file| &file.found).collect();
            let report = CompareJob::new(request)?.merge(&results)?;
            compare::write(request, &report, report_format(args)?, output()?, language)
        }
    }
}

fn merge_searches(
    shards: &[Partial<Vec<ExploreRequest>, Vec<ExploreShard>>],
    mut reporter: SearchReporter,
) -> Result<Ending, Failure> {
    for (index, request) in shards[0].question.iter().enumerate() {
        let mut results = Vec::new();
        for file in shards {
            let result = file.found.get(index).filter(|result| result.is_mergeable());
            results.push(result.ok_or_else(|| messages::missing_shards(&[file.shard], file.of))?);
        }
        reporter.add(ExploreJob::new(request)?.merge(&results)?, &request.spec.scenario)?;
    }
    reporter.finish()
}

fn merge_risk(shards: &[Partial<RiskRequest, RiskShard>]) -> Result<RiskReport, Failure> {
    let results: Vec<_> = shards.iter().map(|file| &file.found).collect();
    Ok(RiskJob::new(&shards[0].question)?.merge(&results)?)
}

/// Selects one of the sharded command's formats from `--format` or the output file's extension.
fn report_format<F: ValueEnum + Default>(args: &MergeArguments) -> Result<F, Failure> {
    let requested = args.format.map(|format| format::named(&format::name_of(format))).transpose()?;
    format::wanted(requested, args.output.as_deref())
}
