//! The result of an audit. Its serialized form is the CLI's JSON report.

use std::collections::BTreeMap;

use locklab_api::{Job, run_job};
use locklab_history::Phase;
use locklab_history::time::{Span, Time};
use locklab_i18n::{Text, tr};
use locklab_lock_review::{FindingClass, ReviewExtent, ReviewJob, ReviewRequest, ReviewedLock, accepted_key};
use locklab_view::document::Remark;
use serde::Serialize;

use super::argument::describe;
use super::count::Count;
use super::cycle::{Operation, cycle};
use super::draft::DraftDefinition;
use super::evidence::LockEvidence;
use super::family::{Family, FamilyId};
use super::finding::{AuditFinding, follows_from_commands, observed_findings};
use super::hold::Hold;
use super::statistics::Statistics;

/// The version of the JSON format that this build writes.
pub(super) const VERSION: u32 = 2;

/// A lock is not understood if it has more than one unconditional overwrite per this many holds.
const HOLDS_PER_OVERWRITE: u64 = 10;

/// The locks that a log shows. No part of it contains a stored value or an owner token.
#[derive(Clone, Debug, Serialize)]
pub struct AuditReport {
    /// The format version.
    pub version: u32,
    /// The result.
    pub verdict: AuditVerdict,
    /// The reasons why a defect may be hidden. An audit that has any does not pass.
    pub incomplete: Vec<Text>,
    /// What was read.
    pub log: LogSummary,
    /// The lock families: those with defects first, then by the number of holds.
    pub families: Vec<FamilyReport>,
    /// The families that resemble locks but are not used as such: for example, cache fills and deduplication keys.
    pub other_families: Vec<String>,
    /// The locks whose holds could not be followed. An audit that has any does not pass.
    pub not_understood: Vec<NotUnderstood>,
    /// Remarks on accepted names that select no single finding.
    pub notes: Vec<Text>,
}

/// The result of an audit: the first of these that applies. Only the last one passes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum AuditVerdict {
    /// There is a defect that is not accepted.
    Defects,
    /// The holds of a lock could not be followed.
    NotUnderstood,
    /// The log cannot tell the clients of a lock apart.
    UnknownClients,
    /// A defect may be hidden, for the reasons in [`AuditReport::incomplete`].
    Incomplete,
    /// The whole log was examined, and has no defect but the accepted ones.
    NoDefect,
}

/// A lock that has no figures and no findings, because its holds could not be followed.
#[derive(Clone, Debug, Serialize)]
pub struct NotUnderstood {
    /// A pattern for the keys.
    pub name: String,
    /// What was not understood.
    pub reason: Text,
    /// The names of commands that ran on the keys.
    pub commands: Vec<String>,
}

/// The size and the flaws of a log.
#[derive(Clone, Debug, Default, Serialize)]
pub struct LogSummary {
    /// The number of commands, including those of scripts.
    pub commands: u64,
    /// The Unix time of the first command.
    pub start: Option<Time>,
    /// The time from the first command to the last.
    pub duration: Span,
    /// The number of lines that could not be read.
    pub skipped_lines: u64,
    /// The number of the first such line, from 1.
    pub first_skipped_line: Option<u64>,
    /// The number of commands that Locklab's model of Redis does not have.
    pub unknown_commands: u64,
    /// The number of script calls, if the log has no `[0 lua]` line at all. Otherwise zero.
    pub scripts_without_lines: u64,
    /// The number of scripts of which the log has `[0 lua]` lines, but not the call.
    pub scripts_without_calls: u64,
    /// The number of commands that came on a Unix socket, all of whose clients have the same address.
    pub socket_commands: u64,
    /// How often the time ran backwards.
    pub backward_steps: u64,
    /// The number of lock keys that were forgotten early, because of a flush, a jump in time or the memory limit.
    pub forgotten_keys: u64,
    /// The number of requests that may have taken a lock whose key is too long to follow.
    pub overlong_keys: u64,
}

/// The keys of one kind of lock.
#[derive(Clone, Debug, Serialize)]
pub struct FamilyReport {
    /// A pattern for the keys, such as `order:*`. A field or member follows its key after a space.
    pub name: String,
    /// The database number.
    pub database: u32,
    /// Why the keys are taken for locks.
    pub evidence: LockEvidence,
    /// Whether a Unix socket hides who sent what, and that matters. An audit with such a family does not pass.
    pub has_unknown_clients: bool,
    /// The commands of one acquire, renewal and release. An operation that the log does not show is absent.
    pub commands: BTreeMap<Phase, Vec<String>>,
    /// The measurements.
    pub statistics: Statistics,
    /// The findings that the log shows, followed by those from the review of the [draft](crate::DraftDefinition).
    pub findings: Vec<AuditFinding>,
    /// The reasons why the findings may be incomplete, such as a draft that could not be reviewed.
    pub unexamined: Vec<Remark>,
    /// A definition of the lock.
    pub draft: DraftDefinition,
    /// The hold from which the draft was written.
    #[serde(skip)]
    sample: Hold,
}

impl AuditReport {
    /// Returns the number of findings of a class that are not accepted.
    pub fn count(&self, class: FindingClass) -> u64 {
        let findings = self.families.iter().flat_map(|family| &family.findings);
        findings.filter(|finding| finding.class == class && !finding.accepted).count() as u64
    }

    /// Returns whether the log cannot tell the clients of some lock apart.
    pub fn has_unknown_clients(&self) -> bool {
        self.families.iter().any(|family| family.has_unknown_clients)
    }

    /// Accepts the finding that `name` stands for, in every family that has it.
    pub(super) fn accept(&mut self, name: &str) {
        let findings: Vec<_> = self.families.iter_mut().flat_map(|family| &mut family.findings).collect();
        match accepted_key(name, findings.iter().map(|finding| finding.key())) {
            Ok(key) => findings.into_iter().for_each(|finding| finding.accepted |= finding.key() == key),
            Err(note) => self.notes.push(note),
        }
    }
}

impl NotUnderstood {
    /// Returns why the holds of a family cannot be followed, if they cannot.
    pub(super) fn diagnose(name: &str, family: &Family) -> Option<NotUnderstood> {
        let all_began_before_log = family.holds() == family.total(Count::UnseenStarts);
        let reason = if family.command_names.is_empty() {
            tr!("The log has no command for these keys.")
        } else if family.has(Count::UnknownCommands) {
            tr!("Locklab's model of Redis cannot run one of the commands.")
        } else if family.has(Count::SecondOwners) {
            tr!("A key has several owners at once, as in a semaphore or a read-write lock.")
        } else if family.total(Count::Overwritten) * HOLDS_PER_OVERWRITE > family.holds() {
            tr!("Clients overwrite the value, as with a counter or a takeover, so the log does not show who holds it.")
        } else if family.holds() == 0 || (all_began_before_log && family.has(Count::OtherWrites)) {
            tr!("No request was recognized as an acquire: a write that depends on the lock being free.")
        } else {
            return None;
        };
        let commands = family.command_names.iter().map(|name| name.escape_debug().to_string()).collect();
        Some(NotUnderstood { name: name.to_owned(), reason, commands })
    }
}

impl FamilyReport {
    /// Reports what happened in a family that has at least one hold. `sources` has the scripts of the log, by digest.
    pub(super) fn new(
        id: FamilyId,
        family: &Family,
        evidence: LockEvidence,
        sources: &BTreeMap<String, String>,
    ) -> FamilyReport {
        let hold = family.sample.as_ref().expect("a family with a hold has a sample");
        let late_holders = family.late_holders();
        let statistics = Statistics::new(family, &late_holders);
        let draft = DraftDefinition::new(family, hold, statistics.hold_time.maximum, sources);
        FamilyReport {
            name: id.name,
            database: id.database,
            evidence,
            has_unknown_clients: family.has_unknown_clients(),
            commands: commands(hold),
            findings: observed_findings(family, &late_holders, &statistics, evidence.is_doubtful()),
            statistics,
            sample: hold.clone(),
            unexamined: draft.gaps.iter().cloned().chain(ambiguities(family)).collect(),
            draft,
        }
    }

    /// Reviews the draft, and adds the defects that do not depend on what it assumes about the client.
    pub(super) fn add_possible_findings(&mut self) {
        let text = self.draft.definition.english().to_owned();
        let request = ReviewRequest::new(ReviewedLock::Definition { name: "draft.lock".to_owned(), text });
        let review = ReviewJob::new(&request).and_then(|job| {
            let mut job = job.limited_to(ReviewExtent::Sweep);
            run_job(&mut job, &mut |_| None);
            job.report()
        });
        let is_complete = review.as_ref().is_ok_and(|review| review.incomplete.is_empty());
        if !is_complete {
            self.unexamined.push(Remark::new(
                tr!("The review of the draft was incomplete."),
                tr!("Write it with `--draft`, and review it to see why."),
            ));
        }
        let Ok(review) = review else { return };
        for defect in review.findings_of(FindingClass::Defect) {
            let is_new = self.findings.iter().all(|known| known.key() != defect.key());
            if is_new && follows_from_commands(defect) {
                self.findings.push(AuditFinding::from_draft_defect(defect, &self.sample, self.evidence.is_doubtful()));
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
fn ambiguities(family: &Family) -> Vec<Remark> {
    let mut reasons = Vec::new();
    let stray_changes = family.total(Count::ChangesWithoutHolder);
    if stray_changes > 0 && !family.has_tokens() {
        reasons.push(tr!(
            "Releases without a holder: {count}. Either clients also release after a refused attempt, or holders came \
             back late. Without tokens the log cannot tell, so overruns may be missing and the margin may be too \
             large.",
            count = stray_changes
        ));
    }
    if family.has(Count::Cleared) {
        reasons.push(tr!(
            "Leases deleted without their token: {count}. Either their holders released them that way, or a flush or a \
             third client deleted them and the holders may have gone on working.",
            count = family.total(Count::Cleared)
        ));
    }
    if family.has(Count::UnknownTokens) {
        reasons.push(tr!(
            "Failed renewals or releases by clients that the log does not show as holders: {count}. If such a client \
             had the lock earlier, it overlapped the next holder.",
            count = family.total(Count::UnknownTokens)
        ));
    }
    let mut reasons: Vec<Remark> = reasons.into_iter().map(Remark::from).collect();
    let unfollowed = family.total(Count::OtherWrites) + family.unfollowed();
    if unfollowed > 0 {
        reasons.push(Remark::new(
            tr!("Writes that the figures leave out: {count}.", count = unfollowed),
            tr!("Select only the lock with `--key`."),
        ));
    }
    if family.release_variants() > 1 {
        reasons.push(Remark::new(
            tr!("The keys are released with different commands, and the draft has only one."),
            tr!("Separate them with `--key`."),
        ));
    }
    reasons
}
