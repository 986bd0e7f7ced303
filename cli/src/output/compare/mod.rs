//! Renders a comparison for `locklab compare` and `locklab merge`.

mod csv;
mod document;

use locklab_core::compare::{CompareReport, CompareRow};
use locklab_core::i18n::Language;

use super::data;
use super::destination::Destination;
use super::format::Format;
use crate::error::{CliError, Exit};

/// Returns whether a report of this many cells shows their details anywhere.
pub fn shows_details(cells: usize, destinations: &[Destination]) -> bool {
    cells <= document::MAX_DETAILED_CELLS
        || destinations.iter().any(|it| !matches!(it.format, Format::Text | Format::Md))
}

/// Writes the report. The exit status indicates whether the comparison finished and has any verdict, good or bad.
pub fn write(report: &CompareReport, destinations: &[Destination], language: Language) -> Result<Exit, CliError> {
    for destination in destinations {
        destination.write(&match destination.format {
            Format::Csv => csv::render(report, language),
            Format::Json => data::versioned_json(1, report),
            Format::Md => destination.render(&document::overview(report)),
            Format::Html => destination.render(&document::page(report)),
            _ => destination.render(&document::text(report, destination.extent)?),
        })?;
    }
    if report.stopped.is_some() {
        // A lock that fails is a cell of the table, and no failure of the command.
        return Ok(Exit::NoResult);
    }
    Ok(Exit::success_if(report.rows.iter().any(CompareRow::has_verdict)))
}
