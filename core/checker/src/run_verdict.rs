//! The overall verdict of a run.

use locklab_history::wire::LockId;
use locklab_history::{EndReason, EventKind, Guard, History, Operation};
use serde::{Deserialize, Serialize};

use super::{Coverage, Property, RunState, Situation, Verdict, Violation};

/// The overall verdict of a run. It describes this run only; use a search to cover other timings.
///
/// The worst verdict is the least.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RunVerdict {
    /// The resource is in a wrong state: a harmful stale write, a lost update, overselling, or a duplicate or missed
    /// job.
    DataCorrupted,
    /// A property was violated, but the data was at risk and is not corrupted.
    DataSafe,
    /// A property was violated, and the run is no evidence about the data: it was cut short, or the data was never
    /// at risk.
    LockViolated,
    /// No violation was found, but the run ended before every property could be decided.
    Unknown,
    /// No violation was found, but no property was tested, for example because no client acquired the lock.
    NotTested,
    /// Some properties were tested, and they all hold.
    NoViolations,
}

impl RunVerdict {
    pub(super) fn new(history: &History, verdicts: &[(Property, Verdict)], coverage: &Coverage) -> RunVerdict {
        let all = || verdicts.iter().map(|(_, verdict)| verdict);
        let data = || verdicts.iter().filter(|(property, _)| property.is_data_property()).map(|(_, verdict)| verdict);
        if all().flat_map(Verdict::violations).any(|violation| corrupts_data(history, violation)) {
            RunVerdict::DataCorrupted
        } else if all().any(Verdict::is_violated) {
            let is_decided = data().all(|verdict| *verdict != Verdict::Unknown) && !was_cut_off_at_work(history);
            let is_tested = data().any(|verdict| *verdict == Verdict::Holds || verdict.is_violated());
            let was_at_risk = coverage.has_reached(Situation::DataAtRisk);
            if is_decided && is_tested && was_at_risk { RunVerdict::DataSafe } else { RunVerdict::LockViolated }
        } else if all().any(|verdict| *verdict == Verdict::Unknown) {
            RunVerdict::Unknown
        } else if all().all(|verdict| *verdict != Verdict::Holds) {
            RunVerdict::NotTested
        } else {
            RunVerdict::NoViolations
        }
    }

    /// Returns whether at least one property was violated.
    pub fn is_violation(self) -> bool {
        matches!(self, RunVerdict::DataCorrupted | RunVerdict::DataSafe | RunVerdict::LockViolated)
    }
}

/// Returns whether a limit ended the run while a client was in the critical section, and so could still have written.
fn was_cut_off_at_work(history: &History) -> bool {
    if history.events.last().is_none_or(|last| last.kind == EventKind::End(EndReason::Idle)) {
        return false;
    }
    let mut state = RunState::new(&history.header);
    history.events.iter().for_each(|event| state.step(event));
    (0..history.header.locks.len()).any(|lock| state.is_occupied(LockId(lock as u8)))
}

/// Returns whether `violation` corrupted the data.
///
/// A stale write is harmless if it was based on the current value: it passed a version check or was an atomic update.
pub(super) fn corrupts_data(history: &History, violation: &Violation) -> bool {
    if violation.property != Property::NoStaleWrite {
        return violation.property.is_data_property();
    }
    let event = history.events.get(violation.event).map(|event| &event.kind);
    let is_atomic = matches!(event, Some(EventKind::Effect(effect)) if effect.operation == Operation::Atomic);
    !is_atomic && history.header.resource.guard != Guard::Version
}
