//! The three parts of a comparison's report: the locks alone, the checks in the store, and the price.
//!
//! Like is compared with like, so a lock alone never shares a table with a lock that has a check behind it. Nothing is
//! added up: the faults are neither equally likely nor equally harmful.

use locklab_compare::{
    CellVerdict, Crowd, FailureMode, Price, Protection, ROUND_TRIP, Servers, Usage, counter_note, failover_note,
    workload_note,
};
use locklab_history::Guard;
use locklab_history::time::{Rounded, Span};
use locklab_i18n::{Text, tr};
use locklab_view::document::{Chart, Document, Inline, Series, Table, TextTone};

use super::{CompareCell, CompareReport, CompareRow};

/// Returns the anchor to which a cell links in HTML, if there is one.
pub type CellLink<'a> = &'a dyn Fn(&CompareRow, &CompareCell) -> Option<String>;

impl CompareReport {
    /// Adds the tables with their notes and, on a web page, the plots.
    pub fn write_tables(&self, doc: &mut Document, link: CellLink) {
        let (alone, checked): (Vec<_>, Vec<_>) = self.rows.iter().partition(|row| row.is_alone());
        let all_columns = Vec::from_iter(0..self.faults.len());
        if !alone.is_empty() {
            doc.heading(tr!("The lock alone"));
            doc.table(self.verdict_table(alone.into_iter().map(|row| vec![row]).collect(), &all_columns, link));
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
            let verdicts = |row: &CompareRow| Vec::from_iter(row.cells.iter().map(|it| it.result.verdict.name()));
            doc.table(self.verdict_table(group(checked, |row| (row.resource, verdicts(row))), &kept, link));
        }
        doc.paragraph(self.legend());
        if doc.is_full() {
            self.write_background(doc);
        }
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
    fn verdict_table(&self, groups: Vec<Vec<&CompareRow>>, columns: &[usize], link: CellLink) -> Table {
        let mut table = Table::matrix();
        table.header("", columns.iter().map(|column| self.faults[*column].heading()));
        for group in groups {
            let cells = columns.iter().map(|column| &group[0].cells[*column]).map(|cell| {
                let word = cell.tone().text(cell.result.verdict.title());
                match link(group[0], cell) {
                    Some(anchor) => word.link(anchor, cell.result.summary()),
                    None => word,
                }
            });
            table.row(label(&group), cells);
        }
        table
    }

    /// Explains the words that the tables use, and says what was tested.
    fn legend(&self) -> Text {
        let words = [
            (CellVerdict::Corrupted, tr!("unsafe: data is corrupted.")),
            (CellVerdict::Stuck, tr!("stuck: until an operator steps in.")),
            (CellVerdict::Unavailable, tr!("outage: until the fault ends.")),
            (CellVerdict::Rejected, tr!("rejected: the data is safe, but some work is never done.")),
        ];
        let is_used = |verdict: &CellVerdict| self.cells().any(|(_, cell)| cell.result.verdict == *verdict);
        let mut sentences = Vec::from_iter(words.into_iter().filter(|(word, _)| is_used(word)).map(|(_, text)| text));
        if self.cells().any(|(_, cell)| matches!(cell.result.verdict, CellVerdict::NotApplicable { .. })) {
            sentences.push(tr!("n/a: cannot happen here."));
        }
        if self.cells().any(|(_, cell)| matches!(cell.result.verdict, CellVerdict::NotModelled { .. })) {
            sentences.push(tr!("not modelled: it can, but Locklab cannot inject it."));
        }
        let checks = [
            (Protection::Guard(Guard::Fencing), tr!("fencing rejects an older token.")),
            (Protection::Guard(Guard::Version), tr!("version rejects a changed value, and the client retries.")),
            (Protection::Atomic, tr!("conditional is one UPDATE ... WHERE.")),
        ];
        let checks = checks.into_iter().filter(|(check, _)| self.rows.iter().any(|row| row.resource == *check));
        sentences.extend(checks.map(|(_, text)| text));
        sentences.push(workload_note(self.timing));
        sentences.into_iter().reduce(|text, next| tr!("{text} {next}", text, next)).unwrap_or_default()
    }

    fn write_background(&self, doc: &mut Document) {
        if self.rows.iter().any(|row| row.resource.guard().detects_conflicts()) {
            doc.paragraph(tr!("After a conflict with a version, a client reads again and retries. After a rejected \
                               token it stops, because it no longer holds the lock."));
        }
        if self.rows.iter().any(|row| row.fencing_counter.is_some()) {
            doc.paragraph(counter_note());
        }
        if self.faults.contains(&FailureMode::Failover) {
            doc.paragraph(failover_note(self.timing));
        }
    }

    fn write_price(&self, doc: &mut Document) {
        let priced = Vec::from_iter(self.rows.iter().filter(|row| row.price.is_some()));
        let (free_checks, listed): (Vec<_>, Vec<_>) = priced.into_iter().partition(|row| self.has_price_of_lock(row));
        if listed.is_empty() {
            return;
        }
        let clients = u32::from(Price::QUOTED_CLIENTS);
        doc.heading(tr!("The price (the last four columns are for {clients} clients on one key)", clients));
        let mut table = Table::matrix();
        table.header("", price_headings());
        for group in group(listed.clone(), |row| (row.resource, row.price.as_ref().map(price_cells))) {
            table.row(label(&group), group[0].price.iter().flat_map(price_cells));
        }
        doc.table(table);
        let note = tr!(
            "Simulated with {round_trip} round trips, {work} of work and polling every {polling}, on servers with \
             unlimited CPU and no delay for disks or consensus.",
            round_trip = ROUND_TRIP,
            work = Price::WORK,
            polling = Price::POLLING
        );
        doc.paragraph(match free_checks.is_empty() {
            true => note,
            false => tr!("{note} A check that is not listed costs nothing extra.", note),
        });
        doc.chart(chart(tr!("Completed operations per second"), &listed, |usage| usage.throughput() * 10));
        doc.chart(chart(tr!("Commands per operation"), &listed, |usage| usage.tenths_per_operation(usage.commands)));
    }

    /// Returns whether a row has a check that costs nothing, and the report has its lock without one.
    fn has_price_of_lock(&self, row: &CompareRow) -> bool {
        let figures = |row: &CompareRow| row.price.as_ref().map(price_cells);
        let mut alone = self.rows.iter().filter(|other| other.is_alone() && other.lock == row.lock);
        !row.is_alone() && alone.any(|other| figures(other) == figures(row))
    }
}

impl CompareCell {
    /// Returns the color of its verdict. Red is for what outlasts the fault.
    pub fn tone(&self) -> TextTone {
        match self.result.verdict {
            CellVerdict::Safe => TextTone::Success,
            CellVerdict::Corrupted | CellVerdict::HalfDone | CellVerdict::Stuck => TextTone::Error,
            CellVerdict::Unavailable | CellVerdict::Rejected | CellVerdict::NotTested { .. } | CellVerdict::Unknown => {
                TextTone::Warning
            }
            CellVerdict::NotApplicable { .. } | CellVerdict::NotModelled { .. } => TextTone::Muted,
        }
    }
}

/// Groups the rows that have the same key, in the order of their first appearance.
fn group<Key: PartialEq>(rows: Vec<&CompareRow>, key: impl Fn(&CompareRow) -> Key) -> Vec<Vec<&CompareRow>> {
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
fn label(group: &[&CompareRow]) -> Text {
    let name = |row: &CompareRow| match locklab_locks::version(&row.lock) {
        // The version that adds a counter is known by the check that it is for.
        Some(version) if group.len() > 1 && row.fencing_counter.is_none() => Text::same(version),
        Some(_) | None => locklab_locks::display_name(&row.lock),
    };
    let names = group.iter().map(|row| name(row)).reduce(|names, next| tr!("{names}, {next}", names, next));
    match group[0].resource {
        Protection::NOTHING => names.unwrap_or_default(),
        check => tr!("{check}: {locks}", check = check.heading(), locks = names.unwrap_or_default()),
    }
}

fn price_headings() -> [Text; 7] {
    [
        tr!("extra servers"),
        tr!("round trips"),
        tr!("wait after a crash"),
        tr!("ops per second"),
        tr!("longest wait"),
        tr!("commands per op"),
        tr!("rejected per op"),
    ]
}

/// Returns the values for [`price_headings`].
fn price_cells(price: &Price) -> [Inline; 7] {
    let crowd = price.quoted();
    let per_operation = |count| Inline::from(decimal(crowd.tenths_per_operation(count)));
    [
        match &price.servers {
            Some(servers) if servers.service == Servers::DATABASE => {
                tr!("{count} database", count = u32::from(servers.count)).into()
            }
            Some(servers) => format!("{} {}", servers.count, servers.service).into(),
            None => tr!("servers" => "none").into(),
        },
        price.round_trips.into(),
        match price.blocked_after_crash {
            Some(Span::ZERO) => tr!("wait" => "none").into(),
            Some(wait) => Rounded(wait).into(),
            None => tr!("for ever").into(),
        },
        // A mechanism that drops work would look fast.
        match u64::from(Price::QUOTED_CLIENTS) * u64::from(Price::OPERATIONS) {
            total if crowd.completed < total => {
                TextTone::Warning.text(tr!("only {done} of {total}", done = crowd.completed, total))
            }
            _ => crowd.throughput().into(),
        },
        Rounded(crowd.longest_wait).into(),
        per_operation(crowd.commands),
        per_operation(crowd.rejected_writes),
    ]
}

/// Writes 45 tenths as `4.5`, and 40 as `4`.
fn decimal(tenths: u64) -> String {
    format!("{}.{}", tenths / 10, tenths % 10).trim_end_matches(".0").to_owned()
}

/// Plots a figure, given in tenths, against the number of clients. Rows with the same curve share it.
fn chart(title: Text, rows: &[&CompareRow], tenths: impl Fn(&Usage) -> u64) -> Chart {
    let points = |row: &CompareRow| {
        let crowds = row.price.iter().flat_map(|price| &price.crowds);
        Vec::from_iter(crowds.map(|Crowd { clients, usage }| (u64::from(*clients), tenths(usage))))
    };
    let groups = group(rows.to_vec(), |row| (row.resource, points(row)));
    let series = groups.iter().map(|group| Series { name: label(group), points: points(group[0]) });
    Chart { title, x_label: tr!("clients on one key"), series: series.collect() }
}
