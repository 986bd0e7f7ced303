//! Learns which names differ between identical runs: the names of keys and paths, primary keys, and the names within a
//! hash or a JSON object.
//!
//! If one run creates the key `order:7f3a` and the next `order:91c0`, both become `order:*`, so that their values can
//! be compared. In the same way, a row with a generated id loses that id.
//!
//! A name is *stable* if all runs of some order have it.

use std::collections::{BTreeMap, BTreeSet};

use super::item::{Changes, Item, ItemFate, ItemValue, Path, Segment, Subject, SubjectSource};
use super::samples::{Samples, Serial, by_place};
use crate::names::{Pattern, has_digit};

/// The subject and the id of the item that a cell belongs to.
pub type Owner = (Subject, Option<String>);

/// Gives items and cells the same names in every run.
#[derive(Debug, Default)]
pub struct Naming {
    /// The stable keys and API paths, which keep their names.
    stable_subjects: BTreeSet<Subject>,
    /// The patterns of the other keys and API paths, the most specific first.
    patterns: Vec<(SubjectSource, Pattern)>,
    /// The stable ids of each group of rows in which some ids vary. The other rows lose their ids.
    stable_ids: BTreeMap<(Subject, ItemFate), BTreeSet<Option<String>>>,
    /// The stable field names of each hash, set or JSON object in which some vary. The others become [`Segment::Any`].
    stable_names: BTreeMap<(Owner, Path), BTreeSet<Segment>>,
}

impl Naming {
    /// Learns from `runs`, and renames their items.
    pub fn learn(runs: &mut [Serial]) -> Naming {
        let mut naming = Naming::default();
        naming.learn_subjects(runs);
        items(runs).for_each(|item| naming.rename_subject(&mut item.subject));
        naming.learn_ids(runs);
        items(runs).for_each(|item| naming.drop_unstable_id(item));
        let depth = items(runs).flat_map(|item| &item.cells).map(|cell| cell.path.len()).max().unwrap_or(0);
        // Go from the outside in, because the path of a nested field contains the renamed names of its parents.
        for index in 0..depth {
            naming.learn_names(runs, index);
            items(runs).for_each(|item| naming.rename_cells(item));
        }
        naming
    }

    /// Renames the items of another run.
    pub fn apply(&self, changes: &mut Changes) {
        for item in &mut changes.items {
            self.rename_subject(&mut item.subject);
            self.drop_unstable_id(item);
            self.rename_cells(item);
        }
    }

    /// Learns the patterns of keys and API paths. A name that only one of two identical runs has is paired with the
    /// most similar name that only the other run has, and their common prefix and suffix become a pattern.
    fn learn_subjects(&mut self, runs: &[Serial]) {
        let subjects = by_place(runs, |changes| changes.items.iter().map(|item| (item.subject.source, &item.subject)));
        for (source, samples) in
            subjects.iter().filter(|(source, _)| matches!(source, SubjectSource::Key | SubjectSource::Calls))
        {
            let stable = samples.stable();
            for (first, second) in samples.pairs() {
                let counterparts = || second.iter().filter(|other| !first.contains(other) && !stable.contains(other));
                for subject in first.iter().filter(|subject| !second.contains(subject) && !stable.contains(subject)) {
                    let patterns = counterparts().filter_map(|other| common_pattern(&subject.name, &other.name));
                    let best = patterns.max_by_key(Pattern::length).map(|pattern| (*source, pattern));
                    self.patterns.extend(best.filter(|new| !self.patterns.contains(new)));
                }
            }
            self.stable_subjects.extend(stable.into_iter().copied().cloned());
        }
        self.patterns.sort_by_key(|(_, pattern)| std::cmp::Reverse(pattern.length()));
    }

    /// Gives a key or a path its pattern, if its name varies.
    pub fn rename_subject(&self, subject: &mut Subject) {
        let found =
            self.patterns.iter().find(|(source, pattern)| *source == subject.source && pattern.matches(&subject.name));
        if let Some((_, pattern)) = found
            && !self.stable_subjects.contains(subject)
        {
            subject.name = pattern.to_string();
        }
    }

    fn learn_ids(&mut self, runs: &[Serial]) {
        let ids = by_place(runs, |changes| {
            let rows = changes.items.iter().filter(|item| item.subject.source == SubjectSource::Table);
            rows.map(|item| ((item.subject.clone(), item.fate), item.id.clone()))
        });
        for ((table, fate), samples) in ids.into_iter().filter(|(_, samples)| !samples.unstable().is_empty()) {
            // The ids of these new rows are generated. An id that every run had is a coincidence, so keep none.
            let stable = if fate == ItemFate::Created { BTreeSet::new() } else { samples.stable() };
            self.stable_ids.insert((table, fate), stable.into_iter().cloned().collect());
        }
    }

    fn drop_unstable_id(&self, item: &mut Item) {
        if self.stable_ids.get(&(item.subject.clone(), item.fate)).is_some_and(|stable| !stable.contains(&item.id)) {
            item.id = None;
        }
    }

    /// Learns which field names are stable at depth `index` of the cells' paths.
    fn learn_names(&mut self, runs: &[Serial], index: usize) {
        let names: BTreeMap<(Owner, Path), Samples<&Segment>> = by_place(runs, |changes| {
            let cells = changes.items.iter().flat_map(|item| item.cells.iter().map(move |cell| (item, cell)));
            let named = cells.filter(|(item, cell)| can_vary(item, cell, index));
            named.map(|(item, cell)| ((owner(item), cell.path[..index].to_vec()), &cell.path[index]))
        });
        for (place, samples) in names.into_iter().filter(|(_, samples)| !samples.unstable().is_empty()) {
            self.stable_names.insert(place, samples.stable().into_iter().copied().cloned().collect());
        }
    }

    fn rename_cells(&self, item: &mut Item) {
        let mut cells = std::mem::take(&mut item.cells);
        for cell in &mut cells {
            for index in 0..cell.path.len() {
                let stable = self.stable_names.get(&(owner(item), cell.path[..index].to_vec()));
                if can_vary(item, cell, index) && stable.is_some_and(|stable| !stable.contains(&cell.path[index])) {
                    cell.path[index] = Segment::Any;
                }
            }
        }
        item.cells = cells;
    }
}

/// Returns the subject and the id of `item`.
pub fn owner(item: &Item) -> Owner {
    (item.subject.clone(), item.id.clone())
}

fn items(runs: &mut [Serial]) -> impl Iterator<Item = &mut Item> {
    runs.iter_mut().flat_map(|run| &mut run.changes.items)
}

/// Returns whether the segment at `index` of a cell's path is a name that the run may have generated. An SQL
/// column cannot be generated, and neither can the name of a value that existed before the run.
fn can_vary(item: &Item, cell: &ItemValue, index: usize) -> bool {
    let is_column = item.subject.source == SubjectSource::Table && index == 0;
    !is_column && cell.old.is_none() && matches!(cell.path.get(index), Some(Segment::Name(_) | Segment::Member(_)))
}

/// Returns the pattern of two names, if they share a prefix or a suffix, or both contain a digit.
fn common_pattern(first: &str, second: &str) -> Option<Pattern> {
    Some(Pattern::common(first, second))
        .filter(|pattern| pattern.length() > 0 || (has_digit(first) && has_digit(second)))
}
