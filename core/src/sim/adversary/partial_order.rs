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
use crate::choices::ChoiceKind;
use crate::history::{ClientEvent, EventKind};
use crate::scenario::{FaultKind, Topology};
use crate::sim::Backend;
use crate::sim::queue::Rank;
use crate::sim::sink::Sink;
use crate::sim::state::{NodeState, Pending, Recovery};
use crate::sim::world::World;
use crate::wire::ClientId;

/// A step that may turn out to be local once it has run.
#[derive(Clone, Copy, Debug)]
pub(in crate::sim) struct LocalCandidate {
    client: ClientId,
    /// The number of choice points before the step.
    choice_count: usize,
}

/// The fault classes that affect message delivery. With any of them, the order of sends matters and no step is local.
pub(in crate::sim) const DELIVERY_FAULTS: [FaultClass; 7] = [
    FaultClass::CrashServer,
    FaultClass::CrashDataLoss,
    FaultClass::Failover,
    FaultClass::Partition,
    FaultClass::PartitionSilent,
    FaultClass::Reset,
    FaultClass::Delay,
];

impl<B: Backend, S: Sink> World<B, S> {
    /// Returns whether the last search step was local, so that it commutes with the steps of other machines.
    pub fn last_step_was_local(&self) -> bool {
        self.local_client().is_some()
    }

    /// Returns whether the last search step was local and its client has another event at this instant.
    pub fn local_client_has_next_event(&self) -> bool {
        self.local_client().is_some_and(|client| self.queue.contains(self.now, Rank::client(client)))
    }

    fn local_client(&self) -> Option<ClientId> {
        self.adversary.as_ref().and_then(|adversary| adversary.local_client)
    }

    /// Returns whether the next event is a pause, resume or crash that needs no ordering choice.
    pub(in crate::sim) fn next_is_local_fault(&self) -> bool {
        let Some(adversary) = &self.adversary else { return false };
        let is_unbounded = adversary.durations.bounds(FaultClass::Pause).is_none();
        match self.queue.peek() {
            Some(Pending::Inject(index)) => match &adversary.injected[*index].kind {
                FaultKind::Pause { .. } => is_unbounded,
                FaultKind::Crash { client, .. } => !self.disconnect_affects_others(*client),
                _ => false,
            },
            Some(Pending::Recovery(Recovery::Resume(_))) => is_unbounded,
            _ => false,
        }
    }

    /// Returns whether a disconnect of `client` could release session locks or a position in a wait queue.
    fn disconnect_affects_others(&self, client: ClientId) -> bool {
        let waits = |node: &NodeState| node.blocked.iter().any(|blocked| blocked.client == client);
        self.plan.topology == Topology::Database || self.nodes.iter().any(waits)
    }

    /// Starts tracking the step that dispatches `item`, or returns `None` if it cannot be local.
    pub(in crate::sim) fn local_candidate(&mut self, item: &Pending) -> Option<LocalCandidate> {
        let Pending::Client { client, .. } = item else { return None };
        let adversary = self.adversary.as_mut()?;
        if adversary.affects_delivery || !self.plan.faults.is_empty() || self.plan.topology == Topology::Database {
            return None;
        }
        // A disabled sink suppresses events, so assume that the step is visible.
        adversary.step_is_visible = !S::ENABLED;
        Some(LocalCandidate { client: *client, choice_count: self.choices.choice_points().len() })
    }

    /// Records whether the finished step was local: it emitted no visible event and made only fault choices.
    pub(in crate::sim) fn classify_step(&mut self, candidate: Option<LocalCandidate>) {
        let Some(adversary) = &mut self.adversary else { return };
        let is_local = |candidate: &LocalCandidate| {
            let mut choices = self.choices.choice_points().iter().skip(candidate.choice_count);
            !adversary.step_is_visible && choices.all(|choice| choice.kind == ChoiceKind::Fault)
        };
        adversary.local_client = candidate.filter(is_local).map(|candidate| candidate.client);
    }
}

/// Returns whether an event's order relative to simultaneous events can affect a property checker.
pub(in crate::sim) fn is_visible(kind: &EventKind) -> bool {
    let is_internal = |event: &ClientEvent| {
        matches!(
            event,
            ClientEvent::Step { .. } | ClientEvent::ResourceRequest { .. } | ClientEvent::ResourceReply { .. }
        )
    };
    match kind {
        EventKind::Sent { .. } | EventKind::Received { .. } | EventKind::Pushed { .. } => false,
        EventKind::Client { event, .. } => !is_internal(event),
        _ => true,
    }
}
