//! `exactly-once`: each scheduled run of a job takes effect exactly once.

use std::hash::{Hash, Hasher};

use litemap::LiteMap;
use locklab_history::{
    CellId, ClientEvent, Effect, EndReason, Event, EventKind, Header, Operation, Outcome, ResourceKind,
};

use crate::evidence::Evidence;
use crate::monitor::{PropertyMonitor, Status, status};
use crate::state::RunState;
use crate::{Property, Violation};

/// Violated if the resource accepts a job run's effect twice, or if a job run that started has had no effect by the end
/// of the history.
///
/// The effect is a write, an atomic update or a third-party call. Each cell is a separate job, and the nth runs of all
/// clients on that cell are the same scheduled run.
///
/// Exercised once a client starts. Applies with or without a lock.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Monitor {
    is_job: bool,
    /// Each client's cell and current run number (0 before its first run).
    clients: Vec<(CellId, u32)>,
    jobs: LiteMap<(CellId, u32), Effects>,
    missed: u32,
    evidence: Evidence,
}

/// The accepted effects of one scheduled run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct Effects {
    writes: u32,
    calls: u32,
}

impl Effects {
    fn count(self) -> u32 {
        self.writes.max(self.calls)
    }
}

impl Monitor {
    pub fn new(header: &Header) -> Monitor {
        Monitor {
            is_job: header.resource.kind == ResourceKind::Job,
            clients: header.clients.iter().map(|client| (client.cell.unwrap_or_default(), 0)).collect(),
            jobs: LiteMap::new(),
            missed: 0,
            evidence: Evidence::default(),
        }
    }

    /// Returns the number of job executions that took effect.
    pub fn runs(&self) -> u32 {
        self.jobs.values().map(|effects| effects.count()).sum()
    }

    /// Returns the number of started runs that never took effect. Zero until the history ends.
    pub fn missed(&self) -> u32 {
        self.missed
    }

    fn on_effect(&mut self, before: &RunState, event: &Event, effect: &Effect) {
        let run = self.clients.get(usize::from(effect.client.0)).map_or(0, |client| client.1);
        let effects = self.jobs.entry((effect.cell, run.max(1))).or_default();
        if !matches!(effect.outcome, Outcome::Accepted(_)) {
            return;
        }
        let count = effects.count();
        match effect.operation {
            Operation::Call => effects.calls += 1,
            _ => effects.writes += 1,
        }
        if effects.count() > count.max(1) {
            let violation = Violation::at(Property::ExactlyOnce, event.at, before.event_count, vec![effect.client]);
            self.evidence.add(violation.with_cell(effect.cell));
        }
    }
}

impl PropertyMonitor for Monitor {
    fn step(&mut self, before: &RunState, event: &Event) {
        match &event.kind {
            _ if !self.is_job => {}
            EventKind::Client { client, event: ClientEvent::Started { run } } => {
                let Some(client) = self.clients.get_mut(usize::from(client.0)) else { return };
                client.1 = *run;
                self.jobs.entry((client.0, *run)).or_default();
            }
            EventKind::Effect(effect) if effect.operation != Operation::Read => self.on_effect(before, event, effect),
            EventKind::End(EndReason::Idle | EndReason::TimeLimit) => {
                for ((cell, _), _) in self.jobs.iter().filter(|(_, effects)| effects.count() == 0) {
                    self.missed += 1;
                    let violation = Violation::at(Property::ExactlyOnce, event.at, before.event_count, Vec::new());
                    self.evidence.add(violation.with_cell(*cell));
                }
            }
            _ => {}
        }
    }

    fn status(&self) -> Status {
        let duplicated = self.jobs.values().any(|effects| effects.count() > 1);
        status(duplicated || self.missed > 0, !self.jobs.is_empty())
    }

    fn violations(&self) -> Vec<Violation> {
        self.evidence.sorted()
    }

    fn hash_state<H: Hasher>(&self, _: &RunState, hasher: &mut H) {
        (self.missed > 0).hash(hasher);
        for (_, run) in &self.clients {
            run.hash(hasher);
        }
        for (job, effects) in &self.jobs {
            (job, effects.writes.min(2), effects.calls.min(2)).hash(hasher);
        }
    }
}
