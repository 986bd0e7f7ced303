//! The JUnit report of a search for races, with a test case for each trial and one for the whole search.

use locklab_core::i18n::{Language, Text};
use locklab_core::tr;
use locklab_core::view::document::Remark;
use locklab_race::{RaceFinding, RaceReport, RaceVerdict, TrialSummary};

use crate::output::junit::{self, JunitCase, JunitStatus};

/// Renders the XML document, with `class` as the class name of each test case. A trial is marked as skipped if it was
/// inconclusive, or failed but is not a race.
pub fn render(report: &RaceReport, class: &str, language: Language) -> String {
    // `limits` are the failures that need a lease to expire, and so are not races.
    let findings = report.races.iter().chain(&report.limits).flat_map(describe);
    let details: Vec<Text> = findings.chain(report.warnings.iter().map(Remark::full_text)).collect();
    let search = JunitCase {
        class: class.to_owned(),
        name: "search".to_owned(),
        status: if report.verdict == RaceVerdict::NoRaceFound { JunitStatus::Passed } else { JunitStatus::Failed },
        message: report.headline(),
        output: Some(Text::from_fn(|language| {
            let lines = [report.headline()]
                .into_iter()
                .chain(details.clone())
                .chain(report.observations.iter().map(Remark::full_text));
            lines.map(|line| line.in_language(language).to_owned()).collect::<Vec<_>>().join("\n")
        })),
        details,
    };
    junit::render([search].into_iter().chain(report.trials.iter().map(|trial| case(trial, class))), language)
}

/// Returns the lines of a finding. Its *window* is the range of steps at which a pause triggers the failure.
fn describe(finding: &RaceFinding) -> Vec<Text> {
    let mut lines = vec![finding.message.clone()];
    // The message already describes the first difference.
    lines.extend(finding.differences.iter().skip(1).map(|difference| difference.description.clone()));
    lines.extend(finding.differences.iter().flat_map(|difference| difference.diff.iter().map(Text::same)));
    lines.extend(finding.place.iter().map(|place| tr!("Window: {window}", window = place.window)));
    if let Some(cause) = &finding.cause {
        lines.push(tr!("Cause: {cause}", cause = cause.description));
        lines.extend(cause.fix.iter().map(|fix| tr!("Fix: {fix}", fix)));
    }
    lines.extend(finding.accept.iter().map(Text::same));
    lines.extend(finding.place.iter().map(|place| Text::same(&place.replay)));
    lines
}

fn case(trial: &TrialSummary, class: &str) -> JunitCase {
    let status = match trial {
        TrialSummary { is_race: true, .. } => JunitStatus::Failed,
        TrialSummary { is_conclusive: true, has_failed: false, .. } => JunitStatus::Passed,
        _ => JunitStatus::Skipped,
    };
    JunitCase {
        class: class.to_owned(),
        name: trial.id.clone(),
        status,
        message: trial.description.clone(),
        details: vec![trial.step.clone()],
        output: None,
    }
}
