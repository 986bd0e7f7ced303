//! The one judgement of an audit, from which its headline and its exit code follow.

use locklab_i18n::{Text, tr};
use locklab_lock_review::FindingClass;

use super::document::list_names;
use super::report::{AuditReport, AuditVerdict, FamilyReport};
use super::statistics::Longest;
use super::tally::MAX_KEY_BYTES;

impl AuditReport {
    /// Decides the verdict, once all findings are known.
    pub(super) fn judge(&mut self) {
        self.incomplete.extend(self.blind_spots());
        self.verdict = if self.count(FindingClass::Defect) > 0 {
            AuditVerdict::Defects
        } else if !self.not_understood.is_empty() {
            AuditVerdict::NotUnderstood
        } else if self.has_unknown_clients() {
            AuditVerdict::UnknownClients
        } else if !self.incomplete.is_empty() {
            AuditVerdict::Incomplete
        } else {
            AuditVerdict::NoDefect
        };
    }

    /// Describes each part of the log or of a lock that was not examined.
    fn blind_spots(&self) -> Vec<Text> {
        let log = &self.log;
        let unexamined = self.names(|family| !family.unexamined.is_empty());
        let endless = self.names(|family| family.statistics.hold_time.maximum == Longest::Unknown);
        let reasons = [
            log.first_skipped_line.map(|line| {
                tr!("Lines that could not be read: {count}, from line {line}.", count = log.skipped_lines, line)
            }),
            (log.scripts_without_lines > 0).then(|| tr!("The log lacks the `[0 lua]` lines of its scripts.")),
            (log.forgotten_keys > 0)
                .then(|| tr!("Locks in use were forgotten after a flush, a jump in time or the memory limit.")),
            (log.overlong_keys > 0)
                .then(|| tr!("Keys of more than {max} bytes were not followed.", max = MAX_KEY_BYTES as u64)),
            unexamined.map(|names| tr!("Not fully examined: {names}.", names)),
            endless.map(|names| tr!("The log does not show when every holder of {names} stopped working.", names)),
        ];
        reasons.into_iter().flatten().collect()
    }

    /// Lists the families that meet a condition. Keys that may be ordinary data count only if there is no other lock.
    fn names(&self, condition: impl Fn(&FamilyReport) -> bool) -> Option<Text> {
        let has_only_doubtful = self.families.iter().all(|family| family.evidence.is_doubtful());
        let locks = self.families.iter().filter(|family| has_only_doubtful || !family.evidence.is_doubtful());
        let names: Vec<String> = locks.filter(|family| condition(family)).map(|family| family.name.clone()).collect();
        (!names.is_empty()).then(|| list_names(&names))
    }
}
