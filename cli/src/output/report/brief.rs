//! The compact text report: one line per run, followed by a summary.

use locklab_core::api::RunResult;
use locklab_core::i18n::{Language, Localize, Text};
use locklab_core::tr;

use super::{Batch, Counts, Options, messages};
use crate::output::document::pad;
use crate::output::terminal::{BOLD, DIM, ERROR, SUCCESS};

/// Renders a run's pass/fail mark, scenario, lock and verdict.
pub fn line(result: &RunResult, batch: &Batch, language: Language) -> String {
    let mark = match result.passed() {
        Some(true) => format!("{SUCCESS}✓{SUCCESS:#}"),
        Some(false) => format!("{ERROR}✗{ERROR:#}"),
        None => format!("{DIM}·{DIM:#}"),
    };
    let (headline, style) = messages::headline(result);
    format!(
        "{mark} {}  {}  {style}{}{style:#}{}\n",
        pad(&result.scenario, batch.scenario_width),
        pad(&result.lock, batch.lock_width),
        headline.in_language(language),
        messages::headline_details(result).in_language(language),
    )
}

/// Renders the safety metrics of a run, or returns `None` if all are zero.
pub fn safety_metrics(result: &RunResult, language: Language) -> Option<String> {
    let metrics = result.checked()?.report.metrics.safety_metrics();
    let list = Text::list(metrics.iter().map(|(info, value)| format!("{} {}", info.name, value.localize(language))));
    (!metrics.is_empty()).then(|| format!("  {DIM}{}{DIM:#}\n", list.in_language(language)))
}

/// Renders the last line, such as `303 passed, 0 failed (201 scenarios; use -v for details)`.
pub fn summary(batch: &Batch, counts: &Counts, options: &Options) -> String {
    let not_run = batch.runs - counts.total();
    let always = [(counts.passed, tr!("passed", "通过")), (counts.failed, tr!("failed", "失败"))];
    let if_nonzero = [
        (counts.without_expectation, tr!("without an expectation", "未设预期")),
        (counts.not_applicable, tr!("not applicable", "不适用")),
        (not_run, tr!("not run", "未运行")),
    ];
    let parts = always.into_iter().chain(if_nonzero.into_iter().filter(|(count, _)| *count > 0));
    let totals =
        Text::join_clauses(parts.map(|(count, label)| tr!("{n} {label}", "{n} 次{label}", n = count as u64, label)));
    let scenarios = match batch.scenarios {
        1 => tr!("1 scenario", "1 个场景"),
        count => tr!("{n} scenarios", "{n} 个场景", n = count as u64),
    };
    let suffix = if options.verbose {
        tr!(" ({scenarios})", "（{scenarios}）", scenarios)
    } else {
        tr!(" ({scenarios}; use -v for details)", "（{scenarios}；使用 -v 查看详情）", scenarios)
    };
    let style = if counts.failed + not_run > 0 { ERROR } else { BOLD };
    let (totals, suffix) = (totals.in_language(options.language), suffix.in_language(options.language));
    format!("\n{style}{totals}{style:#}{DIM}{suffix}{DIM:#}\n")
}
