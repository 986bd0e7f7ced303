//! The three parts of a comparison's report: the locks alone, the checks in the store, and the price.
//!
//! Like is compared with like, so a lock alone never shares a table with a lock that has a check behind it. Nothing is
//! added up: the faults are neither equally likely nor equally harmful.

use std::collections::BTreeMap;

use locklab_design_review::tone;
use locklab_history::Guard;
use locklab_i18n::{Text, tr};
use locklab_locks::{LockCategory, LockSpec, ServerRequirement};
use locklab_sweep::{CellVerdict, FailureMode, Protection, Untested};
use locklab_view::document::{Document, Inline, Table};

use super::{CompareCell, CompareReport, CompareRow};

/// Returns what a table shows for a cell, such as its [word](CompareCell::word).
pub type CellStyle<'a> = &'a dyn Fn(&CompareRow, &CompareCell) -> Inline;

impl CompareReport {
    /// Adds the tables with their notes.
    pub fn write_tables(&self, doc: &mut Document, style: CellStyle) {
        if self.is_beyond_locks() && !doc.is_full() {
            return;
        }
        let (own, others) = self.own_and_others();
        let (alone, checked): (Vec<_>, Vec<_>) = others.iter().partition(|row| row.is_alone());
        let all_columns = Vec::from_iter(0..self.faults.len());
        let results = |row: &CompareRow| {
            let verdicts = row.cells.iter().map(|cell| &cell.result.verdict).chain([&row.without_fault]);
            (row.resource, Vec::from_iter(verdicts.map(CellVerdict::name)))
        };
        if let Some(own) = own {
            doc.heading(tr!("Your design"));
            doc.table(self.verdict_table(vec![vec![own]], &all_columns, style));
        }
        if !alone.is_empty() {
            doc.heading(tr!("The lock alone"));
            // Each version keeps its row in the table that tells their story.
            let groups =
                if own.is_some() { group(alone, results) } else { alone.into_iter().map(|row| vec![row]).collect() };
            doc.table(self.verdict_table(groups, &all_columns, style));
        }
        if !checked.is_empty() {
            // These labels are longer, and a screen makes room for them.
            let is_kept = |column: &usize| doc.is_full() || !self.needs_no_check(*column);
            let (kept, omitted): (Vec<usize>, Vec<usize>) = all_columns.iter().copied().partition(is_kept);
            let (kept, omitted) = if kept.is_empty() { (omitted, kept) } else { (kept, omitted) };
            let omitted = Vec::from_iter(omitted.into_iter().map(|column| self.faults[column].heading()));
            doc.heading(match omitted.is_empty() {
                true => tr!("With a check in the store"),
                false => tr!("With a check in the store (all of these survive {faults})", faults = omitted),
            });
            doc.table(self.verdict_table(group(checked, results), &kept, style));
        }
        doc.paragraph(self.legend());
        doc.in_full(|doc| doc.paragraph(self.background()));
        self.write_price(doc);
    }

    /// Returns whether a column has no damage that a check could prevent, and every row with a check is safe in it.
    fn needs_no_check(&self, column: usize) -> bool {
        self.rows.iter().any(CompareRow::is_alone)
            && self.rows.iter().all(|row| match &row.cells[column].result.verdict {
                verdict if row.is_alone() => !verdict.has_wrong_data(),
                verdict => *verdict == CellVerdict::Safe,
            })
    }

    /// Returns a table with a line for each group of rows, which shows the cells of the first in `columns`.
    fn verdict_table(&self, groups: Vec<Vec<&CompareRow>>, columns: &[usize], style: CellStyle) -> Table {
        let mut table = Table::matrix();
        let has_flaw = self.rows.iter().any(|row| row.without_fault.is_failure());
        let headings = columns.iter().map(|column| self.faults[*column].heading());
        table.header("", has_flaw.then(|| tr!("no fault")).into_iter().chain(headings));
        for group in groups {
            let CompareRow { without_fault, cells, .. } = group[0];
            let first = has_flaw.then(|| tone(without_fault).text(without_fault.title()));
            let names_renewal = self.file.is_standard && group[0].is_alone() && is_renewed_by_libraries(group[0]);
            let name = if names_renewal { tr!("{lock}, no renewal", lock = label(&group)) } else { label(&group) };
            table.row(name, first.into_iter().chain(columns.iter().map(|it| style(group[0], &cells[*it]))));
        }
        table
    }

    /// Explains the words that the tables use, and says what was tested.
    fn legend(&self) -> Text {
        let verdicts =
            self.cells().map(|(_, cell)| &cell.result.verdict).chain(self.rows.iter().map(|it| &it.without_fault));
        let verdicts = Vec::from_iter(verdicts);
        let unsafe_means = match self.file.is_standard {
            true => tr!("unsafe: data is corrupted."),
            false => tr!("unsafe: data is damaged, or work is done twice."),
        };
        let untested = |reason| CellVerdict::NotTested { reason };
        let words = [
            (CellVerdict::Safe, tr!("ok: no test failed.")),
            (CellVerdict::Corrupted, unsafe_means),
            (CellVerdict::HalfDone, tr!("half done: an operation has only some of its effects.")),
            (CellVerdict::Duplicate, tr!("duplicate: work is wasted.")),
            (untested(Untested::FailsWithoutFault), tr!("-: it fails without the fault.")),
            (CellVerdict::Stuck, tr!("stuck: until an operator steps in.")),
            (CellVerdict::LockFailed, tr!("lock failed: the data was not tested.")),
            (CellVerdict::Unavailable, tr!("outage: until the fault ends.")),
            (CellVerdict::Rejected, tr!("rejected: no damage, but a request fails (fencing has no retry).")),
            (untested(Untested::OnlyDataStore), tr!("not tested: the data's own store.")),
            (CellVerdict::Unknown, tr!("unknown: a run was undecided, or was not made.")),
        ];
        let mut sentences = Vec::from_iter(words.into_iter().filter(|it| verdicts.contains(&&it.0)).map(|it| it.1));
        let is_explained = [Untested::FailsWithoutFault, Untested::OnlyDataStore];
        if verdicts.iter().any(|it| matches!(it, CellVerdict::NotTested { reason } if !is_explained.contains(reason))) {
            sentences.push(tr!("not tested: no run had the fault; -v says why."));
        }
        if verdicts.iter().any(|verdict| matches!(verdict, CellVerdict::NotApplicable { .. })) {
            sentences.push(tr!("n/a: cannot happen here."));
        }
        if verdicts.iter().any(|verdict| matches!(verdict, CellVerdict::NotModelled { .. })) {
            sentences.push(tr!("not modelled: it can, but Locklab cannot inject it."));
        }
        sentences.extend(
            self.faults.contains(&FailureMode::CrashServer).then(|| tr!("A server that is down keeps its data.")),
        );
        let cuts_off = [FailureMode::Partition, FailureMode::PartitionSilent].iter().any(|it| self.faults.contains(it));
        sentences.extend(cuts_off.then(|| tr!("A client that is cut off from the lock can still reach the data.")));
        sentences.push(match self.file.is_standard {
            true => tr!(
                "Workload: {name} ({ttl} TTL, {work} of work), one fault per run, no model checker.",
                name = self.file.name,
                ttl = self.timing.ttl,
                work = self.timing.work
            ),
            false => tr!(
                "Tested with your steps, other arrivals and amounts, and one fault per run. The model checker searched the rows without a failure."
            ),
        });
        let count = self.cells().filter(|(_, cell)| cell.is_search_cut_short).count() as u64;
        sentences.extend((count > 0).then(|| {
            tr!("The search of {count} cell was cut short." | "The search of {count} cells was cut short.", count)
        }));
        join(sentences.into_iter().chain(self.file.notes.iter().cloned()))
    }

    /// Explains the checks, and names the searches that were cut short.
    fn background(&self) -> Text {
        let checks = [
            (
                Protection::Guard(Guard::Fencing),
                tr!(
                    "Fencing rejects an older token, and its client stops. It is as durable as its counter, which Redis can lose together with the lock."
                ),
            ),
            (
                Protection::Guard(Guard::Version),
                tr!("A version check rejects a changed value, and its client reads again and retries."),
            ),
            (Protection::Atomic, tr!("A conditional update is one UPDATE ... WHERE.")),
        ];
        let checks = checks.into_iter().filter(|(check, _)| self.rows.iter().any(|row| row.resource == *check));
        let cut_short = self.cells().filter(|(_, cell)| cell.is_search_cut_short).map(|(row, cell)| {
            tr!("Search cut short: {mechanism}, {fault}.", mechanism = row.title, fault = cell.fault.heading())
        });
        join(checks.map(|(_, text)| text).chain(cut_short))
    }
}

fn join(sentences: impl Iterator<Item = Text>) -> Text {
    sentences.reduce(|text, next| tr!("{text} {next}", text, next)).unwrap_or_default()
}

/// Returns whether a row has a quorum algorithm that leaves renewal to its libraries. They do it in different ways,
/// and beside a lock that renews, that decides a column.
fn is_renewed_by_libraries(row: &CompareRow) -> bool {
    locklab_locks::find(&row.lock).is_ok_and(|lock| {
        let is_quorum = matches!(lock.requires, ServerRequirement::IndependentRedis { .. });
        is_quorum && lock.category == LockCategory::Algorithm && !lock.has_watchdog(&BTreeMap::new())
    })
}

/// Groups the rows that have the same key, in the order of their first appearance.
pub(super) fn group<Key: PartialEq>(rows: Vec<&CompareRow>, key: impl Fn(&CompareRow) -> Key) -> Vec<Vec<&CompareRow>> {
    let mut groups: Vec<Vec<&CompareRow>> = Vec::new();
    for row in rows {
        match groups.iter_mut().find(|group| key(group[0]) == key(row)) {
            Some(group) => group.push(row),
            None => groups.push(vec![row]),
        }
    }
    groups
}

/// Names rows that have the same protection: `v4 Lua release`, `v3, v4` or `version: v5, etcd`.
pub(super) fn label(group: &[&CompareRow]) -> Text {
    let name = |row: &CompareRow| match locklab_locks::version(&row.lock) {
        // What this version survives depends on where its tokens come from.
        Some(version) if row.fencing_counter.is_some() => tr!("{version}, Redis counter", version),
        Some(version) if group.len() > 1 => Text::same(version),
        Some(_) | None => locklab_locks::display_name(&row.lock),
    };
    let names = group.iter().map(|row| name(row)).reduce(|names, next| tr!("{names}, {next}", names, next));
    let is_in_database = |lock: &LockSpec| lock.requires == ServerRequirement::Database;
    match group[0].resource {
        Protection::NOTHING if locklab_locks::lookup(&group[0].lock).is_some_and(is_in_database) => {
            tr!("{lock}, data elsewhere", lock = names.unwrap_or_default())
        }
        Protection::NOTHING => names.unwrap_or_default(),
        check => tr!("{check}: {locks}", check = check.heading(), locks = names.unwrap_or_default()),
    }
}
