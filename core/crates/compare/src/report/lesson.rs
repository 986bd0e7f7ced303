//! The first line of a comparison's report, which says what its cells have in common. It names no winner.

use locklab_i18n::{Text, tr};
use locklab_sweep::{CellVerdict, FailureMode, Protection, Untested};
use locklab_view::document::{Inline, TextTone};

use super::{CompareReport, CompareRow};

/// The most checks that the line names. The tables have the others.
const MAX_CHECKS: usize = 2;

impl CompareReport {
    /// Returns the lesson of the results or, if the comparison was stopped, a warning.
    pub fn lesson(&self) -> Inline {
        if let Some(warning) = self.stop_warning() {
            return TextTone::Error.text(warning);
        }
        let tested = Vec::from_iter(self.rows.iter().filter(|row| row.has_verdict()));
        if tested.is_empty() {
            return TextTone::Warning.text(tr!("Nothing was tested: no fault gave a verdict for any lock"));
        }
        if self.is_beyond_locks() {
            let advice = tr!(
                "Your design fails with every lock, even without a fault; `locklab review {file}` says why",
                file = self.file.name
            );
            return TextTone::Error.text(advice);
        }
        let lesson = if let (Some(own), _) = self.own_and_others() {
            self.lesson_for_file(own, &tested)
        } else if tested.iter().any(|row| row.can_corrupt()) {
            TextTone::Error.text(damage(&tested))
        } else if tested.iter().any(|row| row.without_fault.is_failure())
            || self.cells().any(|(_, cell)| cell.result.verdict.is_failure())
        {
            TextTone::Warning.text(tr!("No tested fault corrupted data, but some kept work from being done"))
        } else {
            TextTone::Success.text(tr!("No failure under the tested faults"))
        };
        // The line is about the user's design, if there is one.
        let cells =
            self.rows.iter().take(if self.file.is_standard { usize::MAX } else { 1 }).flat_map(|row| &row.cells);
        match cells.filter(|cell| is_open(&cell.result.verdict)).count() as u64 {
            0 => lesson,
            count => {
                lesson
                    + TextTone::Warning
                        .text(tr!("; {count} cell has no verdict" | "; {count} cells have no verdict", count))
            }
        }
    }

    /// Returns whether the user's design fails without a fault, and so does every other lock that has no further check.
    pub fn is_beyond_locks(&self) -> bool {
        let (Some(own), others) = self.own_and_others() else { return false };
        let mut locks = others.iter().filter(|row| row.is_alone() || row.resource == own.resource).peekable();
        own.without_fault.is_failure() && locks.peek().is_some() && locks.all(|row| row.without_fault.is_failure())
    }

    /// Says how the user's own design fared and, if it is unsafe, which checks are not.
    fn lesson_for_file(&self, own: &CompareRow, tested: &[&CompareRow]) -> Inline {
        let columns = |is_meant: &dyn Fn(&CellVerdict) -> bool| {
            let cells = own.cells.iter().filter(|cell| is_meant(&cell.result.verdict));
            Vec::from_iter(cells.map(|cell| cell.fault))
        };
        let (unsafe_under, stuck_under) =
            (columns(&CellVerdict::has_wrong_data), columns(&|it| *it == CellVerdict::Stuck));
        let failed_under = columns(&CellVerdict::is_failure);
        let names = |faults: Vec<FailureMode>| Vec::from_iter(faults.into_iter().map(FailureMode::heading));
        let fails = |row: &CompareRow, column: usize| row.cells[column].result.verdict.has_wrong_data();
        let hopeless =
            (0..self.faults.len()).find(|column| tested.len() > 2 && tested.iter().all(|row| fails(row, *column)));
        let with_checks = |harm: Text| match (named_checks(tested).filter(|_| own.can_corrupt()), hopeless) {
            (Some(checks), _) => tr!("{harm}; with {checks}, no test damaged the data", harm, checks),
            (None, Some(column)) => tr!(
                "{harm}; no lock helps under {fault}, so see `locklab review`",
                harm,
                fault = self.faults[column].heading()
            ),
            (None, None) => harm,
        };
        if own.without_fault.is_failure() {
            TextTone::Error.text(with_checks(tr!("Your design fails even without a fault")))
        } else if !unsafe_under.is_empty() {
            TextTone::Error.text(with_checks(tr!("Your design is unsafe under {faults}", faults = names(unsafe_under))))
        } else if !stuck_under.is_empty() {
            TextTone::Error.text(tr!("Your design gets stuck under {faults}", faults = names(stuck_under)))
        } else if !failed_under.is_empty() {
            TextTone::Error.text(tr!("Your design fails under {faults}", faults = names(failed_under)))
        } else {
            TextTone::Plain.text(tr!("Your design damaged no data under these faults; `locklab review` tests more"))
        }
    }

    /// Returns a warning if the comparison was stopped early.
    pub fn stop_warning(&self) -> Option<Text> {
        let cause = self.stopped?;
        Some(tr!(
            "Incomplete ({reason}): {skipped} of {total} combination of lock and fault was not tested"
                | "Incomplete ({reason}): {skipped} of {total} combinations of lock and fault were not tested",
            total = self.cells().count() as u64,
            reason = cause.description(),
            skipped = self.cells().filter(|(_, cell)| cell.is_skipped()).count() as u64
        ))
    }
}

/// Says which rows corrupted data, given that one did, and which checks never let that happen.
fn damage(rows: &[&CompareRow]) -> Text {
    let alone = Vec::from_iter(rows.iter().filter(|row| row.is_alone() && row.has_lock()));
    let count = alone.iter().filter(|row| row.can_corrupt()).count() as u64;
    let corrupting = Vec::from_iter(rows.iter().filter(|row| row.can_corrupt()));
    let harm = match corrupting[..] {
        [only] if only.is_alone() && !only.has_lock() => tr!("Tests without a lock corrupted data"),
        [only] => tr!("{name} corrupted data", name = only.title),
        _ if count == 0 => {
            tr!(
                "{count} of {total} mechanisms corrupted data",
                count = corrupting.len() as u64,
                total = rows.len() as u64
            )
        }
        _ if count == 2 && alone.len() == 2 => tr!("Both locks alone corrupted data"),
        _ if count > 2 && count == alone.len() as u64 => tr!("All {count} locks alone corrupted data", count),
        _ => tr!("{count} of {total} locks alone corrupted data", count, total = alone.len() as u64),
    };
    match named_checks(rows) {
        Some(checks) => tr!("{harm}; {checks} kept it intact", harm, checks),
        None => harm,
    }
}

/// Names the checks that prevent all damage.
fn named_checks(rows: &[&CompareRow]) -> Option<Text> {
    let checks = sufficient_checks(rows).into_iter().take(MAX_CHECKS).map(Protection::title);
    checks.reduce(|first, second| tr!("{first} or {second}", first, second))
}

/// Returns the protections under which every row is known to have kept the data intact. Each was tested without a lock,
/// or with every lock that corrupted data alone: it says nothing about a lock that it was never combined with.
fn sufficient_checks(rows: &[&CompareRow]) -> Vec<Protection> {
    let is_known = |verdict: &CellVerdict| !is_open(verdict) || matches!(verdict, CellVerdict::NotModelled { .. });
    let is_intact = |row: &CompareRow| !row.can_corrupt() && row.cells.iter().all(|it| is_known(&it.result.verdict));
    let was_tested_on = |check: Protection, failed: &CompareRow| {
        rows.iter().any(|row| row.resource == check && (!row.has_lock() || row.lock == failed.lock))
    };
    let failed_alone = || rows.iter().filter(|row| row.is_alone() && row.can_corrupt());
    let mut checks = Vec::new();
    for check in rows.iter().filter(|row| !row.is_alone()).map(|row| row.resource) {
        if !checks.contains(&check)
            && rows.iter().all(|row| row.resource != check || is_intact(row))
            && failed_alone().all(|failed| was_tested_on(check, failed))
        {
            checks.push(check);
        }
    }
    checks
}

/// Returns whether the fault can happen, and its result is not known.
fn is_open(verdict: &CellVerdict) -> bool {
    let is_moot = matches!(
        verdict,
        CellVerdict::NotApplicable { .. }
            | CellVerdict::NotTested { reason: Untested::FailsWithoutFault | Untested::OnlyDataStore }
    );
    !verdict.is_decided() && !is_moot
}
