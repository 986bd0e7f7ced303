//! Ranks the rows of a timeline, so that a short one can keep those that matter.

use std::collections::BTreeSet;

use locklab_checker::Property;

use super::Style;
use super::rows::{Importance, Row};

/// The number of writes kept before a violation of a data property: the harmful write, and the one that it replaced.
const CONFLICTING_WRITES: usize = 2;

/// The kind of a fault, rejection or violation. Only the first row of each kind is essential.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct RowKind {
    style: Style,
    violation: Option<Property>,
}

/// Returns the indexes of all rows, most important first.
///
/// The [`essential_rows`] come first, starting with the violations. The rest sort by importance, and then by their
/// distance to the nearest *landmark*: an essential row, the first row or the last.
pub(super) fn rank(rows: &[Row]) -> Vec<usize> {
    let essential = essential_rows(rows);
    let landmarks: BTreeSet<usize> = essential.iter().copied().chain([0, rows.len().saturating_sub(1)]).collect();
    let mut ranking: Vec<usize> = essential.iter().copied().collect();
    ranking.sort_by_key(|index| rows[*index].style != Style::Violation);
    let mut others: Vec<usize> = (0..rows.len()).filter(|index| !essential.contains(index)).collect();
    others.sort_by_cached_key(|index| (rows[*index].importance, distance(*index, &landmarks)));
    ranking.extend(others);
    ranking
}

/// Returns the rows that an explanation cites, the first fault and rejection, and the first violation of each property.
///
/// A violation of a data property also keeps the writes before it. Any other keeps the last change of the holder.
fn essential_rows(rows: &[Row]) -> BTreeSet<usize> {
    let mut seen = BTreeSet::new();
    let mut essential = BTreeSet::new();
    for (index, row) in rows.iter().enumerate() {
        if row.importance == Importance::Essential {
            essential.insert(index);
        }
        if !matches!(row.style, Style::Fault | Style::Violation | Style::Rejected) {
            continue;
        }
        let is_first_of_kind = seen.insert(RowKind { style: row.style, violation: row.violation });
        if !is_first_of_kind {
            continue;
        }
        essential.insert(index);
        let earlier = (0..index).rev();
        match row.violation {
            Some(property) if property.is_data_property() => {
                essential.extend(earlier.filter(|other| rows[*other].is_accepted_write()).take(CONFLICTING_WRITES));
            }
            Some(_) => essential.extend(earlier.filter(|other| rows[*other].holder_change.is_some()).take(1)),
            None => {}
        }
    }
    essential
}

/// Returns the number of rows from `index` to the nearest landmark.
fn distance(index: usize, landmarks: &BTreeSet<usize>) -> usize {
    let neighbors = [landmarks.range(..=index).next_back(), landmarks.range(index..).next()];
    neighbors.into_iter().flatten().map(|landmark| landmark.abs_diff(index)).min().unwrap_or(0)
}
