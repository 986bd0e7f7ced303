//! What one run shows about the data.

use locklab_history::time::Time;
use locklab_history::{EndReason, EventKind, History};

use super::{Property, Report, RunVerdict, Verdict};

/// What happened to the data in a run, as far as the run can tell.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DataOutcome {
    /// The resource is in a wrong state.
    Corrupted,
    /// A property of the data could not be decided.
    Unknown,
    /// No request reached the resource.
    Unused,
    /// The run did not reach the precondition of any property of the data.
    NotTested,
    /// The data was intact when a limit ended the run at this time. Later writes might have damaged it.
    IntactUntil(Time),
    /// The data was tested, and was intact when every client had stopped.
    Intact,
}

impl Report {
    /// Returns what happened to the data. `history` must be the one that was checked.
    pub fn data_outcome(&self, history: &History) -> DataOutcome {
        let verdicts = Property::DATA.map(|property| self.verdict(property));
        if self.run_verdict == RunVerdict::DataCorrupted {
            return DataOutcome::Corrupted;
        }
        if verdicts.contains(&&Verdict::Unknown) {
            return DataOutcome::Unknown;
        }
        if !history.events.iter().any(|event| matches!(event.kind, EventKind::Effect(_))) {
            return DataOutcome::Unused;
        }
        if !verdicts.iter().any(|verdict| **verdict == Verdict::Holds || verdict.is_violated()) {
            return DataOutcome::NotTested;
        }
        match history.events.last() {
            Some(last) if last.kind != EventKind::End(EndReason::Idle) => DataOutcome::IntactUntil(last.at),
            _ => DataOutcome::Intact,
        }
    }
}
