//! Replays a history and collects a sentence for each relevant event.

use std::collections::BTreeMap;

use super::scope::Scope;
use super::{effect, fault, lock};
use crate::check::state::RunState;
use crate::history::{
    ClientEvent, Effect, Event, FaultEvent, GrantEnd, GrantEvent, GrantId, Header, History, LockEvent, Operation,
    Outcome, Phase, Refusal, Trouble, What,
};
use crate::i18n::Text;
use crate::time::{Span, Time};
use crate::wire::{ClientId, LockId, NodeId};

/// Per-client context for later sentences.
#[derive(Clone, Debug, Default)]
pub struct Notes {
    /// The time of the client's last read.
    pub read_at: Option<Time>,
    /// Whether that read happened outside the critical section.
    pub read_outside: bool,
    pub paused_since: Option<Time>,
    /// The time at which the client resumed, until a sentence mentions it.
    pub woke: Option<Time>,
    /// The servers that the client cannot reach.
    pub cut_from: Vec<NodeId>,
    /// Whether the client has ever attempted a renewal.
    pub renews: bool,
    /// The number of failed renewals in this critical section.
    pub failed_renewals: u32,
    /// Time spent paused in this critical section.
    pub stood: Span,
    /// Total message delay in this critical section.
    pub kept_waiting: Span,
    /// The time at which the lease ended, if that was during the critical section.
    pub lease_ended: Option<Time>,
    /// The last server that executed one of the client's commands.
    pub asked: Option<NodeId>,
    /// Whether the last acquire failed and has not been retried.
    pub refused: bool,
    /// Whether a sentence already says that the client's acquire modifies another holder's key.
    pub meddled: bool,
    /// Whether the current acquire has been granted.
    pub granted: bool,
    pub belief: Belief,
    /// Whether the current wait has been described.
    pub wait_told: bool,
    /// The last acquire failure described during the current wait.
    pub refusal_told: Option<Refusal>,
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
    NeverHad,
}

/// The reason that a lock became free.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Freed {
    /// An earlier sentence already gave the reason.
    Told,
    /// The holder released it.
    GivenBack(ClientId),
    /// The holder's lease expired.
    Expired(ClientId),
}

/// Builds the narrative part of an explanation.
pub struct Teller<'a> {
    pub(super) header: &'a Header,
    pub(super) history: &'a History,
    pub(super) scope: &'a Scope,
    /// The run state immediately before the current event.
    pub(super) state: RunState,
    pub(super) notes: Vec<Notes>,
    /// The most recent server fault, until it is blamed for the end of a lease.
    pub(super) last_server_fault: Option<FaultEvent>,
    /// The reason that each lock became free, kept until its next acquisition.
    freed: BTreeMap<LockId, Freed>,
    /// The sentences so far, each with the time at which the timeline shows its event.
    sentences: Vec<(Time, Text)>,
}

impl<'a> Teller<'a> {
    pub fn new(history: &'a History, scope: &'a Scope) -> Teller<'a> {
        Teller {
            header: &history.header,
            history,
            scope,
            state: RunState::new(&history.header),
            notes: vec![Notes::default(); history.header.clients.len()],
            last_server_fault: None,
            freed: BTreeMap::new(),
            sentences: Vec::new(),
        }
    }

    /// Processes one event, and describes it if it is in scope.
    pub fn step(&mut self, position: usize, event: &Event) {
        self.state.now = self.state.now.max(event.at);
        let sentence = self.sentence(position, event);
        if let What::Grant { lock, event: GrantEvent::Ended { grant, why, by } } = &event.what {
            let freed = if sentence.is_some() { Some(Freed::Told) } else { self.freeing(*lock, *grant, *why, *by) };
            match freed {
                Some(freed) => self.freed.insert(*lock, freed),
                None => self.freed.remove(lock),
            };
        }
        let sentence = sentence.map(|sentence| (self.told_at(position, event), sentence));
        self.sentences.extend(sentence);
        self.note(event);
        self.state.step(event);
    }

    /// Returns the sentences in time order.
    pub fn finish(mut self) -> Vec<Text> {
        self.sentences.sort_by_key(|(at, _)| *at);
        self.sentences.into_iter().map(|(_, sentence)| sentence).collect()
    }

    /// Removes and returns the reason that `lock` became free.
    pub fn take_freed(&mut self, lock: LockId) -> Option<Freed> {
        self.freed.remove(&lock)
    }

    /// Returns whether the client's actions are described.
    pub fn follows(&self, client: ClientId) -> bool {
        self.scope.clients.contains(&client)
    }

    pub fn noted(&self, client: ClientId) -> &Notes {
        &self.notes[usize::from(client.0)]
    }

    /// Returns the duration of the pause at `position`: the configured one, or else the time until the client resumes.
    pub fn pause_length(&self, position: usize, who: ClientId, said: Option<Span>) -> Option<Span> {
        let from = self.history.events[position].at;
        let resumed = self.history.events[position..]
            .iter()
            .find(|event| matches!(&event.what, What::Fault(FaultEvent::Resumed { client }) if *client == who));
        said.or_else(|| resumed.map(|event| event.at.since(from)))
    }

    /// Returns whether the run has a lock and `effect` was requested outside its critical section.
    pub fn is_outside(&self, effect: &Effect) -> bool {
        self.header.promises.exclusion && self.state.hold(effect.client, effect.hold).is_none()
    }

    /// Returns the time at which a server executes the acquire that starts at `position`.
    pub fn heard_at(&self, position: usize, who: ClientId) -> Time {
        self.history.events[self.heard(position, who).unwrap_or(position)].at
    }

    fn heard(&self, position: usize, who: ClientId) -> Option<usize> {
        let mut after = self.history.events.iter().enumerate().skip(position);
        let heard = after.find(|(_, event)| {
            matches!(&event.what, What::Executed { client: Some(client), phase: Phase::Acquire, .. } if *client == who)
        });
        heard.map(|(heard, _)| heard)
    }

    /// Returns whether the acquire that starts at `position` is granted before any lease ends.
    pub fn gets_it_at_once(&self, position: usize, who: ClientId, wanted: LockId) -> bool {
        let after = &self.history.events[self.heard(position, who).unwrap_or(position)..];
        let grants = after.iter().filter_map(|event| match &event.what {
            What::Grant { lock, event } if *lock == wanted => Some(event),
            _ => None,
        });
        let mut decisive = grants.filter_map(|event| match event {
            GrantEvent::Granted { holder, .. } => (*holder == who).then_some(true),
            GrantEvent::Ended { .. } => Some(false),
            GrantEvent::Moved { .. } => None,
        });
        decisive.next().unwrap_or(false)
    }

    /// Returns the time at which the timeline shows `event`.
    fn told_at(&self, position: usize, event: &Event) -> Time {
        match &event.what {
            What::Client { client, event: ClientEvent::Lock { lock, event: LockEvent::Acquiring } }
                if self.state.section(*client, *lock).is_none() =>
            {
                self.heard_at(position, *client)
            }
            _ => event.at,
        }
    }

    /// Returns the time at which the client next leaves a critical section, if it ever does.
    pub fn leaves_at(&self, position: usize, who: ClientId) -> Option<Time> {
        let mut after = self.history.events[position..].iter();
        let left = after.find(
            |event| matches!(&event.what, What::Client { client, event: ClientEvent::Left { .. } } if *client == who),
        );
        left.map(|event| event.at)
    }

    /// Returns whether the client learns that it has no lock at the same instant as the event at `position`.
    pub fn hears_of_it(&self, position: usize, who: ClientId) -> bool {
        let at = self.history.events[position].at;
        let mut now = self.history.events[position..].iter().take_while(|event| event.at == at);
        now.any(|event| match &event.what {
            What::Client { client, event: ClientEvent::Lock { event, .. } } if *client == who => {
                matches!(event, LockEvent::Lost | LockEvent::Refused { .. })
            }
            _ => false,
        })
    }

    /// Returns the next failover or restart without data, starting at `position`.
    pub fn successor(&self, position: usize) -> Option<&'a FaultEvent> {
        self.history.events[position..].iter().find_map(|event| match &event.what {
            What::Fault(fault @ (FaultEvent::Promoted { .. } | FaultEvent::Up { data_kept: false, .. })) => Some(fault),
            _ => None,
        })
    }

    fn sentence(&mut self, position: usize, event: &Event) -> Option<Text> {
        let told = self.scope.events.contains(&position);
        match &event.what {
            What::Fault(fault) if position >= self.scope.faults_from && position < self.scope.events.end => {
                fault::told(self, position, event.at, fault)
            }
            _ if !told => None,
            What::Grant { event: GrantEvent::Granted { holder, .. }, .. }
                if self.follows(*holder) && self.state.client(*holder).is_some_and(|holder| holder.paused) =>
            {
                Some(lock::unheard(self, event.at, *holder))
            }
            What::Grant { lock, event: GrantEvent::Ended { grant, why, by } } => {
                lock::ended(self, position, event.at, *lock, *grant, *why, *by)
            }
            What::Grant { lock, event: GrantEvent::Moved { grant, by, .. } } => {
                lock::moved(self, position, event.at, *lock, *grant, *by)
            }
            What::Client { client, event: did } if self.follows(*client) => {
                lock::told(self, position, event.at, *client, did)
            }
            What::Effect(answered) if self.follows(answered.client) => effect::told(self, position, event.at, answered),
            _ => None,
        }
    }

    /// Classifies the end of a lease for the sentence about the next acquisition.
    fn freeing(&self, lock: LockId, grant: GrantId, why: GrantEnd, by: Option<ClientId>) -> Option<Freed> {
        let holder = self.state.lock(lock)?.leases.iter().find(|lease| lease.grant == grant)?.holder;
        match why {
            GrantEnd::Removed if by == Some(holder) => Some(Freed::GivenBack(holder)),
            GrantEnd::Expired => Some(Freed::Expired(holder)),
            GrantEnd::Removed | GrantEnd::Vanished => None,
        }
    }

    fn note(&mut self, event: &Event) {
        let at = event.at;
        match &event.what {
            What::Executed { client: Some(client), node, phase, .. } => {
                let notes = &mut self.notes[usize::from(client.0)];
                notes.asked = Some(*node);
                notes.renews |= *phase == Phase::Renew;
            }
            What::Sent { client, phase: Phase::Renew, .. } => self.notes[usize::from(client.0)].renews = true,
            What::Effect(effect) if effect.operation == Operation::Read => {
                if matches!(effect.outcome, Outcome::Accepted(_)) {
                    let is_outside = self.is_outside(effect);
                    let notes = &mut self.notes[usize::from(effect.client.0)];
                    (notes.read_at, notes.read_outside) = (Some(at), is_outside);
                }
            }
            What::Client { client, event: ClientEvent::Entered { .. } } => {
                let notes = &mut self.notes[usize::from(client.0)];
                (notes.failed_renewals, notes.lease_ended) = (0, None);
                (notes.stood, notes.kept_waiting) = (Span::ZERO, Span::ZERO);
                (notes.wait_told, notes.refusal_told) = (false, None);
                notes.belief = if notes.refused { Belief::NeverHad } else { Belief::Holds };
            }
            What::Client { client, event: ClientEvent::Lock { event, .. } } => {
                let notes = &mut self.notes[usize::from(client.0)];
                notes.failed_renewals += u32::from(matches!(event, LockEvent::ExtendFailed { .. }));
                match event {
                    LockEvent::Refused { .. } => notes.refused = true,
                    LockEvent::Acquiring => (notes.refused, notes.granted) = (false, false),
                    LockEvent::Lost | LockEvent::Looked { mine: false } => notes.belief = Belief::HasLost,
                    _ => {}
                }
            }
            What::Grant { event: GrantEvent::Granted { holder, .. }, .. } => {
                self.notes[usize::from(holder.0)].granted = true;
            }
            What::Grant { lock, event: GrantEvent::Ended { grant, why, .. } } => {
                let leases = self.state.lock(*lock).map_or(&[][..], |lock| &lock.leases);
                let Some(holder) = leases.iter().find(|lease| lease.grant == *grant).map(|lease| lease.holder) else {
                    return;
                };
                if self.state.section(holder, *lock).is_some() {
                    self.notes[usize::from(holder.0)].lease_ended = Some(at);
                }
                if *why != GrantEnd::Removed {
                    self.last_server_fault = None;
                }
            }
            What::Fault(fault) => self.note_fault(at, fault),
            _ => {}
        }
    }

    fn note_fault(&mut self, at: Time, fault: &FaultEvent) {
        match fault {
            FaultEvent::Paused { client, .. } => self.notes[usize::from(client.0)].paused_since = Some(at),
            FaultEvent::Resumed { client } => {
                let notes = &mut self.notes[usize::from(client.0)];
                if let Some(since) = notes.paused_since.take() {
                    notes.stood += at.since(since);
                }
                notes.woke = Some(at);
            }
            FaultEvent::Request { client, trouble: Trouble::Delayed(by), .. }
            | FaultEvent::Reply { client, trouble: Trouble::Delayed(by), .. } => {
                let notes = &mut self.notes[usize::from(client.0)];
                notes.kept_waiting += *by;
            }
            FaultEvent::Crashed { client } => self.notes[usize::from(client.0)] = Notes::default(),
            FaultEvent::Cut { from, to } => {
                if let Some((client, node)) = super::fault::links(*from, *to) {
                    self.notes[usize::from(client.0)].cut_from.push(node);
                }
            }
            FaultEvent::Healed { from, to } => {
                if let Some((client, node)) = super::fault::links(*from, *to) {
                    self.notes[usize::from(client.0)].cut_from.retain(|cut| *cut != node);
                }
            }
            FaultEvent::Down { .. }
            | FaultEvent::Up { .. }
            | FaultEvent::Promoted { .. }
            | FaultEvent::Evicted { .. }
            | FaultEvent::Stepped { .. } => self.last_server_fault = Some(fault.clone()),
            _ => {}
        }
    }
}
//@ Notes ClientContext, Teller.notes clients, notes context, woke resumed_at, cut_from partitioned_from, stood paused_time, kept_waiting delay_time, asked last_server, refused acquire_failed, meddled overwrite_described, wait_told wait_described, refusal_told described_failure, NeverHad NeverAcquired, Freed FreeReason, Told Described, GivenBack Released, Teller Explainer, follows is_in_scope, noted context, who target, said configured, heard_at acquire_executed_at, Teller.heard find_acquire_execution, heard execution, gets_it_at_once is_granted_immediately, told_at display_time, hears_of_it is_notified, successor next_recovery, told in_scope, did action, answered request, freeing free_reason, note update_context, note_fault on_fault, why reason, cut other, is_outside is_unlocked, read_outside read_unlocked, pause_length pause_duration
