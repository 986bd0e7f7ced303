//! Chooses the rows to show of a long timeline.

use std::collections::{BTreeMap, BTreeSet};

use super::Style;
use super::rows::Row;

/// A timeline with more rows than this is abridged.
const MAX_ROWS: usize = 120;

/// The number of rows at which no more faults and violations are added to an abridged timeline.
const ABRIDGED_ROWS: usize = 90;

/// The number of rows shown at the start, at the end, and before a fault or violation.
const CONTEXT: usize = 12;

/// The number of rows shown after a fault or violation. No shorter stretch is omitted.
const FOLLOWING: usize = 3;

/// Returns the indexes of the rows to show: the start, the end, and the context of the earliest faults, rejections and
/// violations of each property.
pub(super) fn abridge(rows: &[Row]) -> BTreeSet<usize> {
    if rows.len() <= MAX_ROWS {
        return (0..rows.len()).collect();
    }
    let mut counts = BTreeMap::new();
    let mut notable = Vec::new();
    for (index, row) in rows.iter().enumerate() {
        if matches!(row.style, Style::Fault | Style::Violation | Style::Rejected) {
            let rank = counts.entry((row.style, row.violation)).and_modify(|count| *count += 1).or_insert(0);
            notable.push((*rank, index));
        }
    }
    notable.sort_unstable();
    let mut shown: BTreeSet<usize> = (0..CONTEXT).chain(rows.len() - CONTEXT..rows.len()).collect();
    for (rank, index) in notable {
        if rank == 0 || shown.len() < ABRIDGED_ROWS {
            shown.extend(index.saturating_sub(CONTEXT)..rows.len().min(index + 1 + FOLLOWING));
        }
    }
    let gaps = shown.iter().zip(shown.iter().skip(1)).map(|(before, after)| before + 1..*after);
    let short_gaps: Vec<usize> = gaps.filter(|gap| gap.len() < FOLLOWING).flatten().collect();
    shown.extend(short_gaps);
    shown
}
