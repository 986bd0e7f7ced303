//! Notes which operations were started, which effects were applied, and what the clients were told.

use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};
use std::sync::{Arc, OnceLock};

use locklab_history::wire::ClientId;
use locklab_history::{
    Access, CellId, ClientEvent, Effect, EffectId, EffectStep, EndReason, Event, EventKind, FaultEvent, Header,
    LockEvent, OperationId, Outcome, ResourceKind,
};
use smallvec::SmallVec;

use super::lineage::{CellHistory, Moment, Turn, Update};
use super::settlement::Settlement;
use crate::monitor::{MonitorStatus, status};
use crate::{Property, RunState, Violation};

/// The facts of a run that the accounting needs. Cheap to clone, because a search does that for every branch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Journal {
    entries: Arc<Entries>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Entries {
    pub header: Arc<Header>,
    pub clients: Vec<ClientEntry>,
    pub operations: BTreeMap<OperationId, OperationEntry>,
    pub effects: BTreeMap<EffectId, EffectEntry>,
    pub cells: Vec<CellEntry>,
    pub end: Option<(EndReason, Moment)>,
    /// The last [`Turn::entry`], or `None` if no client replaces a value, so that the order of holders is irrelevant.
    last_entry: Option<u32>,
    exercised: SmallVec<[Property; 8]>,
    /// Computed on demand, and discarded at the next change.
    settlement: OnceLock<Arc<Settlement>>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct ClientEntry {
    /// The operation that the client started last.
    pub operation: Option<OperationId>,
    pub is_running: bool,
    pub is_requeued: bool,
    /// What the reply to the client's outstanding request would acknowledge.
    awaited: Option<Awaited>,
    /// The updates of its transaction, which only the reply to the commit acknowledges.
    in_transaction: Vec<EffectId>,
    /// Whether the database has committed them.
    is_committed: bool,
    /// Its latest [`Turn::entry`], and that of each of its critical sections.
    entry: u32,
    entries_by_hold: BTreeMap<u32, u32>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Awaited {
    Effect(EffectId),
    Commit,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct OperationEntry {
    pub started: Moment,
    /// Sorted.
    pub clients: SmallVec<[ClientId; 4]>,
    /// Whether a client has reported it as finished.
    pub is_reported_done: bool,
    pub has_crashed: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct EffectEntry {
    pub is_acknowledged: bool,
    /// Whether a client stopped waiting for the answer to the request, or to its commit.
    pub is_unanswered: bool,
    /// Each time that a store or the third party applied it.
    pub applications: SmallVec<[Moment; 1]>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct CellEntry {
    pub history: CellHistory,
    /// Whether an update has arrived, accepted or not.
    has_update: bool,
    /// The number of different updates that were applied.
    applied: i64,
}

impl Journal {
    pub fn new(header: &Header) -> Journal {
        let cells = header.cells().map(|(_, resource)| {
            let is_text = resource.kind == ResourceKind::Register;
            let initial = if is_text { String::new() } else { resource.initial.to_string() };
            CellEntry { history: CellHistory::new(initial.into()), has_update: false, applied: 0 }
        });
        let mut planned = header.clients.iter().flat_map(|client| &client.effects).peekable();
        // An imported history need not list its clients' effects.
        let may_replace = planned.peek().is_none() || planned.any(|effect| effect.access == Access::Replace);
        let entries = Entries {
            header: Arc::new(header.clone()),
            clients: vec![ClientEntry::default(); header.clients.len()],
            operations: BTreeMap::new(),
            effects: BTreeMap::new(),
            cells: cells.collect(),
            end: None,
            last_entry: may_replace.then_some(0),
            exercised: SmallVec::new(),
            settlement: OnceLock::new(),
        };
        Journal { entries: Arc::new(entries) }
    }

    /// Processes `event`. `before` is the run state immediately before it.
    pub fn step(&mut self, before: &RunState, event: &Event) {
        let moment = |client| Moment { event: before.event_count, at: event.at, client };
        match &event.kind {
            EventKind::Client { client, event } if self.entries.is_changed_by(*client, event) => {
                self.edit().on_client_event(*client, event, moment(Some(*client)));
            }
            EventKind::Fault(FaultEvent::Crashed { client }) if self.entries.has_client(*client) => {
                self.edit().on_crash(*client);
            }
            EventKind::Effect(effect) if self.entries.has_client(effect.client) => {
                self.on_request(before, effect, moment(Some(effect.client)));
            }
            EventKind::Stored { cell, value } => {
                let Some(cell) = self.edit().cells.get_mut(usize::from(cell.0)) else { return };
                match value {
                    Some(value) => cell.history.store_found(value, moment(None)),
                    None => cell.history.is_readable = false,
                }
            }
            EventKind::End(reason) => self.edit().end = Some((*reason, moment(None))),
            _ => {}
        }
    }

    /// Returns the result if the run has ended, and otherwise the result if it were cut off now.
    pub fn settlement(&self) -> &Settlement {
        self.entries.settlement.get_or_init(|| Arc::new(Settlement::new(&self.entries)))
    }

    /// Returns the violations so far. Work that is missing counts only once the run has ended.
    pub fn violations(&self, property: Property) -> impl Iterator<Item = &Violation> {
        let has_ended = matches!(self.entries.end, Some((EndReason::Idle | EndReason::TimeLimit, _)));
        let is_decided = has_ended || Property::INTEGRITY.contains(&property);
        is_decided.then(|| self.settlement().violations_of(property)).into_iter().flatten()
    }

    pub fn status(&self, property: Property) -> MonitorStatus {
        let is_violated = self.violations(property).next().is_some();
        if !is_violated && self.settlement().undecided.contains(&property) {
            return MonitorStatus::Undecided;
        }
        status(is_violated, self.is_exercised(property))
    }

    /// Returns whether something has happened that could violate `property`.
    pub fn is_exercised(&self, property: Property) -> bool {
        self.entries.exercised.contains(&property)
    }

    /// Hashes all that can affect a verdict. Times, outcomes and coverage are only reported.
    pub fn hash_state<H: Hasher>(&self, state: &RunState, hasher: &mut H) {
        let Entries { header: _, clients, operations, effects, cells, end, last_entry, exercised: _, settlement: _ } =
            &*self.entries;
        (clients, end.map(|(reason, _)| reason), effects.len()).hash(hasher);
        // The other operations each have one client, which their id names.
        for (id, job) in operations.iter().rev().take_while(|(id, _)| matches!(id, OperationId::Job { .. })) {
            (id, &job.clients).hash(hasher);
        }
        for (id, EffectEntry { is_acknowledged, is_unanswered, applications }) in effects {
            (id, is_acknowledged, *is_unanswered && !is_acknowledged, applications.len()).hash(hasher);
            applications.iter().for_each(|application| application.client.hash(hasher));
        }
        for cell in cells {
            cell.history.hash_state(hasher, |Turn { grant, entry }, hasher| {
                if last_entry.is_some() {
                    (entry, grant.map(|(lock, grant)| (lock, state.grant_age(lock, grant)))).hash(hasher);
                }
            });
        }
    }

    fn on_request(&mut self, before: &RunState, effect: &Effect, moment: Moment) {
        let Some(cell) = self.entries.cells.get(usize::from(effect.cell.0)) else { return };
        // Overselling is possible only if demand exceeds the stock.
        let resource = self.entries.header.resource_of(effect.cell);
        let is_demand = effect.access == Access::Read || effect.access.is_update();
        if is_demand && resource.kind == ResourceKind::Stock && cell.applied >= resource.initial {
            self.edit().exercise(Property::NoOversell);
        }
        if effect.access.is_effect() {
            self.edit().on_effect(before, effect, moment);
        }
    }

    fn edit(&mut self) -> &mut Entries {
        let entries = Arc::make_mut(&mut self.entries);
        entries.settlement.take();
        entries
    }
}

impl Entries {
    fn has_client(&self, client: ClientId) -> bool {
        usize::from(client.0) < self.clients.len()
    }

    /// Tells apart the few events that matter, so that the others do not copy entries that a search shares.
    fn is_changed_by(&self, client: ClientId, event: &ClientEvent) -> bool {
        let Some(client) = self.clients.get(usize::from(client.0)) else { return false };
        match event {
            ClientEvent::Started { .. } | ClientEvent::Requeued { .. } | ClientEvent::Finished { .. } => true,
            ClientEvent::Entered { .. } => self.last_entry.is_some(),
            ClientEvent::ResourceRequest { access, id, .. } => id.is_some() || *access == Access::Commit,
            ClientEvent::ResourceReply { .. } | ClientEvent::ResourceTimeout { .. } => client.awaited.is_some(),
            ClientEvent::Lock { event, .. } => *event == LockEvent::Released && client.is_committed,
            ClientEvent::Step { .. } | ClientEvent::Left { .. } | ClientEvent::AlreadyDone { .. } => false,
        }
    }

    fn on_client_event(&mut self, id: ClientId, event: &ClientEvent, moment: Moment) {
        let client = &mut self.clients[usize::from(id.0)];
        match *event {
            ClientEvent::Started { run, operation } => {
                let own_cell = self.header.clients[usize::from(id.0)].cell.unwrap_or_default();
                self.start(id, operation.unwrap_or_else(|| self.implied_operation(id, own_cell, run)), moment);
            }
            ClientEvent::Entered { hold, .. } => {
                client.entry = next_entry(&mut self.last_entry);
                client.entries_by_hold.insert(hold, client.entry);
            }
            ClientEvent::Requeued { .. } => client.is_requeued = true,
            ClientEvent::Finished { done } => {
                client.is_running = false;
                if let Some(operation) = client.operation.and_then(|operation| self.operations.get_mut(&operation)) {
                    operation.is_reported_done |= done;
                }
                self.give_up_commit(id);
            }
            ClientEvent::ResourceRequest { id, .. } => {
                client.awaited = Some(id.map_or(Awaited::Commit, Awaited::Effect))
            }
            ClientEvent::ResourceReply { accepted, .. } => match client.awaited.take() {
                Some(Awaited::Effect(effect)) if accepted && !client.in_transaction.contains(&effect) => {
                    // An update that was rolled back before its reply arrived has never been applied.
                    self.acknowledge_if_applied(effect);
                }
                Some(Awaited::Commit) if accepted => self.acknowledge_commit(id),
                _ => {}
            },
            ClientEvent::ResourceTimeout { .. } => self.give_up_request(id),
            // The release of a lock that lasts for a transaction is its commit.
            ClientEvent::Lock { .. } => self.acknowledge_commit(id),
            ClientEvent::Step { .. } | ClientEvent::Left { .. } | ClientEvent::AlreadyDone { .. } => {}
        }
    }

    fn start(&mut self, id: ClientId, operation: OperationId, started: Moment) {
        let client = &mut self.clients[usize::from(id.0)];
        client.operation = Some(operation);
        client.is_running = true;
        client.entry = next_entry(&mut self.last_entry);
        if std::mem::take(&mut client.is_requeued) {
            self.exercise(Property::ExactlyOnce);
        }
        if let OperationId::Job { .. } = operation {
            self.exercise(Property::NoMissedRun);
        }
        self.join(id, operation, started);
    }

    fn join(&mut self, client: ClientId, operation: OperationId, started: Moment) {
        let new = OperationEntry { started, clients: SmallVec::new(), is_reported_done: false, has_crashed: false };
        let clients = &mut self.operations.entry(operation).or_insert(new).clients;
        if let Err(position) = clients.binary_search(&client) {
            clients.insert(position, client);
        }
    }

    fn on_crash(&mut self, id: ClientId) {
        let client = &mut self.clients[usize::from(id.0)];
        let was_running = std::mem::take(&mut client.is_running);
        if let Some(operation) = client.operation.and_then(|operation| self.operations.get_mut(&operation)) {
            operation.has_crashed |= was_running;
        }
        self.give_up_request(id);
        self.give_up_commit(id);
    }

    fn give_up_request(&mut self, client: ClientId) {
        match self.clients[usize::from(client.0)].awaited.take() {
            Some(Awaited::Effect(effect)) => self.effects.entry(effect).or_default().is_unanswered = true,
            Some(Awaited::Commit) => self.give_up_commit(client),
            None => {}
        }
    }

    fn give_up_commit(&mut self, client: ClientId) {
        for update in self.take_transaction(client) {
            self.effects.entry(update).or_default().is_unanswered = true;
        }
    }

    fn acknowledge_commit(&mut self, client: ClientId) {
        for update in self.take_transaction(client) {
            self.acknowledge_if_applied(update);
        }
    }

    fn take_transaction(&mut self, client: ClientId) -> Vec<EffectId> {
        let client = &mut self.clients[usize::from(client.0)];
        client.is_committed = false;
        std::mem::take(&mut client.in_transaction)
    }

    fn acknowledge_if_applied(&mut self, id: EffectId) {
        if let Some(effect) = self.effects.get_mut(&id) {
            effect.is_acknowledged = !effect.applications.is_empty();
        }
    }

    fn on_effect(&mut self, before: &RunState, effect: &Effect, moment: Moment) {
        let id = effect.id.unwrap_or_else(|| self.implied_id(effect));
        self.join(effect.client, id.operation, moment);
        self.note_coverage(id, effect);
        let client = &mut self.clients[usize::from(effect.client.0)];
        let grant = before.hold(effect.client, effect.hold).and_then(|(lock, grant)| Some((lock, grant?)));
        let turn = Turn { grant, entry: *client.entries_by_hold.get(&effect.hold).unwrap_or(&client.entry) };
        let update = Update { id, replaces: effect.access == Access::Replace, turn };
        let cell = &mut self.cells[usize::from(effect.cell.0)];
        match &effect.outcome {
            Outcome::Accepted(result) => {
                let entry = self.effects.entry(id).or_default();
                if effect.access.is_update() {
                    let index = cell.history.add(update, result);
                    cell.history.store(index, moment);
                    cell.applied += i64::from(entry.applications.is_empty());
                }
                entry.applications.push(moment);
                client.is_committed |= client.in_transaction.contains(&id);
                // A history without ids cannot show which replies arrived.
                entry.is_acknowledged |= effect.id.is_none();
            }
            Outcome::Uncommitted(result) => {
                cell.history.add(update, result);
                if client.awaited == Some(Awaited::Effect(id)) {
                    client.in_transaction.push(id);
                }
            }
            Outcome::RolledBack => client.in_transaction.retain(|other| *other != id),
            Outcome::Repeated(_) | Outcome::Rejected { .. } | Outcome::SoldOut | Outcome::Failed { .. } => {}
        }
    }

    /// Notes which properties a request puts to the test.
    fn note_coverage(&mut self, id: EffectId, effect: &Effect) {
        if matches!(effect.outcome, Outcome::Uncommitted(_) | Outcome::Failed { .. }) {
            return;
        }
        let has_update = &mut self.cells[usize::from(effect.cell.0)].has_update;
        if effect.access.is_update() && std::mem::replace(has_update, true) {
            self.exercise(Property::NoLostUpdate);
        }
        let is_applied = matches!(effect.outcome, Outcome::Accepted(_));
        let is_repeat = self.effects.get(&id).is_some_and(|entry| !entry.applications.is_empty());
        if is_repeat || (is_applied && matches!(id.operation, OperationId::Job { .. })) {
            self.exercise(Property::ExactlyOnce);
        }
        let has_several_effects = self.header.clients[usize::from(effect.client.0)].required_effects().count() > 1;
        if has_several_effects && (is_applied || effect.outcome == Outcome::RolledBack) {
            self.exercise(Property::AllOrNothing);
        }
    }

    fn exercise(&mut self, property: Property) {
        if !self.exercised.contains(&property) {
            self.exercised.push(property);
        }
    }

    /// Returns the operation of a client's run in a history without ids.
    fn implied_operation(&self, client: ClientId, cell: CellId, run: u32) -> OperationId {
        if self.header.resource_of(cell).kind == ResourceKind::Job {
            return OperationId::Job { cell, run };
        }
        match self.clients[usize::from(client.0)].operation {
            Some(OperationId::Pass { number, .. }) => OperationId::Pass { client, number: number.saturating_add(1) },
            Some(OperationId::Job { .. }) | None => OperationId::Pass { client, number: 1 },
        }
    }

    /// Returns the effect of a request in a history without ids. There, a job has one update and one call.
    fn implied_id(&self, effect: &Effect) -> EffectId {
        let current = self.clients[usize::from(effect.client.0)].operation;
        let operation = current.unwrap_or_else(|| self.implied_operation(effect.client, effect.cell, 1));
        let ordinal = if matches!(operation, OperationId::Job { .. }) { 0 } else { effect.request.0 as u16 };
        EffectId { operation, step: EffectStep { cell: effect.access.is_update().then_some(effect.cell), ordinal } }
    }
}

fn next_entry(last: &mut Option<u32>) -> u32 {
    *last = last.map(|entry| entry + 1);
    last.unwrap_or(0)
}
