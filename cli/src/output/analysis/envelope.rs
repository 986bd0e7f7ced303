//! Renders a parameter sweep: the intervals, a chart, a counterexample for each threshold and the bounds.

use locklab_core::api::envelope::{AxisValue, EnvelopeReport, PropertyIntervals, Threshold};
use locklab_core::api::subject;
use locklab_core::i18n::{Language, Text};
use locklab_core::search::envelope::Outcome;
use locklab_core::tr;
use locklab_core::view::document::{Document, Extent, Inline, Priority, Tone};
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
    extent: Extent,
    output: Output,
    language: Language,
) -> Result<Exit, CliError> {
    output.finish(&match format {
        ChartFormat::Text => terminal::render(&document(report, extent, language), language),
        ChartFormat::Json => {
            let mut json = serde_json::json!(report);
            json["unit"] = if report.axis.is_time() { "microseconds" } else { "ppm" }.into();
            data::versioned_json(&json)
        }
        ChartFormat::Svg => report.chart(language).svg(language, SVG_WIDTH, StyleSheet::Embedded),
    })?;
    Ok(Exit::success_if(report.conclusive))
}

fn document(report: &EnvelopeReport, extent: Extent, language: Language) -> Document {
    let mut doc = Document::new(extent);
    let verdicts = |doc: &mut Document| {
        doc.section(tr!("Verdicts by {axis}", axis = report.axis.title()), |doc| intervals(doc, report));
    };
    // A map of two parameters has a line for each row and property, which its chart shows as well.
    if report.rows.len() > 1 {
        doc.if_room(Priority::Low, verdicts);
    } else {
        verdicts(&mut doc);
    }
    doc.gap();
    doc.line(subject(&report.title, &report.scenario, &report.lock));
    report.coverage.write_situations(&mut doc);
    report.coverage.write_ignored(&mut doc);
    doc.gap();
    write_chart(&mut doc, report, language);
    for note in report.notes() {
        doc.gap();
        doc.paragraph(note);
    }
    doc.section(tr!("Counterexamples at the lowest violating value"), |doc| {
        for threshold in &report.thresholds {
            doc.if_room(Priority::High, |doc| {
                doc.paragraph(tr!(
                    "{name}: {values}",
                    name = threshold.property.violation(),
                    values = point(report, threshold)
                ));
                reproduction(doc, &threshold.counterexample);
            });
        }
    });
    let bounds = report.bounds.iter().map(|bound| bound.description());
    doc.if_room(Priority::Low, |doc| doc.section(tr!("Search bounds at each point"), |doc| doc.bullets(bounds)));
    doc.paragraph(Tone::Muted.text(report.extent()));
    if let Some(reason) = report.stopped {
        doc.paragraph(
            Tone::Warning.text(tr!(
                "Incomplete ({reason}): some points were not fully searched.",
                reason = reason.description()
            )),
        );
    }
    doc.conclude(conclusion(report));
    doc
}

/// Names the parameter values of a threshold.
fn point(report: &EnvelopeReport, threshold: &Threshold) -> Text {
    let values = [report.axis.label(threshold.value)].into_iter().chain(threshold.second_axis.map(AxisValue::label));
    Text::join_clauses(values)
}

/// Adds the chart. If it does not fit, it is reduced to one property: the first that is violated, or else the first.
fn write_chart(doc: &mut Document, report: &EnvelopeReport, language: Language) {
    let full = report.chart(language);
    let rows = report.rows.len();
    // The chart has the strips of one property after another.
    let first_violated = report.by_property().position(|(_, result)| is_violated(result)).unwrap_or(0);
    let mut short = full.clone();
    short.strips = full.strips.iter().skip(first_violated / rows * rows).take(rows).cloned().collect();
    doc.shortenable(
        Priority::High,
        |doc| doc.figure(&short.text(language, terminal::width())),
        |doc| doc.figure(&full.text(language, terminal::width())),
    );
}

fn is_violated(result: &PropertyIntervals) -> bool {
    result.intervals.iter().any(|interval| interval.outcome == Outcome::Violated)
}

/// Gives the lowest value at which a property is violated, and the lowest at which the data is corrupted.
fn conclusion(report: &EnvelopeReport) -> Inline {
    let lowest = report.thresholds.iter().min_by_key(|threshold| threshold.value);
    let corrupting = report.thresholds.iter().filter(|threshold| threshold.counterexample.corrupts_data);
    let first_violated = report.by_property().find(|(_, result)| is_violated(result));
    let finding = match (lowest, first_violated) {
        (Some(lowest), _) => {
            let values = point(report, lowest);
            let name = lowest.property.violation();
            let violation = tr!("Lowest violating value: {values} ({name})", values, name);
            match corrupting.min_by_key(|threshold| threshold.value) {
                Some(lowest) => {
                    tr!("{violation}; data corrupted at {values}", violation, values = point(report, lowest))
                }
                None => violation,
            }
        }
        // Thresholds come from one row of a map only.
        (None, Some((fixed, result))) => {
            let values = Text::join_clauses(fixed.map(AxisValue::label));
            tr!("Violated in other rows, for example with {values}: {name}", values, name = result.property.violation())
        }
        (None, None) if report.conclusive => {
            return Tone::Success.text(tr!("No violation in this range, within the search bounds"));
        }
        (None, None) => return Tone::Warning.text(tr!("Inconclusive: some points were not decided or not tested")),
    };
    let caveat = if report.conclusive { Text::default() } else { tr!(" (the sweep is incomplete)") };
    Tone::Error.text(finding) + Tone::Warning.text(caveat)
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
