//! Renders a comparison for `locklab compare` and `locklab merge`.

mod csv;
mod document;
mod messages;

use clap::ValueEnum;
use locklab_core::i18n::Language;
use locklab_core::jobs::compare::{CompareReport, CompareRequest};
use locklab_core::view::document::{Document, Extent};

use self::document::FinishedComparison;
use super::{ReportOutput, data, terminal};
use crate::error::{CliError, Exit};

/// The output format of a comparison.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum CompareFormat {
    /// A table, with details if there are few cells.
    #[default]
    Text,
    /// A standalone page with the details of every cell.
    Html,
    /// JSON; see docs/compare.md.
    Json,
    /// One record per cell.
    Csv,
    /// A Markdown table.
    Md,
}

/// Writes the report. The exit status indicates whether the comparison finished, regardless of its verdicts.
pub fn write(
    request: &CompareRequest,
    report: &CompareReport,
    format: CompareFormat,
    extent: Extent,
    output: ReportOutput,
    language: Language,
) -> Result<Exit, CliError> {
    let comparison = FinishedComparison::new(request, report);
    output.finish(&match format {
        CompareFormat::Text => terminal::render(&comparison.text(extent, language)?, language),
        CompareFormat::Md => Document::build(|doc| comparison.write_overview(doc, None)).markdown(language),
        CompareFormat::Html => comparison.page().html(language),
        CompareFormat::Csv => csv::render(report, language),
        CompareFormat::Json => data::versioned_json(report),
    })?;
    Ok(Exit::success_if(report.stopped.is_none()))
}
