//! Renders a comparison as CSV, with one record per cell.

use locklab_core::compare::CompareReport;
use locklab_core::i18n::{Language, Localize};
use serde::Serialize;

use crate::output::data;

#[derive(Serialize)]
struct Record<'a> {
    mechanism: &'a str,
    lock: &'a str,
    resource: &'a str,
    fault: String,
    verdict: &'a str,
    runs: u32,
    corrupted: u32,
    stuck: u32,
    unavailable: u32,
    abandoned: u32,
    overlapped: u32,
    completed: u32,
    longest_wait_ms: u64,
    safe_up_to_ms: Option<u64>,
    reason: Option<String>,
    replay_code: Option<&'a str>,
}

pub(super) fn render(report: &CompareReport, language: Language) -> String {
    data::csv(report.cells().map(|(row, cell)| Record {
        mechanism: &row.mechanism,
        lock: &row.lock,
        resource: row.resource.name(),
        fault: cell.fault.name(),
        verdict: cell.result.verdict.name(),
        runs: cell.result.runs,
        corrupted: cell.result.corrupted,
        stuck: cell.result.stuck,
        unavailable: cell.result.unavailable,
        abandoned: cell.result.abandoned,
        overlapped: cell.result.overlapped,
        completed: cell.result.completed,
        longest_wait_ms: cell.result.longest_wait.as_millis(),
        safe_up_to_ms: cell.result.threshold.map(|threshold| threshold.safe.as_millis()),
        reason: cell.result.verdict.reason().map(|reason| reason.localize(language)),
        replay_code: cell.replay_code.as_deref(),
    }))
}
