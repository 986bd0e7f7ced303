//! Finds *survivors*: numbers that the user's `reset` command does not put back between runs.
//!
//! If a balance goes from 100 to 80 in one serial run and from 80 to 60 in the next, it differs between identical runs.
//! It would be masked as noise, and a lost update of it would go unseen. So the search stops with an error instead.

use super::Comparison;
use super::item::{ItemValue, SubjectSource};
use crate::words::{is_number, unix_time, words};

impl Comparison {
    /// Returns the name of a masked column whose number began the last serial run at the previous run's final value.
    pub fn survivor(&self) -> Option<String> {
        let [.., earlier, last] = self.runs.as_slice() else { return None };
        let changes_number = |cell: &ItemValue| numbers(cell.old.as_deref()) != numbers(cell.new.as_deref());
        let mut rows = last.changes.items.iter().filter(|item| item.subject.source == SubjectSource::Table);
        rows.find_map(|row| {
            let earlier =
                earlier.changes.items.iter().filter(|item| item.subject == row.subject).flat_map(|item| &item.cells);
            let continues = |cell: &ItemValue| {
                earlier.clone().any(|it| it.path == cell.path && it.new == cell.old && changes_number(it))
            };
            let cell = row.cells.iter().find(|cell| changes_number(cell) && continues(cell))?;
            let field = row.subject.field(&cell.path);
            self.masks.fields.iter().any(|(masked, _)| *masked == field).then(|| field.name())
        })
    }

    /// Returns the name of a table that the serial runs have changed.
    pub fn changed_table(&self) -> Option<String> {
        let mut subjects = self.runs.iter().flat_map(|run| &run.changes.items).map(|item| &item.subject);
        subjects.find(|subject| subject.source == SubjectSource::Table).map(|table| table.name.clone())
    }
}

/// Returns a line of the `state` command's output with a number that the requests changed and `reset` did not restore.
pub fn survives_in_state<'a>(initial: &str, after_requests: &str, after_reset: &'a str) -> Option<&'a str> {
    let mut initial = initial.lines();
    let mut lines = after_reset.lines().zip(after_requests.lines());
    let survivor = lines.find(|(reset, after)| {
        let [before, after, reset] = [initial.next(), Some(*after), Some(*reset)].map(numbers);
        (0..reset.len()).any(|index| reset.get(index) == after.get(index) && reset.get(index) != before.get(index))
    });
    survivor.map(|(line, _)| line)
}

/// Returns the numbers in a value, apart from times.
fn numbers(value: Option<&str>) -> Vec<&str> {
    words(value.unwrap_or_default()).into_iter().filter(|word| is_number(word) && unix_time(word).is_none()).collect()
}
