//! Assembles the report from the runs of a finished review.
//!
//! An [`Entry`] is a trial with its runs. The first three trials have no fault.

use std::collections::BTreeSet;

use locklab_api::CoverageReport;
use locklab_checker::{Coverage, Property};
use locklab_explain::{CauseClass, CauseKind};
use locklab_history::{ClientEvent, Event, EventKind, History, LockEvent, LockFailure, Script};
use locklab_i18n::Text;
use locklab_locks::UNCHECKED_MODELS;
use locklab_view::document::Remark;

use super::acceptance::accepted_key;
use super::evidence::{Entry, permits};
use super::findings::{self, Findings};
use super::messages::{self, TrialReasons};
use super::program::TrialError;
use super::report::{
    Fencing, Finding, FindingClass, ReviewCoverage, ReviewReport, ReviewVerdict, TrialReport, TrialStatus, VERSION,
};
use super::request::ReviewedLock;
use super::state::Review;
use super::thresholds::{Thresholds, entering_client};
use super::trial::TrialRole;

/// Builds the report. The job later adds the fixes, and sets aside the findings that may be mere consequences.
pub(super) fn assemble(review: &Review) -> ReviewReport {
    let Findings { confirmed: mut findings, dismissed, undecided } = findings::collect(review);
    let mut incomplete = reasons_incomplete(review);
    incomplete.extend(undecided);

    let mut notes = Vec::new();
    if overlaps_without_fault(review) {
        notes.push(messages::no_exclusion().into());
    }
    notes.extend(dismissed.into_iter().map(Remark::from));
    notes.extend(minor_harm(review).sentences().into_iter().map(Remark::from));
    for name in &review.request.accepted {
        match accepted_key(name, findings.iter().map(Finding::key)) {
            Ok(key) => findings.iter_mut().for_each(|finding| finding.accepted |= finding.key() == key),
            Err(note) => notes.push(note.into()),
        }
    }
    // General advice is taken out of the findings, and becomes a note.
    if findings.extract_if(.., |finding| is_general_advice(finding)).any(|advice| !advice.accepted) {
        notes.push(messages::no_validity_check().into());
    }
    if is_unchecked_model(review) {
        notes.push(messages::unchecked_model());
    }
    if review.request.is_filtered() {
        notes.push(messages::only(&review.request.only).into());
    }

    // The most severe class comes first, and the accepted findings come last in their class.
    findings.sort_by_key(|finding| (finding.class, finding.accepted));
    // A semaphore has no takeover time, because the waiter gets another permit without waiting for the crashed holder.
    let crash = review.history(TrialRole::HolderCrash).filter(|crash| permits(&crash.header).is_none());
    let thresholds = match review.fault_free_runs() {
        Some(fault_free) if !fails_without_fault(review) => Thresholds::measure(&fault_free, crash),
        _ => None,
    };
    ReviewReport {
        version: VERSION,
        subject: review.request.subject.display_name().to_owned(),
        verdict: verdict(review, &findings, &incomplete),
        denies_warnings: review.request.denies_warnings,
        environment: review.header().map(|header| header.environment.clone()).unwrap_or_default(),
        settings: review.settings,
        client_settings: review.runner.client_settings(review.first_trial()),
        definition: review.header().map(|header| header.definition.clone()).unwrap_or_default(),
        scripts: scripts(review, &findings),
        incomplete,
        thresholds,
        fencing: fencing(review, &findings),
        findings,
        recheck: Vec::new(),
        patched: None,
        notes,
        coverage: coverage(review),
        trials: review.selected().map(trial_report).collect(),
    }
}

/// Returns the reasons why the absence of defects would prove nothing.
fn reasons_incomplete(review: &Review) -> Vec<Text> {
    let mut reasons = inconclusive_trials(review).sentences();
    // Even if every trial has run, a search or the repeats that confirm a finding may be missing.
    if review.is_stopped && reasons.is_empty() {
        reasons.push(messages::stopped());
    }
    let Some(fault_free) = review.fault_free_runs() else { return reasons };
    if let Some(reason) = fault_free.alone.header.untracked() {
        reasons.push(reason.clone());
    }
    if permits(&fault_free.alone.header).is_some() {
        reasons.push(messages::semaphore());
    }
    let both_clients_entered = fault_free.contended.events.iter().filter_map(entering_client).count() >= 2;
    if !both_clients_entered {
        reasons.push(messages::no_handover());
    }
    reasons
}

/// Returns the trials that make the review incomplete: they gave no verdict, or a violation without a known cause.
fn inconclusive_trials(review: &Review) -> TrialReasons<'_> {
    let lacks_fault_free_runs = review.fault_free_runs().is_none();
    let nothing_checked = review.selected().all(|entry| entry.runs.iter().all(Result::is_err));
    let mut failed = TrialReasons::default();
    for entry in &review.entries {
        let is_unexplained = entry.causes().any(|cause| cause.kind == CauseKind::Unexplained);
        let reason = match entry.runs.first() {
            // A trial that `--faults` does not select matters only if the others could not be planned.
            Some(Err(TrialError::Inconclusive(reason))) if entry.is_selected || lacks_fault_free_runs => reason.clone(),
            // A trial that does not apply to the lock matters only if the review has nothing else to go on.
            Some(Err(TrialError::NotTried(reason))) if lacks_fault_free_runs || nothing_checked => reason.clone(),
            // Without a fault or long work, an unexplained violation is reported as a finding instead.
            Some(Ok(_)) if entry.is_selected && is_unexplained && !entry.trial.is_everyday_use() => {
                messages::unexplained()
            }
            _ => match unexplained_release_failure(entry) {
                Some(failure) => messages::release_failed(failure),
                None => continue,
            },
        };
        failed.add(&entry.trial.id, reason);
    }
    failed
}

/// Returns the trials that violated a property although they have no cause that would be a finding.
fn minor_harm(review: &Review) -> TrialReasons<'_> {
    let mut trials = TrialReasons::default();
    for entry in review.selected().filter(|entry| entry.causes().next().is_none()) {
        let of_mutex = entry.histories().filter(|checked| permits(&checked.history.header).is_none());
        if let Some(property) = of_mutex.flat_map(|checked| checked.report.violated()).next() {
            trials.add(&entry.trial.id, messages::minor_harm(&property.violation()));
        }
    }
    trials
}

/// Returns how a holder's release failed in a trial in which nothing may go wrong, unless a defect accounts for it.
fn unexplained_release_failure(entry: &Entry) -> Option<&LockFailure> {
    if !entry.is_selected
        || !entry.trial.is_everyday_use()
        || entry.causes().any(|cause| cause.class != CauseClass::Warning)
    {
        return None;
    }
    let mut holders = BTreeSet::new();
    for event in &entry.history()?.events {
        let EventKind::Client { client, event: ClientEvent::Lock { event, .. } } = &event.kind else { continue };
        match event {
            LockEvent::Acquired { .. } => _ = holders.insert(client),
            LockEvent::Released | LockEvent::ReleaseFailed { reason: LockFailure::Cancelled } => {
                _ = holders.remove(client)
            }
            LockEvent::ReleaseFailed { reason } if holders.contains(client) => return Some(reason),
            _ => {}
        }
    }
    None
}

/// Returns whether two competing clients were in the critical section together although there was no fault.
fn overlaps_without_fault(review: &Review) -> bool {
    let Some(contended) = review.entry(TrialRole::Contended) else { return false };
    contended.histories().any(|checked| checked.report.verdict(Property::MutualExclusion).is_violated())
}

/// Returns whether the lock has a defect even if nothing fails and the work fits the lease.
/// The report gives no safety margins for such a lock.
fn fails_without_fault(review: &Review) -> bool {
    let mut fault_free = review.entries.iter().filter(|entry| entry.trial.is_fault_free());
    overlaps_without_fault(review)
        || fault_free.any(|entry| {
            entry.causes().any(|cause| cause.class == CauseClass::Defect)
                && entry.causes().all(|cause| cause.kind != CauseKind::LongWork)
        })
}

/// Returns whether a finding is the warning that nearly every lock gets: a slow acquire may return an expired lease.
fn is_general_advice(finding: &Finding) -> bool {
    finding.id == CauseKind::NoValidityCheck && finding.class == FindingClass::Warning
}

/// Returns whether the lock is a built-in model that has not been compared with its real library.
fn is_unchecked_model(review: &Review) -> bool {
    let is_built_in = matches!(review.request.subject, ReviewedLock::BuiltIn(_));
    is_built_in && review.runner.simulated().is_some_and(|lock| UNCHECKED_MODELS.contains(&&*lock.name))
}

pub(super) fn verdict(review: &Review, findings: &[Finding], incomplete: &[Text]) -> ReviewVerdict {
    if has_unaccepted(findings, FindingClass::Defect) {
        ReviewVerdict::Defects
    } else if !incomplete.is_empty() {
        ReviewVerdict::Incomplete
    } else if has_unaccepted(findings, FindingClass::Warning) && review.request.denies_warnings {
        ReviewVerdict::Warnings
    } else {
        ReviewVerdict::NoDefects
    }
}

fn has_unaccepted(findings: &[Finding], class: FindingClass) -> bool {
    findings.iter().any(|finding| finding.class == class && !finding.accepted)
}

/// Returns the scripts of the fault-free runs, and those that only the trial of a finding ran.
fn scripts(review: &Review, findings: &[Finding]) -> Vec<Script> {
    let headers = review.header().into_iter().chain(findings.iter().map(|finding| &finding.history.header));
    let mut scripts: Vec<Script> = Vec::new();
    for script in headers.flat_map(|header| &header.scripts) {
        if !scripts.contains(script) {
            scripts.push(script.clone());
        }
    }
    scripts
}

/// Decides what the report says about fencing tokens: whether the lock has usable ones, or the resource needs them.
fn fencing(review: &Review, findings: &[Finding]) -> Fencing {
    let mut histories = review.entries.iter().flat_map(Entry::histories);
    let mut selected = review.selected().flat_map(Entry::histories);
    let has_gone_back = selected.any(|checked| checked.report.verdict(Property::FencingMonotonic).is_violated());
    if has_gone_back || findings.iter().any(|finding| finding.id == CauseKind::TokenOrder) {
        Fencing::Unreliable
    } else if review.header().is_some_and(|header| header.guarantees.fencing) {
        Fencing::Provided
    } else if histories.any(|checked| !checked.report.corrupting_properties.is_empty()) {
        Fencing::Needed
    } else {
        Fencing::NotShown
    }
}

fn coverage(review: &Review) -> ReviewCoverage {
    let mut total = Coverage::default();
    for checked in review.selected().flat_map(Entry::histories) {
        total.add(&checked.report.coverage);
    }
    let undeclared_calls = match review.profile {
        Some(profile) if !profile.is_simulated => profile.calls.undeclared(),
        _ => Vec::new(),
    };
    let lines_not_run = review.header().map(|header| CoverageReport::new(&total, header).lines_not_run);
    let is_single_master = review.settings.topology.is_none() && review.settings.nodes == 1;
    ReviewCoverage {
        points: review.points.all.len() as u32,
        revealed_points: review.points.revealed_count() as u32,
        has_untried_points: review.points.is_truncated,
        has_readers: review.runner.simulated().is_some_and(super::planning::has_readers),
        has_untried_topologies: review.runner.is_redis() && is_single_master,
        skipped_trials: review.budget.skipped,
        model_only: review.model_only.clone(),
        undeclared_calls: undeclared_calls.into_iter().map(str::to_owned).collect(),
        is_stopped: review.is_stopped,
        is_filtered: review.request.is_filtered(),
        lines_not_run: lines_not_run.unwrap_or_default(),
    }
}

fn trial_report(entry: &Entry) -> TrialReport {
    let status = match entry.runs.first() {
        Some(Ok(_)) => TrialStatus::Checked,
        Some(Err(TrialError::NotTried(_))) => TrialStatus::NotTried,
        Some(Err(TrialError::Inconclusive(_) | TrialError::Fatal(_))) | None => TrialStatus::Inconclusive,
    };
    let note = match entry.runs.first() {
        Some(Ok(run)) => run.note.clone(),
        Some(Err(TrialError::NotTried(reason) | TrialError::Inconclusive(reason))) => Some(reason.clone()),
        Some(Err(TrialError::Fatal(_))) | None => None,
    };
    // A run with a note is a search. It has only counterexamples, and no typical history, so no calls are listed.
    let calls = match entry.history() {
        Some(history) if note.is_none() => call_results(history),
        _ => Vec::new(),
    };
    let violated: BTreeSet<Property> = entry.histories().flat_map(|checked| checked.report.violated()).collect();
    let causes: BTreeSet<CauseKind> = entry.causes().map(|cause| cause.kind).collect();
    TrialReport {
        id: entry.trial.id.clone(),
        title: entry.trial.title.clone(),
        extent: entry.trial.extent,
        status,
        note,
        violated: violated.into_iter().collect(),
        findings: causes.into_iter().collect(),
        calls,
    }
}

/// Lists what the application learned from its lock calls. Consecutive equal results appear once.
fn call_results(history: &History) -> Vec<String> {
    let mut calls: Vec<String> = history.events.iter().filter_map(|event| call_result(event, history)).collect();
    calls.dedup();
    calls
}

/// Returns the result that an event reports to the application, such as `A.acquired`.
fn call_result(event: &Event, history: &History) -> Option<String> {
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
}
