//! Finds cache entries that end older than the data from which they were computed.
//!
//! The *sources* of an entry are the durable cells that its client had read or updated before it sent the fill.
//!
//! ```text
//! A  read row, write row ── paused ─────────────────────── write copy     the copy ends with A's older value
//! B                           read row, write row, write copy
//! ```

use std::collections::BTreeMap;

use litemap::LiteMap;
use locklab_history::wire::ClientId;
use locklab_history::{CellId, ClientEvent, Effect, EffectId, EndReason, Event, EventKind, Header, Outcome};

use super::{Basis, Change};
use crate::state::RunState;
use crate::{Property, Violation, ViolationKind};

/// The cache entries of a run, and what they were computed from.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Copies {
    /// The fill that each cache holds.
    entries: LiteMap<CellId, Option<Entry>>,
    /// For each durable cell, the update whose result the store holds.
    sources: LiteMap<CellId, Option<Change>>,
    /// What each client knows of those cells in its current operation.
    known: LiteMap<ClientId, Basis>,
    /// What it knew when it last sent each fill. That stays, because a request can arrive late.
    sent: BTreeMap<(ClientId, EffectId), Basis>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Entry {
    fill: Change,
    id: EffectId,
    basis: Basis,
}

impl Copies {
    /// Returns `None` unless the run has both a cache and durable data.
    pub fn new(header: &Header) -> Option<Copies> {
        let cells = || (0..=u8::MAX).map(CellId).zip(header.cells().map(|(_, resource)| resource.kind));
        let entries = LiteMap::from_iter(cells().filter(|(_, it)| it.is_filled_on_miss()).map(|(id, _)| (id, None)));
        let sources = LiteMap::from_iter(cells().filter(|(_, it)| it.is_durable()).map(|(id, _)| (id, None)));
        let is_needed = !entries.is_empty() && !sources.is_empty();
        is_needed.then(|| Copies { entries, sources, known: LiteMap::new(), sent: BTreeMap::new() })
    }

    /// Processes an event. At the end of the run, returns the outdated entries.
    pub fn step(&mut self, before: &RunState, event: &Event) -> Vec<Violation> {
        match &event.kind {
            EventKind::Client { client, event: ClientEvent::Started { .. } | ClientEvent::Finished { .. } } => {
                self.known.remove(client);
            }
            EventKind::Client { client, event: ClientEvent::ResourceRequest { cell, id: Some(id), .. } }
                if id.step.cell.is_some() && self.entries.contains_key(cell) =>
            {
                self.sent.insert((*client, *id), self.known.get(client).cloned().unwrap_or_default());
            }
            EventKind::Effect(effect) if !effect.access.is_transaction_control() => self.on_effect(effect),
            // The store has lost the change, or an entry has expired.
            EventKind::Stored { cell, value: Some(stored) } => {
                self.entries.get_mut(cell).and_then(|entry| entry.take_if(|it| it.fill.version != stored.version));
                self.sources.get_mut(cell).and_then(|latest| latest.take_if(|it| it.version != stored.version));
            }
            EventKind::End(EndReason::Idle) => return self.outdated(before),
            // A client that is still at work may yet bring the entry up to date.
            EventKind::End(EndReason::TimeLimit) if self.known.is_empty() => return self.outdated(before),
            _ => {}
        }
        Vec::new()
    }

    /// Returns whether a cache holds an entry whose source has been updated.
    pub fn is_exercised(&self) -> bool {
        self.entries.values().flatten().flat_map(|entry| entry.basis.keys()).any(|cell| self.sources[cell].is_some())
    }

    fn on_effect(&mut self, effect: &Effect) {
        let Some(result) = effect.outcome.result().filter(|_| effect.id.is_none_or(|id| id.step.cell.is_some())) else {
            return;
        };
        let is_stored = effect.access.is_update() && matches!(effect.outcome, Outcome::Accepted(_));
        let change = Change { version: result.version, by: effect.client };
        if let Some(latest) = self.sources.get_mut(&effect.cell) {
            self.known.entry(effect.client).or_default().insert(effect.cell, result.version);
            *latest = if is_stored { Some(change) } else { *latest };
        } else if let Some((entry, id)) = self.entries.get_mut(&effect.cell).zip(effect.id).filter(|_| is_stored) {
            let basis = self.sent.get(&(effect.client, id)).cloned().unwrap_or_default();
            *entry = Some(Entry { fill: change, id, basis });
        }
    }

    fn outdated(&self, end: &RunState) -> Vec<Violation> {
        let outdated = self.entries.values().flatten().filter_map(|entry| {
            let (source, change) = entry.basis.iter().find_map(|(cell, version)| {
                Some((*cell, self.sources[cell].filter(|change| change.version != *version)?))
            })?;
            let clients = vec![entry.fill.by, change.by];
            let violation = Violation::at(Property::NoOutdatedRead, end.now, end.event_count, clients);
            Some(Violation {
                effect: Some(entry.id),
                ..violation.with_cell(source).with_kind(ViolationKind::OutdatedCopy)
            })
        });
        outdated.collect()
    }
}
