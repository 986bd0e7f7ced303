//! The rules by which a design review judges a run differently from the comparison table.

use locklab_checker::Property;
use locklab_compare::sweep::{RunOutcome, Severity};
use locklab_history::{History, LeaseIndex};

/// Applies the rules. A lock is stuck only if it is still held, and a job that a client took on, but that nobody
/// completed, is half done.
pub(super) fn judge(run: RunOutcome, history: &History) -> RunOutcome {
    let severity = match run.severity {
        Severity::Stuck if !run.violated.contains(&Property::NoDeadlock) && !is_still_held(history) => {
            Severity::Unavailable
        }
        Severity::Unavailable if run.is_abandoned && !run.is_outlasted => Severity::HalfDone,
        Severity::HalfDone if run.is_outlasted => Severity::Unfinished,
        severity => severity,
    };
    RunOutcome { severity, ..run }
}

fn is_still_held(history: &History) -> bool {
    let Some(end) = history.events.last() else { return false };
    let leases = LeaseIndex::new(history);
    let mut open = leases.iter().filter(|lease| lease.ended_by.is_none());
    open.any(|lease| lease.last_term().expires_at.is_none_or(|expiry| expiry > end.at))
}
