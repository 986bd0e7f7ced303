//! Writes JUnit XML for CI systems.
//!
//! The files follow `junit-10.xsd` of Jenkins's xUnit plugin, which rejects a file with an attribute that it lacks.

use locklab_core::i18n::{Language, Text};
use quick_junit::{NonSuccessKind, Report, TestCase, TestCaseStatus, TestSuite};

/// A test case, such as a run or a finding.
#[derive(Clone, Debug, Default)]
pub struct JunitCase {
    /// The name under which CI systems group cases.
    pub class: String,
    /// The name of the case.
    pub name: String,
    /// The result.
    pub status: JunitStatus,
    /// The reason in one line. It is omitted for a case that passed, as are the details.
    pub message: Text,
    /// The lines of the full description.
    pub details: Vec<Text>,
    /// The case's standard output.
    pub output: Option<Text>,
}

/// The result of a test case.
#[derive(Clone, Copy, Debug, Default)]
pub enum JunitStatus {
    Passed,
    Failed,
    /// It could not run, or has no verdict.
    Error,
    #[default]
    Skipped,
}

/// Renders the XML document.
pub fn render(cases: impl IntoIterator<Item = JunitCase>, language: Language) -> String {
    let mut suite = TestSuite::new("locklab");
    suite.add_test_cases(cases.into_iter().map(|case| test_case(case, language)));
    let skipped = format!(" skipped=\"{}\"", suite.skipped);
    let xml = Report::new("locklab").add_test_suite(suite).to_string().expect("writing XML to memory cannot fail");
    // `quick_junit` also counts the skipped cases on the root element, where the schema does not allow it.
    let xml = xml.replacen(&skipped, "", 1);
    // XML forbids these two noncharacters, but `quick_junit` removes only control characters.
    xml.replace(['\u{fffe}', '\u{ffff}'], "")
}

fn test_case(JunitCase { class, name, status, message, details, output }: JunitCase, language: Language) -> TestCase {
    let mut status = match status {
        JunitStatus::Passed => TestCaseStatus::success(),
        JunitStatus::Failed => TestCaseStatus::non_success(NonSuccessKind::Failure),
        JunitStatus::Error => TestCaseStatus::non_success(NonSuccessKind::Error),
        JunitStatus::Skipped => TestCaseStatus::skipped(),
    };
    status.set_message(message.in_language(language));
    if !details.is_empty() {
        status.set_description(details.iter().map(|line| line.in_language(language)).collect::<Vec<_>>().join("\n"));
    }
    let mut case = TestCase::new(name, status);
    case.set_classname(class);
    case.system_out = output.map(|output| output.in_language(language).into());
    case
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn markup_is_escaped_and_forbidden_characters_are_removed() {
        let name = "a<b> & \"c\"\u{1b}[0m\u{ffff}锁".to_owned();
        let xml = render([JunitCase { name, ..JunitCase::default() }], Language::English);
        assert!(xml.contains("name=\"a&lt;b&gt; &amp; &quot;c&quot;锁\""), "{xml}");
    }

    #[test]
    fn elements_have_only_attributes_that_jenkins_allows() {
        let statuses = [JunitStatus::Passed, JunitStatus::Failed, JunitStatus::Error, JunitStatus::Skipped];
        let case = |status| JunitCase { status, output: Some(Text::same("table")), ..JunitCase::default() };
        let xml = render(statuses.map(case), Language::English);
        for tag in xml.split('<').filter(|tag| tag.starts_with(char::is_alphabetic)) {
            let mut words = tag.split_once('>').unwrap().0.split(' ');
            let allowed: &[&str] = match words.next().unwrap() {
                "testsuites" => &["name", "tests", "failures", "errors"],
                "testsuite" => &["name", "tests", "failures", "errors", "skipped"],
                "testcase" => &["name", "classname"],
                "failure" | "error" | "skipped" => &["message"],
                "system-out" => &[],
                other => panic!("check `{other}` against the schema"),
            };
            assert!(words.all(|word| allowed.contains(&word.split_once('=').unwrap().0)), "{tag}");
        }
        assert!(xml.contains(r#"<testsuite name="locklab" tests="4" skipped="1" errors="1" failures="1">"#), "{xml}");
    }
}
