//! Assembles the report from the runs of a finished review.

use std::collections::BTreeSet;

use super::consequences::is_consequence;
use super::evidence::{Candidate, Entry, Witness, candidates, key, permits};
use super::report::VERSION;
use super::thresholds::entering_client;
use super::trial::Measurement;
use super::{
    Fencing, Finding, FindingClass, OptionalCalls, ReviewCoverage, ReviewJob, ReviewReport, ReviewVerdict, Subject,
    Thresholds, TrialError, TrialReport, TrialStatus, messages,
};
use crate::api::{CoverageReport, LoadedScenario, PreparedRun, history_checksum};
use crate::check::{Coverage, Property, RunVerdict};
use crate::explain::CauseKind;
use crate::history::{ClientEvent, EventKind, Header, History, LockEvent, Script};
use crate::i18n::Text;
use crate::locks::UNCHECKED_MODELS;

impl ReviewJob {
    /// Builds the report without the fixes.
    pub(super) fn assemble(&self) -> ReviewReport {
        let (mut notes, mut incomplete) = (Vec::new(), self.reasons_incomplete());
        let mut findings = self.findings(&mut notes, &mut incomplete);
        let overlaps = |witness: &Witness| witness.report.verdict(Property::MutualExclusion).is_violated();
        if self.entry(Measurement::Contended).is_some_and(|entry| entry.witnesses().any(overlaps)) {
            notes.insert(0, messages::no_exclusion());
        }
        notes.extend(self.request.accepted.iter().filter_map(|name| accept(&mut findings, name).err()));
        findings.sort_by_key(|finding| (finding.class, finding.accepted));
        if let (Subject::BuiltIn(_), Some(lock)) = (&self.request.subject, self.runner.simulated()) {
            notes.extend(UNCHECKED_MODELS.contains(&&*lock.name).then(messages::unchecked_model));
        }
        if !self.request.only.is_empty() {
            notes.push(messages::only(&self.request.only));
        }
        let is_new = |class| findings.iter().any(|finding| finding.class == class && !finding.accepted);
        let verdict = if is_new(FindingClass::Defect) {
            ReviewVerdict::Defects
        } else if !incomplete.is_empty() {
            ReviewVerdict::Incomplete
        } else if is_new(FindingClass::Warning) && self.request.denies_warnings {
            ReviewVerdict::Warnings
        } else {
            ReviewVerdict::NoDefects
        };
        let crash = self.history(Measurement::HolderCrash);
        let (Subject::BuiltIn(subject) | Subject::Definition { name: subject, .. } | Subject::Program(subject)) =
            &self.request.subject;
        ReviewReport {
            version: VERSION,
            subject: subject.clone(),
            verdict,
            denies_warnings: self.request.denies_warnings,
            environment: self.header().map(|header| header.environment.clone()).unwrap_or_default(),
            settings: self.settings,
            client_settings: self.runner.client_settings(&self.entries[0].trial),
            definition: self.header().map(|header| header.definition.clone()).unwrap_or_default(),
            scripts: self.scripts(&findings),
            incomplete,
            thresholds: self.baseline().and_then(|baseline| Thresholds::measure(&baseline, crash)),
            fencing: self.fencing(&findings),
            findings,
            patched: None,
            notes,
            coverage: self.coverage(),
            trials: self.selected().map(trial_report).collect(),
        }
    }

    fn selected(&self) -> impl Iterator<Item = &Entry> {
        self.entries.iter().filter(|entry| entry.is_selected)
    }

    /// Returns the header of any run. They agree on the environment and the lock's guarantees.
    fn header(&self) -> Option<&Header> {
        self.entries.iter().find_map(Entry::history).map(|history| &history.header)
    }

    /// Returns the scripts of the baseline, and those that only the trial of a finding ran.
    fn scripts(&self, findings: &[Finding]) -> Vec<Script> {
        let headers = self.header().into_iter().chain(findings.iter().map(|finding| &finding.history.header));
        let mut scripts: Vec<Script> = Vec::new();
        for script in headers.flat_map(|header| &header.scripts) {
            scripts.extend((!scripts.contains(script)).then(|| script.clone()));
        }
        scripts
    }

    fn coverage(&self) -> ReviewCoverage {
        let mut total = Coverage::default();
        self.selected().flat_map(Entry::witnesses).for_each(|witness| total.add(&witness.report.coverage));
        let calls = self.sweep.filter(|sweep| !sweep.is_simulated).map_or(OptionalCalls::ALL, |sweep| sweep.calls);
        ReviewCoverage {
            points: self.points.all.len() as u32,
            revealed_points: self.points.revealed() as u32,
            has_untried_points: self.points.is_truncated,
            skipped_trials: self.budget.skipped,
            undeclared_calls: calls.undeclared().map(str::to_owned).collect(),
            is_filtered: !self.request.only.is_empty(),
            lines_not_run: self
                .header()
                .map(|header| CoverageReport::new(&total, header).lines_not_run)
                .unwrap_or_default(),
        }
    }

    fn fencing(&self, findings: &[Finding]) -> Fencing {
        let is_corrupted = |witness: &Witness| witness.report.run_verdict == RunVerdict::DataCorrupted;
        if findings.iter().any(|finding| finding.id == CauseKind::TokenOrder) {
            Fencing::Unreliable
        } else if self.header().is_some_and(|header| header.guarantees.fencing) {
            Fencing::Provided
        } else if self.entries.iter().flat_map(Entry::witnesses).any(is_corrupted) {
            Fencing::Needed
        } else {
            Fencing::NotShown
        }
    }

    /// Returns one finding per confirmed mistake or limit. A defect that was not confirmed is added to `notes` or to
    /// `incomplete`.
    fn findings(&self, notes: &mut Vec<Text>, incomplete: &mut Vec<Text>) -> Vec<Finding> {
        let groups = candidates(&self.entries, &self.limits.clone().unwrap_or_default());
        let is_certain = |candidate: &Candidate| self.runner.simulated().is_some() || candidate.is_confirmed();
        let mut examples: Vec<&Candidate> = Vec::new();
        for group in &groups {
            let first = &group[0];
            // The most severe class comes first, and stands for the others.
            if examples.iter().any(|example| key(example.cause) == key(first.cause)) {
                continue;
            }
            match group.iter().find(|candidate| is_certain(candidate)) {
                Some(candidate) => examples.push(candidate),
                None if first.class == FindingClass::Defect => {
                    let note = messages::unconfirmed(&first.cause.kind.title(), &first.entry.trial.id, first.repeats());
                    // Only a trial whose runs all gave a verdict can rule the defect out.
                    let is_dismissed = first.entry.runs.iter().all(Result::is_ok);
                    if is_dismissed { notes.push(note) } else { incomplete.push(note) }
                }
                None => {}
            }
        }
        // A mistake that shows sooner, in a simpler trial, is listed first.
        examples.sort_by_cached_key(|example| {
            let all = groups.iter().flatten().filter(|other| key(other.cause) == key(example.cause));
            all.map(|other| (other.index, other.cause.event)).min().filter(|_| example.class == FindingClass::Defect)
        });
        let finding = |example: &Candidate| {
            let all: Vec<&Candidate> =
                groups.iter().flatten().filter(|other| key(other.cause) == key(example.cause)).collect();
            if !examples.iter().any(|mistake| is_consequence(example, mistake)) {
                return Some(self.finding(example, &all));
            }
            // A limit of any lease remains, even if a mistake brings it about sooner.
            let limit = all.iter().find(|other| other.class == FindingClass::Inherent && is_certain(other));
            limit.map(|limit| self.finding(limit, &all))
        };
        let is_limit = |example: &Candidate| example.class == FindingClass::Inherent;
        examples
            .iter()
            .filter_map(
                |example| if is_limit(example) { Some(self.finding(example, &[example])) } else { finding(example) },
            )
            .collect()
    }

    /// Builds a finding from its `example` and `all` of its occurrences.
    fn finding(&self, example: &Candidate<'_>, all: &[&Candidate<'_>]) -> Finding {
        let Candidate { entry, witness, cause, class, .. } = *example;
        let cited = all.iter().filter(|other| other.cause.rule.is_some()).flat_map(|other| &other.cause.lines);
        let loaded = LoadedScenario::from(witness.scenario.clone());
        let lock = self.runner.simulated().filter(|_| !self.is_nested);
        let run = lock.and_then(|lock| PreparedRun::new(&loaded, lock, witness.choices.clone()).ok());
        Finding {
            id: cause.kind,
            rule: cause.rule,
            operation: cause.operation,
            lines: BTreeSet::from_iter(cited.chain(&cause.lines).copied()).into_iter().collect(),
            class,
            accepted: false,
            title: cause.kind.title(),
            cause: cause.summary.clone(),
            evidence: cause.evidence.clone(),
            fix: cause.fix.clone(),
            patch: None,
            patched: None,
            properties: cause.properties.clone(),
            corrupts_data: all.iter().any(|other| other.corrupts_data()),
            trial: entry.trial.id.clone(),
            repeats: self.runner.simulated().is_none().then(|| example.repeats()),
            reproduce: self.request.command(&entry.trial.id),
            replay_code: run.map(|run| run.replay_code(history_checksum(&witness.history))),
            scenario: loaded.text().into_owned(),
            log: witness.log.clone(),
            history: witness.history.clone(),
        }
    }

    /// Returns the reasons why the absence of defects would prove nothing.
    fn reasons_incomplete(&self) -> Vec<Text> {
        let baseline = self.baseline();
        let nothing_checked = self.selected().all(|entry| entry.runs.iter().all(Result::is_err));
        let unexplained = messages::unexplained();
        let is_unexplained =
            |witness: &Witness| witness.causes.iter().any(|cause| cause.kind == CauseKind::Unexplained);
        let failures = self.entries.iter().filter_map(|entry| {
            let reason = match entry.runs.first()? {
                Err(TrialError::Inconclusive(reason)) if entry.is_selected || baseline.is_none() => reason,
                Err(TrialError::NotTried(reason)) if baseline.is_none() || nothing_checked => reason,
                Ok(_) if entry.is_selected && entry.witnesses().any(is_unexplained) => &unexplained,
                _ => return None,
            };
            Some((entry.trial.id.as_str(), reason))
        });
        let mut reasons = messages::by_reason(failures);
        if let Some(baseline) = baseline {
            reasons.extend(baseline.alone.header.untracked().cloned());
            reasons.extend(permits(&baseline.alone.header).map(|_| messages::semaphore()));
            // Without a fault, each of the two clients must get the lock.
            if baseline.contended.events.iter().filter_map(entering_client).count() < 2 {
                reasons.push(messages::no_handover());
            }
        }
        reasons
    }
}

/// Accepts the one finding that `name` stands for, or returns a note on why there is none.
fn accept(findings: &mut [Finding], name: &str) -> Result<(), Text> {
    let mut named: Vec<&mut Finding> =
        findings.iter_mut().filter(|finding| finding.key() == name || finding.id.id() == name).collect();
    match &mut named[..] {
        [] => Err(messages::unused_acceptance(name)),
        [finding] => {
            finding.accepted = true;
            Ok(())
        }
        several => Err(messages::ambiguous_acceptance(name, several.iter().map(|finding| finding.key()).collect())),
    }
}

fn trial_report(entry: &Entry) -> TrialReport {
    let (status, note) = match entry.runs.first() {
        Some(Ok(run)) => (TrialStatus::Checked, run.note.clone()),
        Some(Err(TrialError::NotTried(reason))) => (TrialStatus::NotTried, Some(reason.clone())),
        Some(Err(TrialError::Inconclusive(reason))) => (TrialStatus::Inconclusive, Some(reason.clone())),
        Some(Err(TrialError::Fatal(_))) | None => (TrialStatus::Inconclusive, None),
    };
    let violated: BTreeSet<Property> = entry.witnesses().flat_map(|witness| witness.report.violated()).collect();
    let causes: BTreeSet<CauseKind> =
        entry.witnesses().flat_map(|witness| &witness.causes).map(|cause| cause.kind).collect();
    TrialReport {
        id: entry.trial.id.clone(),
        title: entry.trial.title.clone(),
        extent: entry.trial.extent,
        status,
        calls: entry.history().filter(|_| note.is_none()).map(calls).unwrap_or_default(),
        note,
        violated: violated.into_iter().collect(),
        findings: causes.into_iter().collect(),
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
