//! The state of a narrative: what has happened in the run so far, and what has been said about it.

use std::collections::BTreeSet;

use locklab_checker::RunState;
use locklab_history::time::Time;
use locklab_history::wire::{ClientId, LockId};
use locklab_history::{
    CellId, ClientEvent, Effect, Event, EventKind, FaultEvent, Header, LockEvent, LockFailure, Outcome, Phase,
};
use locklab_i18n::{Text, tr};

use super::scope::Scope;
use super::sentence::Sentence;
use super::trace::{Call, Trace};

/// Per-client context for later sentences.
#[derive(Clone, Debug, Default)]
pub struct ClientContext {
    /// The time at which the client resumed, until a sentence mentions it.
    pub resumed_at: Option<Time>,
    /// The position of the start of the client's last acquire.
    pub requested: usize,
    pub belief: HolderBelief,
    /// What has been said since the client last entered the critical section.
    described: BTreeSet<RepeatedTopic>,
}

/// Something that a retry or renewal loop repeats, and that is described only the first time.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RepeatedTopic {
    /// An attempt on a lock that is held, by the client's `own` earlier lease or by another client.
    Contention {
        own: bool,
    },
    /// A grant that leads to no critical section.
    UnusedGrant,
    UnusedGrantEnd,
    /// A change of a lease's expiry, with the client and the operation that made it.
    Change(LockId, Option<ClientId>, Option<Phase>),
    AcquireFailure(LockFailure),
    RenewFailure,
    /// A renewal that reports success without a lease.
    FalseRenewal,
}

/// A client's view of its lock while in the critical section.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum HolderBelief {
    /// The client believes that it holds the lock.
    #[default]
    Holds,
    /// The client knows that it lost the lock.
    HasLost,
    /// The client failed to acquire the lock and proceeded anyway.
    NeverAcquired,
}

/// Builds the narrative part of an explanation.
pub struct Explainer<'a> {
    pub(super) header: &'a Header,
    pub(super) trace: &'a Trace<'a>,
    pub(super) scope: &'a Scope,
    /// The run state immediately before the current event.
    pub(super) state: RunState,
    pub(super) clients: Vec<ClientContext>,
    pub(super) sentences: Vec<Sentence>,
    /// The positions of the commands that have been quoted.
    quoted: BTreeSet<usize>,
    /// The versions that were written inside a transaction.
    transactional: BTreeSet<(CellId, u32)>,
}

impl<'a> Explainer<'a> {
    pub fn new(trace: &'a Trace<'a>, scope: &'a Scope) -> Explainer<'a> {
        Explainer {
            header: trace.header,
            trace,
            scope,
            state: RunState::new(trace.header),
            clients: vec![ClientContext::default(); trace.header.clients.len()],
            sentences: Vec::new(),
            quoted: BTreeSet::new(),
            transactional: BTreeSet::new(),
        }
    }

    /// Advances the state past an event.
    pub fn step(&mut self, position: usize, event: &Event) {
        self.update_context(position, event);
        self.state.step(event);
    }

    /// Makes a sentence from a clause, with the event's time and, unless it has been quoted before, the command.
    pub fn sentence(&mut self, position: usize, clause: &Text, call: Option<Call>) -> Text {
        let at = self.trace.time(position);
        if let Some(call) = call
            && self.quoted.insert(call.position())
        {
            return tr!("At {at}, {clause}: {cite}.", at, clause, cite = self.trace.cite(&call));
        }
        tr!("At {at}, {clause}.", at, clause)
    }

    /// Marks a topic as described, and returns whether this is the first time.
    pub fn mention_once(&mut self, client: ClientId, topic: RepeatedTopic) -> bool {
        self.clients[usize::from(client.0)].described.insert(topic)
    }

    /// Returns whether the client's actions are described.
    pub fn is_in_scope(&self, client: ClientId) -> bool {
        self.scope.clients.contains(&client)
    }

    pub fn context(&self, client: ClientId) -> &ClientContext {
        &self.clients[usize::from(client.0)]
    }

    /// Returns whether the run has a lock and `effect` was requested outside its critical section.
    pub fn is_unlocked(&self, effect: &Effect) -> bool {
        self.header.guarantees.exclusion && self.state.hold(effect.client, effect.hold).is_none()
    }

    /// Returns whether `effect` is the commit of an update that was executed earlier.
    pub fn is_commit(&self, effect: &Effect) -> bool {
        let Outcome::Accepted(result) = &effect.outcome else { return false };
        effect.access.is_update() && self.transactional.contains(&(effect.cell, result.version))
    }

    fn update_context(&mut self, position: usize, event: &Event) {
        match &event.kind {
            EventKind::Effect(effect) => {
                if let Outcome::Uncommitted(result) = &effect.outcome {
                    self.transactional.insert((effect.cell, result.version));
                }
            }
            EventKind::Client { client, event: ClientEvent::Entered { .. } } => {
                self.clients[usize::from(client.0)].described.clear()
            }
            EventKind::Client { client, event: ClientEvent::Lock { event, .. } } => {
                let context = &mut self.clients[usize::from(client.0)];
                match event {
                    LockEvent::Acquiring => context.requested = position,
                    LockEvent::Acquired { .. } => context.belief = HolderBelief::Holds,
                    LockEvent::AcquireFailed { .. } => context.belief = HolderBelief::NeverAcquired,
                    LockEvent::Lost | LockEvent::OwnershipChecked { is_owner: false } => {
                        context.belief = HolderBelief::HasLost
                    }
                    _ => {}
                }
            }
            EventKind::Fault(FaultEvent::Resumed { client }) => {
                self.clients[usize::from(client.0)].resumed_at = Some(event.at)
            }
            EventKind::Fault(FaultEvent::Crashed { client }) => {
                self.clients[usize::from(client.0)] = ClientContext::default()
            }
            _ => {}
        }
    }
}
