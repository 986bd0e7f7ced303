//! Renders a parameter sweep: the intervals, a chart, a counterexample for each threshold and the bounds.

use locklab_core::api::envelope::{AxisValue, EnvelopeReport};
use locklab_core::api::subject;
use locklab_core::explore::envelope::Outcome;
use locklab_core::i18n::{Language, Text};
use locklab_core::tr;
use locklab_core::view::document::{Document, Tone};
use locklab_core::view::svg::StyleSheet;

use super::reproduction;
use crate::error::{CliError, Exit};
use crate::input::options::ChartFormat;
use crate::output::{Output, data, terminal};

const SVG_WIDTH: u64 = 1_000;

/// Writes the report. The command succeeds if the sweep is conclusive, wherever its thresholds lie.
pub fn write(
    report: &EnvelopeReport,
    format: ChartFormat,
    output: Output,
    language: Language,
) -> Result<Exit, CliError> {
    output.finish(&match format {
        ChartFormat::Text => terminal::render(&document(report, language), language),
        ChartFormat::Json => {
            let mut json = serde_json::json!(report);
            json["unit"] = if report.axis.is_time() { "microseconds" } else { "ppm" }.into();
            data::versioned_json(&json)
        }
        ChartFormat::Svg => report.chart(language).svg(language, SVG_WIDTH, StyleSheet::Embedded),
    })?;
    Ok(Exit::success_if(report.conclusive))
}

fn document(report: &EnvelopeReport, language: Language) -> Document {
    let mut doc = Document::default();
    doc.section(tr!("Verdicts by {axis}", axis = report.axis.title()), |doc| intervals(doc, report));
    doc.gap();
    doc.line(subject(&report.title, &report.scenario, &report.lock));
    report.coverage.write(&mut doc);
    doc.gap();
    doc.figure(&report.chart(language).text(language, terminal::width()));
    for note in report.notes() {
        doc.gap();
        doc.paragraph(note);
    }
    doc.section(tr!("Counterexamples at the lowest violating value"), |doc| {
        for threshold in &report.thresholds {
            let values =
                [report.axis.label(threshold.value)].into_iter().chain(threshold.second_axis.map(AxisValue::label));
            let (name, values) = (threshold.property.violation(), Text::join_clauses(values));
            doc.paragraph(tr!("{name}: {values}", name, values));
            reproduction(doc, &threshold.counterexample);
        }
    });
    let bounds = report.bounds.iter().map(|bound| bound.description());
    doc.section(tr!("Search bounds at each point"), |doc| doc.bullets(bounds));
    doc.paragraph(Tone::Muted.text(report.extent()));
    if let Some(reason) = report.stopped {
        doc.paragraph(
            Tone::Warning.text(tr!(
                "Incomplete ({reason}): some points were not fully searched.",
                reason = reason.description()
            )),
        );
    }
    doc
}

fn intervals(doc: &mut Document, report: &EnvelopeReport) {
    for (second_axis, result) in report.by_property() {
        let tone = match result.intervals.iter().map(|interval| interval.outcome).max() {
            Some(Outcome::Holds) => Tone::Success,
            Some(Outcome::NotTested) => Tone::Warning,
            _ => Tone::Error,
        };
        let verdicts = tr!(
            "{row}: {verdicts}",
            row = second_axis.map(|fixed| tr!(" ({label})", label = fixed.label())).unwrap_or_default(),
            verdicts = report.axis.describe_intervals(&result.intervals)
        );
        doc.paragraph(tone.text(result.property.label()) + verdicts);
    }
}
