//! Finds cache entries that were computed more than once for one miss.
//!
//! Reads see the *same miss* if they find no entry, and no write comes between them. A fill answers the miss that its
//! client saw last, however late it is:
//!
//! ```text
//! A  miss ─── fill
//! B    miss ───────────────────── fill          waste: A has answered this miss
//! C                       miss ──────── fill    right: this is a new miss
//!                  expiry
//! ```
//!
//! A fill counts when it is sent: the computation is complete then, even if the write is lost. If A crashes before
//! that, B has to do the work.

use std::collections::BTreeMap;

use litemap::LiteMap;
use locklab_history::wire::ClientId;
use locklab_history::{Access, CellId, ClientEvent, Effect, EffectId, Event, EventKind, Header, Outcome};

use crate::state::RunState;
use crate::{Property, Violation, ViolationKind};

/// The misses and fills of all caches in a run.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Fills {
    entries: LiteMap<CellId, Entry>,
}

/// Identifies a miss by the number of writes before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Miss(u32);

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Entry {
    writes: u32,
    /// The miss that each client has seen, until it sends its fill. A write that is sent again finds none here.
    seen: LiteMap<ClientId, Miss>,
    answered: BTreeMap<Miss, Answers>,
}

/// The fills for one miss.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Answers {
    first_client: ClientId,
    first_fill: EffectId,
    count: u16,
}

impl Fills {
    pub fn new(header: &Header) -> Fills {
        let cells = (0..=u8::MAX).map(CellId).zip(header.cells());
        let caches = cells.filter(|(_, (_, resource))| resource.kind.is_filled_on_miss());
        Fills { entries: caches.map(|(cell, _)| (cell, Entry::default())).collect() }
    }

    /// Processes an event, and returns the waste that it reveals. The effect of that violation is the first fill.
    pub fn step(&mut self, before: &RunState, event: &Event) -> Option<Violation> {
        match &event.kind {
            EventKind::Client {
                client,
                event: ClientEvent::ResourceRequest { access: Access::Write, cell, id: Some(id), .. },
            } => {
                return self.entries.get_mut(cell)?.on_fill(before, *client, *cell, *id);
            }
            EventKind::Client { client, event: ClientEvent::Finished { .. } } => {
                for (_, entry) in self.entries.iter_mut() {
                    entry.seen.remove(client);
                }
            }
            EventKind::Effect(read) if read.access == Access::Read => {
                self.entries.get_mut(&read.cell)?.on_read(before, read)
            }
            EventKind::Effect(write) if write.access.is_update() && matches!(write.outcome, Outcome::Accepted(_)) => {
                self.entries.get_mut(&write.cell)?.writes += 1;
            }
            _ => {}
        }
        None
    }

    pub fn has_seen_work(&self) -> bool {
        self.entries.values().any(|entry| !entry.answered.is_empty())
    }
}

impl Entry {
    fn on_read(&mut self, before: &RunState, read: &Effect) {
        // A read that has timed out can still arrive, but its client does not see the result.
        let is_awaited = before.client(read.client).is_some_and(|client| client.data.is_awaiting_reply);
        if is_awaited && read.outcome.result().is_some_and(|result| result.value.is_empty()) {
            self.seen.insert(read.client, Miss(self.writes));
        }
    }

    fn on_fill(&mut self, before: &RunState, client: ClientId, cell: CellId, id: EffectId) -> Option<Violation> {
        let miss = self.seen.remove(&client)?;
        let answers = self.answered.entry(miss).or_insert(Answers { first_client: client, first_fill: id, count: 0 });
        answers.count = answers.count.saturating_add(1);
        (answers.count > 1).then(|| {
            let clients = vec![client, answers.first_client];
            let violation = Violation::at(Property::NoWastedWork, before.now, before.event_count, clients);
            let violation = violation.with_cell(cell).with_kind(ViolationKind::Recomputed(answers.count));
            Violation { effect: Some(answers.first_fill), ..violation }
        })
    }
}
