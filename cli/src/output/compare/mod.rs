//! Renders a comparison for `locklab compare` and `locklab merge`.
//!
//! Tables have one row per failure mode and one column per mechanism.

mod csv;
pub mod html;
mod messages;
mod text;

use clap::ValueEnum;
use locklab_core::api::compare::{CompareReport, CompareRequest, CompareRow};
use locklab_core::check::Amount;
use locklab_core::compare::{CellVerdict, FailureMode, Timing, workload_note};
use locklab_core::i18n::{Language, Localize, Text};

use super::Output;
use super::table::Table;
use crate::error::{CliError, Exit};

/// The width, in characters, above which a Markdown table is split.
const MARKDOWN_WIDTH: usize = 140;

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
    mut output: Output,
    language: Language,
) -> Result<Exit, CliError> {
    let timing = request.timing;
    let view = View {
        report,
        timing,
        is_summary: *request == CompareRequest { timing, ..CompareRequest::summary() },
        language,
    };
    output.write(&match format {
        CompareFormat::Text => text::render(&view)?,
        CompareFormat::Html => html::render(&view),
        CompareFormat::Csv => csv::render(report, language),
        CompareFormat::Md => view.markdown(),
        CompareFormat::Json => {
            let mut json = serde_json::json!(report);
            json["version"] = 1.into();
            format!("{json:#}\n")
        }
    })?;
    output.finish()?;
    Ok(if report.stopped.is_none() { Exit::Success } else { Exit::Failure })
}

/// The content that the text, Markdown and HTML formats share.
struct View<'a> {
    report: &'a CompareReport,
    timing: Timing,
    /// The summary labels its columns v1 to v5 and omits the overhead.
    is_summary: bool,
    language: Language,
}

impl View<'_> {
    /// Returns the two lines of each column heading. The second may be empty.
    fn headings(&self) -> Vec<(&str, &str)> {
        if self.is_summary {
            return CompareRequest::SUMMARY_LOCKS.map(|(_, label, technique)| (label, technique)).to_vec();
        }
        self.report.rows.iter().map(|row| row.mechanism.split_at(row.lock.len())).collect()
    }

    /// Appends the verdict rows and the overhead rows. `decorate` adds emphasis to a verdict's label.
    fn push_rows(
        &self,
        table: &mut Table,
        label: impl Fn(FailureMode) -> String,
        decorate: impl Fn(&CellVerdict, String) -> String,
    ) {
        for (index, failure_mode) in self.report.faults.iter().enumerate() {
            let verdicts = self.report.rows.iter().map(|row| &row.cells[index].result.verdict);
            let cells = verdicts.map(|verdict| decorate(verdict, verdict.title().localize(self.language)));
            table.push(label(*failure_mode), cells);
        }
        for (label, cells) in self.overhead_rows() {
            table.push(label, cells);
        }
    }

    fn overhead_rows(&self) -> Vec<(String, Vec<String>)> {
        if self.is_summary {
            return Vec::new();
        }
        let columns: Vec<_> = self.report.rows.iter().map(|row| self.overhead(row)).collect();
        let cells = |index: usize| columns.iter().map(|column| column[index].clone()).collect();
        let labels = messages::overhead_labels().into_iter().enumerate();
        labels.map(|(index, label)| (label.localize(self.language), cells(index))).collect()
    }

    fn overhead(&self, row: &CompareRow) -> [String; 3] {
        let Some(cost) = &row.cost else { return ["-"; 3].map(String::from) };
        [
            Amount::from(cost.messages).localize(self.language),
            (cost.round_trips_in_hundredths() as f64 / 100.0).to_string(),
            cost.handover.map_or("-".to_owned(), |span| span.localize(self.language)),
        ]
    }

    /// Returns the paragraphs below the table.
    fn notes(&self) -> Vec<Text> {
        let mut notes = vec![messages::verdict_note(), workload_note(self.timing)];
        notes.extend((!self.is_summary).then(messages::overhead_note));
        notes
    }

    fn markdown(&self) -> String {
        let mut table = Table::default();
        let headings = self.headings().into_iter().map(|(name, detail)| format!("{name} {detail}").trim().to_owned());
        table.push(messages::fault_heading().localize(self.language), headings);
        self.push_rows(
            &mut table,
            |mode| format!("{} (`{mode}`)", mode.title().localize(self.language)),
            |verdict, label| if *verdict == CellVerdict::Corrupted { format!("**{label}**") } else { label },
        );
        let mut blocks: Vec<String> = table.split(MARKDOWN_WIDTH).iter().map(Table::markdown).collect();
        let notes = messages::stopped(self.report).into_iter().chain(self.notes());
        blocks.extend(notes.map(|note| note.localize(self.language) + "\n"));
        blocks.join("\n")
    }
}
