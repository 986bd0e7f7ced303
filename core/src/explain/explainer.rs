//! The walk through a history that tells what took part in the violations.

use std::collections::BTreeMap;

use super::scope::Scope;
use super::{effect, fault, lock};
use crate::check::state::Facts;
use crate::history::{
    ClientEvent, Effect, Event, FaultEvent, GrantEnd, GrantEvent, GrantId, Header, History, LockEvent, Operation,
    Outcome, Phase, Refusal, Trouble, What,
};
use crate::i18n::Text;
use crate::time::{Span, Time};
use crate::wire::{ClientId, LockId, NodeId};

/// What the teller remembers of a client.
#[derive(Clone, Debug, Default)]
pub struct Notes {
    /// When it last read the resource.
    pub read_at: Option<Time>,
    /// Whether it had no lock then.
    pub read_outside: bool,
    /// Since when it stands still.
    pub paused_since: Option<Time>,
    /// When it woke, as long as that has not been told.
    pub woke: Option<Time>,
    /// The servers that it cannot reach.
    pub cut_from: Vec<NodeId>,
    /// Whether it has ever tried to renew a lease.
    pub renews: bool,
    /// How often its renewals have failed in this hold.
    pub failed_renewals: u32,
    /// How long it has stood still in this hold, and waited for messages that were late.
    pub stood: Span,
    pub kept_waiting: Span,
    /// When its last lease ended, if that was while it was inside.
    pub lease_ended: Option<Time>,
    /// The last server that ran a command of it.
    pub asked: Option<NodeId>,
    /// It has been refused, and has not tried again.
    pub refused: bool,
    /// That it changes the record of a lock that another has, when it only asks for it, has been told.
    pub meddled: bool,
    /// It has been granted the lock since it began to ask for it.
    pub granted: bool,
    /// What it takes itself for, inside.
    pub belief: Belief,
    /// That it waits has been told, and why it was refused, since it last got a lock.
    pub wait_told: bool,
    pub refusal_told: Option<Refusal>,
}

/// What a client that is inside takes itself for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Belief {
    /// The holder.
    #[default]
    Holds,
    /// Somebody who has lost the lock.
    HasLost,
    /// Somebody who never got it, and went on all the same.
    NeverHad,
}

/// How a lock became free.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Freed {
    /// What has just been told.
    Told,
    /// Its holder gave it back.
    GivenBack(ClientId),
    /// Its holder's lease ended by itself.
    Expired(ClientId),
}

/// The teller.
pub struct Teller<'a> {
    pub(super) header: &'a Header,
    pub(super) history: &'a History,
    pub(super) scope: &'a Scope,
    /// What is so just before the event that is told.
    pub(super) facts: Facts,
    pub(super) notes: Vec<Notes>,
    /// The last fault of a server, until something follows from it.
    pub(super) last_server_fault: Option<FaultEvent>,
    /// What has made each lock free, until somebody else has it.
    freed: BTreeMap<LockId, Freed>,
    /// What is told, each with the instant at which a reader finds it in the timeline.
    sentences: Vec<(Time, Text)>,
}

impl<'a> Teller<'a> {
    /// Before the first event.
    pub fn start(history: &'a History, scope: &'a Scope) -> Teller<'a> {
        Teller {
            header: &history.header,
            history,
            scope,
            facts: Facts::start(&history.header),
            notes: vec![Notes::default(); history.header.clients.len()],
            last_server_fault: None,
            freed: BTreeMap::new(),
            sentences: Vec::new(),
        }
    }

    /// Takes in one event, and tells it if it took part.
    pub fn step(&mut self, position: usize, event: &Event) {
        self.facts.now = self.facts.now.max(event.at);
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
        self.facts.step(event);
    }

    /// Everything told.
    pub fn finish(mut self) -> Vec<Text> {
        self.sentences.sort_by_key(|(at, _)| *at);
        self.sentences.into_iter().map(|(_, sentence)| sentence).collect()
    }

    /// How a lock became free that somebody has just got.
    pub fn take_freed(&mut self, lock: LockId) -> Option<Freed> {
        self.freed.remove(&lock)
    }

    /// Whether a client's doings are told.
    pub fn follows(&self, client: ClientId) -> bool {
        self.scope.clients.contains(&client)
    }

    /// What is remembered of a client.
    pub fn noted(&self, client: ClientId) -> &Notes {
        &self.notes[usize::from(client.0)]
    }

    /// How long a pause that begins at `position` lasts: as the scenario said, or until the client goes on.
    pub fn pause_length(&self, position: usize, who: ClientId, said: Option<Span>) -> Option<Span> {
        let from = self.history.events[position].at;
        let resumed = self.history.events[position..]
            .iter()
            .find(|event| matches!(&event.what, What::Fault(FaultEvent::Resumed { client }) if *client == who));
        said.or_else(|| resumed.map(|event| event.at.since(from)))
    }

    /// Whether a client asked the resource outside any section of a lock that promises something.
    pub fn is_outside(&self, effect: &Effect) -> bool {
        self.header.promises.exclusion && self.facts.hold(effect.client, effect.hold).is_none()
    }

    /// When a client that begins to ask for a lock at `position` is heard by a server: the instant at which a timeline shows it.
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

    /// Whether a client that begins to ask for a lock at `position` gets it without anybody's lease having to end first.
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

    /// The instant at which a reader finds in the timeline what is told of an event.
    fn told_at(&self, position: usize, event: &Event) -> Time {
        match &event.what {
            What::Client { client, event: ClientEvent::Lock { lock, event: LockEvent::Acquiring } }
                if self.facts.section(*client, *lock).is_none() =>
            {
                self.heard_at(position, *client)
            }
            _ => event.at,
        }
    }

    /// When a client leaves the section in which it is at `position`; `None`: never.
    pub fn leaves_at(&self, position: usize, who: ClientId) -> Option<Time> {
        let mut after = self.history.events[position..].iter();
        let left = after.find(
            |event| matches!(&event.what, What::Client { client, event: ClientEvent::Left { .. } } if *client == who),
        );
        left.map(|event| event.at)
    }

    /// Whether a client hears at the instant of an event that it has no lock.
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

    /// The next promotion of a server, or return of one without its data, from `position` on.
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
                if self.follows(*holder) && self.facts.client(*holder).is_some_and(|holder| holder.paused) =>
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

    /// What the end of a lease means for whoever wants the lock next.
    fn freeing(&self, lock: LockId, grant: GrantId, why: GrantEnd, by: Option<ClientId>) -> Option<Freed> {
        let holder = self.facts.lock(lock)?.leases.iter().find(|lease| lease.grant == grant)?.holder;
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
                let leases = self.facts.lock(*lock).map_or(&[][..], |lock| &lock.leases);
                let Some(holder) = leases.iter().find(|lease| lease.grant == *grant).map(|lease| lease.holder) else {
                    return;
                };
                if self.facts.section(holder, *lock).is_some() {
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
