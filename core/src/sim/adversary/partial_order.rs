//! Partial-order reduction for simultaneous events.
//!
//! A step is *local* if a client only wakes up, receives a reply or sends a request, and emits no event that is
//! *visible* to the property checkers. No other machine reads the client's state, and the new request has no effect
//! until a server executes it, which is a separate choice point. A local step therefore commutes with the steps of
//! other machines at the same instant, and the search explores only one of those orders:
//!
//! - If the local step is first in the default order, no other step is tried before it.
//! - Otherwise it is moved forward only together with the client's next visible step.
//!
//! The search also tries no other event before a scheduled pause, resume or crash. Events of other machines commute
//! with it, and handling one of the client's own events first is equivalent to a later fault, which is explored
//! separately. The exceptions are pauses with a bounded duration, and crashes that affect other clients.

use super::budget::FaultClass;
use crate::choices::ChoiceLabel;
use crate::history::{ClientEvent, What};
use crate::scenario::{FaultKind, Topology};
use crate::sim::Parts;
use crate::sim::queue::Rank;
use crate::sim::sink::Sink;
use crate::sim::state::{Lift, NodeState, Pending};
use crate::sim::world::World;
use crate::wire::ClientId;

/// A step that may turn out to be local once it has run.
#[derive(Clone, Copy, Debug)]
pub(in crate::sim) struct Candidate {
    client: ClientId,
    /// The number of choice points before the step.
    asked: usize,
}

/// The fault classes that affect message delivery. With any of them, the order of sends matters and no step is local.
pub(in crate::sim) const REACH_MESSAGES: [FaultClass; 5] =
    [FaultClass::Restart, FaultClass::RestartEmpty, FaultClass::Failover, FaultClass::Partition, FaultClass::Delay];

impl<P: Parts, S: Sink> World<P, S> {
    /// Returns whether the last search step was local, so that it commutes with the steps of other machines.
    pub fn is_private(&self) -> bool {
        self.acted_alone().is_some()
    }

    /// Returns whether the last search step was local and its client has another event at this instant.
    pub fn has_more_of_the_same(&self) -> bool {
        self.acted_alone().is_some_and(|client| self.queue.has(self.now, Rank::client(client)))
    }

    fn acted_alone(&self) -> Option<ClientId> {
        self.adversary.as_ref().and_then(|adversary| adversary.acted_alone)
    }

    /// Returns whether the next event is a pause, resume or crash that needs no ordering choice.
    pub(in crate::sim) fn is_one_clients_affair_next(&self) -> bool {
        let Some(adversary) = &self.adversary else { return false };
        let is_of_any_length = adversary.lengths.of(FaultClass::Pause).is_none();
        match self.queue.first() {
            Some(Pending::Strike(index)) => match &adversary.placed[*index].kind {
                FaultKind::Pause { .. } => is_of_any_length,
                FaultKind::Crash { client, .. } => !self.is_missed(*client),
                _ => false,
            },
            Some(Pending::Lift(Lift::Resume(_))) => is_of_any_length,
            _ => false,
        }
    }

    /// Returns whether a disconnect of `client` could release session locks or a position in a wait queue.
    fn is_missed(&self, client: ClientId) -> bool {
        let waits = |node: &NodeState| node.blocked.iter().any(|blocked| blocked.client == client);
        self.plan.topology == Topology::Database || self.nodes.iter().any(waits)
    }

    /// Starts tracking the step that dispatches `item`, or returns `None` if it cannot be local.
    pub(in crate::sim) fn candidate(&mut self, item: &Pending) -> Option<Candidate> {
        let Pending::ForClient { client, .. } = item else { return None };
        let adversary = self.adversary.as_mut()?;
        if adversary.reaches_messages || !self.plan.faults.is_empty() || self.plan.topology == Topology::Database {
            return None;
        }
        // A disabled sink suppresses events, so assume that the step is visible.
        adversary.is_heard = !S::LOOKS;
        Some(Candidate { client: *client, asked: self.choices.asked().len() })
    }

    /// Records whether the finished step was local: it emitted no visible event and made only fault choices.
    pub(in crate::sim) fn note_private(&mut self, candidate: Option<Candidate>) {
        let Some(adversary) = &mut self.adversary else { return };
        let is_private = |candidate: &Candidate| {
            let mut asked = self.choices.asked().iter().skip(candidate.asked);
            !adversary.is_heard && asked.all(|asked| asked.label == ChoiceLabel::Fault)
        };
        adversary.acted_alone = candidate.filter(is_private).map(|candidate| candidate.client);
    }
}

/// Returns whether an event's order relative to simultaneous events can affect a property checker.
pub(in crate::sim) fn is_heard(what: &What) -> bool {
    let is_own = |event: &ClientEvent| {
        matches!(event, ClientEvent::Step { .. } | ClientEvent::Asked { .. } | ClientEvent::Answered { .. })
    };
    match what {
        What::Sent { .. } | What::Got { .. } | What::Pushed { .. } => false,
        What::Client { event, .. } => !is_own(event),
        _ => true,
    }
}
//@ Candidate LocalCandidate, Candidate.asked choice_count, asked choice, REACH_MESSAGES DELIVERY_FAULTS, World.is_private last_step_was_local, note_private.is_private is_local, has_more_of_the_same local_client_has_next_event, acted_alone local_client, is_one_clients_affair_next next_is_local_fault, is_of_any_length is_unbounded, is_missed disconnect_affects_others, World.candidate local_candidate, note_private classify_step, is_heard is_visible, is_own is_internal, what kind
