//! Replays a history and collects a sentence for each relevant event.

use std::collections::BTreeSet;

use super::scope::Scope;
use super::trace::{Call, Trace};
use super::{Sentence, effect, fault, lease, lock};
use crate::check::state::RunState;
use crate::history::{
    ClientEvent, Effect, Event, EventKind, FaultEvent, Header, History, LockEvent, LockFailure, NEVER, Operation,
    Outcome, Phase,
};
use crate::i18n::Text;
use crate::time::Time;
use crate::tr;
use crate::wire::{ClientId, LockId};

/// Per-client context for later sentences.
#[derive(Clone, Debug, Default)]
pub struct ClientContext {
    /// The time of the client's last read.
    pub read_at: Option<Time>,
    /// Whether that read happened outside the critical section.
    pub read_unlocked: bool,
    /// The time at which the client resumed, until a sentence mentions it.
    pub resumed_at: Option<Time>,
    /// The position of the start of the client's last acquire.
    pub requested: usize,
    pub belief: Belief,
    /// What has been said since the client last entered the critical section.
    described: BTreeSet<Topic>,
}

/// Something that a retry or renewal loop repeats, and that is described only the first time.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Topic {
    Contention { own: bool },
    UnusedGrant,
    UnusedGrantEnd,
    Change(LockId, Option<ClientId>, Option<Phase>),
    AcquireFailure(LockFailure),
    RenewFailure,
    FalseRenewal,
}

/// A client's view of its lock while in the critical section.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Belief {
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
    pub(super) history: &'a History,
    pub(super) trace: &'a Trace<'a>,
    pub(super) scope: &'a Scope,
    /// The run state immediately before the current event.
    pub(super) state: RunState,
    pub(super) clients: Vec<ClientContext>,
    pub(super) sentences: Vec<Sentence>,
    /// The positions of the commands that have been quoted.
    quoted: BTreeSet<usize>,
}

impl<'a> Explainer<'a> {
    pub fn new(trace: &'a Trace<'a>, scope: &'a Scope) -> Explainer<'a> {
        Explainer {
            header: trace.header,
            history: trace.history,
            trace,
            scope,
            state: RunState::new(trace.header),
            clients: vec![ClientContext::default(); trace.header.clients.len()],
            sentences: Vec::new(),
            quoted: BTreeSet::new(),
        }
    }

    /// Processes one event, and describes it if it is in scope.
    pub fn step(&mut self, position: usize, event: &Event) {
        self.state.now = self.state.now.max(event.at);
        let text =
            self.describe(position, event).filter(|text| self.sentences.last().is_none_or(|last| last.text != *text));
        self.sentences.extend(text.map(|text| Sentence::new(self.history, position, text)));
        self.update_context(position, event);
        self.state.step(event);
    }

    /// Makes a sentence from a clause, with the event's time and, unless it has been quoted before, the command.
    pub fn sentence(&mut self, position: usize, clause: &Text, call: Option<Call>) -> Text {
        let at = self.trace.time(position);
        match call.filter(|call| self.quoted.insert(call.position())).map(|call| self.trace.cite(&call)) {
            Some(cite) => tr!("At {at}, {clause}: {cite}.", at, clause, cite),
            None => tr!("At {at}, {clause}.", at, clause),
        }
    }

    /// Marks a topic as described, and returns whether this is the first time.
    pub fn is_new(&mut self, client: ClientId, topic: Topic) -> bool {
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

    fn describe(&mut self, position: usize, event: &Event) -> Option<Text> {
        match &event.kind {
            EventKind::Fault(fault) if position >= self.scope.faults_from && position < self.scope.events.end => {
                fault::describe(self, position, fault)
            }
            // Later offsets come from faults, which have their own sentences.
            EventKind::Clock { machine, offset } if self.state.faults.last_change().is_none() => {
                Some(fault::describe_clock(self.header, *machine, *offset))
            }
            _ if !self.scope.events.contains(&position) => None,
            EventKind::Executed { client: Some(client), .. } if self.is_in_scope(*client) => {
                let next =
                    self.trace.events(position + 1..NEVER).find(|(_, kind)| !matches!(kind, EventKind::Key { .. }));
                let changes_lease = matches!(next, Some((_, EventKind::Grant { .. })));
                let call = self.trace.origin(position).filter(|call| !(call.wrote && changes_lease))?;
                lock::describe_command(self, call)
            }
            EventKind::Grant { lock, event } => lease::describe(self, position, *lock, event),
            EventKind::Client { client, event } if self.is_in_scope(*client) => {
                lock::describe(self, position, *client, event)
            }
            EventKind::Effect(request) if self.is_in_scope(request.client) => {
                effect::describe(self, position, event.at, request)
            }
            _ => None,
        }
    }

    fn update_context(&mut self, position: usize, event: &Event) {
        match &event.kind {
            EventKind::Effect(effect)
                if effect.operation == Operation::Read && matches!(effect.outcome, Outcome::Accepted(_)) =>
            {
                let is_unlocked = self.is_unlocked(effect);
                let context = &mut self.clients[usize::from(effect.client.0)];
                (context.read_at, context.read_unlocked) = (Some(event.at), is_unlocked);
            }
            EventKind::Client { client, event: ClientEvent::Entered { .. } } => {
                self.clients[usize::from(client.0)].described.clear()
            }
            EventKind::Client { client, event: ClientEvent::Lock { event, .. } } => {
                let context = &mut self.clients[usize::from(client.0)];
                match event {
                    LockEvent::Acquiring => context.requested = position,
                    LockEvent::Acquired { .. } => context.belief = Belief::Holds,
                    LockEvent::AcquireFailed { .. } => context.belief = Belief::NeverAcquired,
                    LockEvent::Lost | LockEvent::OwnershipChecked { is_owner: false } => {
                        context.belief = Belief::HasLost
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
