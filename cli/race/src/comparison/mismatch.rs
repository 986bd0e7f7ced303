//! Compares the changes of a trial (`found`) with those of one serial run (`expected`).
//! In both, the values that vary from run to run have already been masked.
//!
//! For each [`Subject`], such as a table, it first counts the created and deleted [`Item`]s, such as rows. It then
//! compares their [cells](super::item::ItemValue).

use std::collections::{BTreeMap, BTreeSet};

use super::item::{Changes, Field, Item, ItemFate, ItemValue, Path, Segment, Subject, SubjectSource};
use super::samples::sorted;

/// One way in which two runs differ.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mismatch {
    pub field: Field,
    pub aspect: Aspect,
    /// The trial's number of items, or its values that differ. `None` stands for a value that does not exist.
    pub found: Vec<Option<String>>,
    /// The same for the serial run.
    pub expected: Vec<Option<String>>,
    /// Whether the mismatch is in a row or key that existed before the run.
    pub is_update: bool,
}

/// What differs about a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Aspect {
    /// The number of rows, keys or calls that are new.
    Created,
    /// The number of rows or keys that were deleted.
    Deleted,
    Size,
    ExitCode,
    Ttl,
    Value,
    /// The values are the same, but in another order or in other rows.
    Arrangement,
}

/// The cells at one place that two runs do not share.
#[derive(Default)]
struct Sides<'a> {
    found: Vec<&'a ItemValue>,
    expected: Vec<&'a ItemValue>,
}

/// Where a cell is within its subject. Cells of two runs are compared if they are at the same place.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Place<'a> {
    fate: ItemFate,
    /// The id of the item. A new row has none here, because it may match any new row of the other run.
    id: Option<&'a String>,
    path: &'a Path,
}

impl Place<'_> {
    /// Returns whether a difference here makes one at `other` redundant. If a list's length differs, its elements
    /// need no mention. If a request's exit code differs, its output needs none.
    fn implies(self, other: Place) -> bool {
        let aspect = aspect_of(self.path);
        let is_summary =
            aspect == Aspect::ExitCode || (aspect == Aspect::Size && aspect_of(other.path) != Aspect::ExitCode);
        let is_same_item = self.fate == other.fate && self.id == other.id;
        // The length of the list at `a.b` has the path `a.b.Size`, and sums up everything else under `a.b`.
        let is_under_same_parent = || other.path.starts_with(&self.path[..self.path.len() - 1]);
        is_summary && is_same_item && self.path != other.path && is_under_same_parent()
    }
}

/// Returns how `found` differs from `expected`.
pub fn between(found: &Changes, expected: &Changes) -> Vec<Mismatch> {
    let mut subjects: BTreeMap<&Subject, [Vec<&Item>; 2]> = BTreeMap::new();
    for (side, changes) in [found, expected].into_iter().enumerate() {
        changes.items.iter().for_each(|item| subjects.entry(&item.subject).or_default()[side].push(item));
    }
    subjects.into_iter().flat_map(|(subject, [found, expected])| compare_items(subject, found, expected)).collect()
}

/// Returns a mismatch in the number of items. `counts` has that of the trial, and then that of the serial run.
pub fn count_mismatch(subject: &Subject, aspect: Aspect, counts: [usize; 2]) -> Mismatch {
    let [found, expected] = counts.map(|count| vec![Some(count.to_string())]);
    Mismatch { field: subject.field(&[]), aspect, found, expected, is_update: false }
}

/// Returns whether two items have the same id, fate and new values.
pub fn is_same(first: &Item, second: &Item) -> bool {
    first.id == second.id && first.fate == second.fate && new_values(first) == new_values(second)
}

fn new_values(item: &Item) -> Vec<(&Path, &Option<String>)> {
    sorted(item.cells.iter().map(|cell| (&cell.path, &cell.new)))
}

fn compare_items<'a>(subject: &Subject, mut found: Vec<&'a Item>, mut expected: Vec<&'a Item>) -> Vec<Mismatch> {
    let mut mismatches = Vec::new();
    // If either run has deleted an item, an update of it in the other has nothing to be compared with.
    let deleted = found.iter().chain(&expected).filter(|item| item.fate == ItemFate::Deleted);
    let deleted: BTreeSet<&String> = deleted.flat_map(|item| &item.id).collect();
    for items in [&mut found, &mut expected] {
        items.retain(|item| item.fate != ItemFate::Updated || item.id.as_ref().is_none_or(|id| !deleted.contains(id)));
    }
    for (fate, aspect) in [(ItemFate::Created, Aspect::Created), (ItemFate::Deleted, Aspect::Deleted)] {
        let counts = [&found, &expected].map(|items| items.iter().filter(|item| item.fate == fate).count());
        if counts[0] != counts[1] {
            mismatches.push(count_mismatch(subject, aspect, counts));
            // Comparing the values of these items would only report the same difference again.
            [&mut found, &mut expected].into_iter().for_each(|items| items.retain(|item| item.fate != fate));
        }
    }
    // For the answers (each request's exit code and output), both requests' are shown even if only one differs.
    let shows_all_values = subject.source == SubjectSource::Answers;
    let [all_found, all_expected] = [found.clone(), expected.clone()];
    remove_common(&mut found, &mut expected, |first, second| is_same(first, second));
    if found.is_empty() && expected.is_empty() {
        return mismatches;
    }
    let cells = compare_cells(subject, &found, &expected);
    mismatches.extend(cells.into_iter().map(|mismatch| match shows_all_values {
        true => with_all_values(mismatch, &all_found, &all_expected),
        false => mismatch,
    }));
    // The items differ but their cells do not, so the same values are spread over the items differently.
    if mismatches.is_empty() {
        let (field, aspect) = (subject.field(&[]), Aspect::Arrangement);
        mismatches.push(Mismatch { field, aspect, found: vec![], expected: vec![], is_update: true });
    }
    mismatches
}

fn compare_cells(subject: &Subject, found: &[&Item], expected: &[&Item]) -> Vec<Mismatch> {
    let mut places: BTreeMap<Place, Sides> = BTreeMap::new();
    cells(found).for_each(|(place, cell)| places.entry(place).or_default().found.push(cell));
    cells(expected).for_each(|(place, cell)| places.entry(place).or_default().expected.push(cell));
    places.retain(|_, sides| {
        remove_common(&mut sides.found, &mut sides.expected, |first, second| first.new == second.new);
        !sides.found.is_empty() || !sides.expected.is_empty()
    });
    let is_summary = |place: &Place| matches!(aspect_of(place.path), Aspect::Size | Aspect::ExitCode);
    let summaries: Vec<Place> = places.keys().copied().filter(is_summary).collect();
    // The lines that the user's `state` command prints are compared even if their number differs.
    let is_redundant =
        |place: Place| subject.source != SubjectSource::State && summaries.iter().any(|summary| summary.implies(place));
    let mut mismatches: BTreeMap<(Field, Aspect), Mismatch> = BTreeMap::new();
    for (place, sides) in places.iter().filter(|(place, _)| !is_redundant(**place)) {
        let (field, aspect) = (subject.field(place.path), aspect_of(place.path));
        let empty = Mismatch { field: field.clone(), aspect, found: vec![], expected: vec![], is_update: false };
        let mismatch = mismatches.entry((field, aspect)).or_insert(empty);
        mismatch.found.extend(final_values(&sides.found, &sides.expected));
        mismatch.expected.extend(final_values(&sides.expected, &sides.found));
        mismatch.is_update |= place.fate == ItemFate::Updated;
    }
    mismatches.into_values().map(note_arrangement).collect()
}

fn cells<'a>(items: &[&'a Item]) -> impl Iterator<Item = (Place<'a>, &'a ItemValue)> {
    items.iter().flat_map(|item| {
        let is_new_row = item.fate == ItemFate::Created && item.subject.source == SubjectSource::Table;
        let id = if is_new_row { None } else { item.id.as_ref() };
        item.cells.iter().map(move |cell| (Place { fate: item.fate, id, path: &cell.path }, cell))
    })
}

/// Returns the new values of `cells`. Where only the other run made a change, the value is still the old one.
fn final_values(cells: &[&ItemValue], others: &[&ItemValue]) -> Vec<Option<String>> {
    let unchanged = others.iter().skip(cells.len()).map(|other| other.old.clone());
    cells.iter().map(|cell| cell.new.clone()).chain(unchanged).collect()
}

fn aspect_of(path: &Path) -> Aspect {
    match path.last() {
        Some(Segment::Size) => Aspect::Size,
        Some(Segment::ExitCode) => Aspect::ExitCode,
        Some(Segment::Ttl) => Aspect::Ttl,
        Some(Segment::Name(_) | Segment::Index(_) | Segment::Member(_) | Segment::Any) | None => Aspect::Value,
    }
}

/// Changes the aspect to [`Aspect::Arrangement`] if both runs have the same values.
fn note_arrangement(mut mismatch: Mismatch) -> Mismatch {
    let [mut found, mut expected] = [mismatch.found.clone(), mismatch.expected.clone()];
    remove_common(&mut found, &mut expected, PartialEq::eq);
    if mismatch.aspect == Aspect::Value && found.is_empty() && expected.is_empty() {
        mismatch.aspect = Aspect::Arrangement;
    }
    mismatch
}

/// Lists the value of every item in `mismatch`, equal or not. Several values of one item are joined as lines.
fn with_all_values(mismatch: Mismatch, found: &[&Item], expected: &[&Item]) -> Mismatch {
    let aspect = if mismatch.aspect == Aspect::Arrangement { Aspect::Value } else { mismatch.aspect };
    let value = |item: &&Item| {
        let is_meant =
            |cell: &&ItemValue| item.subject.field(&cell.path) == mismatch.field && aspect_of(&cell.path) == aspect;
        let values: Vec<&str> = item.cells.iter().filter(is_meant).filter_map(|cell| cell.new.as_deref()).collect();
        (!values.is_empty()).then(|| values.join("\n"))
    };
    let [found, expected] = [found, expected].map(|items| items.iter().map(value).collect());
    Mismatch { aspect, found, expected, ..mismatch }
}

/// Removes from both lists what they have in common.
fn remove_common<T>(first: &mut Vec<T>, second: &mut Vec<T>, is_same: impl Fn(&T, &T) -> bool) {
    first.retain(|left| {
        let Some(index) = second.iter().position(|right| is_same(left, right)) else { return true };
        second.remove(index);
        false
    });
}
