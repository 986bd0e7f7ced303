//! Renders a parameter sweep: the intervals, a chart, a counterexample for each threshold and the bounds.

use locklab_core::api::envelope::{AxisValue, EnvelopeReport};
use locklab_core::explore::envelope::Outcome;
use locklab_core::i18n::{Language, Text};
use locklab_core::tr;
use locklab_core::view::svg::StyleSheet;

use super::{finish, reproduction, styled, to_json};
use crate::error::{CliError, Exit};
use crate::input::options::ChartFormat;
use crate::output::Output;
use crate::output::document::Document;
use crate::output::subject::subject;
use crate::output::terminal::{self, DIM, ERROR, SUCCESS, WARNING};

const SVG_WIDTH: u64 = 1_000;

/// Writes the report. The command succeeds if every interval has a known verdict.
pub fn write(
    report: &EnvelopeReport,
    format: ChartFormat,
    output: Output,
    language: Language,
) -> Result<Exit, CliError> {
    let text = match format {
        ChartFormat::Text => render(report, language),
        ChartFormat::Json => {
            let mut json = serde_json::json!(report);
            json["unit"] = if report.axis.is_time() { "microseconds" } else { "ppm" }.into();
            to_json(&json)
        }
        ChartFormat::Svg => report.chart(language).svg(language, SVG_WIDTH, StyleSheet::Embedded),
    };
    finish(output, &text, report.is_complete())
}

fn render(report: &EnvelopeReport, language: Language) -> String {
    let mut doc = Document::new(language);
    intervals(&mut doc, report);
    doc.line("");
    doc.line(&subject(&report.title, &report.scenario, &report.lock, language));
    doc.line("");
    doc.line(report.chart(language).text(language, terminal::width()).trim_end());
    for note in report.notes() {
        doc.line("");
        doc.paragraph(&note);
    }
    if !report.thresholds.is_empty() {
        doc.heading(&tr!("Counterexamples at the lowest violating value", "发生违例的最小取值及其反例"));
    }
    for threshold in &report.thresholds {
        let values =
            [report.axis.label(threshold.value)].into_iter().chain(threshold.second_axis.map(AxisValue::label));
        let (name, values) = (threshold.property.violation(), Text::join_clauses(values));
        doc.item("  ", &tr!("{name}: {values}", "{name}：{values}", name, values));
        reproduction(&mut doc, &threshold.counterexample);
    }
    doc.heading(&tr!("Search bounds at each point", "每个点的搜索范围"));
    report.bounds.iter().for_each(|bound| doc.item("  - ", &bound.description()));
    styled(&mut doc, DIM, &report.coverage());
    if let Some(reason) = report.stopped {
        let warning = tr!(
            "Incomplete ({reason}): some points were not fully searched.",
            "未完成（{reason}）：部分点尚未搜索完毕。",
            reason = reason.description()
        );
        styled(&mut doc, WARNING, &warning);
    }
    doc.finish()
}

fn intervals(doc: &mut Document, report: &EnvelopeReport) {
    doc.heading(&tr!("Verdicts by {axis}", "各{axis}下的结论", axis = report.axis.title()));
    for (second_axis, result) in report.by_property() {
        let style =
            if result.intervals.iter().all(|interval| interval.outcome == Outcome::Holds) { SUCCESS } else { ERROR };
        let line = tr!(
            "{property}{row}: {verdicts}",
            "{property}{row}：{verdicts}",
            property = format!("{style}{}{style:#}", doc.localize(&result.property.label())),
            row = second_axis.map(|fixed| tr!(" ({label})", "（{label}）", label = fixed.label())).unwrap_or_default(),
            verdicts = report.axis.describe_intervals(&result.intervals)
        );
        doc.item("  ", &line);
    }
}
