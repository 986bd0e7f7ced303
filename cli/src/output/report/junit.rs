//! The JUnit XML report for CI systems, with one test case per run.

use locklab_core::api::{ExpectationResult, Outcome, RunResult};
use locklab_core::i18n::Text;
use quick_junit::{NonSuccessKind, Report, TestCase, TestCaseStatus, TestSuite};

use super::{Options, messages};

/// Converts a run to a test case. The class name is the scenario and the test name is the lock.
pub(super) fn test_case(result: &RunResult, options: &Options) -> TestCase {
    let join = |texts: &[Text], separator| {
        let parts: Vec<&str> = texts.iter().map(|text| text.in_language(options.language)).collect();
        strip_noncharacters(&parts.join(separator))
    };
    let status = match result.passed() {
        Some(false) => TestCaseStatus::non_success(NonSuccessKind::Failure),
        None if result.checked().is_none() => TestCaseStatus::skipped(),
        Some(true) | None => TestCaseStatus::success(),
    };
    let headline = join(&[messages::headline(result).0, messages::headline_details(result)], "");
    let mut case = TestCase::new(strip_noncharacters(&result.lock), status);
    case.set_classname(strip_noncharacters(&result.scenario));
    // `quick_junit` ignores the message and description of a successful test.
    case.status.set_message(&headline);
    if let Outcome::Checked(run) = &result.outcome {
        if let ExpectationResult::Unmet(differences) = &run.expectation {
            case.status.set_message(join(differences, "; "));
        }
        case.status.set_description(join(&run.explanation.texts(), "\n"));
        case.set_system_out(format!("{headline}\n{}", options.replay_command(run).unwrap_or_default()));
    }
    case
}

/// Renders the XML document.
pub fn render(cases: Vec<TestCase>) -> String {
    let mut suite = TestSuite::new("locklab");
    suite.add_test_cases(cases);
    Report::new("locklab").add_test_suite(suite).to_string().expect("writing XML to memory cannot fail")
}

/// Removes the two noncharacters that XML forbids. `quick_junit` removes only control characters.
pub fn strip_noncharacters(text: &str) -> String {
    text.replace(['\u{fffe}', '\u{ffff}'], "")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn markup_is_escaped_and_forbidden_characters_are_removed() {
        let name = strip_noncharacters("a<b> & \"c\"\u{1b}[0m\u{ffff}锁");
        let xml = render(vec![TestCase::new(name, TestCaseStatus::success())]);
        assert!(xml.contains("name=\"a&lt;b&gt; &amp; &quot;c&quot;锁\""), "{xml}");
    }
}
