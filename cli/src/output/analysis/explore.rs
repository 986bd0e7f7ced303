//! Renders search reports: the conclusion, the verdicts, the counterexamples and the bounds.
//!
//! A report's `verdict` says whether the properties hold within the bounds, which are the limits of the search. Its
//! `run_verdict` also considers the effect on the data, and ranks the reports from worst to best.

use locklab_core::api::explore::{ExploreReport, ExploreRequest, SearchVerdict};
use locklab_core::api::{CheckedRun, RunResult, ScenarioSource, Verdicts, subject};
use locklab_core::checker::Property;
use locklab_core::checker::RunVerdict;
use locklab_core::i18n::Text;
use locklab_core::locks::display_name;
use locklab_core::search::Bound;
use locklab_core::tr;
use locklab_core::view::document::{Document, Extent, Inline, TextTone};
use serde_json::json;

use super::{group_by_key, write_reproduction};
use crate::error::{CliError, Exit};
use crate::output::data;
use crate::output::destination::Destination;
use crate::output::format::Format;

/// Writes the reports of one scenario's searches, one for each lock. A screen shows only the leading one in detail:
/// that of the scenario's own lock, or the worst of those that the user has named.
///
/// The exit status follows its verdict. A request without a report is not judged.
pub fn write(
    requests: &[ExploreRequest],
    reports: &[ExploreReport],
    destinations: &[Destination],
) -> Result<Exit, CliError> {
    let searches = || reports.iter().zip(requests);
    let leading = searches().min_by_key(|(report, request)| (request.is_for_comparison, report.run_verdict));
    for destination in destinations {
        if destination.format == Format::Json {
            destination.write(&data::versioned_json(2, &json!({ "searches": reports })))?;
            continue;
        }
        let mut doc = Document::new(destination.extent);
        let shown: Vec<_> = match destination.extent {
            Extent::Full => searches().collect(),
            Extent::Screen => leading.into_iter().collect(),
        };
        for (report, request) in shown {
            doc.gap();
            write_search(&mut doc, report, &request.spec.scenario)?;
        }
        if let Some((leading, _)) = leading.filter(|_| reports.len() > 1) {
            write_locks(&mut doc, reports, leading);
        }
        destination.write(&destination.render(&doc))?;
    }
    let missing = (reports.len() < requests.len()).then_some(RunVerdict::NotJudged);
    Ok(leading
        .map(|(report, _)| report.run_verdict)
        .into_iter()
        .chain(missing)
        .min()
        .map_or(Exit::NoResult, Exit::from))
}

fn headline(report: &ExploreReport) -> Inline {
    TextTone::from(report.run_verdict).text(report.headline())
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

fn write_search(doc: &mut Document, report: &ExploreReport, source: &ScenarioSource) -> Result<(), CliError> {
    doc.title(conclusion(report));

    let example = report.counterexamples().next();
    let replayed = example.map(|(_, counterexample)| counterexample.replay(source)).transpose()?;
    let run = replayed.as_ref().and_then(RunResult::checked);
    doc.paragraph(run.and_then(CheckedRun::totals).unwrap_or_default());
    doc.line(subject(&report.title, &report.scenario, &report.lock));
    if let Some(((_, counterexample), run)) = example.zip(run) {
        doc.paragraph(counterexample.conditions());
        run.write_cause_and_timeline(doc);
        doc.gap();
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
        is_untested: report.verdict < SearchVerdict::Holds,
        violated: report.counterexamples().map(|(property, _)| (property, property.violation())).collect(),
        unchecked: report.unchecked(),
        unknown: report.properties_with(SearchVerdict::Unknown),
        unknown_reasons: report.unknown_reasons(),
        holding: report.properties_with(SearchVerdict::Holds),
        untested: report.properties_with(SearchVerdict::NotTested),
        coverage: &report.coverage,
    };
    doc.gap();
    verdicts.write(doc);
    doc.field(tr!("Data"), report.why_harmless().unwrap_or_default());
    doc.section(tr!("Assumptions that other commands do not share"), |doc| doc.bullets(report.assumptions()));
    if let Some((_, counterexample)) = example {
        doc.section(report.counterexample_heading(), |doc| {
            doc.paragraph(counterexample.summary());
            // The full report has the reproduction below, with those of the other counterexamples.
            if !doc.is_full() {
                write_reproduction(doc, counterexample);
            }
        });
        doc.in_full(|doc| {
            doc.section(tr!("Counterexample for each violation"), |doc| write_counterexamples(doc, report));
            write_bounds(doc, report);
        });
    } else {
        write_bounds(doc, report);
    }
    doc.conclude(conclusion(report));
    Ok(())
}

fn write_bounds(doc: &mut Document, report: &ExploreReport) {
    let heading = tr!("Search bounds (the verdicts cover only these runs)");
    doc.section(heading, |doc| doc.bullets(report.bounds.iter().map(Bound::description)));
}

/// Lists each distinct counterexample once, with all the violations that it shows.
fn write_counterexamples(doc: &mut Document, report: &ExploreReport) {
    let by_run = report.counterexamples().map(|(property, counterexample)| {
        ((&counterexample.replay_code, counterexample.cost), (property, counterexample))
    });
    for (_, group) in group_by_key(by_run) {
        let (_, counterexample) = group[0];
        let names = group.iter().map(|(property, _)| property.violation());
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

/// Lists the result of each of several locks, and concludes with the `leading` one.
fn write_locks(doc: &mut Document, reports: &[ExploreReport], leading: &ExploreReport) {
    doc.in_full(|doc| compare_locks(doc, reports));
    doc.section(tr!("Other locks"), |doc| {
        for report in reports.iter().filter(|report| report.lock != leading.lock) {
            doc.paragraph(Inline::from(display_name(&report.lock)) + "  " + conclusion(report));
        }
    });
    doc.conclude(
        conclusion(leading)
            + match reports.iter().all(|report| report.run_verdict >= leading.run_verdict) {
                true => tr!(" (the worst of {count} locks)", count = reports.len() as u64),
                false => tr!(" (with {lock})", lock = display_name(&leading.lock)),
            },
    );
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
    rows.extend(
        reports.iter().map(|report| (tr!("only {lock}", lock = display_name(&report.lock)), violations(report, 1))),
    );
    rows.retain(|(_, properties)| !properties.is_empty());
    doc.section(tr!("Violations by lock"), |doc| {
        for (locks, properties) in rows {
            let names = Text::join_clauses(properties.into_iter().map(Property::violation));
            doc.paragraph(tr!("{locks}: {names}", locks, names));
        }
    });
}
