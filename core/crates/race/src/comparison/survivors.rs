//! Finds the numbers that `reset` does not put back.
//!
//! If a balance goes from 100 to 80 in one serial run and from 80 to 60 in the next, it differs between identical runs.
//! It would be masked as noise, and a lost update of it would go unseen. So the search stops with an error instead.

use super::Comparison;
use super::item::{ItemValue, SubjectSource};
use crate::words::{is_number, unix_time, words};

impl Comparison {
    /// Returns the name of a column whose number the last serial run found where the previous one had left it.
    pub fn survivor(&self) -> Option<String> {
        let [.., earlier, last] = self.runs.as_slice() else { return None };
        let is_counted = |cell: &ItemValue| numbers(cell.old.as_deref()) != numbers(cell.new.as_deref());
        let mut rows = last.changes.items.iter().filter(|item| item.subject.source == SubjectSource::Table);
        rows.find_map(|row| {
            let earlier =
                earlier.changes.items.iter().filter(|item| item.subject == row.subject).flat_map(|item| &item.cells);
            let continues = |cell: &ItemValue| {
                earlier.clone().any(|it| it.path == cell.path && it.new == cell.old && is_counted(it))
            };
            let field = row.subject.field(&row.cells.iter().find(|cell| is_counted(cell) && continues(cell))?.path);
            self.masks.fields.iter().any(|(masked, _)| *masked == field).then(|| field.name())
        })
    }

    /// Returns the name of a table that the serial runs have changed.
    pub fn changed_table(&self) -> Option<String> {
        let mut subjects = self.runs.iter().flat_map(|run| &run.changes.items).map(|item| &item.subject);
        subjects.find(|subject| subject.source == SubjectSource::Table).map(|table| table.name.clone())
    }
}

/// Returns a line of `state` whose numbers `reset` has left as they were after the requests, and not as at first.
pub fn survives_in_state<'a>(initial: &str, after_requests: &str, after_reset: &'a str) -> Option<&'a str> {
    let mut initial = initial.lines();
    let mut lines = after_reset.lines().zip(after_requests.lines());
    let survivor = lines.find(|(reset, left)| {
        let [first, reset, left] = [initial.next(), Some(*reset), Some(*left)].map(numbers);
        (0..reset.len()).any(|index| left.get(index) == reset.get(index) && first.get(index) != reset.get(index))
    });
    survivor.map(|(line, _)| line)
}

/// Returns the numbers in a value, apart from times.
fn numbers(value: Option<&str>) -> Vec<&str> {
    words(value.unwrap_or_default()).into_iter().filter(|word| is_number(word) && unix_time(word).is_none()).collect()
}
