//! A further finding must stand on its own. One that may only follow from a defect is listed to be checked again.
//!
//! Such a finding occurs only in runs in which that defect has already acted, or is itself a defect that disappears
//! with the other's verified edit. It stays a finding if it has a verified edit of its own. A defect that acts in
//! every run explains nothing, because no run could show a finding without it.

use locklab_explain::{CauseClass, RootCause};

use super::assembly::verdict;
use super::evidence::{Entry, Witness};
use super::fix::Fix;
use super::report::{Finding, FindingClass, Recheck, ReviewReport, finding_key};
use super::state::Review;
use super::trial::Measurement;

/// A run in which a finding occurs.
struct Occurrence<'a> {
    entry: &'a Entry,
    witness: &'a Witness,
    cause: &'a RootCause,
}

/// Moves the findings that do not stand on their own from those of `report` to its list for a later check.
pub(super) fn set_aside(review: &Review, fixes: &[Fix], report: &mut ReviewReport) {
    let mut explanations: Vec<String> = Vec::new();
    // The defects come first, in the order in which they first occur, so a finding can follow only from an earlier one.
    for finding in report.findings.iter().filter(|finding| blames_the_code(finding)) {
        let key = finding.key();
        let has_edit = fixes.iter().any(|fix| fix.edited.contains(&key));
        let after = if has_edit { Vec::new() } else { sources(review, fixes, finding, &explanations) };
        if !after.is_empty() {
            report.recheck.push(Recheck { key, after });
        } else if finding.class == FindingClass::Defect && !acts_in_every_run(review, &key) {
            explanations.push(key);
        }
    }
    let is_set_aside = |key: &String| report.recheck.iter().any(|recheck| recheck.key == *key);
    report.findings.retain(|finding| !is_set_aside(&finding.key()));
    report.patched.iter_mut().for_each(|patched| patched.remaining.retain(|key| !is_set_aside(key)));
    report.verdict = verdict(review, &report.findings, &report.incomplete);
}

fn blames_the_code(finding: &Finding) -> bool {
    finding.class == FindingClass::Defect || (finding.class == FindingClass::Warning && finding.rule.is_some())
}

/// Returns those of the `defects` from which `finding` may follow. It stands on its own if there are none.
fn sources(review: &Review, fixes: &[Fix], finding: &Finding, defects: &[String]) -> Vec<String> {
    let occurrences = occurrences(review, finding);
    let mut defects = defects.to_vec();
    // An edit is an experiment on a defect, if the review of the edited lock has a trial that showed it.
    let is_experiment = |fix: &&Fix| {
        finding.class == FindingClass::Defect && occurrences.iter().any(|run| run.entry.trial.extent <= fix.extent)
    };
    for fix in fixes.iter().filter(is_experiment) {
        let (edited, rest): (Vec<String>, _) = defects.into_iter().partition(|defect| fix.edited.contains(defect));
        if !edited.is_empty() && !fix.defects.contains(&finding.key()) {
            return edited;
        }
        defects = rest;
    }
    defects.retain(|defect| !occurrences.is_empty() && occurrences.iter().all(|run| run.follows(review, defect)));
    defects
}

/// Returns the runs that show `finding`. For a defect, those in which it is only a warning do not count.
fn occurrences<'a>(review: &'a Review, finding: &Finding) -> Vec<Occurrence<'a>> {
    let key = finding.key();
    let mut occurrences = Vec::new();
    for entry in review.selected() {
        for witness in entry.witnesses() {
            occurrences.extend(cause(witness, &key).map(|cause| Occurrence { entry, witness, cause }));
        }
    }
    occurrences.retain(|run| finding.class == FindingClass::Warning || run.cause.class != CauseClass::Warning);
    occurrences
}

impl Occurrence<'_> {
    /// Returns whether the defect `key` acted first, although a run with such work could have done without it.
    fn follows(&self, review: &Review, key: &str) -> bool {
        let is_unavoidable = self.entry.trial.has_long_work() && acts_in(review, Measurement::LongWork, key);
        !is_unavoidable && cause(self.witness, key).is_some_and(|earlier| earlier.first_event < self.cause.first_event)
    }
}

fn acts_in_every_run(review: &Review, key: &str) -> bool {
    acts_in(review, Measurement::Alone, key) || acts_in(review, Measurement::Contended, key)
}

fn acts_in(review: &Review, trial: Measurement, key: &str) -> bool {
    review.entry(trial).is_some_and(|entry| entry.witnesses().any(|witness| cause(witness, key).is_some()))
}

fn cause<'a>(witness: &'a Witness, key: &str) -> Option<&'a RootCause> {
    witness.causes.iter().find(|cause| finding_key(cause.kind, cause.operation) == key)
}
