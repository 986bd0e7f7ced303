//! Renders a risk report: the estimates, their sources, their convergence and their dependence on the TTL.

use locklab_core::api::risk::{PropertyRisk, RiskReport};
use locklab_core::api::subject;
use locklab_core::explore::risk::format_number;
use locklab_core::i18n::{Language, Localize, Text};
use locklab_core::tr;
use locklab_core::view::document::{Document, Inline, Table, Tone};
use locklab_core::view::svg::StyleSheet;

use super::group_by_key;
use crate::error::{CliError, Exit};
use crate::input::options::ChartFormat;
use crate::output::{Output, data, terminal};

const SVG_WIDTH: u64 = 900;

/// The width to which numbers of runs are right-aligned.
const RUNS_WIDTH: usize = "1,000,000".len();

/// Writes the report. The command succeeds if the estimate is conclusive, however high it is.
pub fn write(report: &RiskReport, format: ChartFormat, output: Output, language: Language) -> Result<Exit, CliError> {
    output.finish(&match format {
        ChartFormat::Text => terminal::render(&document(report, language), language),
        ChartFormat::Json => data::versioned_json(report),
        ChartFormat::Svg => {
            report.chart(&report.properties[0], language).svg(language, SVG_WIDTH, StyleSheet::Embedded)
        }
    })?;
    Ok(Exit::success_if(report.conclusive))
}

fn document(report: &RiskReport, language: Language) -> Document {
    let mut doc = Document::default();
    let (observed, unobserved): (Vec<_>, Vec<_>) =
        report.properties.iter().partition(|risk| risk.acquisition.probability.is_some());
    observed.into_iter().chain(unobserved).for_each(|risk| estimates(&mut doc, risk));
    doc.gap();
    doc.line(subject(&report.title, &report.scenario, &report.lock));
    if !report.model.is_empty() {
        doc.paragraph(Tone::Muted.text(tr!("Model: {model}", model = report.model)));
    }
    if !report.source.is_empty() {
        doc.paragraph(Tone::Muted.text(tr!("Data source: {source}", source = report.source)));
    }
    report.coverage.write(&mut doc);
    if let Some(advice) = precision_advice(report) {
        doc.gap();
        doc.paragraph(advice);
    }
    strata(&mut doc, report);
    if let Some(risk) = report.properties.iter().find(|risk| risk.acquisition.probability.is_some()) {
        convergence(&mut doc, risk);
        if !risk.ttl.is_empty() {
            let chart = report.chart(risk, language);
            doc.heading(&chart.title);
            doc.figure(&chart.text(language, terminal::width()));
        }
        counterexamples(&mut doc, report);
    }
    doc.gap();
    report.notes().iter().for_each(|note| doc.paragraph(Tone::Muted.text(note)));
    doc
}

fn estimates(doc: &mut Document, risk: &PropertyRisk) {
    let tone = if risk.acquisition.probability.is_some() { Tone::Error } else { Tone::Strong };
    let (name, id) = (risk.property.violation(), risk.property.name());
    let yearly = tr!(
        "{estimate}, out of {count} {contended}acquisitions",
        estimate = risk.year.description(),
        count = risk.acquisitions_per_year,
        contended = if risk.property.requires_contention() { tr!("contended ") } else { Text::default() }
    );
    let mut table = Table::listing();
    table.row(tr!("per acquisition"), [risk.acquisition.description()]);
    table.row(tr!("per year"), [yearly]);
    doc.section(tone.text(tr!("Risk of {name} [{id}]", name, id)), |doc| match risk.untested() {
        Some(reason) => doc.paragraph(Tone::Warning.text(reason)),
        None => doc.table(table),
    });
}

fn precision_advice(report: &RiskReport) -> Option<Text> {
    if let Some((stratum, suggested)) = report.suggested_runs() {
        return Some(tr!(
            "Most of the uncertainty comes from runs with {faults}: {runs} samples without a violation are too few to \
             rule one out. For a tighter estimate, use --runs {suggested}.",
            faults = stratum.title,
            runs = stratum.runs,
            suggested = suggested.to_string()
        ));
    }
    let unobserved = report.properties.iter().filter(|risk| risk.tested && risk.acquisition.probability.is_none());
    let names: Vec<Text> = unobserved.map(|risk| risk.property.violation()).collect();
    (!names.is_empty()).then(|| {
        tr!(
            "Not observed: {names}. This gives an upper bound, not a proof; ten times as many runs lower the bound \
             tenfold. To check whether a violation is possible at all, use locklab explore.",
            names = Text::join_clauses(names)
        )
    })
}

fn strata(doc: &mut Document, report: &RiskReport) {
    let mut table = Table::listing();
    table.header(tr!("Faults"), [tr!("Probability"), tr!("Samples"), tr!("Share of risk")]);
    for stratum in &report.strata {
        let cells: [Inline; 3] =
            [format_number(stratum.weight).into(), stratum.runs.into(), report.contribution(stratum).into()];
        table.row(&stratum.title, cells);
    }
    let duration = report.run_duration;
    doc.section(tr!("Sources of risk in a {duration} run", duration), |doc| doc.table(table));
}

fn convergence(doc: &mut Document, risk: &PropertyRisk) {
    let mut table = Table::listing();
    for point in &risk.convergence {
        let runs = Text::from_fn(|language| format!("{:>RUNS_WIDTH$}", point.runs.localize(language)));
        table.row(runs, [point.acquisition.description()]);
    }
    let name = risk.property.violation();
    doc.section(tr!("Convergence by number of runs: {name}", name), |doc| doc.table(table));
}

fn counterexamples(doc: &mut Document, report: &RiskReport) {
    let by_run =
        report.properties.iter().filter_map(|risk| Some((risk.replay_code.as_ref()?, risk.property.violation())));
    doc.section(tr!("Counterexamples"), |doc| {
        for (code, names) in group_by_key(by_run) {
            doc.paragraph(Text::join_clauses(names));
            doc.code(&format!("locklab replay {code}"));
        }
    });
}
