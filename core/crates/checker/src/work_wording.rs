//! Overlapping work in the user's terms.

use locklab_history::time::{Span, Time};
use locklab_history::{CellId, Header};
use locklab_i18n::{Text, tr};

use crate::Violation;

/// Names the work of a cell: "backup", or "the work" if it has no name of its own.
pub fn work_name(header: &Header, cell: CellId) -> Text {
    match header.cell_name(cell) {
        name if name == header.resource_of(cell).kind.name() => tr!("the work"),
        name => Text::same(name),
    }
}

/// Sums up the overlaps of each cell, as in "two runs of backup overlapped for 8 s". They must be ordered by start.
pub fn describe_work_overlaps(header: &Header, overlaps: &[Violation]) -> Text {
    let mut overlaps = overlaps.to_vec();
    overlaps.retain(Violation::is_work_overlap);
    overlaps.sort_by_key(|overlap| overlap.cell);
    Text::join_clauses(overlaps.chunk_by(|a, b| a.cell == b.cell).map(|of_cell| describe_cell(header, of_cell)))
}

fn describe_cell(header: &Header, overlaps: &[Violation]) -> Text {
    let work = work_name(header, overlaps[0].cell.unwrap_or_default());
    if overlaps.iter().any(|overlap| overlap.open) {
        return tr!("runs of {work} were still overlapping at the end", work);
    }
    let time = covered_time(overlaps);
    match overlaps {
        [_] => tr!("two runs of {work} overlapped for {time}", work, time),
        _ => tr!("runs of {work} overlapped for {time} in total", work, time),
    }
}

/// Returns the time that at least one of `overlaps` covers.
fn covered_time(overlaps: &[Violation]) -> Span {
    let (mut total, mut end) = (Span::ZERO, Time::START);
    for overlap in overlaps {
        total += overlap.until.since(overlap.from.max(end));
        end = end.max(overlap.until);
    }
    total
}
