//! The table of what each mechanism of a comparison costs.

use locklab_history::time::{Rounded, Span};
use locklab_i18n::{Text, tr};
use locklab_view::document::{Document, Inline, Table, TextTone};

use super::tables::{group, label};
use super::{CompareReport, CompareRow, ComparedFile};
use crate::{Price, Servers};

const COLUMNS: usize = 7;
/// The column of the operations per second. Those after it are only in a full report.
const RATE: usize = 3;

impl CompareReport {
    pub(super) fn write_price(&self, doc: &mut Document) {
        let priced = Vec::from_iter(self.rows.iter().filter(|row| row.price.is_some()));
        let (free_checks, listed): (Vec<_>, Vec<_>) = priced.into_iter().partition(|row| self.has_price_of_lock(row));
        if listed.is_empty() {
            return;
        }
        let ComparedFile { round_trip, priced_work: work, clients, is_standard, .. } = self.file;
        let heading = match round_trip {
            Span::ZERO => tr!("The price"),
            _ => tr!(
                "Simulated price: {clients} client, {round_trip} round trips, {work} of work"
                    | "Simulated price: {clients} clients, {round_trip} round trips, {work} of work",
                n = clients,
                clients,
                round_trip,
                work
            ),
        };
        doc.heading(if free_checks.is_empty() {
            heading
        } else {
            tr!("{heading} (other checks add nothing)", heading)
        });
        // Without a latency, the rate would only restate the work.
        let is_shown =
            |column: &usize| if *column == RATE { round_trip > Span::ZERO } else { *column < RATE || doc.is_full() };
        let columns = Vec::from_iter((0..COLUMNS).filter(is_shown));
        let operations = listed.iter().flat_map(|row| &row.price).map(|price| price.usage.completed).max();
        let cells = |row: &CompareRow| {
            let all = price_cells(row, operations.unwrap_or_default());
            Vec::from_iter(all.iter().flat_map(|all| columns.iter().map(|column| all[*column].clone())))
        };
        let mut table = Table::matrix();
        table.header("", columns.iter().map(|column| price_headings()[*column].clone()));
        for group in group(listed, |row| (row.resource, cells(row))) {
            table.row(label(&group), cells(group[0]));
        }
        doc.table(table);
        if is_standard {
            doc.in_full(|doc| {
                doc.paragraph(tr!(
                    "A lock that polls does so every {polling}, and servers take no time.",
                    polling = Price::polling(work)
                ))
            });
        }
    }

    /// Returns whether a row has a check that costs nothing: the report has the same figures for its lock alone, or
    /// for another lock on the same servers.
    fn has_price_of_lock(&self, row: &CompareRow) -> bool {
        let figures = |row: &CompareRow| price_cells(row, 0);
        let has_same_price = |other: &CompareRow| match (figures(row), figures(other)) {
            (Some([servers, own @ ..]), Some([other_servers, others @ ..])) => {
                own == others && (other.lock == row.lock || servers == other_servers)
            }
            _ => false,
        };
        !row.is_alone() && self.rows.iter().any(|other| other.is_alone() && has_same_price(other))
    }
}

fn price_headings() -> [Text; COLUMNS] {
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

/// Returns the values for [`price_headings`]. `operations` is the most that any mechanism completed.
fn price_cells(row: &CompareRow, operations: u64) -> Option<[Inline; COLUMNS]> {
    let price = row.price.as_ref()?;
    let crowd = price.usage;
    let per_operation = |count| Inline::from(decimal(crowd.tenths_per_operation(count)));
    Some([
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
        match operations {
            total if crowd.completed < total => {
                TextTone::Warning.text(tr!("only {done} of {total}", done = crowd.completed, total))
            }
            // Only the store limits it: updates of one row wait for each other's commits, which take no time here.
            _ if !row.has_lock() && row.resource.is_atomic() => TextTone::Muted.text(tr!("not simulated")),
            _ => rate(crowd.throughput()),
        },
        Rounded(price.longest_wait).into(),
        per_operation(crowd.commands),
        per_operation(crowd.rejected_writes),
    ])
}

/// Writes 45 tenths as `4.5`, and 40 as `4`.
fn decimal(tenths: u64) -> String {
    format!("{}.{}", tenths / 10, tenths % 10).trim_end_matches(".0").to_owned()
}

/// Writes a rate as a whole number or, below 10, with decimals.
fn rate(per_second: f64) -> Inline {
    match per_second {
        _ if !per_second.is_finite() => "-".into(),
        10.0.. => (per_second.round() as u64).into(),
        1.0.. => format!("{per_second:.1}").into(),
        0.1.. => format!("{per_second:.2}").into(),
        _ => format!("{per_second:.4}").into(),
    }
}
