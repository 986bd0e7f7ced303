//! Renders search reports: the conclusion, the verdicts, the counterexamples and the bounds.
//!
//! A report's `verdict` says whether the properties hold within the bounds, which are the limits of the search. Its
//! `run_verdict` also considers the effect on the data, and ranks the reports from worst to best.

use locklab_core::checker::Property;
use locklab_core::i18n::{Language, Text};
use locklab_core::jobs::explore::{ExploreReport, SearchVerdict};
use locklab_core::jobs::{CheckedRun, RunResult, ScenarioSource, Verdicts, subject};
use locklab_core::search::Bound;
use locklab_core::tr;
use locklab_core::view::document::{Document, Extent, Inline, TextTone};
use serde_json::json;

use super::{group_by_key, write_reproduction};
use crate::error::{CliError, Exit};
use crate::input::options::PlainFormat;
use crate::output::{ReportOutput, data, terminal};

/// Writes the reports of the searches of one scenario, one for each lock.
pub struct SearchReporter {
    format: PlainFormat,
    /// One screen of output, or everything with `-v`.
    extent: Extent,
    output: ReportOutput,
    language: Language,
    reports: Vec<ExploreReport>,
    /// Without `-v`, only the worst report is shown, so it is held here until the end. With `-v`, each report is
    /// written as its search finishes.
    held: Document,
}

impl SearchReporter {
    /// Creates an empty reporter.
    pub fn new(format: PlainFormat, extent: Extent, output: ReportOutput, language: Language) -> SearchReporter {
        SearchReporter { format, extent, output, language, reports: Vec::new(), held: Document::default() }
    }

    /// Adds the report of a search of `source`.
    pub fn add(&mut self, report: ExploreReport, source: &ScenarioSource) -> Result<(), CliError> {
        if self.format == PlainFormat::Text {
            let doc = document(&report, source, self.extent)?;
            if self.extent == Extent::Full {
                let separator = if self.reports.is_empty() { "" } else { "\n" };
                self.output.write(&format!("{separator}{}", terminal::render(&doc, self.language)))?;
            } else if self.reports.iter().all(|earlier| report.run_verdict < earlier.run_verdict) {
                // Verdicts sort from worst to best, so this is the worst report so far.
                self.held = doc;
            }
        }
        self.reports.push(report);
        Ok(())
    }

    /// Completes the output. The command succeeds only if the properties hold for every lock.
    pub fn finish(mut self) -> Result<Exit, CliError> {
        write_locks(&mut self.held, &self.reports);
        let rest = terminal::render(&self.held, self.language);
        self.output.finish(&match self.format {
            PlainFormat::Json => data::versioned_json(&json!({ "searches": self.reports })),
            PlainFormat::Text if self.extent == Extent::Full && !rest.is_empty() => format!("\n{rest}"),
            PlainFormat::Text => rest,
        })?;
        let verdicts_hold = self.reports.iter().all(|report| report.verdict == SearchVerdict::Holds);
        Ok(Exit::success_if(verdicts_hold && !self.reports.is_empty()))
    }
}

fn headline(report: &ExploreReport) -> Inline {
    // Warn if a plain `locklab run` of the scenario finds something worse than the search did, or contradicts it.
    let tone = if report.contradiction().is_some() { TextTone::Warning } else { report.run_verdict.into() };
    tone.text(report.headline())
}

/// Returns the headline, and says if worse violations may lie beyond the point at which the search stopped.
fn conclusion(report: &ExploreReport) -> Inline {
    match report.stopped {
        Some(reason) if report.verdict == SearchVerdict::Violated => {
            headline(report) + TextTone::Warning.text(tr!(" (incomplete: {reason})", reason = reason.description()))
        }
        _ => headline(report),
    }
}

fn document(report: &ExploreReport, source: &ScenarioSource, extent: Extent) -> Result<Document, CliError> {
    let mut doc = Document::new(extent);
    doc.title(headline(report));
    doc.line(subject(&report.title, &report.scenario, &report.lock));
    let example = report.counterexamples().next();
    let replayed = example.map(|(_, counterexample)| counterexample.replay(source)).transpose()?;
    let run = replayed.as_ref().and_then(RunResult::checked);
    if let Some(sum) = run.and_then(CheckedRun::sum) {
        doc.paragraph(tr!("In the run below: {sum}", sum));
    }
    let how_far_explored = report.extent();
    doc.paragraph(how_far_explored);
    if report.bounds.contains(&Bound::NoFaults) {
        doc.paragraph(
            TextTone::Warning
                .text(tr!("No faults were injected. To add some, use for example --faults pause=1,crash=1.")),
        );
    }
    let verdicts = Verdicts {
        violated: report.counterexamples().map(|(property, _)| property).collect(),
        unknown: report.properties_with(SearchVerdict::Unknown),
        unknown_reasons: report.unknown_reasons(),
        holding: report.properties_with(SearchVerdict::Holds),
        untested: report.properties_with(SearchVerdict::NotTested),
        coverage: &report.coverage,
    };
    verdicts.write(&mut doc);
    doc.field(tr!("Data"), report.why_harmless().unwrap_or_default());
    doc.section(tr!("Assumptions that other commands do not share"), |doc| doc.bullets(report.assumptions()));
    if let Some((property, counterexample)) = example {
        let heading = tr!("{heading}: {name}", heading = report.counterexample_heading(), name = property.violation());
        doc.section(heading, |doc| {
            doc.paragraph(counterexample.summary());
            // The full report has the reproduction below, with those of the other counterexamples.
            if !doc.is_full() {
                write_reproduction(doc, counterexample);
            }
        });
        doc.gap();
        if let Some(run) = run {
            run.write_cause_and_timeline(&mut doc);
        }
        doc.in_full(|doc| {
            doc.section(tr!("Counterexample for each violation"), |doc| write_counterexamples(doc, report));
            write_bounds(doc, report);
        });
    } else {
        write_bounds(&mut doc, report);
    }
    doc.conclude(conclusion(report));
    Ok(doc)
}

fn write_bounds(doc: &mut Document, report: &ExploreReport) {
    let heading = tr!("Search bounds (the verdicts cover only these runs)");
    doc.section(heading, |doc| doc.bullets(report.bounds.iter().map(Bound::description)));
}

/// Lists each distinct counterexample once, with all the violations that it shows.
fn write_counterexamples(doc: &mut Document, report: &ExploreReport) {
    let by_run = report.counterexamples().map(|(property, counterexample)| (counterexample, property.violation()));
    for (counterexample, names) in group_by_key(by_run) {
        let (names, summary) = (Text::join_clauses(names), counterexample.summary());
        doc.paragraph(tr!("{names}: {summary}", names, summary));
        write_reproduction(doc, counterexample);
    }
    if report.counterexamples().any(|(_, counterexample)| counterexample.scheduling_changes() > 0) {
        doc.paragraph(tr!(
            "A scheduling change is a non-default event order, latency or jitter. Only the replay code records it."
        ));
    }
}

/// Lists the result of each of several locks, and concludes with the worst.
fn write_locks(doc: &mut Document, reports: &[ExploreReport]) {
    if reports.len() < 2 {
        return;
    }
    let worst = reports.iter().min_by_key(|report| report.run_verdict).expect("there are several reports");
    let result = |report: &ExploreReport| Inline::from(tr!("{lock}: ", lock = report.lock)) + conclusion(report);
    doc.in_full(|doc| compare_locks(doc, reports));
    doc.section(tr!("Other locks"), |doc| {
        for report in reports.iter().filter(|report| report.lock != worst.lock) {
            doc.paragraph(result(report));
        }
    });
    doc.conclude(result(worst));
}

/// Lists the violations that all locks share and those that are specific to one lock.
fn compare_locks(doc: &mut Document, reports: &[ExploreReport]) {
    let count =
        |property, verdict| reports.iter().filter(|report| report.properties_with(verdict).contains(&property)).count();
    // The violations in `report` that exactly `lock_count` locks have. A property that is unknown for any lock is left
    // out, because that lock might violate it too.
    let violations = |report: &ExploreReport, lock_count: usize| {
        let mut properties = report.properties_with(SearchVerdict::Violated);
        properties.retain(|&property| {
            count(property, SearchVerdict::Violated) == lock_count && count(property, SearchVerdict::Unknown) == 0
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
}
