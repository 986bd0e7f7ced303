//! Keeps the journal of a run, and answers questions from its settlement.

use std::hash::Hasher;
use std::sync::{Arc, OnceLock};

use locklab_history::{EndReason, Event, Header, OperationId};

use super::activity::ActivityTracker;
use super::journal::Journal;
use super::settlement::Settlement;
use crate::monitor::{MonitorStatus, status};
use crate::{Property, RunState, Violation};

/// The accounting of one run. Cheap to clone, because a search does that for every branch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Accountant {
    shared: Arc<Shared>,
    /// Not shared, because most events change it.
    activity: ActivityTracker,
}

/// What clones share until one of them records something.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Shared {
    journal: Journal,
    /// Computed on demand, and discarded at the next change.
    settlement: OnceLock<Arc<Settlement>>,
}

impl Accountant {
    pub fn new(header: &Header) -> Accountant {
        let shared = Shared { journal: Journal::new(header), settlement: OnceLock::new() };
        Accountant { shared: Arc::new(shared), activity: ActivityTracker::new(header) }
    }

    pub fn mark_endless(&mut self) {
        self.activity.is_endless = true;
    }

    /// Processes `event`. `before` is the run state immediately before it.
    pub fn step(&mut self, before: &RunState, event: &Event) {
        self.activity.step(before, event);
        if self.shared.journal.is_changed_by(&event.kind) {
            let shared = Arc::make_mut(&mut self.shared);
            shared.settlement.take();
            shared.journal.record(before, &self.activity, event);
        }
    }

    /// Returns the result if the run has ended, and otherwise the result if it were cut off now.
    pub fn settlement(&self) -> &Settlement {
        self.shared.settlement.get_or_init(|| Arc::new(Settlement::new(&self.shared.journal)))
    }

    /// Returns the violations so far. Work that is missing counts only once the run has ended.
    pub fn violations(&self, property: Property) -> impl Iterator<Item = &Violation> {
        let has_ended = matches!(self.shared.journal.end_reason(), Some(EndReason::Idle | EndReason::TimeLimit));
        let is_decided = has_ended || Property::INTEGRITY.contains(&property);
        is_decided.then(|| self.settlement().violations_of(property)).into_iter().flatten()
    }

    pub fn status(&self, property: Property) -> MonitorStatus {
        let is_violated = self.violations(property).next().is_some();
        if !is_violated && self.settlement().is_undecided(property) {
            return MonitorStatus::Undecided;
        }
        status(is_violated, self.is_exercised(property))
    }

    /// Returns whether something has happened that could violate `property`.
    pub fn is_exercised(&self, property: Property) -> bool {
        self.shared.journal.exercised.contains(&property)
    }

    pub fn has_taken_effect(&self, operation: OperationId) -> bool {
        let journal = &self.shared.journal;
        let mut effects = journal.effects_of(operation);
        match journal.consumer_of(operation) {
            Some(consumer) if journal.client_info(consumer).effects.is_empty() => {
                journal.operations[&operation].is_reported_done
            }
            Some(_) => effects.any(|(_, effect)| effect.is_acknowledged),
            None => effects.any(|(id, effect)| effect.was_applied() && !id.step.is_claim),
        }
    }

    pub fn hash_state<H: Hasher>(&self, state: &RunState, hasher: &mut H) {
        self.shared.journal.hash_state(state, hasher);
    }
}
