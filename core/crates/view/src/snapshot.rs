//! Reconstructs the state of every machine at any point in a history, for playback.
//!
//! [`Snapshots`] stores periodic checkpoints, so seeking replays a bounded number of events.

use std::borrow::Borrow;
use std::collections::BTreeMap;
use std::sync::Arc;

use locklab_history::time::{Span, Time};
use locklab_history::wire::{ClientId, LockId, NodeId, Record, Records};
use locklab_history::{
    Access, ActiveFault, ActiveFaults, ActiveLeases, ClientEvent, ClientStep, CodeLocation, Effect, Event, EventKind,
    FaultEvent, History, LockEvent, Machine, NodeRole, Outcome, ResourceInfo, StoredValue, Token,
};

use crate::scene::calls_third_party;

/// The number of events between checkpoints.
const CHECKPOINT_INTERVAL: usize = 128;

/// The state of all machines after an event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Snapshot {
    /// The time of the snapshot.
    pub at: Time,
    /// The number of events applied.
    pub events: usize,
    /// The clients, by id.
    pub clients: Vec<ClientSnapshot>,
    /// The servers, by id.
    pub nodes: Vec<NodeSnapshot>,
    /// The active leases.
    pub leases: ActiveLeases,
    /// The cells of the resources, by id.
    pub cells: Vec<CellSnapshot>,
    /// The third party, if the run calls it.
    pub third_party: Option<ThirdPartySnapshot>,
    /// The active faults and the current masters.
    pub faults: ActiveFaults,
}

/// The state of one client.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClientSnapshot {
    /// The client's own view of the lock.
    pub belief: Belief,
    /// The number of critical sections that it is in. A writer downgrading to a reader is in two.
    pub sections: u32,
    /// The lock that it is acquiring, possibly while it holds another.
    pub awaited: Option<LockId>,
    /// The last line of the lock definition that it executed, if known.
    pub location: Option<CodeLocation>,
    /// The current step, as written in the scenario.
    pub step: Option<ClientStep>,
    /// The expiry that the client expects, if any, in run time rather than on its own clock.
    pub valid_until: Option<Time>,
    /// The fencing token of its last acquisition, if any.
    pub token: Option<u64>,
    /// The clock offset in microseconds.
    pub clock_offset: i64,
}

/// A client's own view of the lock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Belief {
    /// Neither holding nor acquiring the lock.
    #[default]
    Idle,
    /// Acquiring the lock.
    Waiting,
    /// In the critical section.
    Holding,
    /// Notified that it lost the lock.
    Lost,
    /// Crashed.
    Crashed,
}

/// The state of one server.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeSnapshot {
    /// Its shard; see [`locklab_history::Header::shard_of`].
    pub shard: NodeId,
    /// Whether it follows a master. After a failover, this stays false for the old master until it is demoted.
    pub is_replica: bool,
    /// The stored records, by key. See [`Snapshot::remaining`] for their TTLs.
    pub records: Records,
    /// The TTL that each record had when it was created or last extended.
    pub full_ttls: BTreeMap<Arc<str>, Span>,
    /// The clock offset in microseconds.
    pub clock_offset: i64,
}

/// The state of one resource cell.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CellSnapshot {
    /// The committed value, or `None` while the store cannot be read.
    pub stored: Option<StoredValue>,
    /// The latest value that an open transaction has written, and its client.
    pub uncommitted: Option<(ClientId, Arc<str>)>,
    /// The client that sent the last accepted request, if any.
    pub by: Option<ClientId>,
    /// The highest fencing token of an accepted request, unless the store may have lost it since.
    pub highest_token: Option<u64>,
}

impl CellSnapshot {
    fn initial(resource: &ResourceInfo) -> CellSnapshot {
        let stored = Some(StoredValue { version: 0, value: resource.initial_value() });
        CellSnapshot { stored, uncommitted: None, by: None, highest_token: None }
    }

    fn step(&mut self, effect: &Effect) {
        match &effect.outcome {
            Outcome::Accepted(result) => {
                self.by = Some(effect.client);
                self.highest_token = self.highest_token.max(fencing_token(effect.token.as_ref()));
                // A read in a transaction may return an old or an uncommitted value, so only updates count.
                if effect.access.is_update() {
                    self.stored = Some(StoredValue { version: result.version, value: result.value.clone() });
                    self.uncommitted.take_if(|(client, _)| *client == effect.client);
                }
            }
            Outcome::Uncommitted(result) => {
                self.by = Some(effect.client);
                self.uncommitted = Some((effect.client, result.value.clone()));
            }
            Outcome::RolledBack => {
                self.uncommitted.take_if(|(client, _)| *client == effect.client);
            }
            Outcome::Rejected { .. } | Outcome::Refused | Outcome::Repeated(_) | Outcome::Failed { .. } => {}
        }
    }
}

/// The state of the third party.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ThirdPartySnapshot {
    /// The number of calls that took effect.
    pub accepted: u32,
    /// The number of calls whose idempotency key it had already seen.
    pub deduplicated: u32,
}

impl Snapshot {
    /// Returns the state before the first event.
    pub fn initial(history: &History) -> Snapshot {
        let header = &history.header;
        let node = |id: usize, role: NodeRole| NodeSnapshot {
            shard: header.shard_of(NodeId(id as u8)),
            is_replica: role == NodeRole::Replica,
            ..NodeSnapshot::default()
        };
        Snapshot {
            at: Time::START,
            events: 0,
            clients: vec![ClientSnapshot::default(); header.clients.len()],
            nodes: header.nodes.iter().enumerate().map(|(id, info)| node(id, info.role)).collect(),
            leases: ActiveLeases::default(),
            cells: header.cells().map(|(_, resource)| CellSnapshot::initial(resource)).collect(),
            third_party: calls_third_party(history).then(ThirdPartySnapshot::default),
            faults: ActiveFaults::new(header),
        }
    }

    /// Returns the record's remaining TTL, or `None` if it does not expire.
    pub fn remaining(&self, record: &Record) -> Option<Span> {
        record.expires_at.map(|expiry| expiry.since(self.at))
    }

    /// Returns whether a server is down.
    pub fn is_down(&self, node: NodeId) -> bool {
        self.faults.contains(ActiveFault::Down(node))
    }

    /// Returns whether a server is the master of its shard. Independent nodes are not.
    pub fn is_master(&self, node: NodeId) -> bool {
        self.faults.master(node) == Some(node)
    }

    /// Returns the start of a client's current pause, if any.
    pub fn paused_since(&self, client: ClientId) -> Option<Time> {
        self.faults.since(ActiveFault::Paused(client))
    }

    /// Applies one event.
    pub fn step(&mut self, event: &Event) {
        self.at = event.at;
        self.events += 1;
        self.leases.step(event.at, &event.kind);
        self.faults.step(event);
        match &event.kind {
            EventKind::Sent { client, location, .. } => {
                if let (Some(client), Some(location)) = (self.client(*client), location) {
                    client.location = Some(*location);
                }
            }
            EventKind::Client { client, event: client_event } => self.client_event(event.at, *client, client_event),
            EventKind::Key { node, key, record, .. } => {
                let Some(node) = self.nodes.get_mut(usize::from(node.0)) else { return };
                let previous_expiry = node.records.get(&**key).and_then(|record| record.expires_at);
                match record.as_ref().and_then(|record| record.expires_at) {
                    // The key is new or its expiry moved later, so its full TTL starts now.
                    Some(expiry) if Some(expiry) > previous_expiry => {
                        node.full_ttls.insert(key.clone(), expiry.since(event.at))
                    }
                    Some(_) => None,
                    None => node.full_ttls.remove(key),
                };
                match record {
                    Some(record) => node.records.insert(key.to_string(), Record::clone(record)),
                    None => node.records.remove(&**key),
                };
            }
            EventKind::Effect(effect) => self.effect(effect),
            EventKind::Stored { cell, value } => {
                let Some(cell) = self.cells.get_mut(usize::from(cell.0)) else { return };
                (cell.stored, cell.highest_token) = (value.clone(), None);
            }
            EventKind::Fault(fault) => self.fault(fault),
            EventKind::Clock { machine, offset } => match machine {
                Machine::Client(client) => {
                    self.client(*client).into_iter().for_each(|client| client.clock_offset = *offset)
                }
                Machine::Node(node) => {
                    self.nodes.get_mut(usize::from(node.0)).into_iter().for_each(|node| node.clock_offset = *offset);
                }
                Machine::Resource | Machine::ThirdParty => {}
            },
            EventKind::Executed { .. }
            | EventKind::Received { .. }
            | EventKind::RequestFailed { .. }
            | EventKind::Pushed { .. }
            | EventKind::Grant { .. }
            | EventKind::IneffectiveFault { .. }
            | EventKind::End(_) => {}
        }
    }

    fn effect(&mut self, effect: &Effect) {
        if let (Access::Call, Some(third_party)) = (effect.access, &mut self.third_party) {
            third_party.accepted += u32::from(matches!(effect.outcome, Outcome::Accepted(_)));
            third_party.deduplicated += u32::from(matches!(effect.outcome, Outcome::Repeated(_)));
        } else if !effect.access.is_transaction_control()
            && let Some(cell) = self.cells.get_mut(usize::from(effect.cell.0))
        {
            cell.step(effect);
        }
    }

    fn client(&mut self, client: ClientId) -> Option<&mut ClientSnapshot> {
        self.clients.get_mut(usize::from(client.0))
    }

    fn client_event(&mut self, at: Time, client: ClientId, event: &ClientEvent) {
        let Some(client) = self.client(client) else { return };
        client.awaited = match event {
            ClientEvent::Lock { lock, event: LockEvent::Acquiring, .. } => Some(*lock),
            ClientEvent::Lock { event: LockEvent::AcquireFailed { .. } | LockEvent::Reentered { .. }, .. }
            | ClientEvent::Entered { .. }
            | ClientEvent::Step { .. } => None,
            _ => client.awaited,
        };
        match event {
            ClientEvent::Started { .. } => (client.belief, client.step, client.location) = (Belief::Idle, None, None),
            ClientEvent::Step { step } => client.step = Some(*step),
            ClientEvent::Entered { .. } => (client.belief, client.sections) = (Belief::Holding, client.sections + 1),
            ClientEvent::Left { .. } if client.sections > 1 => client.sections -= 1,
            ClientEvent::Left { .. } => {
                (client.sections, client.valid_until) = (0, None);
                client.belief = if client.belief == Belief::Crashed { Belief::Crashed } else { Belief::Idle };
            }
            ClientEvent::Lock { event, .. } => match event {
                LockEvent::Acquiring if client.belief != Belief::Holding => client.belief = Belief::Waiting,
                LockEvent::Acquired { valid_for, token } => {
                    client.valid_until = valid_for.map(|span| at + span);
                    client.token = fencing_token(token.as_ref());
                }
                LockEvent::Renewed { valid_for } => {
                    client.valid_until = valid_for.map(|span| at + span);
                }
                LockEvent::AcquireFailed { .. } if client.belief == Belief::Waiting => client.belief = Belief::Idle,
                LockEvent::Lost => (client.belief, client.valid_until) = (Belief::Lost, None),
                LockEvent::Acquiring
                | LockEvent::ValidityChecked
                | LockEvent::InvalidValue(_)
                | LockEvent::Reentered { .. }
                | LockEvent::AcquireFailed { .. }
                | LockEvent::OwnershipChecked { .. }
                | LockEvent::RenewFailed { .. }
                | LockEvent::Releasing
                | LockEvent::ReleasedNested { .. }
                | LockEvent::Released
                | LockEvent::ReleaseFailed { .. } => {}
            },
            ClientEvent::Finished { .. } => (client.step, client.location) = (None, None),
            ClientEvent::ResourceRequest { .. }
            | ClientEvent::ResourceReply { .. }
            | ClientEvent::Work(_)
            | ClientEvent::Requeued { .. }
            | ClientEvent::AlreadyDone { .. }
            | ClientEvent::CacheHit
            | ClientEvent::Refused { .. }
            | ClientEvent::ResourceTimeout { .. } => {}
        }
    }

    fn fault(&mut self, fault: &FaultEvent) {
        match fault {
            FaultEvent::Crashed { client } => {
                let Some(client) = self.client(*client) else { return };
                *client = ClientSnapshot {
                    belief: Belief::Crashed,
                    location: client.location,
                    clock_offset: client.clock_offset,
                    ..ClientSnapshot::default()
                };
            }
            FaultEvent::Restarted { client } => {
                self.client(*client).into_iter().for_each(|client| client.belief = Belief::Idle)
            }
            FaultEvent::Demoted { node, .. } | FaultEvent::Promoted { node } => {
                let Some(node) = self.nodes.get_mut(usize::from(node.0)) else { return };
                node.is_replica = matches!(fault, FaultEvent::Demoted { .. });
            }
            _ => {}
        }
    }
}

fn fencing_token(token: Option<&Token>) -> Option<u64> {
    match token? {
        Token::Fencing(number) => Some(*number),
        Token::Opaque(_) => None,
    }
}

/// Random access to the snapshots of a borrowed or shared history.
#[derive(Clone, Debug)]
pub struct Snapshots<H> {
    history: H,
    checkpoints: Vec<Snapshot>,
    max_records: usize,
}

impl<H: Borrow<History>> Snapshots<H> {
    /// Builds the checkpoints in one pass over `history`.
    pub fn new(history: H) -> Snapshots<H> {
        let mut snapshot = Snapshot::initial(history.borrow());
        let mut checkpoints = vec![snapshot.clone()];
        let mut max_records = 0;
        for event in &history.borrow().events {
            snapshot.step(event);
            max_records = snapshot.nodes.iter().map(|node| node.records.len()).fold(max_records, usize::max);
            if snapshot.events.is_multiple_of(CHECKPOINT_INTERVAL) {
                checkpoints.push(snapshot.clone());
            }
        }
        Snapshots { history, checkpoints, max_records }
    }

    /// Returns the largest number of records that a server stores at any time.
    pub fn max_records(&self) -> usize {
        self.max_records
    }

    /// Returns the state after the first `events` events, or the final state if there are fewer.
    pub fn after(&self, events: usize) -> Snapshot {
        let history = self.history.borrow();
        let events = events.min(history.events.len());
        let mut snapshot = self.checkpoints[events / CHECKPOINT_INTERVAL].clone();
        history.events[snapshot.events..events].iter().for_each(|event| snapshot.step(event));
        snapshot
    }

    /// Returns the state at time `at`, after all events at that time.
    pub fn at(&self, at: Time) -> Snapshot {
        let events = self.history.borrow().events.partition_point(|event| event.at <= at);
        Snapshot { at, ..self.after(events) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_support::{A, failover, gc_pause, long_run};

    #[test]
    fn paused_client_believes_it_holds_expired_lease() {
        let history = gc_pause();
        let snapshots = Snapshots::new(&history);
        let snapshot = snapshots.at(Time(10_050_000));
        let holder = &snapshot.clients[usize::from(A.0)];
        assert_eq!(holder.belief, Belief::Holding);
        assert_eq!(snapshot.paused_since(A), Some(Time(2_000_000)));
        assert_eq!(holder.valid_until, Some(Time(10_000_000)));
        assert!(snapshot.leases.is_empty());
        assert_eq!(snapshot.at, Time(10_050_000));
    }

    #[test]
    fn tracks_failover_and_clock_jump() {
        let history = failover();
        let last = Snapshots::new(&history).after(usize::MAX);
        assert!(last.is_down(NodeId(0)) && !last.is_master(NodeId(0)));
        assert!(last.is_master(NodeId(1)));
        assert_eq!(last.nodes[1].clock_offset, -3_000_000);
    }

    #[test]
    fn seeking_matches_full_replay() {
        let history = long_run();
        let snapshots = Snapshots::new(&history);
        let mut replayed = Snapshot::initial(&history);
        for (index, event) in history.events.iter().enumerate().take(1_000) {
            assert_eq!(snapshots.after(index), replayed);
            replayed.step(event);
        }
    }
}
