//! Tables, and their layout in monospaced text.

use locklab_i18n::Language;

use super::Inline;
use crate::wrap::visible_width;

/// The space between two columns.
pub(super) const GAP: &str = "  ";

/// Rows of equal length, whose first cell is the row's label.
#[derive(Clone, Debug)]
pub struct Table {
    pub(super) layout: Layout,
    pub(super) header: Vec<Vec<Inline>>,
    pub(super) rows: Vec<Row>,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Layout {
    Listing,
    Matrix,
}

#[derive(Clone, Debug)]
pub(super) struct Row {
    pub id: Option<String>,
    pub label: Inline,
    pub cells: Vec<Inline>,
}

impl Table {
    /// Creates a table whose last column is prose, which wraps.
    pub fn listing() -> Table {
        Table { layout: Layout::Listing, header: Vec::new(), rows: Vec::new() }
    }

    /// Creates a table of short values. If it is too wide, it is split into parts that repeat the labels.
    pub fn matrix() -> Table {
        Table { layout: Layout::Matrix, ..Table::listing() }
    }

    /// Adds a line of column headings.
    pub fn header(&mut self, corner: impl Into<Inline>, headings: impl IntoIterator<Item = impl Into<Inline>>) {
        self.header.push([corner.into()].into_iter().chain(headings.into_iter().map(Into::into)).collect());
    }

    /// Adds a row.
    pub fn row(&mut self, label: impl Into<Inline>, cells: impl IntoIterator<Item = impl Into<Inline>>) {
        self.rows.push(Row { id: None, label: label.into(), cells: cells.into_iter().map(Into::into).collect() });
    }

    /// Adds a row for something that users name by an id. In English, a terminal shows the id and the label, and
    /// moves the label to a legend if the table is too wide. In other languages, a terminal shows only the label.
    pub fn row_with_id(&mut self, id: &str, label: impl Into<Inline>, cells: impl IntoIterator<Item = Inline>) {
        self.rows.push(Row { id: Some(id.to_owned()), label: label.into(), cells: cells.into_iter().collect() });
    }

    /// Returns the header and the rows as plain text.
    pub fn records(&self, language: Language) -> Vec<Vec<String>> {
        let rows = self.header.iter().cloned().chain(self.rows.iter().map(Row::columns));
        rows.map(|row| row.iter().map(|cell| cell.plain(language)).collect()).collect()
    }
}

impl Row {
    /// Returns the label with its id, followed by the cells.
    pub fn columns(&self) -> Vec<Inline> {
        let id = self.id.as_ref().map(|id| format!(" (`{id}`)")).unwrap_or_default();
        [self.label.clone() + id].into_iter().chain(self.cells.iter().cloned()).collect()
    }
}

/// The rendered cells of a table, row by row.
pub(super) struct Grid(pub Vec<Vec<String>>);

impl Grid {
    /// Returns the width of each column.
    pub fn widths(&self) -> Vec<usize> {
        let width = |column: usize| self.0.iter().map(|row| visible_width(&row[column])).max().unwrap_or(0);
        (0..self.0.first().map_or(0, Vec::len)).map(width).collect()
    }

    /// Splits the columns into grids that are at most `max_width` wide, repeating the labels in each.
    pub fn split(&self, max_width: usize) -> Vec<Grid> {
        let widths = self.widths();
        let mut parts = Vec::new();
        let mut start = 1;
        while start < widths.len() {
            let mut used = widths[0];
            let fitting = widths[start..].iter().take_while(|&width| {
                used += GAP.len() + width;
                used <= max_width
            });
            let end = start + fitting.count().max(1);
            parts.push(Grid(self.0.iter().map(|row| [&row[..1], &row[start..end]].concat()).collect()));
            start = end;
        }
        parts
    }
}
