//! Scores the review on public locks and bug reports. `cargo xtask corpus` prints the score.
//!
//! Each file in `core/tests/corpus` is a lock definition with these comments:
//!
//! ```text
//! # Source: https://...                               (unless it was written for this test)
//! # Options: --ttl 30s --nodes 3 --set token=fixed    (optional)
//! # Defects: no-owner-check:release, ...              (all of them, or `none`)
//! # Warnings: unreported-loss:renew                   (all of them, if there are any)
//! # Miss: why the defects found are still wrong       (optional)
//! ```
//!
//! The edits that the reviews suggest are kept in `core/tests/corpus.diff`, which a live test runs on a real Redis. The
//! locks in `core/tests/fixes` are invented to test the edits, and have `fixes.diff`.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

use expect_test::expect_file;
use locklab_core::api::{Job, parse_overrides, run_job};
use locklab_core::checker::Property;
use locklab_core::explain::CauseKind;
use locklab_core::lock_review::{Fencing, FindingClass, ReviewExtent, ReviewJob, ReviewReport, ReviewRequest};

use super::{assert_none, definition, keys};
use crate::support::{assert_golden_has, sample};

fn header<'a>(text: &'a str, name: &str) -> Option<&'a str> {
    text.lines().find_map(|line| line.strip_prefix("# ")?.strip_prefix(name)?.strip_prefix(':'))
}

fn expected(list: &str) -> BTreeSet<String> {
    list.split(',').map(str::trim).filter(|key| !["", "none"].contains(key)).map(str::to_owned).collect()
}

/// Returns a request for the review of a definition, with the options in its comment.
pub fn request(text: &str) -> ReviewRequest {
    let mut request = definition(text);
    for option in header(text, "Options").unwrap_or_default().split_whitespace().collect::<Vec<_>>().chunks(2) {
        match option {
            ["--ttl", ttl] => request.ttl = Some(ttl.parse().unwrap()),
            ["--nodes", nodes] => request.nodes = Some(nodes.parse().unwrap()),
            ["--set", setting] => request.overrides.extend(parse_overrides(&[(*setting).to_owned()]).unwrap()),
            other => panic!("unknown option {other:?}"),
        }
    }
    request
}

/// Returns the findings of a class as a comment would list them, unless they are the `listed` ones.
fn mismatch(report: &ReviewReport, class: FindingClass, listed: &str) -> Option<String> {
    let found = keys(report, class);
    let list = if found.is_empty() { "none".to_owned() } else { Vec::from_iter(found.clone()).join(", ") };
    (found != expected(listed)).then_some(list)
}

/// Lists the harm in a report's trials that its summary leaves out.
fn unreported_harm(report: &ReviewReport) -> Vec<String> {
    let mut omissions = Vec::new();
    let has_defect = report.findings_of(FindingClass::Defect).next().is_some();
    for trial in report.trials.iter().filter(|trial| !trial.violated.is_empty()) {
        let has_note = |text: &str| report.notes.iter().any(|note| note.text.english().contains(text));
        let is_reported = report.findings.iter().any(|finding| trial.findings.contains(&finding.id))
            || (trial.findings.contains(&CauseKind::NoValidityCheck) && has_note("slow acquire"))
            || (trial.findings.is_empty() && trial.violated == [Property::NoLeak] && has_note("leaked lock"));
        // A report lists a mistake instead of its consequences. Without a watchdog, that includes a failed extension.
        let mut warned = report
            .findings_of(FindingClass::Warning)
            .filter(|warning| warning.rule.is_some() || trial.findings == [CauseKind::CutOff])
            .flat_map(|warning| &warning.properties);
        let is_consequence =
            !trial.findings.is_empty() && (has_defect || warned.any(|property| trial.violated.contains(property)));
        let is_unexplained = trial.findings.contains(&CauseKind::Unexplained) && !report.incomplete.is_empty();
        let trusts_tokens = report.fencing == Fencing::Provided && trial.violated.contains(&Property::FencingMonotonic);
        if !(is_reported || is_consequence || is_unexplained) || trusts_tokens {
            omissions.push(format!("{}: {:?} {:?}", trial.id, trial.violated, trial.findings));
        }
    }
    omissions
}

fn files(folder: &str) -> BTreeSet<PathBuf> {
    let root = format!("{}/tests/{folder}", env!("CARGO_MANIFEST_DIR"));
    fs::read_dir(root).unwrap().map(|file| file.unwrap().path()).collect()
}

/// Reviews these locks of a folder, checks their findings, and returns the suggested edits.
#[expect(clippy::disallowed_methods, reason = "the test reads its inputs from files")]
fn check(folder: &str, paths: BTreeSet<PathBuf>) -> Vec<String> {
    let mut right = 0;
    let mut surprises = Vec::new();
    let mut edits = Vec::new();
    for path in &paths {
        let name = path.file_name().unwrap().display();
        let text = fs::read_to_string(path).unwrap();
        // To save time, an edit gets only the sweep. A few pass here that a user's full review would reject.
        let mut job =
            ReviewJob::new(&request(&text)).unwrap().limited_to(ReviewExtent::Coverage).with_fixes(ReviewExtent::Sweep);
        run_job(&mut job, &mut |_| None);
        let report = job.report().unwrap();
        let defects = mismatch(&report, FindingClass::Defect, header(&text, "Defects").expect("a Defects comment"));
        let warnings = mismatch(&report, FindingClass::Warning, header(&text, "Warnings").unwrap_or_default());
        right += usize::from(defects.is_none() && warnings.is_none());
        match (defects, header(&text, "Miss")) {
            (Some(found), None) => surprises.push(format!("{folder}/{name}: found Defects: {found}")),
            (None, Some(_)) => surprises.push(format!("{folder}/{name}: no longer a miss")),
            (Some(_), Some(_)) | (None, None) => {}
        }
        surprises.extend(unreported_harm(&report).iter().map(|harm| format!("{folder}/{name}: unreported: {harm}")));
        surprises.extend(warnings.map(|found| format!("{folder}/{name}: found Warnings: {found}")));
        for defect in report.findings_of(FindingClass::Defect) {
            let edit = defect.patch.as_deref().unwrap_or("Advice only.\n");
            edits.push(format!("=== {name} {}\n{edit}", defect.key()));
        }
    }
    println!("{folder}: {right} of {} right", paths.len());
    assert_none(surprises);
    edits
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn every_lock_gets_its_expected_findings() {
    let edits = check("corpus", sample(files("corpus")).collect());
    assert_golden_has(&expect_file!["../../corpus.diff"], &edits);
}

#[test]
#[ignore = "slow; run by cargo xtask test slow"]
fn an_edit_changes_only_the_mistake() {
    expect_file!["../../fixes.diff"].assert_eq(&check("fixes", files("fixes")).concat());
}
