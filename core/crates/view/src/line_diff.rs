//! Compares two versions of a program, line by line.

use similar::algorithms::{Capture, Compact, Replace, myers};
use similar::udiff::UnifiedHunkHeader;
use similar::{DiffOp, group_diff_ops};

/// The number of unchanged lines on each side of a change in a unified diff.
const CONTEXT_LINES: usize = 1;

/// Returns the operations that turn the lines `old` into `new`, including those that keep lines.
///
/// Use this instead of [`similar::TextDiff`], which selects its algorithm at run time and so links all of them.
pub fn line_diff(old: &[&str], new: &[&str]) -> Vec<DiffOp> {
    let mut hook = Compact::new(Replace::new(Capture::new()), old, new);
    let Ok(()) = myers::diff(&mut hook, old, 0..old.len(), new, 0..new.len());
    hook.into_inner().into_inner().into_ops()
}

/// Returns the changes as a unified diff, without the file names. Line endings are ignored.
pub fn unified_diff(old: &str, new: &str) -> String {
    let [old, new] = [old, new].map(|text| Vec::from_iter(text.lines()));
    let mut diff = String::new();
    for hunk in group_diff_ops(line_diff(&old, &new), CONTEXT_LINES) {
        diff += &format!("{}\n", UnifiedHunkHeader::new(&hunk));
        diff += &tagged_lines(&hunk, &old, &new);
    }
    diff
}

fn tagged_lines(operations: &[DiffOp], old: &[&str], new: &[&str]) -> String {
    let changes = operations.iter().flat_map(|operation| operation.iter_changes(old, new));
    changes.map(|change| format!("{}{}\n", change.tag(), change.value())).collect()
}
