//! The findings of an audit: those that the log shows, and those that a review of the draft shows to be possible.

use locklab_checker::{Property, check};
use locklab_explain::{CauseKind, Rule};
use locklab_history::{History, Phase};
use locklab_i18n::{Text, tr};
use locklab_review::{Finding, FindingClass, finding_key};
use serde::Serialize;

use super::family::Family;
use super::incident::Incident;
use super::lapse::{Basis, Lapse, Returns};

/// The rules that a lock keeps or breaks by its commands alone, whatever its client does with the replies.
const COMMAND_RULES: [Rule; 3] = [Rule::ExclusiveAcquire, Rule::OwnerOnly, Rule::BoundedLease];

/// A broken rule or a harmful circumstance.
#[derive(Clone, Debug, Serialize)]
pub struct AuditFinding {
    /// The same id as in a review.
    pub id: CauseKind,
    /// The operation at fault.
    pub operation: Phase,
    /// A defect or a warning.
    pub class: FindingClass,
    /// How well the log supports it.
    pub status: Status,
    /// What happened or, if nothing did, what happens in a simulation of the draft.
    pub cause: Text,
    /// The remedy.
    pub fix: Text,
    /// The log lines of an example, each with its number, its time in the example and its client.
    pub lines: Vec<String>,
    /// The history of that example.
    pub history: Option<History>,
}

/// How well a log supports a finding, strongest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Status {
    /// It happened: an owner token identifies the client.
    Certain,
    /// It happened, if the commands came from the clients that their connections and their order suggest.
    Probable,
    /// The log does not show it, but the commands allow it.
    Possible,
}

impl AuditFinding {
    /// Returns the finding as `id:operation`.
    pub fn key(&self) -> String {
        finding_key(self.id, self.operation)
    }

    /// Converts a defect from the review of a draft. In a doubtful family, it is only a warning.
    pub(super) fn possible(defect: &Finding, is_doubtful: bool) -> AuditFinding {
        AuditFinding {
            id: defect.id,
            operation: defect.operation,
            class: if is_doubtful { FindingClass::Warning } else { FindingClass::Defect },
            status: Status::Possible,
            cause: tr!("In a simulation of the draft: {cause}", cause = defect.cause),
            fix: defect.fix.clone(),
            lines: Vec::new(),
            history: None,
        }
    }
}

/// Returns whether a defect of a draft follows from the logged commands, and not from what the draft assumes.
pub(super) fn follows_from_commands(defect: &Finding) -> bool {
    // A log does not show which TTL the application meant.
    defect.rule.is_some_and(|rule| COMMAND_RULES.contains(&rule)) && defect.id != CauseKind::WrongTtl
}

/// Checks each example, and keeps the most severe and best supported one for each finding.
pub(super) fn observed_findings(family: &Family, returns: &Returns, is_doubtful: bool) -> Vec<AuditFinding> {
    let mut findings: Vec<AuditFinding> =
        returns.examples.values().flat_map(|lapse| check_example(lapse, family, is_doubtful)).collect();
    // Of those with one key, the first is kept: defects sort first, then certain ones, then short examples.
    findings.sort_by_key(|finding| (finding.key(), finding.class, finding.status, finding.lines.len()));
    findings.dedup_by_key(|finding| finding.key());
    findings.sort_by_key(|finding| (finding.class, finding.status));
    findings
}

/// Runs the checker and the contract on the history of one late holder.
fn check_example(lapse: &Lapse, family: &Family, is_doubtful: bool) -> Vec<AuditFinding> {
    let Incident { history, lines } = Incident::new(lapse);
    let report = check(&history);
    let overlaps = report.verdict(Property::MutualExclusion).is_violated();
    let mut findings = Vec::new();
    for cause in locklab_explain::findings(&history, &report) {
        if cause.kind == CauseKind::Unexplained {
            continue;
        }
        // A holder that is merely late, breaks no rule and overlaps nobody is only a warning.
        let breaks_rule = cause.rule.is_some();
        let is_defect = (breaks_rule || overlaps) && !is_doubtful;
        findings.push(AuditFinding {
            id: cause.kind,
            operation: cause.operation,
            class: if is_defect { FindingClass::Defect } else { FindingClass::Warning },
            status: if lapse.basis == Some(Basis::Token) { Status::Certain } else { Status::Probable },
            cause: if overlaps { with_overlap(&cause.summary, lapse, family) } else { cause.summary },
            fix: cause.fix,
            lines: lines.clone(),
            history: Some(history.clone()),
        });
    }
    findings
}

/// Adds to a cause what the log shows about the two holders.
fn with_overlap(cause: &Text, lapse: &Lapse, family: &Family) -> Text {
    let is_sender_unknown = match lapse.basis {
        Some(Basis::Elimination) => true,
        Some(Basis::ConnectionAndElimination) => !family.may_trust(Basis::Connection),
        Some(Basis::Token | Basis::Connection | Basis::Read) | None => false,
    };
    if is_sender_unknown {
        tr!("{cause} The log does not show who sent which release. If A's came first, it removed B's lock.", cause)
    } else {
        tr!("{cause} B got the lock before A came back, so both were holders.", cause)
    }
}
