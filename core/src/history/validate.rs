//! Validates the ids in untrusted events. Checkers and renderers use ids as indexes into the header.

use super::{CellId, ClientEvent, EventKind, FaultEvent, Header, HistoryErrorKind, Machine};
use crate::wire::{ClientId, LockId, NodeId};

type Result = std::result::Result<(), HistoryErrorKind>;

/// Checks that `header` declares every client, node, lock and cell that `event` refers to.
pub(super) fn check_ids(event: &EventKind, header: &Header) -> Result {
    let ids = Ids(header);
    match event {
        EventKind::Sent { client, node, .. }
        | EventKind::Received { client, node, .. }
        | EventKind::RequestFailed { client, node, .. }
        | EventKind::Pushed { client, node, .. } => ids.client(*client).and(ids.node(*node)),
        EventKind::Executed { client, node, .. } => ids.client(*client).and(ids.node(*node)),
        EventKind::Client { client, event } => ids.client(*client).and(ids.client_event(event)),
        EventKind::Key { node, record, by, .. } => {
            let creator = record.as_ref().and_then(|record| record.created_by);
            ids.node(*node).and(ids.client(creator)).and(ids.client(*by))
        }
        EventKind::Grant { lock, event } => ids.lock(*lock).and(ids.client(event.client())),
        EventKind::Effect(effect) => ids.client(effect.client).and(ids.cell(effect.cell)),
        EventKind::Fault(fault) => ids.fault(fault),
        EventKind::Clock { machine, .. } => ids.machine(*machine),
        EventKind::IneffectiveFault { .. } | EventKind::End(_) => Ok(()),
    }
}

struct Ids<'a>(&'a Header);

impl Ids<'_> {
    fn client_event(&self, event: &ClientEvent) -> Result {
        match event {
            ClientEvent::Entered { lock, .. } | ClientEvent::Left { lock, .. } | ClientEvent::Lock { lock, .. } => {
                self.lock(*lock)
            }
            ClientEvent::ResourceRequest { cell, .. } => self.cell(*cell),
            ClientEvent::Started { .. }
            | ClientEvent::Step { .. }
            | ClientEvent::ResourceReply { .. }
            | ClientEvent::ResourceTimeout { .. }
            | ClientEvent::Finished { .. } => Ok(()),
        }
    }

    fn fault(&self, fault: &FaultEvent) -> Result {
        match fault {
            FaultEvent::Paused { client, .. }
            | FaultEvent::Resumed { client }
            | FaultEvent::RenewalStarved { client, .. }
            | FaultEvent::Crashed { client }
            | FaultEvent::Restarted { client } => self.client(*client),
            FaultEvent::Demoted { node, master } => self.node(*node).and(self.node(*master)),
            FaultEvent::Down { node }
            | FaultEvent::Up { node, .. }
            | FaultEvent::FailureDetected { node }
            | FaultEvent::Promoted { node }
            | FaultEvent::Slowed { node, .. }
            | FaultEvent::WritesRefused { node, .. }
            | FaultEvent::Evicted { node, .. }
            | FaultEvent::ScriptsFlushed { node }
            | FaultEvent::Operator { node, .. } => self.node(*node),
            FaultEvent::Reset { client, node } => self.client(*client).and(node.map_or(Ok(()), |node| self.node(node))),
            FaultEvent::Partitioned { from, to, .. } | FaultEvent::Healed { from, to } => {
                self.machine(*from).and(self.machine(*to))
            }
            FaultEvent::Request { client, to, .. } | FaultEvent::Reply { client, to, .. } => {
                self.client(*client).and(self.machine(*to))
            }
            FaultEvent::ClockJumped { machine, .. } | FaultEvent::ClockDrifted { machine, .. } => {
                self.machine(*machine)
            }
        }
    }

    fn machine(&self, machine: Machine) -> Result {
        match machine {
            Machine::Client(client) => self.client(client),
            Machine::Node(node) => self.node(node),
            Machine::Resource => Ok(()),
        }
    }

    fn client(&self, id: impl Into<Option<ClientId>>) -> Result {
        id.into().map_or(Ok(()), |id| check_range("client", id.0.into(), self.0.clients.len()))
    }

    fn node(&self, id: NodeId) -> Result {
        check_range("node", id.0.into(), self.0.nodes.len())
    }

    fn lock(&self, id: LockId) -> Result {
        check_range("lock", id.0.into(), self.0.locks.len())
    }

    fn cell(&self, id: CellId) -> Result {
        check_range("cell", id.0.into(), self.0.resource.cells.len())
    }
}

fn check_range(kind: &'static str, id: usize, count: usize) -> Result {
    if id < count { Ok(()) } else { Err(HistoryErrorKind::UnknownId { kind, id, count }) }
}
