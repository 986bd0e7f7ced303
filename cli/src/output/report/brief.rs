//! The compact reports of a run: one line of text, or one JUnit test case.

use locklab_core::api::{Outcome, RunResult};
use locklab_core::i18n::{Localize, Text};
use locklab_core::tr;
use locklab_core::view::document::{Document, Inline, Tone};
use unicode_width::UnicodeWidthStr;

use super::{Batch, Counts};
use crate::output::junit::{Case, Status};

/// Returns a run's pass/fail mark, scenario, lock and verdict.
pub fn line(result: &RunResult, batch: &Batch) -> Inline {
    let mark = match result.passed() {
        Some(true) => Tone::Success.text("✓"),
        Some(false) => Tone::Error.text("✗"),
        None => Tone::Muted.text("·"),
    };
    let pad = |name: &str, width: usize| format!("{name}{}", " ".repeat(width.saturating_sub(name.width())));
    let names = format!(" {}  {}  ", pad(&result.scenario, batch.scenario_width), pad(&result.lock, batch.lock_width));
    let (headline, tone) = result.headline();
    mark + names + tone.text(headline) + headline_details(result)
}

/// Adds the safety metrics of a run, unless all are zero.
pub fn safety_metrics(doc: &mut Document, result: &RunResult) {
    let metrics = result.checked().map(|run| run.report.metrics.safety_metrics()).unwrap_or_default();
    let list = Text::from_fn(|language| {
        let parts = metrics.iter().map(|(info, value)| format!("{} {}", info.name, value.localize(language)));
        Text::list(parts).localize(language)
    });
    if !metrics.is_empty() {
        doc.line(Inline::from("  ") + Tone::Muted.text(list));
    }
}

/// Returns the last line, such as `303 passed, 0 failed (201 scenarios; use -v for details)`.
pub fn summary(batch: &Batch, counts: &Counts, verbose: bool) -> Inline {
    let not_run = batch.runs - counts.total();
    let always = [(counts.passed, tr!("passed")), (counts.failed, tr!("failed"))];
    let if_nonzero = [(counts.not_applicable, tr!("not applicable")), (not_run, tr!("not run"))];
    let parts = always.into_iter().chain(if_nonzero.into_iter().filter(|(count, _)| *count > 0));
    let totals = Text::join_clauses(parts.map(|(count, label)| tr!("{n} {label}", n = count as u64, label)));
    let scenarios = tr!("{n} scenario" | "{n} scenarios", n = batch.scenarios as u64);
    let suffix =
        if verbose { tr!(" ({scenarios})", scenarios) } else { tr!(" ({scenarios}; use -v for details)", scenarios) };
    let tone = if counts.failed + not_run > 0 { Tone::Error } else { Tone::Strong };
    tone.text(totals) + Tone::Muted.text(suffix)
}

/// Converts a run to a test case. The class name is the scenario and the test name is the lock.
pub fn test_case(result: &RunResult, replay_flags: &str) -> Case {
    let status = match result.passed() {
        Some(false) => Status::Failed,
        Some(true) => Status::Passed,
        None => Status::Skipped,
    };
    let join = |texts: &[Text], separator| {
        Text::from_fn(|language| {
            texts.iter().map(|text| text.in_language(language)).collect::<Vec<_>>().join(separator)
        })
    };
    let message = join(&[result.headline().0, headline_details(result)], "");
    let mut case =
        Case { class: result.scenario.clone(), name: result.lock.clone(), status, message, ..Case::default() };
    if let Some(run) = result.checked() {
        let command = Text::same(run.replay_command(replay_flags).unwrap_or_default());
        case.output = Some(join(&[case.message.clone(), command], "\n"));
        case.details = run.explanation.texts();
        if !run.expectation.differences().is_empty() {
            case.message = join(run.expectation.differences(), "; ");
        }
    }
    case
}

/// Returns the suffix of a one-line headline: the violations, or the reason that the run was skipped.
fn headline_details(result: &RunResult) -> Text {
    let details = match &result.outcome {
        Outcome::NotApplicable { reason, .. } => reason.clone(),
        Outcome::Checked(run) if run.report.run_verdict.is_violation() => run.report.violation_names(),
        Outcome::Checked(_) => return Text::default(),
    };
    tr!(": {details}", details)
}
