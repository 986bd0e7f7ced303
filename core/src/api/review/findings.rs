//! Assembles the report from the runs of a finished review.

use std::collections::BTreeSet;

use super::evidence::{Candidate, Entry, Witness, candidates};
use super::report::VERSION;
use super::thresholds::entering_client;
use super::trial::Measurement;
use super::{
    Fencing, Finding, FindingClass, ReviewJob, ReviewReport, ReviewVerdict, Subject, Thresholds, TrialError,
    TrialReport, TrialStatus, messages,
};
use crate::check::{Property, RunVerdict};
use crate::explain::CauseKind;
use crate::history::{ClientEvent, EventKind, Header, History, LockEvent};
use crate::i18n::Text;

impl ReviewJob {
    pub(super) fn assemble(&self) -> ReviewReport {
        let (mut notes, mut incomplete) = (Vec::new(), self.reasons_incomplete());
        let findings = self.findings(&mut notes, &mut incomplete);
        let overlaps = |witness: &Witness| witness.run.report.verdict(Property::MutualExclusion).is_violated();
        if self.entry(Measurement::Contended).is_some_and(|entry| entry.witnesses().any(overlaps)) {
            notes.insert(0, messages::no_exclusion());
        }
        let is_unused = |id: &&String| findings.iter().all(|finding| finding.id != **id);
        notes.extend(self.request.accepted.iter().filter(is_unused).map(|id| messages::unused_acceptance(id)));
        if !self.request.only.is_empty() {
            notes.push(messages::only(&self.request.only));
        }
        let verdict = if findings.iter().any(Finding::is_new_defect) {
            ReviewVerdict::Defects
        } else if incomplete.is_empty() {
            ReviewVerdict::NoDefects
        } else {
            ReviewVerdict::Incomplete
        };
        let crash = self.history(Measurement::HolderCrash);
        let (Subject::BuiltIn(subject) | Subject::Definition { name: subject, .. } | Subject::Program(subject)) =
            &self.request.subject;
        ReviewReport {
            version: VERSION,
            subject: subject.clone(),
            verdict,
            environment: self.header().map(|header| header.environment.clone()).unwrap_or_default(),
            settings: self.settings,
            incomplete,
            thresholds: self.baseline().and_then(|baseline| Thresholds::measure(&baseline, crash)),
            fencing: self.fencing(&findings),
            findings,
            notes,
            trials: self.entries.iter().filter(|entry| entry.is_selected).map(trial_report).collect(),
        }
    }

    /// Returns the header of any run. They agree on the environment and the lock's guarantees.
    fn header(&self) -> Option<&Header> {
        self.entries.iter().find_map(Entry::history).map(|history| &history.header)
    }

    fn fencing(&self, findings: &[Finding]) -> Fencing {
        let is_corrupted = |witness: &Witness| witness.run.report.run_verdict == RunVerdict::DataCorrupted;
        if findings.iter().any(|finding| finding.id == CauseKind::TokenOrder.id()) {
            Fencing::Unreliable
        } else if self.header().is_some_and(|header| header.guarantees.fencing) {
            Fencing::Provided
        } else if self.entries.iter().flat_map(Entry::witnesses).any(is_corrupted) {
            Fencing::Needed
        } else {
            Fencing::NotShown
        }
    }

    /// Returns the confirmed causes. A defect that was not confirmed is added to `notes` or to `incomplete`.
    fn findings(&self, notes: &mut Vec<Text>, incomplete: &mut Vec<Text>) -> Vec<Finding> {
        let mut findings: Vec<(Finding, Severity)> = Vec::new();
        for group in candidates(&self.entries) {
            let first = group[0];
            // Defects come first, and replace an inherent limit with the same cause.
            if findings.iter().any(|(finding, _)| finding.id == first.observation.id) {
                continue;
            }
            match group.iter().find(|candidate| self.runner.is_simulated() || candidate.is_confirmed()) {
                Some(candidate) => findings.push((self.finding(candidate, &group), Severity::of(candidate))),
                None if first.observation.class == FindingClass::Defect => {
                    let note = messages::unconfirmed(&first.observation.title, &first.entry.trial.id, first.repeats());
                    // Only a trial whose runs all gave a verdict can rule the defect out.
                    let is_dismissed = first.entry.runs.iter().all(Result::is_ok);
                    if is_dismissed { notes.push(note) } else { incomplete.push(note) }
                }
                None => {}
            }
        }
        findings
            .sort_by_key(|(finding, severity)| (finding.class, finding.is_avoidable(), finding.accepted, *severity));
        findings.into_iter().map(|(finding, _)| finding).collect()
    }

    fn finding(&self, candidate: &Candidate<'_>, group: &[Candidate<'_>]) -> Finding {
        let Candidate { entry, witness, observation, .. } = candidate;
        Finding {
            id: observation.id.to_owned(),
            class: observation.class,
            accepted: self.request.accepted.iter().any(|id| id == observation.id),
            title: observation.title.clone(),
            cause: observation.cause.clone(),
            fix: observation.fix.clone(),
            properties: observation.properties.clone(),
            corrupts_data: group.iter().any(Candidate::corrupts_data),
            trial: entry.trial.id.clone(),
            repeats: (!self.runner.is_simulated()).then(|| candidate.repeats()),
            reproduce: self.request.command(&entry.trial.id),
            replay_code: witness.run.replay_code.clone(),
            scenario: witness.scenario.clone(),
            log: witness.log.clone(),
            history: witness.run.history.clone(),
        }
    }

    /// Returns the reasons why the absence of defects would prove nothing.
    fn reasons_incomplete(&self) -> Vec<Text> {
        let baseline = self.baseline();
        let nothing_checked =
            self.entries.iter().all(|entry| !entry.is_selected || entry.runs.iter().all(Result::is_err));
        let failures = self.entries.iter().filter_map(|entry| match entry.runs.first()? {
            Err(TrialError::Inconclusive(reason)) => Some((entry.trial.id.as_str(), reason)),
            Err(TrialError::NotTried(reason)) if baseline.is_none() || nothing_checked => {
                Some((entry.trial.id.as_str(), reason))
            }
            _ => None,
        });
        let mut reasons = messages::by_reason(failures);
        if let Some(baseline) = baseline {
            reasons.extend(baseline.alone.header.untracked().cloned());
            // Without a fault, each of the two clients must get the lock.
            if baseline.contended.events.iter().filter_map(entering_client).count() < 2 {
                reasons.push(messages::no_handover());
            }
        }
        reasons
    }
}

/// The order of the findings within a class, most severe first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Severity {
    /// The finding needs neither a fault nor long work.
    InNormalUse,
    Deadlock,
    ForeignRelease,
    /// Two clients were in the critical section together.
    Overlap,
    /// A client was in the critical section without a valid lease.
    Overrun,
    /// The finding has a lesser effect, such as a delay.
    Other,
}

impl Severity {
    fn of(candidate: &Candidate<'_>) -> Severity {
        if matches!(candidate.entry.trial.measurement, Some(Measurement::Alone | Measurement::Contended)) {
            return Severity::InNormalUse;
        }
        let severities = candidate.observation.properties.iter().map(|property| match property {
            Property::NoDeadlock => Severity::Deadlock,
            Property::NoForeignRelease => Severity::ForeignRelease,
            Property::MutualExclusion => Severity::Overlap,
            Property::NoOverrun => Severity::Overrun,
            _ => Severity::Other,
        });
        severities.min().unwrap_or(Severity::Other)
    }
}

fn trial_report(entry: &Entry) -> TrialReport {
    let (status, note) = match entry.runs.first() {
        Some(Ok(run)) => (TrialStatus::Checked, run.note.clone()),
        Some(Err(TrialError::NotTried(reason))) => (TrialStatus::NotTried, Some(reason.clone())),
        Some(Err(TrialError::Inconclusive(reason))) => (TrialStatus::Inconclusive, Some(reason.clone())),
        Some(Err(TrialError::Fatal(_))) | None => (TrialStatus::Inconclusive, None),
    };
    let violated: BTreeSet<Property> = entry.witnesses().flat_map(|witness| witness.run.report.violated()).collect();
    let causes = entry.witnesses().flat_map(|witness| &witness.observations);
    let causes: BTreeSet<&str> = causes.map(|observation| observation.id).collect();
    TrialReport {
        id: entry.trial.id.clone(),
        title: entry.trial.title.clone(),
        status,
        calls: entry.history().filter(|_| note.is_none()).map(calls).unwrap_or_default(),
        note,
        violated: violated.into_iter().collect(),
        findings: causes.into_iter().map(str::to_owned).collect(),
    }
}

/// Lists what the application learned from its lock calls. Consecutive equal results appear once.
fn calls(history: &History) -> Vec<String> {
    let results = history.events.iter().filter_map(|event| {
        let EventKind::Client { client, event: ClientEvent::Lock { event, .. } } = &event.kind else { return None };
        let result = match event {
            LockEvent::Acquired { .. } => "acquired",
            LockEvent::AcquireFailed { .. } => "acquire-failed",
            LockEvent::Lost => "lost",
            LockEvent::Released => "released",
            LockEvent::ReleaseFailed { .. } => "release-failed",
            _ => return None,
        };
        Some(format!("{}.{result}", history.header.clients[usize::from(client.0)].name))
    });
    let mut calls: Vec<String> = results.collect();
    calls.dedup();
    calls
}
