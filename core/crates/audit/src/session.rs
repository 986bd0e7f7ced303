//! An audit from start to finish: it takes the bytes of the logs, and returns the report.
//!
//! Keys are grouped into *families* by a pattern such as `order:*`. For each family of locks, the audit writes a lock
//! definition from the logged commands. It then reviews this [draft](crate::DraftDefinition), to find defects that the
//! log does not show.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use locklab_api::Error;
use locklab_i18n::{Text, tr};
use locklab_lock_review::check_accepted;
use locklab_view::document::Remark;

use super::count::Count;
use super::document::list_names;
use super::evidence::LockEvidence;
use super::family::Family;
use super::line::Reader;
use super::replay::Replay;
use super::report::{AuditReport, AuditVerdict, FamilyReport, LogSummary, NotUnderstood, VERSION};
use super::tally::Tally;

/// The maximum number of drafts that are reviewed.
const MAX_REVIEWED: usize = 16;

/// An audit in progress.
#[derive(Debug)]
pub struct Audit {
    servers: BTreeMap<usize, ServerLog>,
    tally: Tally,
    max_reviewed: usize,
    accepted: Vec<String>,
    /// Why the logs end too early, if they do.
    early_end: Option<Text>,
}

/// The log of one server, as far as it has been read.
#[derive(Debug, Default)]
struct ServerLog {
    reader: Reader,
    replay: Replay,
}

impl Audit {
    /// Starts an audit. Each of `keys` is a glob pattern such as `order:*` that selects one family of locks. Without
    /// any pattern, the audit finds the locks by itself.
    pub fn new(keys: &[String]) -> Audit {
        Audit {
            servers: BTreeMap::new(),
            tally: Tally::new(keys),
            max_reviewed: MAX_REVIEWED,
            accepted: Vec::new(),
            early_end: None,
        }
    }

    /// Marks findings such as `no-owner-check:release` as accepted, so that they do not fail the audit.
    ///
    /// # Errors
    /// Fails if a name is not that of any finding.
    pub fn accepting(self, names: &[String]) -> Result<Audit, Error> {
        check_accepted(names)?;
        Ok(Audit { accepted: names.to_vec(), ..self })
    }

    /// Reports only what happened. This omits the reviews of the drafts, which take a second or two each.
    #[must_use]
    pub fn without_reviews(self) -> Audit {
        Audit { max_reviewed: 0, ..self }
    }

    /// Reads the next bytes of a log. Each master of a cluster has its own log, and its own number as `server`.
    pub fn push(&mut self, server: usize, bytes: &[u8]) {
        let ServerLog { reader, replay } = self.servers.entry(server).or_default();
        reader.push(bytes, &mut |line| replay.push(line, &mut self.tally));
    }

    /// Notes that the logs end before they should, which makes the audit incomplete. `cause` is a clause.
    pub fn cut_short(&mut self, cause: Text) {
        self.early_end = Some(tr!("Commands may be missing: {cause}.", cause));
    }

    /// Ends the logs, and reports on their locks.
    ///
    /// # Errors
    /// Fails if the logs have no command, or no lock.
    pub fn finish(mut self) -> Result<AuditReport, Error> {
        for ServerLog { mut reader, mut replay } in self.servers.into_values() {
            reader.finish(&mut |line| replay.push(line, &mut self.tally));
            replay.finish(&mut self.tally);
        }
        self.tally.finish();
        let has_key_patterns = self.tally.has_patterns();
        let has_no_keys = self.tally.families.is_empty();
        let mut report = classify(self.tally);
        if has_no_keys || (report.families.is_empty() && report.not_understood.is_empty()) {
            return Err(no_lock_error(&report.log, &report.other_families, has_key_patterns));
        }
        // Only the first drafts are reviewed, so likely locks come before doubtful ones, and busy ones before others.
        report.families.sort_by_key(|family| (family.evidence.is_doubtful(), Reverse(family.statistics.holds)));
        review_drafts(&mut report.families, self.max_reviewed);
        for name in &self.accepted {
            report.accept(name);
        }
        sort_by_severity(&mut report.families);
        report.incomplete.extend(self.early_end);
        report.judge();
        Ok(report)
    }
}

/// Divides the families into locks, locks whose holders cannot be followed, and ordinary data that resembles a lock.
fn classify(tally: Tally) -> AuditReport {
    let is_named = tally.has_patterns();
    // A pattern of the user's that matches no key is reported as not understood.
    let unmatched = tally.patterns.iter().filter(|pattern| tally.families.keys().all(|id| id.name != **pattern));
    let mut not_understood: Vec<_> =
        unmatched.filter_map(|name| NotUnderstood::diagnose(name, &Family::default())).collect();
    let mut families = Vec::new();
    let mut other_families = Vec::new();
    for (id, family) in tally.families {
        let evidence = if is_named { Some(LockEvidence::Named) } else { LockEvidence::strongest(&family) };
        let Some(evidence) = evidence else {
            // It is no lock. List it if it resembles one: it has a `SET NX`, or a key was deleted and then set again.
            if family.has(Count::ConditionalWrites) || family.has(Count::Reacquired) {
                other_families.push(id.name);
            }
            continue;
        };
        match NotUnderstood::diagnose(&id.name, &family) {
            None => families.push(FamilyReport::new(id, &family, evidence, &tally.sources)),
            // Keys that may be ordinary data must not fail the audit.
            Some(_) if evidence.is_doubtful() => other_families.push(id.name),
            Some(diagnosis) => not_understood.push(diagnosis),
        }
    }
    other_families.dedup();
    AuditReport {
        version: VERSION,
        verdict: AuditVerdict::Incomplete,
        incomplete: Vec::new(),
        log: tally.log,
        families,
        other_families,
        not_understood,
        notes: Vec::new(),
    }
}

/// Reviews the first `limit` complete drafts. A draft has gaps if the log lacks a part of the lock, such as a script.
fn review_drafts(families: &mut [FamilyReport], limit: usize) {
    let reviewable = families.iter_mut().filter(|family| family.draft.gaps.is_empty());
    for (index, family) in reviewable.enumerate() {
        if index < limit {
            family.add_possible_findings();
        } else {
            family
                .unexamined
                .push(Remark::new(tr!("The draft was not reviewed."), tr!("Select this family alone with `--key`.")));
        }
    }
}

/// Puts the families with defects first, then those with warnings, then those without findings.
fn sort_by_severity(families: &mut [FamilyReport]) {
    families.sort_by_key(|family| {
        let most_severe = family.findings.iter().map(|finding| (finding.accepted, finding.class)).min();
        // `min` picks the worst finding, because unaccepted ones and defects sort first. `None` has to sort last.
        let has_no_findings = most_severe.is_none();
        (has_no_findings, most_severe)
    });
}

fn no_lock_error(log: &LogSummary, other_families: &[String], has_key_patterns: bool) -> Error {
    if log.commands == 0 && log.skipped_lines > 0 {
        let message = tr!("the log has no commands (unreadable lines: {count})", count = log.skipped_lines);
        let hint =
            tr!("expected the output of `redis-cli MONITOR`: 1700000000.000000 [0 10.0.0.1:5000] \"GET\" \"key\"");
        return Error::new(message).hint(hint);
    }
    let hint = if has_key_patterns {
        tr!("no key in the readable lines matches --key; a pattern must match the whole key, as in '*lock*'")
    } else if other_families.is_empty() {
        tr!("the log must contain an acquire and its release; capture for longer, or name the lock with --key")
    } else {
        tr!(
            "taken for caches or deduplication keys: {names}; if one is a lock, name it with --key, as in --key '*lock*'",
            names = list_names(other_families)
        )
    };
    let hint = if log.socket_commands > 0 && !has_key_patterns {
        tr!("{hint}; the log cannot tell the clients of a Unix socket apart, so a capture over TCP may show more", hint)
    } else {
        hint
    };
    Error::new(tr!("no lock found ({log})", log = log.description())).hint(hint)
}
