//! What one run shows about the data.

use locklab_history::time::Time;
use locklab_history::{EndReason, EventKind, History, Operation, ResourceKind};

use super::{Property, Report, Verdict};

/// What happened to the data in a run, as far as the run can tell.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DataOutcome {
    /// An update was lost, the stock was oversold, or a job ran twice.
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
        DataOutcome::new(history, &self.verdicts, &self.corrupting_properties)
    }
}

impl DataOutcome {
    pub(super) fn new(history: &History, verdicts: &[(Property, Verdict)], corrupting: &[Property]) -> DataOutcome {
        if !corrupting.is_empty() {
            return DataOutcome::Corrupted;
        }
        let mut integrity = verdicts.iter().filter(|(property, _)| Property::INTEGRITY.contains(property));
        if integrity.any(|(_, verdict)| *verdict == Verdict::Unknown) {
            return DataOutcome::Unknown;
        }
        let is_job = history.header.resource.kind == ResourceKind::Job;
        // A call to a third party does not touch the data, except in a job, where the call is itself an execution.
        let uses_data = |kind: &EventKind| match kind {
            EventKind::Effect(effect) => effect.operation != Operation::Call || is_job,
            _ => false,
        };
        if !history.events.iter().any(|event| uses_data(&event.kind)) {
            return DataOutcome::Unused;
        }
        let mut data_verdicts = verdicts.iter().filter(|(property, _)| property.is_data_property());
        if !data_verdicts.any(|(_, verdict)| *verdict == Verdict::Holds || verdict.is_violated()) {
            return DataOutcome::NotTested;
        }
        match history.events.last() {
            Some(last) if last.kind != EventKind::End(EndReason::Idle) => DataOutcome::IntactUntil(last.at),
            _ => DataOutcome::Intact,
        }
    }
}
