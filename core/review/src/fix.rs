//! Verified fixes. An edit counts only if the review of the patched lock lacks the finding and has no new one.

use similar::TextDiff;

use super::patch;
use super::report::{Finding, FindingClass, Patched, ReviewReport};

/// How many further edits may remove the new findings of an edit. A new TTL, for example, calls for a renewal.
const MAX_FOLLOW_UPS: usize = 2;

/// Reviews an edited definition. Returns `None` if it is invalid, or if its review fails.
pub(super) type Reviewer<'a> = &'a mut dyn FnMut(&str) -> Option<ReviewReport>;

/// A definition with its review.
#[derive(Clone)]
pub(super) struct Reviewed {
    pub text: String,
    pub report: ReviewReport,
}

/// What a fix is meant to remove.
#[derive(Clone, Copy)]
pub(super) enum FixTarget {
    /// The finding with this index in the report.
    Finding(usize),
    /// As many of the failing findings as possible.
    All,
}

/// A verified fix.
pub(super) struct Fix {
    target: FixTarget,
    patched: Reviewed,
}

impl Reviewed {
    /// Returns the report with the fixes of this definition.
    pub fn report_with(&self, fixes: &[Fix]) -> ReviewReport {
        let mut report = self.report.clone();
        for Fix { target, patched } in fixes {
            match *target {
                FixTarget::Finding(index) => {
                    let finding = &mut report.findings[index];
                    finding.patch = Some(diff(&self.text, &patched.text));
                    finding.patched = Some(patched.text.clone());
                }
                FixTarget::All => {
                    let remaining = patched.failing_findings().map(Finding::key).collect();
                    report.patched = Some(Patched { definition: patched.text.clone(), remaining });
                }
            }
        }
        report
    }

    fn failing_findings(&self) -> impl Iterator<Item = &Finding> {
        self.report.findings.iter().filter(|finding| self.report.fails(finding))
    }
}

/// Looks for a verified fix. For [`FixTarget::All`] there always is one, although it may change nothing.
pub(super) fn find(original: &Reviewed, target: FixTarget, review: Reviewer<'_>) -> Option<Fix> {
    let patched = match target {
        FixTarget::Finding(index) => fix_one(original, &original.report.findings[index], review)?,
        FixTarget::All => fix_all(original.clone(), review),
    };
    Some(Fix { target, patched })
}

/// Applies one verified fix after another, for as many of the failing findings as possible.
fn fix_all(mut current: Reviewed, review: Reviewer<'_>) -> Reviewed {
    loop {
        let fixed = current.failing_findings().find_map(|finding| fix_one(&current, finding, review));
        match fixed {
            Some(fixed) => current = fixed,
            None => return current,
        }
    }
}

/// Returns the definition without `target`, one of the findings of `original`.
fn fix_one(original: &Reviewed, target: &Finding, review: Reviewer<'_>) -> Option<Reviewed> {
    edits(&original.text, target).into_iter().find_map(|edited| verify(edited, &original.report, target, review))
}

/// Reviews an edit that is meant to remove `target`, and edits it further while it has a new finding.
fn verify(mut text: String, original: &ReviewReport, target: &Finding, review: Reviewer<'_>) -> Option<Reviewed> {
    for _ in 0..=MAX_FOLLOW_UPS {
        let report = review(&text)?;
        let still_has_target = report.findings.iter().any(|finding| finding.key() == target.key());
        if still_has_target || !report.incomplete.is_empty() {
            return None;
        }
        match report.findings.iter().find(|finding| is_new(finding, original)) {
            Some(new) => text = edits(&text, new).into_iter().next()?,
            None => return Some(Reviewed { text, report }),
        }
    }
    None
}

/// Returns whether `finding` is a defect or a warning that `original` lacks, or has in a less severe class.
fn is_new(finding: &Finding, original: &ReviewReport) -> bool {
    // Classes are ordered most severe first.
    let is_known = original.findings.iter().any(|old| old.key() == finding.key() && old.class <= finding.class);
    finding.class != FindingClass::Inherent && !is_known
}

fn edits(text: &str, finding: &Finding) -> Vec<String> {
    patch::candidates(text, finding.id, finding.operation, &finding.lines)
}

/// Returns the changes as a unified diff, without the file names.
fn diff(old: &str, new: &str) -> String {
    let old = with_unix_line_endings(old);
    let new = with_unix_line_endings(new);
    TextDiff::from_lines(&old, &new).unified_diff().context_radius(1).to_string()
}

fn with_unix_line_endings(text: &str) -> String {
    text.lines().map(|line| format!("{line}\n")).collect()
}
