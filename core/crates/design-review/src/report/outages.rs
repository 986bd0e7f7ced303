//! Lists what keeps the clients of a design from working.

use locklab_checker::Harm;
use locklab_history::time::Span;
use locklab_i18n::{Text, tr};
use locklab_sweep::FailureMode;

use super::wording::{list, title, titles};
use crate::{Assessment, Condition, ConditionResult};

/// Lists what keeps clients from working, worst first.
pub(super) fn outages(assessment: &Assessment) -> Vec<Text> {
    let stuck = titles(assessment, |finding| finding.has(Harm::Stuck));
    let mut outages =
        Vec::from_iter(listing(&stuck, |list| tr!("Stuck until someone deletes the lock: {list}.", list)));
    let failed = titles(assessment, |finding| {
        !finding.condition.is_expected() && !finding.has(Harm::Stuck) && finding.result.completed < finding.result.runs
    });
    outages.extend(listing(&failed, |list| tr!("A request can fail: {list}.", list)));
    outages.extend(listing(&recovery_times(assessment), |list| {
        tr!("Time until another client gets the lock: {list}.", list)
    }));
    if outages.is_empty() {
        outages.push(tr!("None was seen."));
    }
    outages
}

/// Returns whether a client waited for the lock for the whole liveness timeout, which means that it was blocked.
fn waited_too_long(finding: &ConditionResult) -> bool {
    let timeout = finding.worst_run.as_ref().and_then(|run| run.scenario.liveness_timeout);
    timeout.is_some_and(|timeout| finding.result.longest_wait >= timeout)
}

/// Returns the longest wait after each kind of crash from which the lock recovers by itself.
fn recovery_times(assessment: &Assessment) -> Vec<Text> {
    let crashes = [FailureMode::CrashHolding, FailureMode::Failover].map(Condition::Mode);
    let findings = crashes.into_iter().filter_map(|condition| assessment.finding(condition));
    let recovers = |finding: &&ConditionResult| finding.result.longest_wait > Span::ZERO && !waited_too_long(finding);
    let with_wait = |finding: &ConditionResult| {
        tr!("{mode}, up to {wait}", mode = title(finding.condition), wait = finding.result.longest_wait)
    };
    findings.filter(recovers).map(with_wait).collect()
}

/// Builds a sentence around a list, unless that is empty.
fn listing(items: &[Text], sentence: impl Fn(Text) -> Text) -> Option<Text> {
    (!items.is_empty()).then(|| sentence(list(items.to_vec())))
}
