//! A table of strings that renders as terminal text, Markdown, CSV or HTML.

use anstream::adapter::strip_str;
use locklab_core::view::escape;
use unicode_width::UnicodeWidthStr;

const GAP: &str = "  ";

/// Rows of equal length. The first row is the header, and the first column holds the row labels.
#[derive(Clone, Debug, Default)]
pub struct Table {
    rows: Vec<Vec<String>>,
}

impl Table {
    /// Appends a row.
    pub fn push(&mut self, label: impl Into<String>, cells: impl IntoIterator<Item = impl Into<String>>) {
        self.rows.push(std::iter::once(label.into()).chain(cells.into_iter().map(Into::into)).collect());
    }

    /// Splits the columns into tables of at most `max_width` terminal columns, repeating the row labels in each.
    pub fn split(&self, max_width: usize) -> Vec<Table> {
        let widths = self.widths();
        let mut tables = Vec::new();
        let mut start = 1;
        while start < widths.len() {
            let mut used = widths[0];
            let fitting = widths[start..].iter().take_while(|&width| {
                used += GAP.len() + width;
                used <= max_width
            });
            let end = start + fitting.count().max(1);
            tables.push(Table { rows: self.rows.iter().map(|row| [&row[..1], &row[start..end]].concat()).collect() });
            start = end;
        }
        tables
    }

    /// Renders left-aligned columns and omits blank rows. Cells may contain ANSI styles.
    pub fn text(&self) -> String {
        let widths = self.widths();
        let pad = |(cell, width): (&String, &usize)| format!("{cell}{}{GAP}", " ".repeat(width - display_width(cell)));
        let lines = self.rows.iter().map(|row| row.iter().zip(&widths).map(pad).collect::<String>());
        lines.filter(|line| !line.trim().is_empty()).map(|line| format!("{}\n", line.trim_end())).collect()
    }

    /// Renders a GitHub-flavored Markdown table.
    pub fn markdown(&self) -> String {
        let mut output = String::new();
        for (index, row) in self.rows.iter().enumerate() {
            let cells: Vec<String> = row.iter().map(|cell| cell.replace('|', "\\|")).collect();
            output += &format!("| {} |\n", cells.join(" | "));
            if index == 0 {
                output += &format!("|{}\n", " --- |".repeat(row.len()));
            }
        }
        output
    }

    /// Renders comma-separated values.
    pub fn csv(&self) -> String {
        to_csv(&self.rows)
    }

    /// Renders a `<table>` element.
    pub fn html(&self) -> String {
        let mut output = String::from("<table>\n");
        for (index, row) in self.rows.iter().enumerate() {
            let tag = if index == 0 { "th" } else { "td" };
            let cells: String = row.iter().map(|cell| format!("<{tag}>{}</{tag}>", escape(cell))).collect();
            output += &format!("<tr>{cells}</tr>\n");
        }
        output + "</table>\n"
    }

    fn widths(&self) -> Vec<usize> {
        let width = |column: usize| self.rows.iter().map(|row| display_width(&row[column])).max().unwrap_or(0);
        (0..self.rows.first().map_or(0, Vec::len)).map(width).collect()
    }
}

/// Serializes records as CSV. For structs, the field names become the header.
pub fn to_csv(records: impl IntoIterator<Item = impl serde::Serialize>) -> String {
    let mut writer = csv::Writer::from_writer(Vec::new());
    for record in records {
        writer.serialize(record).expect("records are flat and of equal length");
    }
    String::from_utf8(writer.into_inner().expect("writing to a Vec cannot fail")).expect("all fields are UTF-8")
}

fn display_width(cell: &str) -> usize {
    strip_str(cell).map(UnicodeWidthStr::width).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn special_characters_are_escaped() {
        let mut table = Table::default();
        table.push("", ["x|y"]);
        table.push("<1>", ["b,\"c\""]);
        assert_eq!(table.csv(), ",x|y\n<1>,\"b,\"\"c\"\"\"\n");
        assert_eq!(table.markdown(), "|  | x\\|y |\n| --- | --- |\n| <1> | b,\"c\" |\n");
        assert!(table.html().contains("<td>&lt;1&gt;</td>"));
    }

    #[test]
    fn wide_characters_are_aligned_and_wide_tables_are_split() {
        let mut table = Table::default();
        table.push("锁", ["b", "c"]);
        table.push("abc", ["d", "e"]);
        let blocks: Vec<String> = table.split(8).iter().map(Table::text).collect();
        assert_eq!(blocks, ["锁   b\nabc  d\n", "锁   c\nabc  e\n"]);
    }
}
