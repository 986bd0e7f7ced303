//! The result of an audit. Its serialized form is the CLI's JSON report.

use std::collections::BTreeMap;

use locklab_api::{Job, run_job};
use locklab_history::Phase;
use locklab_history::time::Span;
use locklab_i18n::{Text, tr};
use locklab_review::{Extent, FindingClass, ReviewJob, ReviewRequest, Subject};
use serde::Serialize;

use super::argument::describe;
use super::cycle::{Operation, cycle};
use super::draft::Draft;
use super::family::{Count, Family, FamilyId};
use super::finding::{AuditFinding, follows_from_commands, observed_findings};
use super::hold::Hold;
use super::statistics::Statistics;

/// The version of the JSON format that this build writes.
pub(super) const VERSION: u32 = 1;

/// The locks that a log shows. No part of it contains a stored value or an owner token.
#[derive(Clone, Debug, Serialize)]
pub struct AuditReport {
    /// The format version.
    pub version: u32,
    /// What was read.
    pub log: LogSummary,
    /// The lock families: those with defects first, then by the number of holds.
    pub families: Vec<FamilyReport>,
    /// The families that are written with `NX` but not used as locks, such as cache fills and deduplication keys.
    pub other_families: Vec<String>,
}

/// The size and the flaws of a log.
#[derive(Clone, Debug, Default, Serialize)]
pub struct LogSummary {
    /// The number of commands, including those of scripts.
    pub commands: u64,
    /// The time from the first command to the last.
    pub duration: Span,
    /// The number of lines that could not be read.
    pub skipped_lines: u64,
    /// The number of commands that Locklab's model of Redis does not have.
    pub unknown_commands: u64,
    /// The number of script calls, if the log has no `[0 lua]` line at all. Otherwise zero.
    pub scripts_without_lines: u64,
    /// How often the time ran backwards.
    pub backward_steps: u64,
    /// The number of lock keys that were forgotten early, because of a flush, a jump in time or the memory limit.
    pub forgotten_keys: u64,
}

/// The keys of one kind of lock.
#[derive(Clone, Debug, Serialize)]
pub struct FamilyReport {
    /// A pattern for the keys, such as `order:*`.
    pub name: String,
    /// The database number.
    pub database: u32,
    /// Whether the keys are certainly locks: their holders present an owner token, or the user has said so.
    pub is_certain: bool,
    /// Whether the keys are not certainly locks, and nobody waited for them. A one-time code or an invalidated cache
    /// entry can look the same, so all findings are warnings.
    pub is_doubtful: bool,
    /// The commands of one acquire, renewal and release. An operation that the log does not show is absent.
    pub commands: BTreeMap<Phase, Vec<String>>,
    /// The measurements.
    pub statistics: Statistics,
    /// What happened, and then what the commands make possible.
    pub findings: Vec<AuditFinding>,
    /// Why the audit cannot tell what the commands make possible. Empty if it can.
    pub unexamined: Vec<Text>,
    /// A definition of the lock.
    pub draft: Draft,
}

impl AuditReport {
    /// Returns the number of findings of a class.
    pub fn count(&self, class: FindingClass) -> u64 {
        let findings = self.families.iter().flat_map(|family| &family.findings);
        findings.filter(|finding| finding.class == class).count() as u64
    }
}

impl FamilyReport {
    /// Reports what happened in a family, of which `hold` is the sample.
    pub(super) fn new(id: FamilyId, family: &Family, hold: &Hold, draft: Draft, is_certain: bool) -> FamilyReport {
        let returns = family.returns();
        let is_doubtful = !is_certain && !family.has_waits();
        FamilyReport {
            name: id.name,
            database: id.database,
            is_certain,
            is_doubtful,
            commands: commands(hold),
            statistics: Statistics::new(family, &returns),
            findings: observed_findings(family, &returns, is_doubtful),
            unexamined: draft.gaps.iter().cloned().chain(ambiguities(family)).collect(),
            draft,
        }
    }

    /// Reviews the draft, and adds the defects that follow from its commands.
    pub(super) fn add_possible_findings(&mut self) {
        let text = self.draft.definition.english().to_owned();
        let request = ReviewRequest::new(Subject::Definition { name: "draft.lock".to_owned(), text });
        let review = ReviewJob::new(&request).and_then(|job| {
            let mut job = job.limited_to(Extent::Sweep);
            run_job(&mut job, &mut |_| None);
            job.report()
        });
        let is_complete = review.as_ref().is_ok_and(|review| review.incomplete.is_empty());
        if !is_complete {
            self.unexamined.push(tr!(
                "The review of the draft was incomplete. Write it with `--draft`, and review it to see why."
            ));
        }
        let Ok(review) = review else { return };
        for defect in review.findings_of(FindingClass::Defect) {
            let is_new = self.findings.iter().all(|known| known.key() != defect.key());
            if is_new && follows_from_commands(defect) {
                self.findings.push(AuditFinding::possible(defect, self.is_doubtful));
            }
        }
    }
}

/// Returns the redacted commands of each operation that a hold shows.
fn commands(hold: &Hold) -> BTreeMap<Phase, Vec<String>> {
    let mut commands = BTreeMap::new();
    for Operation { phase, steps } in cycle(hold) {
        if !steps.is_empty() {
            commands.insert(phase, steps.iter().map(|step| describe(hold, &step.request, "KEY", "TOKEN")).collect());
        }
    }
    commands
}

/// Returns the reasons why the figures or the draft may not describe all of a family's holders.
fn ambiguities(family: &Family) -> Vec<Text> {
    let mut reasons = Vec::new();
    let stray_changes = family.total(Count::StrayChanges);
    if stray_changes > 0 && !family.has_tokens() {
        reasons.push(tr!(
            "Releases without a holder: {count}. Either clients also release after a refused attempt, or holders came \
             back late. Without tokens the log cannot tell, so overruns may be missing and the margin may be too \
             large.",
            count = stray_changes
        ));
    }
    if family.release_variants() > 1 {
        reasons.push(tr!(
            "The keys are released with different commands, and the draft has only one. Separate them with `--key`."
        ));
    }
    reasons
}
