//! Finds *survivors*: numbers that the user's `reset` command does not put back between runs.
//!
//! If a balance goes from 100 to 80 in one serial run and from 80 to 60 in the next, it differs between identical runs.
//! The comparison *masks* (hides) such values as noise, so a lost update of the balance would go unseen. The search
//! therefore stops with an error instead.

use super::Comparison;
use super::item::{ItemValue, SubjectSource};
use crate::words::{is_number, unix_time, words};

impl Comparison {
    /// Returns the name of a masked column that was not reset: one serial run changed its number from 100 to 80, say,
    /// and the next run changed it again, starting from 80. Only the last two runs are examined.
    pub fn survivor(&self) -> Option<String> {
        let [.., previous, last] = self.runs.as_slice() else { return None };
        let changes_number = |cell: &ItemValue| numbers(cell.old.as_deref()) != numbers(cell.new.as_deref());
        let mut rows = last.changes.items.iter().filter(|item| item.subject.source == SubjectSource::Table);
        rows.find_map(|row| {
            // A cell has the old and the new value of one column, which its `path` names.
            let previous_cells =
                previous.changes.items.iter().filter(|item| item.subject == row.subject).flat_map(|item| &item.cells);
            let starts_at_previous_value = |cell: &ItemValue| {
                previous_cells.clone().any(|it| it.path == cell.path && it.new == cell.old && changes_number(it))
            };
            let cell = row.cells.iter().find(|cell| changes_number(cell) && starts_at_previous_value(cell))?;
            let field = row.subject.field(&cell.path);
            let is_masked = self.masks.fields.iter().any(|(masked, _)| *masked == field);
            is_masked.then(|| field.name())
        })
    }

    /// Returns the name of a table that the serial runs have changed.
    pub fn changed_table(&self) -> Option<String> {
        let mut subjects = self.runs.iter().flat_map(|run| &run.changes.items).map(|item| &item.subject);
        subjects.find(|subject| subject.source == SubjectSource::Table).map(|table| table.name.clone())
    }
}

/// Returns a line of the `state` command's output with a number that the requests changed and `reset` did not restore.
/// The arguments are three outputs of `state`. They are compared line by line, and within a line number by number.
pub fn survives_in_state<'a>(initial: &str, after_requests: &str, after_reset: &'a str) -> Option<&'a str> {
    let mut initial_lines = initial.lines();
    let mut lines = after_reset.lines().zip(after_requests.lines());
    let survivor = lines.find(|(reset_line, changed_line)| {
        let [original, changed, reset] = [initial_lines.next(), Some(*changed_line), Some(*reset_line)].map(numbers);
        (0..reset.len()).any(|index| reset.get(index) == changed.get(index) && reset.get(index) != original.get(index))
    });
    survivor.map(|(line, _)| line)
}

/// Returns the numbers in a value, apart from timestamps.
fn numbers(value: Option<&str>) -> Vec<&str> {
    words(value.unwrap_or_default()).into_iter().filter(|word| is_number(word) && unix_time(word).is_none()).collect()
}
