//! Replays a history and collects a sentence for each relevant event.

use std::collections::BTreeMap;

use super::scope::Scope;
use super::{effect, fault, lease, lock};
use crate::check::state::RunState;
use crate::history::{
    ClientEvent, Effect, Event, EventKind, FaultEvent, GrantEnd, GrantEvent, GrantId, Header, History, LockEvent,
    LockFailure, MessageFault, Operation, Outcome, Phase,
};
use crate::i18n::Text;
use crate::time::{Span, Time};
use crate::wire::{ClientId, LockId, NodeId};

/// Per-client context for later sentences.
#[derive(Clone, Debug, Default)]
pub struct ClientContext {
    /// The time of the client's last read.
    pub read_at: Option<Time>,
    /// Whether that read happened outside the critical section.
    pub read_unlocked: bool,
    pub paused_since: Option<Time>,
    /// The time at which the client resumed, until a sentence mentions it.
    pub resumed_at: Option<Time>,
    /// The servers that the client cannot reach.
    pub partitioned_from: Vec<NodeId>,
    /// Whether the client has ever attempted a renewal.
    pub renews: bool,
    /// The number of failed renewals in this critical section.
    pub failed_renewals: u32,
    /// Time spent paused in this critical section.
    pub paused_time: Span,
    /// Total message delay in this critical section.
    pub delay_time: Span,
    /// The time at which the lease ended, if that was during the critical section.
    pub lease_ended: Option<Time>,
    /// The last server that executed one of the client's commands.
    pub last_server: Option<NodeId>,
    /// Whether the last acquire failed and has not been retried.
    pub acquire_failed: bool,
    /// Whether a sentence already says that the client's acquire modifies another holder's key.
    pub overwrite_described: bool,
    /// Whether the current acquire has been granted.
    pub granted: bool,
    pub belief: Belief,
    /// Whether the current wait has been described.
    pub wait_described: bool,
    /// The last acquire failure described during the current wait.
    pub described_failure: Option<LockFailure>,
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

/// The reason that a lock became free.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FreeReason {
    /// An earlier sentence already gave the reason.
    Described,
    /// The holder released it.
    Released(ClientId),
    /// The holder's lease expired.
    Expired(ClientId),
}

/// Builds the narrative part of an explanation.
pub struct Explainer<'a> {
    pub(super) header: &'a Header,
    pub(super) history: &'a History,
    pub(super) scope: &'a Scope,
    /// The run state immediately before the current event.
    pub(super) state: RunState,
    pub(super) clients: Vec<ClientContext>,
    /// The most recent server fault, until it is blamed for the end of a lease.
    pub(super) last_server_fault: Option<FaultEvent>,
    /// The reason that each lock became free, kept until its next acquisition.
    free_reasons: BTreeMap<LockId, FreeReason>,
    /// The sentences so far, each with the time at which the timeline shows its event.
    sentences: Vec<(Time, Text)>,
}

impl<'a> Explainer<'a> {
    pub fn new(history: &'a History, scope: &'a Scope) -> Explainer<'a> {
        Explainer {
            header: &history.header,
            history,
            scope,
            state: RunState::new(&history.header),
            clients: vec![ClientContext::default(); history.header.clients.len()],
            last_server_fault: None,
            free_reasons: BTreeMap::new(),
            sentences: Vec::new(),
        }
    }

    /// Processes one event, and describes it if it is in scope.
    pub fn step(&mut self, position: usize, event: &Event) {
        self.state.now = self.state.now.max(event.at);
        let sentence = self.sentence(position, event);
        if let EventKind::Grant { lock, event: GrantEvent::Ended { grant, reason, by } } = &event.kind {
            let freed = if sentence.is_some() {
                Some(FreeReason::Described)
            } else {
                self.free_reason(*lock, *grant, *reason, *by)
            };
            match freed {
                Some(freed) => self.free_reasons.insert(*lock, freed),
                None => self.free_reasons.remove(lock),
            };
        }
        let sentence = sentence.map(|sentence| (self.display_time(position, event), sentence));
        self.sentences.extend(sentence);
        self.update_context(event);
        self.state.step(event);
    }

    /// Returns the sentences in time order.
    pub fn finish(mut self) -> Vec<Text> {
        self.sentences.sort_by_key(|(at, _)| *at);
        self.sentences.into_iter().map(|(_, sentence)| sentence).collect()
    }

    /// Removes and returns the reason that `lock` became free.
    pub fn take_free_reason(&mut self, lock: LockId) -> Option<FreeReason> {
        self.free_reasons.remove(&lock)
    }

    /// Returns whether the client's actions are described.
    pub fn is_in_scope(&self, client: ClientId) -> bool {
        self.scope.clients.contains(&client)
    }

    pub fn context(&self, client: ClientId) -> &ClientContext {
        &self.clients[usize::from(client.0)]
    }

    /// Returns the duration of the pause at `position`: the configured one, or else the time until the client resumes.
    pub fn pause_duration(&self, position: usize, target: ClientId, configured: Option<Span>) -> Option<Span> {
        let from = self.history.events[position].at;
        let resumed = self.history.events[position..]
            .iter()
            .find(|event| matches!(&event.kind, EventKind::Fault(FaultEvent::Resumed { client }) if *client == target));
        configured.or_else(|| resumed.map(|event| event.at.since(from)))
    }

    /// Returns whether the run has a lock and `effect` was requested outside its critical section.
    pub fn is_unlocked(&self, effect: &Effect) -> bool {
        self.header.guarantees.exclusion && self.state.hold(effect.client, effect.hold).is_none()
    }

    /// Returns the time at which a server executes the acquire that starts at `position`.
    pub fn acquire_executed_at(&self, position: usize, target: ClientId) -> Time {
        self.history.events[self.find_acquire_execution(position, target).unwrap_or(position)].at
    }

    fn find_acquire_execution(&self, position: usize, target: ClientId) -> Option<usize> {
        let mut after = self.history.events.iter().enumerate().skip(position);
        let execution = after.find(|(_, event)| {
            matches!(&event.kind, EventKind::Executed { client: Some(client), phase: Phase::Acquire, .. } if *client == target)
        });
        execution.map(|(execution, _)| execution)
    }

    /// Returns whether the acquire that starts at `position` is granted before any lease ends.
    pub fn is_granted_immediately(&self, position: usize, target: ClientId, wanted: LockId) -> bool {
        let after = &self.history.events[self.find_acquire_execution(position, target).unwrap_or(position)..];
        let grants = after.iter().filter_map(|event| match &event.kind {
            EventKind::Grant { lock, event } if *lock == wanted => Some(event),
            _ => None,
        });
        let mut decisive = grants.filter_map(|event| match event {
            GrantEvent::Granted { holder, .. } => (*holder == target).then_some(true),
            GrantEvent::Ended { .. } => Some(false),
            GrantEvent::ExpiryChanged { .. } => None,
        });
        decisive.next().unwrap_or(false)
    }

    /// Returns the time at which the timeline shows `event`.
    fn display_time(&self, position: usize, event: &Event) -> Time {
        match &event.kind {
            EventKind::Client { client, event: ClientEvent::Lock { lock, event: LockEvent::Acquiring } }
                if self.state.section(*client, *lock).is_none() =>
            {
                self.acquire_executed_at(position, *client)
            }
            _ => event.at,
        }
    }

    /// Returns the time at which the client next leaves a critical section, if it ever does.
    pub fn leaves_at(&self, position: usize, target: ClientId) -> Option<Time> {
        let mut after = self.history.events[position..].iter();
        let left = after.find(
            |event| matches!(&event.kind, EventKind::Client { client, event: ClientEvent::Left { .. } } if *client == target),
        );
        left.map(|event| event.at)
    }

    /// Returns whether the client learns that it has no lock at the same instant as the event at `position`.
    pub fn is_notified(&self, position: usize, target: ClientId) -> bool {
        let at = self.history.events[position].at;
        let mut now = self.history.events[position..].iter().take_while(|event| event.at == at);
        now.any(|event| match &event.kind {
            EventKind::Client { client, event: ClientEvent::Lock { event, .. } } if *client == target => {
                matches!(event, LockEvent::Lost | LockEvent::AcquireFailed { .. })
            }
            _ => false,
        })
    }

    /// Returns the next failover, or the next restart that loses data, starting at `position`.
    pub fn next_recovery(&self, position: usize) -> Option<&'a FaultEvent> {
        self.history.events[position..].iter().find_map(|event| match &event.kind {
            EventKind::Fault(fault @ (FaultEvent::Promoted { .. } | FaultEvent::Up { data_kept: false, .. })) => {
                Some(fault)
            }
            _ => None,
        })
    }

    fn sentence(&mut self, position: usize, event: &Event) -> Option<Text> {
        let in_scope = self.scope.events.contains(&position);
        match &event.kind {
            EventKind::Fault(fault) if position >= self.scope.faults_from && position < self.scope.events.end => {
                fault::describe(self, position, event.at, fault)
            }
            _ if !in_scope => None,
            EventKind::Grant { event: GrantEvent::Granted { holder, .. }, .. }
                if self.is_in_scope(*holder) && self.state.client(*holder).is_some_and(|holder| holder.paused) =>
            {
                Some(lock::describe_paused_grant(self, event.at, *holder))
            }
            EventKind::Grant { lock, event: GrantEvent::Ended { grant, reason, by } } => {
                lease::describe_lease_end(self, position, event.at, *lock, *grant, *reason, *by)
            }
            EventKind::Grant { lock, event: GrantEvent::ExpiryChanged { grant, by, .. } } => {
                lease::describe_expiry_change(self, position, event.at, *lock, *grant, *by)
            }
            EventKind::Client { client, event: action } if self.is_in_scope(*client) => {
                lock::describe(self, position, event.at, *client, action)
            }
            EventKind::Effect(request) if self.is_in_scope(request.client) => {
                effect::describe(self, position, event.at, request)
            }
            _ => None,
        }
    }

    /// Classifies the end of a lease for the sentence about the next acquisition.
    fn free_reason(&self, lock: LockId, grant: GrantId, reason: GrantEnd, by: Option<ClientId>) -> Option<FreeReason> {
        let holder = self.state.lock(lock)?.leases.iter().find(|lease| lease.grant == grant)?.holder;
        match reason {
            GrantEnd::Removed if by == Some(holder) => Some(FreeReason::Released(holder)),
            GrantEnd::Expired => Some(FreeReason::Expired(holder)),
            GrantEnd::Removed | GrantEnd::Lost => None,
        }
    }

    fn update_context(&mut self, event: &Event) {
        let at = event.at;
        match &event.kind {
            EventKind::Executed { client: Some(client), node, phase, .. } => {
                let context = &mut self.clients[usize::from(client.0)];
                context.last_server = Some(*node);
                context.renews |= *phase == Phase::Renew;
            }
            EventKind::Sent { client, phase: Phase::Renew, .. } => self.clients[usize::from(client.0)].renews = true,
            EventKind::Effect(effect) if effect.operation == Operation::Read => {
                if matches!(effect.outcome, Outcome::Accepted(_)) {
                    let is_unlocked = self.is_unlocked(effect);
                    let context = &mut self.clients[usize::from(effect.client.0)];
                    (context.read_at, context.read_unlocked) = (Some(at), is_unlocked);
                }
            }
            EventKind::Client { client, event: ClientEvent::Entered { .. } } => {
                let context = &mut self.clients[usize::from(client.0)];
                (context.failed_renewals, context.lease_ended) = (0, None);
                (context.paused_time, context.delay_time) = (Span::ZERO, Span::ZERO);
                (context.wait_described, context.described_failure) = (false, None);
                context.belief = if context.acquire_failed { Belief::NeverAcquired } else { Belief::Holds };
            }
            EventKind::Client { client, event: ClientEvent::Lock { event, .. } } => {
                let context = &mut self.clients[usize::from(client.0)];
                context.failed_renewals += u32::from(matches!(event, LockEvent::RenewFailed { .. }));
                match event {
                    LockEvent::AcquireFailed { .. } => context.acquire_failed = true,
                    LockEvent::Acquiring => (context.acquire_failed, context.granted) = (false, false),
                    LockEvent::Lost | LockEvent::OwnershipChecked { is_owner: false } => {
                        context.belief = Belief::HasLost
                    }
                    _ => {}
                }
            }
            EventKind::Grant { event: GrantEvent::Granted { holder, .. }, .. } => {
                self.clients[usize::from(holder.0)].granted = true;
            }
            EventKind::Grant { lock, event: GrantEvent::Ended { grant, reason, .. } } => {
                let leases = self.state.lock(*lock).map_or(&[][..], |lock| &lock.leases);
                let Some(holder) = leases.iter().find(|lease| lease.grant == *grant).map(|lease| lease.holder) else {
                    return;
                };
                if self.state.section(holder, *lock).is_some() {
                    self.clients[usize::from(holder.0)].lease_ended = Some(at);
                }
                if *reason != GrantEnd::Removed {
                    self.last_server_fault = None;
                }
            }
            EventKind::Fault(fault) => self.on_fault(at, fault),
            _ => {}
        }
    }

    fn on_fault(&mut self, at: Time, fault: &FaultEvent) {
        match fault {
            FaultEvent::Paused { client, .. } => self.clients[usize::from(client.0)].paused_since = Some(at),
            FaultEvent::Resumed { client } => {
                let context = &mut self.clients[usize::from(client.0)];
                if let Some(since) = context.paused_since.take() {
                    context.paused_time += at.since(since);
                }
                context.resumed_at = Some(at);
            }
            FaultEvent::Request { client, fault: MessageFault::Delayed(by), .. }
            | FaultEvent::Reply { client, fault: MessageFault::Delayed(by), .. } => {
                let context = &mut self.clients[usize::from(client.0)];
                context.delay_time += *by;
            }
            FaultEvent::Crashed { client } => self.clients[usize::from(client.0)] = ClientContext::default(),
            FaultEvent::Partitioned { from, to } => {
                if let Some((client, node)) = super::fault::client_server_link(*from, *to) {
                    self.clients[usize::from(client.0)].partitioned_from.push(node);
                }
            }
            FaultEvent::Healed { from, to } => {
                if let Some((client, node)) = super::fault::client_server_link(*from, *to) {
                    self.clients[usize::from(client.0)].partitioned_from.retain(|other| *other != node);
                }
            }
            FaultEvent::Down { .. }
            | FaultEvent::Up { .. }
            | FaultEvent::Promoted { .. }
            | FaultEvent::Evicted { .. }
            | FaultEvent::ClockJumped { .. } => self.last_server_fault = Some(fault.clone()),
            _ => {}
        }
    }
}
