//! The JUnit report of a review, with one test case per finding and one for its completeness.

use locklab_core::api::review::ReviewReport;
use locklab_core::i18n::{Language, Text};
use locklab_core::tr;
use quick_junit::{NonSuccessKind, TestCase, TestCaseStatus};

use crate::output::report::junit::{self, strip_noncharacters};

/// Renders the XML document. New defects fail; accepted defects and inherent limits are skipped.
pub fn render(report: &ReviewReport, language: Language) -> String {
    let failure = || TestCaseStatus::non_success(NonSuccessKind::Failure);
    let case = |name: &str, status, message: Text, lines: Vec<Text>| {
        let lines: Vec<&str> = lines.iter().map(|line| line.in_language(language)).collect();
        let mut case = TestCase::new(name, status);
        case.set_classname(strip_noncharacters(&report.subject));
        case.status.set_message(strip_noncharacters(message.in_language(language)));
        case.status.set_description(strip_noncharacters(&lines.join("\n")));
        case
    };
    let findings = report.findings.iter().map(|finding| {
        let status = if finding.is_new_defect() { failure() } else { TestCaseStatus::skipped() };
        let details =
            finding.details().into_iter().map(|(label, text)| tr!("{label}: {text}", "{label}：{text}", label, text));
        case(&finding.id, status, finding.heading(), details.chain([Text::same(&finding.reproduce)]).collect())
    });
    let status = if report.incomplete.is_empty() { TestCaseStatus::success() } else { failure() };
    junit::render(findings.chain([case("complete", status, report.headline(), report.incomplete.clone())]).collect())
}
