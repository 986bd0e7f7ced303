//! Partial-order reduction: skips orders of simultaneous events that lead to the same result.
//!
//! The [adversary](super), which injects the search's faults, also records what each step touched, as its
//! [`Footprint`].
//!
//! A step is *local* if a client only wakes up, receives a reply or sends a request, and emits no event that is
//! *visible* to the property checkers. No other machine reads the client's state, and the new request has no effect
//! until a server executes it, which is a separate choice point. A local step therefore commutes with the steps of
//! other machines at the same [instant](locklab_history::time::Time), and the search explores only one of those orders:
//!
//! - If the local step is first in the default order, no other step is tried before it.
//! - Otherwise the local step runs ahead of others only together with its client's next visible step.
//!
//! The search also tries no other event before a scheduled pause, resume or crash. Events of other machines commute
//! with such a fault, and handling one of the client's own events first is equivalent to a later fault, which is
//! explored separately. The exceptions are pauses with a bounded duration, and crashes that affect other clients.

use locklab_history::choices::ChoiceKind;
use locklab_history::wire::{ClientId, NodeId};
use locklab_scenario::{FaultKind, Topology};

use super::Footprint;
use super::budget::{FaultBudget, FaultClass};
use crate::queue::Rank;
use crate::sink::Sink;
use crate::state::{NodeState, Pending, Recovery};
use crate::world::World;
use crate::{Backend, NodeContext};

/// The state before a step, which [`World::end_step`] needs to complete the step's footprint.
#[derive(Clone, Copy, Debug)]
pub(super) struct StepStart {
    /// The number of choice points before the step.
    choice_count: usize,
    budget: FaultBudget,
    /// A hash of the server that executes the step's command, to detect a change. Computed only if several machines
    /// have events at this instant. Without it, the command counts as a write.
    digest: Option<u64>,
    /// Whether a fault may yet change what happens to a message that is sent at this instant.
    affects_delivery: bool,
}

/// The fault classes whose effect on a message is the same in any order of simultaneous sends. A partition is not among
/// them, because it can start between two sends.
const NON_DELIVERY_FAULTS: [FaultClass; 9] = [
    FaultClass::Pause,
    FaultClass::Crash,
    FaultClass::ClockStep,
    FaultClass::DropRequest,
    FaultClass::DropReply,
    FaultClass::Duplicate,
    FaultClass::Evict,
    FaultClass::FlushScripts,
    FaultClass::RefuseWrites,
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

    /// Returns what the last search step touched.
    pub fn last_footprint(&self) -> Footprint {
        self.adversary.as_ref().map_or(Footprint::default(), |adversary| adversary.footprint)
    }

    /// Records that the current step affects another client directly, so that it commutes with no other step.
    pub(crate) fn mark_step_global(&mut self) {
        self.adversary.iter_mut().for_each(|adversary| adversary.footprint = Footprint::default());
    }

    fn local_client(&self) -> Option<ClientId> {
        self.adversary.as_ref().and_then(|adversary| adversary.local_client)
    }

    /// Returns whether the next event is a pause, resume or crash that needs no ordering choice.
    pub(crate) fn next_is_local_fault(&self) -> bool {
        let Some(adversary) = &self.adversary else { return false };
        let is_unbounded = adversary.durations.bounds(FaultClass::Pause).is_none();
        match self.queue.peek() {
            Some(Pending::Inject(index)) => match &adversary.injected[*index].kind {
                FaultKind::Pause { worker_only: false, .. } => is_unbounded,
                FaultKind::Crash { client, .. } => !self.disconnect_affects_others(*client),
                _ => false,
            },
            Some(Pending::Recovery(Recovery::Resume(client))) => is_unbounded && !self.is_running(*client),
            _ => false,
        }
    }

    /// Returns whether a disconnect of `client` could release session locks or a position in a wait queue.
    fn disconnect_affects_others(&self, client: ClientId) -> bool {
        let waits = |node: &NodeState| node.blocked.iter().any(|blocked| blocked.client == client);
        self.has_database_sessions() || self.nodes.iter().any(waits)
    }

    fn has_database_sessions(&self) -> bool {
        self.plan.topology == Topology::Database || self.plan.data.has_sessions()
    }

    /// Returns whether the next step could unblock a statement, or end a transaction by a crash in one of its branches.
    /// A step that does close a connection [marks itself](World::mark_step_global).
    fn may_affect_other_sessions(&self) -> bool {
        self.has_database_sessions()
            && (!self.data.blocked.is_empty()
                || self.nodes.iter().any(|node| !node.blocked.is_empty())
                || self.remaining_budget().is_some_and(|budget| budget.count(FaultClass::Crash) > 0))
    }

    /// Starts tracking the step that dispatches `item`, or returns `None` if it may conflict with any other.
    ///
    /// `is_race` is set if several machines have, or have had, events at this instant.
    pub(super) fn begin_step(&mut self, item: &Pending, is_race: bool) -> Option<StepStart> {
        // The step is not independent if threads share their state.
        if self.plan.has_threads() || self.may_affect_other_sessions() {
            return None;
        }
        let adversary = self.adversary.as_mut()?;
        adversary.footprint = Footprint::new(item);
        let (budget, node) = (adversary.budget, adversary.footprint.node);
        let affects_delivery = is_race && self.may_affect_delivery(budget);
        let digest = if is_race { node.and_then(|node| self.server_digest(node)) } else { None };
        Some(StepStart { choice_count: self.choices.choice_points().len(), budget, digest, affects_delivery })
    }

    /// Returns whether a fault that `budget` allows, or an event due at this instant, could affect a message sent now.
    fn may_affect_delivery(&self, budget: FaultBudget) -> bool {
        let affects_delivery = |item: &Pending| match item {
            Pending::Recovery(Recovery::Restart(_)) => false,
            item => matches!(item, Pending::Inject(_) | Pending::Recovery(_) | Pending::Replicate { .. }),
        };
        budget.iter().any(|(class, _)| !NON_DELIVERY_FAULTS.contains(&class))
            || (self.is_mid_instant() && self.queue.at_next_time().any(affects_delivery))
    }

    /// Completes the step's footprint, and records whether it was local. Without `start`, it conflicts with all others.
    pub(super) fn end_step(&mut self, start: Option<StepStart>) {
        let mut footprint = if start.is_some() { self.last_footprint() } else { Footprint::default() };
        let mut local_client = None;
        if let Some(StepStart { choice_count, budget, digest, affects_delivery }) = start {
            let points = self.choices.choice_points().get(choice_count..).unwrap_or_default();
            let is_local = footprint.node.is_none() && !footprint.is_visible && !affects_delivery;
            if is_local && points.iter().all(|point| point.kind == ChoiceKind::Fault) {
                local_client = footprint.client;
            }
            // Subscriptions, watched keys and cached scripts change without an event, so compare the server's hash too.
            let may_have_changed = |node| digest.is_none() || self.server_digest(node) != digest;
            footprint.writes = footprint.writes || footprint.node.is_some_and(may_have_changed);
            footprint.add_choices(points, budget);
        }
        if let Some(adversary) = &mut self.adversary {
            (adversary.footprint, adversary.local_client) = (footprint, local_client);
        }
    }

    fn server_digest(&self, node: NodeId) -> Option<u64> {
        self.backend.server_digest(NodeContext { node, now: self.now, clock: &self.nodes[usize::from(node.0)].clock })
    }
}
