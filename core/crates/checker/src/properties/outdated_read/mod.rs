//! `no-outdated-read`: a request acts only on the latest value of its [inputs](locklab_history::ClientInfo::inputs).
//!
//! A call or an update is *based on* the last value of each input that its client had received in this operation when
//! it sent the request. It violates the property if, at the moment it takes effect, the store holds another value,
//! which some request has put there. An update, by either of them, takes effect when it is committed:
//!
//! | In this order | Violated |
//! | --- | --- |
//! | A reads, B updates, A calls | yes |
//! | A reads, A updates in a transaction, B updates, A commits | yes |
//! | A takes a MySQL snapshot, B updates, A reads, A calls | yes |
//! | A reads, B updates, A reads again, A calls | no |
//! | A reads, B updates in a transaction, A calls, B commits | no |
//! | A reads, B updates, A's call is a repeat that its key stops | no |
//!
//! A cache entry that [ends older than its source](copies) violates it too.
//!
//! The accounting judges the cells that a request updates. For its inputs there is no rule to judge by, so a violation
//! is not [harm](crate::Harm), and not a pass either: see [`OutdatedRead`](crate::OutdatedRead).

mod copies;

use std::hash::{Hash, Hasher};
use std::ops::RangeInclusive;
use std::sync::Arc;

use litemap::LiteMap;
use locklab_history::wire::{ClientId, RequestId};
use locklab_history::{Access, CellId, ClientEvent, Effect, EffectId, Event, EventKind, Header, Outcome};

use self::copies::Copies;
use crate::evidence::ViolationLog;
use crate::monitor::{MonitorStatus, PropertyMonitor, status};
use crate::state::RunState;
use crate::{Property, Violation};

/// Follows the inputs of each client from its reads to its effects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OutdatedReadMonitor {
    /// The clients that have inputs.
    readers: LiteMap<ClientId, Reader>,
    /// For each input, the update whose result the store holds. `None` if no request has stored its value.
    latest: LiteMap<CellId, Option<Change>>,
    /// Boxed, because every monitor takes as much room as the largest.
    copies: Option<Box<Copies>>,
    has_acted: bool,
    has_changed: bool,
    is_violated: bool,
    log: ViolationLog,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Change {
    version: u32,
    by: ClientId,
}

/// The version of each input that a client has read.
type Basis = LiteMap<CellId, u32>;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Reader {
    inputs: Arc<[CellId]>,
    /// The read of an input that has no reply yet.
    reading: Option<Reading>,
    basis: Basis,
    /// Its calls and updates, oldest first. They stay, because a request can arrive late, or twice.
    actions: Vec<Action>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Reading {
    request: RequestId,
    cell: CellId,
    /// `None` until the store has executed it.
    version: Option<u32>,
}

/// The attempts at one effect that have the same basis. They share an entry, so that a retry loop repeats its state.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Action {
    id: EffectId,
    requests: RangeInclusive<RequestId>,
    basis: Basis,
}

impl OutdatedReadMonitor {
    pub fn new(header: &Header) -> OutdatedReadMonitor {
        let clients = (0..).map(ClientId).zip(&header.clients).filter(|(_, client)| !client.inputs.is_empty());
        let readers =
            clients.map(|(id, client)| (id, Reader { inputs: client.inputs[..].into(), ..Reader::default() }));
        OutdatedReadMonitor {
            readers: readers.collect(),
            latest: header.clients.iter().flat_map(|client| &client.inputs).map(|cell| (*cell, None)).collect(),
            copies: Copies::new(header).map(Box::new),
            has_acted: false,
            has_changed: false,
            is_violated: false,
            log: ViolationLog::default(),
        }
    }

    /// Handles a call or a committed update.
    fn on_action(&mut self, before: &RunState, effect: &Effect) {
        let Some(basis) = self.readers.get(&effect.client).and_then(|reader| reader.basis_of(effect)) else { return };
        for (cell, version) in basis {
            self.has_acted = true;
            if let Some(change) = self.latest[cell].filter(|change| change.version != *version) {
                let clients = vec![effect.client, change.by];
                let violation = Violation::at(Property::NoOutdatedRead, before.now, before.event_count, clients);
                self.log.add(Violation { effect: effect.id, ..violation.with_cell(*cell) });
                self.is_violated = true;
            }
        }
    }
}

impl PropertyMonitor for OutdatedReadMonitor {
    fn step(&mut self, before: &RunState, event: &Event) {
        for violation in self.copies.iter_mut().flat_map(|copies| copies.step(before, event)) {
            self.log.add(violation);
            self.is_violated = true;
        }
        match &event.kind {
            EventKind::Client { client, event } => {
                self.readers.get_mut(client).into_iter().for_each(|reader| reader.on_client_event(event));
            }
            EventKind::Effect(effect) => {
                let Outcome::Accepted(result) = &effect.outcome else { return };
                if effect.access == Access::Read {
                    self.readers.get_mut(&effect.client).into_iter().for_each(|it| it.on_read(effect, result.version));
                }
                if effect.access.is_effect() {
                    self.on_action(before, effect);
                }
                if let Some(latest) = self.latest.get_mut(&effect.cell).filter(|_| effect.access.is_update()) {
                    *latest = Some(Change { version: result.version, by: effect.client });
                    self.has_changed = true;
                }
            }
            // The store has lost the change, or an entry has expired.
            EventKind::Stored { cell, value: Some(stored) } => {
                self.latest.get_mut(cell).and_then(|latest| latest.take_if(|it| it.version != stored.version));
            }
            _ => {}
        }
    }

    fn status(&self) -> MonitorStatus {
        let has_copy = self.copies.as_ref().is_some_and(|copies| copies.is_exercised());
        status(self.is_violated, has_copy || (self.has_acted && self.has_changed))
    }

    fn violations(&self) -> Vec<Violation> {
        self.log.sorted()
    }

    /// The ids of requests only count up, so they are left out.
    fn hash_state<H: Hasher>(&self, _: &RunState, hasher: &mut H) {
        (self.is_violated, &self.latest, &self.copies).hash(hasher);
        for Reader { reading, basis, actions, inputs: _ } in self.readers.values() {
            (reading.map(|it| (it.cell, it.version)), basis, actions.len()).hash(hasher);
            actions.iter().for_each(|action| (action.id, &action.basis).hash(hasher));
        }
    }
}

impl Reader {
    fn on_client_event(&mut self, event: &ClientEvent) {
        match *event {
            ClientEvent::Started { .. } | ClientEvent::Finished { .. } => {
                (self.reading, self.basis) = (None, Basis::new());
            }
            ClientEvent::ResourceRequest { request, access: Access::Read, cell, .. } => {
                self.reading = self.inputs.contains(&cell).then_some(Reading { request, cell, version: None });
            }
            ClientEvent::ResourceRequest { request, id: Some(id), .. } => self.add_action(id, request),
            ClientEvent::ResourceReply { accepted, .. } => {
                self.basis.extend(self.reading.take().filter(|_| accepted).and_then(|it| Some((it.cell, it.version?))));
            }
            ClientEvent::ResourceTimeout { .. } => self.reading = None,
            _ => {}
        }
    }

    /// A read that its client has given up on can still arrive, and so can a duplicate. Neither tells it anything.
    fn on_read(&mut self, read: &Effect, version: u32) {
        if let Some(reading) = self.reading.as_mut().filter(|it| (it.request, it.cell) == (read.request, read.cell)) {
            reading.version.get_or_insert(version);
        }
    }

    fn add_action(&mut self, id: EffectId, request: RequestId) {
        match self.actions.iter_mut().rfind(|action| action.id == id).filter(|last| last.basis == self.basis) {
            // A restarted client numbers its requests from the start again.
            Some(Action { requests, .. }) => *requests = request.min(*requests.start())..=request.max(*requests.end()),
            None => self.actions.push(Action { id, requests: request..=request, basis: self.basis.clone() }),
        }
    }

    fn basis_of(&self, effect: &Effect) -> Option<&Basis> {
        let action = self.actions.iter().rfind(|it| Some(it.id) == effect.id && it.requests.contains(&effect.request));
        Some(&action?.basis)
    }
}
