//! Validates the ids in untrusted events. Checkers and renderers use ids as indexes into the header.

use super::{CellId, ClientEvent, EffectId, EventKind, Header, HistoryErrorKind, Machine, OperationId, WorkEvent};
use crate::wire::{ClientId, LockId, NodeId};

type Result = std::result::Result<(), HistoryErrorKind>;

/// Checks that `header` declares the jobs of its clients.
pub(super) fn check_jobs(header: &Header) -> Result {
    header.clients.iter().filter_map(|client| client.first_job_run).try_for_each(|run| Ids(header).operation(run))
}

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
        EventKind::Effect(effect) => ids.client(effect.client).and(ids.cell(effect.cell)).and(ids.effect(effect.id)),
        EventKind::Stored { cell, .. } => ids.cell(*cell),
        EventKind::Fault(fault) => {
            let (subject, peer) = fault.machines();
            ids.machine(subject).and(peer.map_or(Ok(()), |peer| ids.machine(peer)))
        }
        EventKind::Clock { machine, .. } => ids.machine(*machine),
        EventKind::IneffectiveFault { stopped_target, finished_target, .. } => stopped_target
            .iter()
            .copied()
            .chain(finished_target.map(Machine::Client))
            .try_for_each(|it| ids.machine(it)),
        EventKind::End(_) => Ok(()),
    }
}

struct Ids<'a>(&'a Header);

impl Ids<'_> {
    fn client_event(&self, event: &ClientEvent) -> Result {
        match event {
            ClientEvent::Work(WorkEvent::JobDone { id }) => self.effect(Some(*id)),
            ClientEvent::Entered { lock, .. } | ClientEvent::Left { lock, .. } | ClientEvent::Lock { lock, .. } => {
                self.lock(*lock)
            }
            ClientEvent::ResourceRequest { cell, id, .. } => self.cell(*cell).and(self.effect(*id)),
            ClientEvent::Refused { cell } => self.cell(*cell),
            ClientEvent::Started { operation, .. } => operation.map_or(Ok(()), |operation| self.operation(operation)),
            ClientEvent::Requeued { .. }
            | ClientEvent::Work(_)
            | ClientEvent::Step { .. }
            | ClientEvent::ResourceReply { .. }
            | ClientEvent::ResourceTimeout { .. }
            | ClientEvent::AlreadyDone { .. }
            | ClientEvent::CacheHit
            | ClientEvent::Finished { .. } => Ok(()),
        }
    }

    fn effect(&self, id: Option<EffectId>) -> Result {
        let Some(EffectId { operation, step }) = id else { return Ok(()) };
        self.operation(operation).and(step.cell.map_or(Ok(()), |cell| self.cell(cell)))
    }

    fn operation(&self, operation: OperationId) -> Result {
        match operation {
            OperationId::Pass { client, .. } => self.client(client),
            OperationId::Named { client, job, .. } => self.client(client).and(job.map_or(Ok(()), |job| self.cell(job))),
            OperationId::Job { cell, .. } => self.cell(cell),
        }
    }

    fn machine(&self, machine: Machine) -> Result {
        match machine {
            Machine::Client(client) => self.client(client),
            Machine::Node(node) => self.node(node),
            Machine::Resource | Machine::ThirdParty => Ok(()),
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
        check_range("cell", id.0.into(), self.0.cells().count())
    }
}

fn check_range(kind: &'static str, id: usize, count: usize) -> Result {
    if id < count { Ok(()) } else { Err(HistoryErrorKind::UnknownId { kind, id, count }) }
}
