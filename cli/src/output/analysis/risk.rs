//! Renders a risk report: the estimates, their sources, their convergence and their dependence on the TTL.

use locklab_core::api::risk::{PropertyRisk, RiskReport};
use locklab_core::explore::risk::format_number;
use locklab_core::i18n::{Language, Localize, Text};
use locklab_core::tr;
use locklab_core::view::svg::StyleSheet;
use unicode_width::UnicodeWidthStr;

use super::{finish, group_by_key, styled, to_json};
use crate::error::{CliError, Exit};
use crate::input::options::ChartFormat;
use crate::output::Output;
use crate::output::document::{Document, pad};
use crate::output::subject::subject;
use crate::output::terminal::{self, BOLD, DIM, ERROR};

const SVG_WIDTH: u64 = 900;

/// Writes the report. The command succeeds if sampling was not stopped early.
pub fn write(report: &RiskReport, format: ChartFormat, output: Output, language: Language) -> Result<Exit, CliError> {
    let text = match format {
        ChartFormat::Text => render(report, language),
        ChartFormat::Json => to_json(report),
        ChartFormat::Svg => {
            report.chart(&report.properties[0], language).svg(language, SVG_WIDTH, StyleSheet::Embedded)
        }
    };
    finish(output, &text, report.stopped.is_none())
}

fn render(report: &RiskReport, language: Language) -> String {
    let mut doc = Document::new(language);
    let (observed, unobserved): (Vec<_>, Vec<_>) =
        report.properties.iter().partition(|risk| risk.acquisition.probability.is_some());
    observed.into_iter().chain(unobserved).for_each(|risk| estimates(&mut doc, risk));
    doc.line("");
    doc.line(&subject(&report.title, &report.scenario, &report.lock, language));
    if !report.model.is_empty() {
        styled(&mut doc, DIM, &tr!("Model: {model}", "模型：{model}", model = report.model));
    }
    if !report.source.is_empty() {
        styled(&mut doc, DIM, &tr!("Data source: {source}", "数据来源：{source}", source = report.source));
    }
    if let Some(advice) = precision_advice(report) {
        doc.line("");
        doc.paragraph(&advice);
    }
    strata(&mut doc, report);
    if let Some(risk) = report.properties.iter().find(|risk| risk.acquisition.probability.is_some()) {
        convergence(&mut doc, risk);
        if !risk.ttl.is_empty() {
            let chart = report.chart(risk, language);
            doc.heading(&Text::same(&chart.title));
            doc.line(chart.text(language, terminal::width()).trim_end());
        }
        counterexamples(&mut doc, report);
    }
    doc.line("");
    report.notes().iter().for_each(|note| styled(&mut doc, DIM, note));
    doc.finish()
}

fn estimates(doc: &mut Document, risk: &PropertyRisk) {
    let style = if risk.acquisition.probability.is_some() { ERROR } else { BOLD };
    let (name, id) = (risk.property.violation(), risk.property.name());
    styled(doc, style, &tr!("Risk of {name} [{id}]", "{name}的风险 [{id}]", name, id));
    let yearly = tr!(
        "{estimate}, out of {count} {contended}acquisitions",
        "{estimate}，按 {count} 次{contended}获取计算",
        estimate = risk.year.description(),
        count = risk.acquisitions_per_year,
        contended =
            if risk.property.requires_contention() { tr!("contended ", "有竞争的") } else { Text::default() }
    );
    doc.item(doc.localize(&tr!("  per acquisition  ", "  每次获取  ")), &risk.acquisition.description());
    doc.item(doc.localize(&tr!("  per year         ", "  每年次数  ")), &yearly);
}

fn precision_advice(report: &RiskReport) -> Option<Text> {
    if let Some((stratum, suggested)) = report.suggested_runs() {
        return Some(tr!(
            "Most of the uncertainty comes from runs with {faults}: {runs} samples without a violation are too few to \
             rule one out. For a tighter estimate, use --runs {suggested}.",
            "不确定性主要来自“{faults}”这类运行：{runs} 个样本中没有违例，还不足以排除风险。要得到更精确的估计，请使用 --runs {suggested}。",
            faults = stratum.title,
            runs = stratum.runs,
            suggested = suggested.to_string()
        ));
    }
    let unobserved = report.properties.iter().filter(|risk| risk.acquisition.probability.is_none());
    let names: Vec<Text> = unobserved.map(|risk| risk.property.violation()).collect();
    (!names.is_empty()).then(|| {
        tr!(
            "Not observed: {names}. This gives an upper bound, not a proof; ten times as many runs lower the bound \
             tenfold. To check whether a violation is possible at all, use locklab explore.",
            "未观察到：{names}。这只给出上限，不是证明；运行次数增至十倍，上限降为十分之一。要检查是否可能发生违例，请使用 locklab explore。",
            names = Text::join_clauses(names)
        )
    })
}

fn strata(doc: &mut Document, report: &RiskReport) {
    doc.heading(&tr!(
        "Sources of risk in a {duration} run",
        "风险来源（每次运行 {duration}）",
        duration = report.run_duration
    ));
    let mut rows = vec![[
        tr!("Faults", "故障"),
        tr!("Probability", "概率"),
        tr!("Samples", "样本数"),
        tr!("Share of risk", "风险占比"),
    ]];
    for stratum in &report.strata {
        let (probability, samples) = (Text::same(format_number(stratum.weight)), format_count(stratum.runs));
        rows.push([stratum.title.clone(), probability, samples, report.contribution(stratum)]);
    }
    let widths = [0, 1, 2].map(|column| rows.iter().map(|row| doc.localize(&row[column]).width()).max().unwrap_or(0));
    for [cells @ .., contribution] in &rows {
        let prefix: String = cells.iter().zip(widths).map(|(cell, width)| pad(doc.localize(cell), width + 2)).collect();
        doc.item(&format!("  {prefix}"), contribution);
    }
}

fn convergence(doc: &mut Document, risk: &PropertyRisk) {
    let name = risk.property.violation();
    doc.heading(&tr!("Convergence by number of runs: {name}", "估计值随运行次数的收敛：{name}", name));
    for point in &risk.convergence {
        doc.item(&format!("  {:>9}  ", doc.localize(&format_count(point.runs))), &point.acquisition.description());
    }
}

fn counterexamples(doc: &mut Document, report: &RiskReport) {
    doc.heading(&tr!("Counterexamples", "反例"));
    let by_run =
        report.properties.iter().filter_map(|risk| Some((risk.replay_code.as_ref()?, risk.property.violation())));
    for (code, names) in group_by_key(by_run) {
        doc.item("  ", &Text::join_clauses(names));
        doc.code(&format!("locklab replay {code}"));
    }
}

fn format_count(count: u64) -> Text {
    Text::from_fn(|language| count.localize(language))
}
