//! Renders a comparison for the terminal.

use anstyle::Style;
use locklab_core::api;
use locklab_core::api::compare::{CompareCell, CompareRow};
use locklab_core::compare::{CellVerdict, FailureMode};
use locklab_core::tr;

use super::{View, messages};
use crate::error::CliError;
use crate::input::replay;
use crate::output::document::Document;
use crate::output::report;
use crate::output::table::Table;
use crate::output::terminal::{self, BOLD, DIM, ERROR, SUCCESS, WARNING};

/// The maximum number of cells for which details are printed.
const MAX_DETAILED_CELLS: usize = 24;

/// Renders the table and, if it is small, the details of each cell. A single cell is shown with its example run.
pub(super) fn render(view: &View) -> Result<String, CliError> {
    let mut document = Document::new(view.language);
    if let Some(warning) = messages::stopped(view.report) {
        document.line(&format!("{ERROR}{}{ERROR:#}\n", document.localize(&warning)));
    }
    let cells: Vec<_> = view.report.cells().collect();
    if let [(row, cell)] = cells[..] {
        write_cell(&mut document, row, cell);
        if let Some(code) = &cell.replay_code {
            let (spec, _) = replay::load(code, view.language)?;
            document.line("");
            document.line(report::render_run(&api::run(&spec)?, view.language).trim_end());
        }
        return Ok(document.finish());
    }
    write_table(&mut document, view);
    if cells.len() <= MAX_DETAILED_CELLS {
        cells.into_iter().for_each(|(row, cell)| write_cell(&mut document, row, cell));
    } else {
        document.line("");
        document.paragraph(&tr!(
            "Details of one cell:  locklab compare --lock v4 --faults pause",
            "查看单元格详情：locklab compare --lock v4 --faults pause"
        ));
    }
    if view.is_summary {
        document
            .paragraph(&tr!("All locks and faults: locklab compare --all", "全部的锁和故障：locklab compare --all"));
    }
    Ok(document.finish())
}

fn write_table(document: &mut Document, view: &View) {
    let names = view.report.faults.iter().map(|mode| mode.name().len());
    let width = names.max().unwrap_or_default();
    let described = |mode: FailureMode| format!("{:width$}  {}", mode.name(), mode.title().in_language(view.language));
    let (wide, narrow) = (tables(view, described), tables(view, |mode| mode.to_string()));
    // The descriptions move below the table if they would split it.
    let has_legend = narrow.len() < wide.len();
    for block in if has_legend { narrow } else { wide } {
        document.line(&block.text());
    }
    if has_legend {
        view.report.faults.iter().for_each(|mode| document.line(&format!("{DIM}{}{DIM:#}", described(*mode))));
        document.line("");
    }
    view.notes().iter().for_each(|note| document.paragraph(note));
}

/// Returns the table, split to fit the terminal.
fn tables(view: &View, label: impl Fn(FailureMode) -> String) -> Vec<Table> {
    let mut table = Table::default();
    let headings = view.headings();
    let bold = |text: &str| format!("{BOLD}{text}{BOLD:#}");
    table.push(bold(messages::fault_heading().in_language(view.language)), headings.iter().map(|(name, _)| bold(name)));
    table.push("(--faults)", headings.iter().map(|(_, detail)| *detail));
    view.push_rows(&mut table, label, |verdict, label| styled(verdict, &label));
    table.split(terminal::width())
}

fn write_cell(document: &mut Document, row: &CompareRow, cell: &CompareCell) {
    document.heading(&messages::cell_heading(row, cell));
    document.line(&format!("  {}", styled(&cell.result.verdict, document.localize(&cell.result.summary()))));
    for line in cell.result.details(cell.fault) {
        document.item("  ", &line);
    }
    if let Some(code) = &cell.replay_code {
        document.line(&format!("  {DIM}locklab replay {code}{DIM:#}"));
    }
}

fn styled(verdict: &CellVerdict, text: &str) -> String {
    let style: Style = match verdict {
        CellVerdict::Safe => SUCCESS,
        CellVerdict::Corrupted => ERROR,
        CellVerdict::Unavailable => WARNING,
        CellVerdict::NotApplicable { .. } | CellVerdict::Unknown => DIM,
    };
    format!("{style}{text}{style:#}")
}
