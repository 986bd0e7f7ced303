//! `exactly-once`: a scheduled run of a job that takes effect does so exactly once.

use std::hash::{Hash, Hasher};

use litemap::LiteMap;
use locklab_history::wire::ClientId;
use locklab_history::{Event, Header, Operation};

use super::job_runs::{CurrentRuns, JobEvent, JobRun};
use crate::evidence::ViolationLog;
use crate::monitor::{MonitorStatus, PropertyMonitor, status};
use crate::state::RunState;
use crate::{Property, Violation};

/// Violated if a scheduled run of a job is executed twice.
///
/// Each accepted write, atomic update or third-party call is an execution, except that a client's call and its update
/// in the same run count as one. A run that is never executed violates `no-missed-run` instead.
///
/// Exercised once a run takes effect. Applies with or without a lock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExactlyOnceMonitor {
    current: CurrentRuns,
    effects: LiteMap<JobRun, LiteMap<ClientId, Effects>>,
    is_violated: bool,
    evidence: ViolationLog,
}

/// The accepted effects of one client in one scheduled run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct Effects {
    updates: u32,
    calls: u32,
}

impl ExactlyOnceMonitor {
    pub fn new(header: &Header) -> ExactlyOnceMonitor {
        let (effects, evidence) = Default::default();
        ExactlyOnceMonitor { current: CurrentRuns::new(header), effects, is_violated: false, evidence }
    }

    /// Returns the number of job executions that took effect.
    pub fn runs(&self) -> u32 {
        self.effects.values().map(executions).sum()
    }
}

impl PropertyMonitor for ExactlyOnceMonitor {
    fn step(&mut self, before: &RunState, event: &Event) {
        let Some(JobEvent::TookEffect(run, effect)) = self.current.step(&event.kind) else { return };
        let by_client = self.effects.entry(run).or_default();
        let executions_before = executions(by_client);
        let own = by_client.entry(effect.client).or_default();
        match effect.operation {
            Operation::Call => own.calls += 1,
            Operation::Read | Operation::Write | Operation::Atomic => own.updates += 1,
        }
        let is_extra_execution = executions(by_client) > executions_before.max(1);
        if is_extra_execution {
            self.is_violated = true;
            let violation = Violation::at(Property::ExactlyOnce, event.at, before.event_count, vec![effect.client]);
            self.evidence.add(violation.with_cell(effect.cell));
        }
    }

    fn status(&self) -> MonitorStatus {
        status(self.is_violated, !self.effects.is_empty())
    }

    fn violations(&self) -> Vec<Violation> {
        self.evidence.sorted()
    }

    fn hash_state<H: Hasher>(&self, _: &RunState, hasher: &mut H) {
        self.is_violated.hash(hasher);
        if !self.is_violated {
            (&self.current, &self.effects).hash(hasher);
        }
    }
}

/// Counts the executions of one scheduled run. A client's call and its update together are one execution.
fn executions(by_client: &LiteMap<ClientId, Effects>) -> u32 {
    by_client.values().map(|effects| effects.updates.max(effects.calls)).sum()
}
