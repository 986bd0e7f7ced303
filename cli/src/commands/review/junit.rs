//! The JUnit report of a review, with one test case per finding and one for its completeness.

use locklab_core::api::review::ReviewReport;
use locklab_core::i18n::{Language, Text};
use locklab_core::tr;

use crate::output::junit::{self, Case, Status};

/// Renders the XML document. New defects fail; accepted defects and inherent limits are skipped.
pub fn render(report: &ReviewReport, language: Language) -> String {
    let case = |name: &str, status, message, details| Case {
        class: report.subject.clone(),
        name: name.to_owned(),
        status,
        message,
        details,
        output: None,
    };
    let findings = report.findings.iter().map(|finding| {
        let status = if finding.is_new_defect() { Status::Failed } else { Status::Skipped };
        let details = finding.details().into_iter().map(|(label, text)| tr!("{label}: {text}", label, text));
        case(&finding.id, status, finding.heading(), details.chain([Text::same(&finding.reproduce)]).collect())
    });
    let status = if report.incomplete.is_empty() { Status::Passed } else { Status::Failed };
    junit::render(findings.chain([case("complete", status, report.headline(), report.incomplete.clone())]), language)
}
