//! Renders search reports: the conclusion, the verdicts, the counterexamples and the bounds.

use locklab_core::api::explore::{ExploreReport, SearchVerdict};
use locklab_core::api::{ScenarioSource, Verdicts, subject};
use locklab_core::check::Property;
use locklab_core::explore::Bound;
use locklab_core::i18n::{Language, Text};
use locklab_core::tr;
use locklab_core::view::document::{Document, Tone};
use serde_json::json;

use super::{group_by_key, reproduction};
use crate::error::{CliError, Exit};
use crate::input::options::PlainFormat;
use crate::output::{Output, data, terminal};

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
            self.output
                .write(&format!("{separator}{}", terminal::render(&document(&report, source)?, self.language)))?;
        }
        self.reports.push(report);
        Ok(())
    }

    /// Completes the output. The command succeeds only if the properties hold for every lock.
    pub fn finish(self) -> Result<Exit, CliError> {
        let by_lock = terminal::render(&compare_locks(&self.reports), self.language);
        self.output.finish(&match self.format {
            PlainFormat::Json => data::versioned_json(&json!({ "searches": self.reports })),
            PlainFormat::Text if by_lock.is_empty() => by_lock,
            PlainFormat::Text => format!("\n{by_lock}"),
        })?;
        let verdicts_hold = self.reports.iter().all(|report| report.verdict == SearchVerdict::Holds);
        Ok(Exit::success_if(verdicts_hold && !self.reports.is_empty()))
    }
}

fn document(report: &ExploreReport, source: &ScenarioSource) -> Result<Document, CliError> {
    let mut doc = Document::default();
    doc.title(Tone::from(report.run_verdict).text(report.headline()));
    doc.line(subject(&report.title, &report.scenario, &report.lock));
    doc.paragraph(report.extent());
    if report.bounds.contains(&Bound::NoFaults) {
        doc.paragraph(
            Tone::Warning.text(tr!("No faults were injected. To add some, use for example --faults pause=1,crash=1.")),
        );
    }
    let verdicts = Verdicts {
        violated: report.counterexamples().map(|(property, _)| property).collect(),
        unknown: report.properties_with(SearchVerdict::Unknown),
        untracked: report.untracked.as_ref(),
        holding: report.properties_with(SearchVerdict::Holds),
        untested: report.properties_with(SearchVerdict::NotTested),
        coverage: &report.coverage,
    };
    verdicts.write(&mut doc, false);
    if let Some((property, counterexample)) = report.counterexamples().next() {
        let (heading, name) = (report.counterexample_heading(), property.violation());
        doc.section(tr!("{heading}: {name}", heading, name), |doc| doc.paragraph(counterexample.summary()));
        if let Some(run) = counterexample.replay(source)?.checked() {
            doc.append(run.cause_and_timeline());
        }
    }
    doc.section(tr!("Counterexample for each violation"), |doc| counterexamples(doc, report));
    let heading = tr!("Search bounds (the verdicts cover only these runs)");
    doc.section(heading, |doc| doc.bullets(report.bounds.iter().map(Bound::description)));
    Ok(doc)
}

fn counterexamples(doc: &mut Document, report: &ExploreReport) {
    let by_run = report.counterexamples().map(|(property, counterexample)| (counterexample, property.violation()));
    for (counterexample, names) in group_by_key(by_run) {
        let (names, summary) = (Text::join_clauses(names), counterexample.summary());
        doc.paragraph(tr!("{names}: {summary}", names, summary));
        reproduction(doc, counterexample);
    }
    if report.counterexamples().any(|(_, counterexample)| counterexample.scheduling_changes() > 0) {
        doc.paragraph(tr!(
            "A scheduling change is a non-default event order, latency or jitter. Only the replay code records it."
        ));
    }
}

/// Lists the violations that all locks share and those that are specific to one lock.
fn compare_locks(reports: &[ExploreReport]) -> Document {
    let mut doc = Document::default();
    if reports.len() < 2 {
        return doc;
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
    let mut rows = vec![(tr!("all locks"), violations(&reports[0], reports.len()))];
    rows.extend(reports.iter().map(|report| (tr!("only {lock}", lock = report.lock), violations(report, 1))));
    rows.retain(|(_, properties)| !properties.is_empty());
    doc.section(tr!("Violations by lock"), |doc| {
        for (locks, properties) in rows {
            let names = Text::join_clauses(properties.into_iter().map(Property::violation));
            doc.paragraph(tr!("{locks}: {names}", locks, names));
        }
    });
    doc
}
