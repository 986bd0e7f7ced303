//! `no-missed-run`: each scheduled run of a job takes effect.

use std::hash::{Hash, Hasher};

use litemap::LiteMap;
use locklab_history::time::Time;
use locklab_history::{EndReason, Event, EventKind, Header};

use super::job_runs::{CurrentRuns, JobEvent, JobRun};
use crate::monitor::{MonitorStatus, PropertyMonitor, status};
use crate::state::RunState;
use crate::{Property, Violation};

/// Violated if a client has started a scheduled run of a job, and the run has had no effect by the end of the history.
///
/// All missed runs are one violation, which lasts from the start of the first to the start of the last.
///
/// Exercised once a client starts. Applies with or without a lock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MissedRunMonitor {
    current: CurrentRuns,
    /// The time at which each run was first started, or `None` once the run has taken effect.
    pending: LiteMap<JobRun, Option<Time>>,
    /// The index of the event that ended the history.
    end: Option<usize>,
}

impl MissedRunMonitor {
    pub fn new(header: &Header) -> MissedRunMonitor {
        MissedRunMonitor { current: CurrentRuns::new(header), pending: LiteMap::new(), end: None }
    }

    /// Returns the number of started runs that never took effect. Zero until the history ends.
    pub fn missed(&self) -> u32 {
        self.missed_starts().count() as u32
    }

    fn missed_starts(&self) -> impl Iterator<Item = Time> {
        // A run counts as missed only once the history has ended.
        self.end.iter().flat_map(|_| self.pending.values().flatten().copied())
    }

    fn violation(&self) -> Option<Violation> {
        let first = Violation::at(Property::NoMissedRun, self.missed_starts().min()?, self.end?, Vec::new());
        Some(Violation { until: self.missed_starts().max()?, ..first })
    }
}

impl PropertyMonitor for MissedRunMonitor {
    fn step(&mut self, before: &RunState, event: &Event) {
        match self.current.step(&event.kind) {
            Some(JobEvent::Started(run)) => drop(self.pending.try_insert(run, Some(event.at))),
            Some(JobEvent::TookEffect(run, _)) => drop(self.pending.insert(run, None)),
            None if matches!(event.kind, EventKind::End(EndReason::Idle | EndReason::TimeLimit)) => {
                self.end = Some(before.event_count);
            }
            None => {}
        }
    }

    fn status(&self) -> MonitorStatus {
        status(self.missed() > 0, !self.pending.is_empty())
    }

    fn violations(&self) -> Vec<Violation> {
        self.violation().into_iter().collect()
    }

    fn hash_state<H: Hasher>(&self, _: &RunState, hasher: &mut H) {
        (&self.current, self.missed() > 0).hash(hasher);
        for (run, start) in &self.pending {
            (run, start.is_some()).hash(hasher);
        }
    }
}
