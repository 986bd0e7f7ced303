//! Headings and notes for comparison tables.

use locklab_core::api::compare::{CompareCell, CompareReport, CompareRow};
use locklab_core::i18n::Text;
use locklab_core::tr;

pub fn cell_heading(row: &CompareRow, cell: &CompareCell) -> Text {
    tr!("{mechanism}: {fault}", mechanism = row.title, fault = cell.fault.title())
}

pub fn overhead_labels() -> [Text; 3] {
    [tr!("messages per acquisition"), tr!("round trips to acquire"), tr!("longest handover")]
}

pub fn verdict_note() -> Text {
    tr!("unsafe: data was corrupted. stuck: the lock stayed blocked after the fault, until someone deletes the key. \
         outage: the lock was unavailable only during the fault.")
}

pub fn overhead_note() -> Text {
    tr!("Overhead is measured without faults, with 1 ms latency and a retry every 200 ms. Messages include renewals \
         and the release. A handover lasts from a release to the next acquisition. In a heading, + names the \
         protection at the resource, and \"none\" means no lock.")
}

/// Returns a warning if the comparison was stopped early.
pub fn stop_warning(report: &CompareReport) -> Option<Text> {
    let cause = report.stopped?;
    Some(tr!(
        "Incomplete ({reason}): {skipped} of {total} combination of lock and fault was not tested"
            | "Incomplete ({reason}): {skipped} of {total} combinations of lock and fault were not tested",
        total = report.cells().count() as u64,
        reason = cause.description(),
        skipped = report.cells().filter(|(_, cell)| cell.is_skipped()).count() as u64
    ))
}
