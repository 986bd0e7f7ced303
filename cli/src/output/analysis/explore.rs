//! Renders search reports: the conclusion, the verdicts, the counterexamples and the bounds.

use locklab_core::api::ScenarioSource;
use locklab_core::api::explore::{ExploreReport, SearchVerdict};
use locklab_core::check::{Property, RunVerdict};
use locklab_core::explore::Bound;
use locklab_core::i18n::{Language, Text};
use locklab_core::tr;
use serde_json::json;

use super::{finish, group_by_key, reproduction, styled, to_json};
use crate::error::{CliError, Exit};
use crate::input::options::PlainFormat;
use crate::output::Output;
use crate::output::document::{Document, pad};
use crate::output::report::{cause_and_timeline, property_list};
use crate::output::subject::subject;
use crate::output::terminal::{DIM, ERROR, SUCCESS, WARNING};

const LABEL_WIDTH: usize = 12;

/// Writes one report per lock. Text is written as each search finishes, and JSON at the end.
pub struct SearchReporter {
    format: PlainFormat,
    output: Output,
    language: Language,
    reports: Vec<ExploreReport>,
}

impl SearchReporter {
    /// Creates an empty reporter.
    pub fn new(format: PlainFormat, output: Output, language: Language) -> SearchReporter {
        SearchReporter { format, output, language, reports: Vec::new() }
    }

    /// Adds the report of a search of `source`.
    pub fn add(&mut self, report: ExploreReport, source: &ScenarioSource) -> Result<(), CliError> {
        if self.format == PlainFormat::Text {
            let separator = if self.reports.is_empty() { "" } else { "\n" };
            self.output.write(&format!("{separator}{}", render(&report, source, self.language)?))?;
        }
        self.reports.push(report);
        Ok(())
    }

    /// Completes the output. The command succeeds only if the properties hold for every lock.
    pub fn finish(self) -> Result<Exit, CliError> {
        let text = match self.format {
            PlainFormat::Json => to_json(&json!({ "searches": self.reports })),
            PlainFormat::Text => compare_locks(&self.reports, self.language),
        };
        let verdicts_hold = self.reports.iter().all(|report| report.verdict == SearchVerdict::Holds);
        finish(self.output, &text, verdicts_hold && !self.reports.is_empty())
    }
}

fn render(report: &ExploreReport, source: &ScenarioSource, language: Language) -> Result<String, CliError> {
    let mut doc = Document::new(language);
    let style = match report.run_verdict {
        RunVerdict::DataCorrupted | RunVerdict::LockViolated => ERROR,
        RunVerdict::DataSafe | RunVerdict::Unknown | RunVerdict::NotTested => WARNING,
        RunVerdict::NoViolations => SUCCESS,
    };
    styled(&mut doc, style, &report.headline());
    doc.line(&subject(&report.title, &report.scenario, &report.lock, language));
    doc.paragraph(&report.coverage());
    if report.bounds.contains(&Bound::NoFaults) {
        let warning = tr!(
            "No faults were injected. To add some, use for example --faults pause=1,crash=1.",
            "未注入任何故障。如需注入，可使用 --faults pause=1,crash=1 等选项。"
        );
        styled(&mut doc, WARNING, &warning);
    }
    verdicts(&mut doc, report);
    if let Some((property, counterexample)) = report.counterexamples().next() {
        let (heading, name) = (report.counterexample_heading(), property.violation());
        doc.heading(&tr!("{heading}: {name}", "{heading}：{name}", heading, name));
        doc.item("  ", &counterexample.summary());
        if let Some(run) = counterexample.replay(source)?.checked() {
            cause_and_timeline(&mut doc, run);
        }
        counterexamples(&mut doc, report);
    }
    doc.heading(&tr!("Search bounds (the verdicts cover only these runs)", "搜索范围（结论仅适用于以下运行）"));
    report.bounds.iter().for_each(|bound| doc.item("  - ", &bound.description()));
    Ok(doc.finish())
}

fn verdicts(doc: &mut Document, report: &ExploreReport) {
    let violations = report.counterexamples().map(|(property, _)| {
        let text = tr!("{name} [{id}]", "{name} [{id}]", name = property.violation(), id = property.name());
        (tr!("Violation:", "违例："), ERROR, text)
    });
    let others = [
        (tr!("Unknown:", "无法判定："), WARNING, property_list(report.properties_with(SearchVerdict::Unknown))),
        (Text::default(), WARNING, report.untracked.clone().unwrap_or_default()),
        (tr!("Holds:", "成立："), SUCCESS, property_list(report.properties_with(SearchVerdict::Holds))),
        (tr!("Not tested:", "未经检验："), DIM, property_list(report.properties_with(SearchVerdict::NotApplicable))),
    ];
    doc.line("");
    for (label, style, text) in violations.chain(others) {
        doc.item(&format!("{style}{}{style:#}", pad(doc.localize(&label), LABEL_WIDTH)), &text);
    }
}

fn counterexamples(doc: &mut Document, report: &ExploreReport) {
    doc.heading(&tr!("Counterexample for each violation", "各项违例的反例"));
    let by_run = report.counterexamples().map(|(property, counterexample)| (counterexample, property.violation()));
    for (counterexample, names) in group_by_key(by_run) {
        let (names, summary) = (Text::join_clauses(names), counterexample.summary());
        doc.item("  ", &tr!("{names}: {summary}", "{names}：{summary}", names, summary));
        reproduction(doc, counterexample);
    }
    if report.counterexamples().any(|(_, counterexample)| counterexample.cost.choices() > 0) {
        let note = tr!(
            "A scheduling change is a non-default event order, latency or jitter. Only the replay code records it.",
            "调度变更指非默认的事件顺序、网络延迟或抖动，只记录在重放码中。"
        );
        doc.item("  ", &note);
    }
}

/// Lists the violations that all locks share and those that are specific to one lock.
fn compare_locks(reports: &[ExploreReport], language: Language) -> String {
    if reports.len() < 2 {
        return String::new();
    }
    let count =
        |property, verdict| reports.iter().filter(|report| report.properties_with(verdict).contains(&property)).count();
    // A lock with an unknown verdict might have the violation too.
    let violations = |report: &ExploreReport, locks: usize| {
        let mut properties = report.properties_with(SearchVerdict::Violated);
        properties.retain(|&property| {
            count(property, SearchVerdict::Violated) == locks && count(property, SearchVerdict::Unknown) == 0
        });
        properties
    };
    let mut rows = vec![(tr!("all locks", "所有锁"), violations(&reports[0], reports.len()))];
    rows.extend(
        reports.iter().map(|report| (tr!("only {lock}", "仅 {lock}", lock = report.lock), violations(report, 1))),
    );
    rows.retain(|(_, properties)| !properties.is_empty());
    if rows.is_empty() {
        return String::new();
    }
    let mut doc = Document::new(language);
    doc.heading(&tr!("Violations by lock", "各锁的违例对比"));
    for (locks, properties) in rows {
        let names = Text::join_clauses(properties.into_iter().map(Property::violation));
        doc.item("  ", &tr!("{locks}: {names}", "{locks}：{names}", locks, names));
    }
    format!("\n{}", doc.finish())
}
